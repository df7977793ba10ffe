// The report's charts and table of traffic. Their items are the clients' traffic and committed offsets. `perTopic` groups the items into
// one line for each topic, and `perUser` into one line for each consumer group or application.

import { maxOf, sumOf } from '../../../base/collections.ts';
import { MAX_REPORT_ROWS } from '../../../limits.ts';
import { typed } from '../../../wording/message.ts';
import type { Chart, Series, TopicTraffic, Values } from '../../../wording/report.ts';
import { type CommittedOffset, knownSince, lagOverTime } from '../../entities/consumers/offsets.ts';
import type { ClientTopicTraffic } from '../../entities/topics/topics.ts';
import { isWithoutCommit, type PartitionWithoutCommit, uncommittedCount } from '../../inference/consumers/group-partitions.ts';
import { lagsAt } from '../shared/consumers/lag-window.ts';
import type { ReportContext } from './context.ts';
import { peakLags } from './lag-peaks.ts';
import { isTraffic, perTopic, perUser, type Split, type TrafficItem, type TrafficLine } from './traffic-lines.ts';

/** The number of table lines for the producers and consumers of all topics together. */
const CLIENT_LINES = 4 * MAX_REPORT_ROWS;
const MAX_LINES_PER_CELL = 20;
/** A topic's row has one cell for its producers, and one for its consumers. */
const CELLS_PER_TOPIC = 2;
const MAX_TOPIC_NAMES = 4 * MAX_REPORT_ROWS;

/**
 * A chart of the records produced to each topic. A chart of the records consumed is added if nothing was produced, or if a problem names a
 * topic that was only read, and so is missing from the first chart.
 */
export function throughputChart(context: ReportContext): Chart[] {
  const { traffic } = context.traffic;
  const producedCharts = recordsChart(context, 'producer', traffic, perTopic);

  const writtenTopics = new Set(trafficIn(traffic, 'producer').map(({ topic }) => topic));
  const readsWithoutWrites = trafficIn(traffic, 'consumer').filter(({ topic, records }) => records > 0 && !writtenTopics.has(topic));
  const lacksProblemTopic = readsWithoutWrites.some(({ topic }) => context.isFeatured(context.topicLabel(topic).subject));
  if (producedCharts.length > 0 && !lacksProblemTopic) return producedCharts;

  return [...producedCharts, ...recordsChart(context, 'consumer', traffic, perTopic)];
}

export function recordsChart(
  context: ReportContext,
  role: 'producer' | 'consumer',
  traffic: readonly ClientTopicTraffic[],
  split: Split,
): Chart[] {
  const activeTraffic = trafficIn(traffic, role).filter(({ records, recordsRefused }) => records + recordsRefused > 0);
  const lines = split(context, activeTraffic).map(({ name, subject, weight, items }) => ({
    name,
    subject,
    weight,
    values: () => context.counts(volumesOf(items, role)),
  }));
  return context.chart(role === 'producer' ? 'produced' : 'consumed', lines);
}

export function lagChart(context: ReportContext, offsets = context.traffic.lags, split: Split = perUser): Chart[] {
  const lines = split(context, [...offsetsWithLag(offsets), ...offsets.filter(isWithoutCommit)]).map(({ name, subject, items }) => {
    const peakLag = maxOf(lagOverTime(offsetsWithLag(items)), ({ value }) => value);
    const lagWithoutCommit = sumOf(items.filter(isWithoutCommit), (partition) => uncommittedCount(partition));
    return { name, subject, weight: peakLag + lagWithoutCommit, values: () => lagValues(context, items, peakLags) };
  });
  return context.chart('lag', lines);
}

/** The table of topics, each with its producers and consumers. */
export function topicTraffic(context: ReportContext): TopicTraffic[] {
  const { traffic, lags } = context.traffic;
  const trafficOfClients = traffic.filter(({ role }) => role !== 'follower');
  const rankedTopics = context.ranked(perTopic(context, [...trafficOfClients, ...lags]));
  const topicLines = context.takeAndCountOmitted(rankedTopics, MAX_REPORT_ROWS, 'topic');

  // All cells get an equal part of the table's lines.
  const linesPerCell = Math.min(MAX_LINES_PER_CELL, Math.floor(CLIENT_LINES / topicLines.length / CELLS_PER_TOPIC));
  const topUsers = (items: readonly TrafficItem[], noun: string) => {
    const rankedUsers = context.ranked(perUser(context, items));
    return context.takeAndCountOmitted(rankedUsers, linesPerCell, noun);
  };

  return topicLines.map((topicLine) => {
    const { items } = topicLine;
    const writes = trafficIn(items, 'producer');
    const readsAndOffsets = items.filter((item) => !isTraffic(item) || item.role === 'consumer');
    return {
      ...recordSeries(context, topicLine, 'producer'),
      isUnnamed: items[0].topic.isUnnamed,
      bytes: context.counts(volumesOf(items, 'producer'), 'bytes'),
      producers: topUsers(writes, 'producer').map((line) => recordSeries(context, line, 'producer')),
      consumers: topUsers(readsAndOffsets, 'consumer').map((line) => ({
        ...recordSeries(context, line, 'consumer'),
        lag: lagValues(context, line.items, lagsAtEnds),
      })),
    };
  });
}

/** Topic names by topic id, for exchanges that contain only the id. */
export function topicNames(context: ReportContext): Record<string, string> {
  const traffic = context.traffic.traffic.filter(({ topic }) => !topic.isUnnamed && topic.id !== null);
  const topLines = context.ranked(perTopic(context, traffic)).slice(0, MAX_TOPIC_NAMES);
  const topics = topLines.map(({ items }) => items[0].topic);
  const unquoted = (name: string) => context.text(typed('topic', name, name));
  return Object.fromEntries(topics.map(({ id, name }) => [id, unquoted(name)]));
}

function recordSeries(context: ReportContext, { name, subject, items }: TrafficLine, role: ClientTopicTraffic['role']): Series {
  return { name, subject, values: context.counts(volumesOf(items, role)) };
}

/** A lag for each interval of the axis; empty if the items have none. */
function lagValues(context: ReportContext, items: readonly TrafficItem[], measure: typeof peakLags | typeof lagsAtEnds): Values {
  const offsets = offsetsWithLag(items);
  const withoutCommit = items.filter(isWithoutCommit);
  return offsets.length + withoutCommit.length === 0 ? [] : measure(context, offsets, withoutCommit);
}

function lagsAtEnds(context: ReportContext, offsets: readonly CommittedOffset[], withoutCommit: readonly PartitionWithoutCommit[]): Values {
  const intervalEnds = context.axis.edges.slice(1);
  return context.withoutStaleValues(lagsAt(context.model, offsets, withoutCommit, intervalEnds));
}

function volumesOf(items: readonly TrafficItem[], role: ClientTopicTraffic['role']): ClientTopicTraffic['volume'][] {
  return trafficIn(items, role).map(({ volume }) => volume);
}

function trafficIn(items: readonly TrafficItem[], role: ClientTopicTraffic['role']): ClientTopicTraffic[] {
  return items.filter(isTraffic).filter((each) => each.role === role);
}

function offsetsWithLag(items: readonly TrafficItem[]): CommittedOffset[] {
  return items.filter((item): item is CommittedOffset => !isTraffic(item) && !isWithoutCommit(item) && knownSince(item) !== null);
}
