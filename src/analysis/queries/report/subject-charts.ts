import type { Chart } from '../../../wording/report.ts';
import type { ChartActivity } from '../../model/traffic/activity.ts';
import { isOfConsumerGroup } from '../shared/consumers/offset-lag.ts';
import { offsetsAbout, trafficAbout } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import type { Subjects } from '../shared/subjects.ts';
import { latencyChart } from './brokers.ts';
import type { ReportContext } from './context.ts';
import type { SubjectLabel } from './labels.ts';
import { lagChart, recordsChart } from './traffic.ts';
import { perTopic, perUser } from './traffic-lines.ts';

/**
 * The charts of one subject. A topic has a line for each of its writers and readers. A group, a client and a host have a line for each of
 * their topics, and a client also its DescribeConfigs requests. A broker has its latency.
 */
export function subjectCharts(
  context: ReportContext,
  activity: ChartActivity,
  facts: ScopeFacts,
  label: SubjectLabel,
  subjects: Subjects,
): Chart[] {
  const { topics, groups, clients, brokers } = subjects;
  if (brokers.length > 0) return latencyChart(context, activity, ({ subject }) => subject === label.subject);

  const traffic = trafficAbout(facts, [...topics, ...groups, ...clients]);
  const offsets = offsetsAbout(facts, [...topics, ...groups]).filter(isOfConsumerGroup);
  const split = topics.length > 0 ? perUser : perTopic;
  const charts: Chart[] = [];

  // A group's members may also write, but not as part of the group.
  if (groups.length === 0) charts.push(...recordsChart(context, 'producer', traffic, split));
  charts.push(...recordsChart(context, 'consumer', traffic, split), ...lagChart(context, offsets, split));

  // DescribeConfigs requests are counted by client id, so a host's page can't have that chart.
  if (label.subject.startsWith('client ')) {
    const counter = activity.describesByClientId.get(clients[0]?.id ?? null);
    if (counter) charts.push(...context.chart('describes', [{ ...label, weight: 0, values: () => context.counts([counter]) }]));
  }
  return charts;
}
