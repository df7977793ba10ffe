import { groupBy, maxOf, sumOf } from '../../../base/collections.ts';
import { MAX_REPORT_ROWS } from '../../../limits.ts';
import { typed } from '../../../wording/message.ts';
import type { Chart, TopicTraffic, Values } from '../../../wording/report.ts';
import { isGenericId } from '../../../wording/service-name.ts';
import type { Group } from '../../entities/groups.ts';
import { type CommittedOffset, knownSince, lagOverTime } from '../../entities/offsets.ts';
import type { Flow } from '../../entities/topics.ts';
import { knownLagSums } from '../../inference/consumers/lag-coverage.ts';
import { byServiceInTopic, type Service, serviceCell } from '../../wording/services.ts';
import type { Candidate, ReportContext } from './context.ts';
import type { Label } from './labels.ts';

/** The number of table lines for the producers and consumers of all topics together. */
const CLIENT_LINES = 4 * MAX_REPORT_ROWS;
const MAX_LINES_PER_CELL = 20;

type Item = Flow | CommittedOffset;
const flowsIn = (items: readonly Item[], role: Flow['role']) => items.filter((item): item is Flow => 'role' in item && item.role === role);
const lagsIn = (items: readonly Item[]) =>
  items.filter((item): item is CommittedOffset => 'committed' in item && knownSince(item) !== null);
const recordsOf = (items: readonly Item[]) => sumOf(items, (item) => ('records' in item ? item.records : 0));
const volumesOf = (flows: readonly Flow[]) => flows.map(({ volume }) => volume);
const byTopic = <Each extends Item>(items: readonly Each[]) => [...groupBy(items, ({ topic }) => topic).values()];

/** Avoids a spread: there is one candidate for each topic, and V8 is slow to create and to sort objects that begin with a spread. */
function candidate<Own extends readonly Item[]>({ name, subject }: Label, own: Own) {
  return { name, subject, weight: recordsOf(own), own };
}

/** Divides flows and offsets among the lines of a chart, or of a table. */
type Split = (context: ReportContext, items: readonly Item[]) => (Candidate & { readonly own: readonly Item[] })[];

export const perTopic: Split = (context, items) => byTopic(items).map((own) => candidate(context.topicLabel(own[0].topic), own));

/** A line for each group, and for each service whose group isn't known. */
export const perUser: Split = (context, items) => {
  const inGroups = groupBy(
    items.filter(({ group }) => group !== null),
    ({ group }) => group as Group,
  );
  const others = items.filter((item): item is Flow => item.group === null);
  return [
    ...Array.from(inGroups, ([group, own]) => candidate(context.groupLabel(group), own)),
    ...byServiceInTopic(context.model, others, ({ request }) => request.client).map((each, _, all) =>
      candidate(serviceLabel(context, each, all), each.items),
    ),
  ];
};

/** The records produced to each topic. The records consumed are drawn too if the capture has no producer, or none for a problem's topic. */
export function throughputChart(context: ReportContext): Chart[] {
  const { flows } = context.traffic;
  const produced = recordsChart(context, 'producer', flows, perTopic);
  const written = new Set(flowsIn(flows, 'producer').map(({ topic }) => topic));
  const missesProblem = flowsIn(flows, 'consumer').some(
    ({ topic, records }) => records > 0 && !written.has(topic) && context.isFeatured(context.topicLabel(topic).subject),
  );
  return produced.length === 0 || missesProblem ? [...produced, ...recordsChart(context, 'consumer', flows, perTopic)] : produced;
}

export function recordsChart(context: ReportContext, role: 'producer' | 'consumer', flows: readonly Flow[], split: Split): Chart[] {
  const active = flowsIn(flows, role).filter(({ records, recordsRefused }) => records + recordsRefused > 0);
  const lines = split(context, active).map(({ name, subject, weight, own }) => ({
    name,
    subject,
    weight,
    values: () => context.counts(volumesOf(flowsIn(own, role))),
  }));
  return context.chart(role === 'producer' ? 'produced' : 'consumed', lines);
}

export function lagChart(context: ReportContext, offsets = context.traffic.lags, split = perUser): Chart[] {
  const lines = split(context, lagsIn(offsets)).map(({ name, subject, own }) => {
    const lags = lagsIn(own);
    return { name, subject, weight: maxOf(lagOverTime(lags), ({ value }) => value), values: () => lagValues(context, lags) };
  });
  return context.chart('lag', lines);
}

export function topicTraffic(context: ReportContext): TopicTraffic[] {
  const { traffic } = context;
  const all = [...traffic.flows.filter(({ role }) => role !== 'follower'), ...traffic.lags];
  const candidates = byTopic(all).map((own) => candidate(context.topicLabel(own[0].topic), own));
  const topics = context.take(context.ranked(candidates), MAX_REPORT_ROWS, 'topic');
  const lines = Math.min(MAX_LINES_PER_CELL, Math.floor(CLIENT_LINES / topics.length / 2));
  const ranked = (items: readonly Item[]) => context.ranked(perUser(context, items));
  const seriesOf = ({ name, subject, own }: Label & { own: readonly Item[] }, role: Flow['role']) => ({
    name,
    subject,
    values: context.counts(volumesOf(flowsIn(own, role))),
  });
  return topics.map((topic) => {
    const producers = flowsIn(topic.own, 'producer');
    const consumers = topic.own.filter((item) => !('role' in item) || item.role === 'consumer');
    return {
      ...seriesOf(topic, 'producer'),
      isUnnamed: topic.own[0].topic.isUnnamed,
      bytes: context.counts(volumesOf(producers), 'bytes'),
      producers: context.take(ranked(producers), lines, 'producer').map((each) => seriesOf(each, 'producer')),
      consumers: context
        .take(ranked(consumers), lines, 'consumer')
        .map((each) => ({ ...seriesOf(each, 'consumer'), lag: lagValues(context, lagsIn(each.own)) })),
    };
  });
}

/** A service leads to the page of its largest client. */
function serviceLabel(context: ReportContext, service: Service<Flow>, all: readonly Service<Flow>[]): Label {
  const { id } = service.clients[0];
  const sharesId = isGenericId(id) && all.some((other) => other !== service && other.clients[0].id === id);
  const label = context.label('client', id);
  return service.clients.length > 1 || sharesId ? { ...label, name: context.text(serviceCell(context.model, service)) } : label;
}

/** Topic names by topic id, for exchanges that contain only the id. */
export function topicNames(context: ReportContext): Record<string, string> {
  const named = byTopic(context.traffic.flows).filter(([{ topic }]) => !topic.isUnnamed && topic.id !== null);
  const kept = context.ranked(named.map((own) => candidate(context.topicLabel(own[0].topic), own))).slice(0, CLIENT_LINES);
  return Object.fromEntries(kept.map(({ own: [{ topic }] }) => [topic.id, context.text(typed('topic', topic.name, topic.name))]));
}

/** The lag at the end of each interval. */
function lagValues(context: ReportContext, lags: readonly CommittedOffset[]): Values {
  return lags.length === 0 ? [] : context.levels(knownLagSums(context.model, lags, context.axis.edges.slice(1)));
}
