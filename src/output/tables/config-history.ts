import { groupBy, groupByFields, type NonEmpty, unique } from '../../base/collections.ts';
import { followsAncestorLogger } from '../../configs/levels/change.ts';
import { loggersText } from '../../configs/levels/loggers.ts';
import type { Change } from '../../configs/wording/changes.ts';
import type { HistoryRow, PacketRef, ResourceMembers } from '../../contract/rows.ts';
import type { TopicEventRow } from '../../wording/table-rows/topic-event-row.ts';

/** The changes of one key, for all resources that went through the same values by the same requests. */
export interface KeyHistory {
  /** For several loggers, their number. */
  readonly key: string;
  /** The first change of each resource. */
  readonly resources: readonly HistoryRow[];
  /** The changes of the first resource, in order of time. */
  readonly steps: readonly [HistoryRow, ...HistoryRow[]];
  /** The deletions and new creations of the first resource, if it is a topic. */
  readonly events: readonly TopicEventRow[];
}

type Entry = HistoryRow | TopicEventRow;

/** One line of a table. Its events are those of one request. */
type HistoryLine = { readonly change: HistoryRow } | { readonly events: NonEmpty<TopicEventRow> };

/** Order: direct changes, then changes inherited from a default, then new topics. Each group is in order of time. */
export function configHistories(rows: readonly HistoryRow[], events: readonly TopicEventRow[]): KeyHistory[] {
  const byTopic = groupBy(events, resourceId);
  const eventsOf = (row: HistoryRow) => byTopic.get(resourceId(row)) ?? [];
  const single = groupByFields(datedByRequests(rows), ({ clusterId, resourceType, resourceName, key }) => [
    clusterId,
    resourceType,
    resourceName,
    key,
  ]);
  const alike = groupByFields(single, (steps) => [
    eventsOf(steps[0]).map(({ isDeletion, time }) => [isDeletion, time]),
    steps.map((step) => {
      const { resourceName, key, broker, from, to, by, inherited, effect, notAfter, conflictingRead } = step;
      const requests = [...by, ...inherited].map(({ capture, packet }) => [capture, packet]);
      return [
        followsAncestorLogger(changeOf(step)) ? [resourceName] : key,
        broker,
        from.value,
        from.source,
        to.value,
        to.source,
        effect,
        conflictingRead && [conflictingRead.value, conflictingRead.time?.slice(0, SECONDS_LENGTH)],
        by.length,
        requests.length > 0 ? requests : notAfter?.slice(0, SECONDS_LENGTH),
      ];
    }),
  ]);
  const histories = alike.map((group) => {
    const resources = group.map(([first]) => first);
    const keys = unique(resources, ({ key }) => key);
    return { key: keys.length > 1 ? loggersText(keys) : group[0][0].key, steps: group[0], events: eventsOf(group[0][0]), resources };
  });
  return histories.sort((one, other) => rankOf(one) - rankOf(other));
}

/** An inherited change may have begun before the request that it names. Where another row has that request, it gets that row's time. */
function datedByRequests(rows: readonly HistoryRow[]): HistoryRow[] {
  const times = new Map(rows.flatMap(({ by, notBefore }) => by.map((cause) => [packetId(cause), notBefore] as const)));
  return rows.map((row) => {
    const notBefore = row.by.length === 0 && row.inherited[0] && times.get(packetId(row.inherited[0]));
    return notBefore ? { ...row, notBefore } : row;
  });
}

export function packetId({ capture, packet }: PacketRef): string {
  return `${packet} ${capture}`;
}

export function resourceId({ clusterId, resourceType, resourceName }: ResourceMembers & { readonly clusterId?: string }): string {
  return JSON.stringify([clusterId, resourceType, resourceName]);
}

/** The time of the request that made the change or, without one, of the first response or record with the new value. */
export function timeOf(entry: Entry): string | null {
  if (entry.type === 'topic-event') return entry.time;
  return entry.by.length + entry.inherited.length > 0 ? entry.notBefore : entry.notAfter;
}

/** The events without the creations that one of the changes already reports. */
export function otherEvents(events: readonly TopicEventRow[], changes: readonly HistoryRow[]): TopicEventRow[] {
  const idOf = (entry: Entry) => `${resourceId(entry)} ${timeOf(entry)}`;
  const reported = new Set(changes.filter(isOfNewTopic).map(idOf));
  return events.filter((event) => event.isDeletion || !reported.has(idOf(event)));
}

/** Inserts lines of events among lines of changes, by time. The changes keep their order, which is that of their effect. */
export function withEvents(changes: readonly HistoryRow[], events: readonly TopicEventRow[]): HistoryLine[] {
  const ofRequests = groupByFields(events, ({ isDeletion, capture, packet, time }) => [isDeletion, capture, packet, time]);
  const isBefore = ([one]: NonEmpty<Entry>, [other]: NonEmpty<Entry>) => (timeOf(one) ?? '') < (timeOf(other) ?? '');
  ofRequests.sort((one, other) => Number(isBefore(other, one)) - Number(isBefore(one, other)));
  const all: HistoryLine[] = [];
  let taken = 0;
  for (const change of changes) {
    for (let next = ofRequests[taken]; next && isBefore(next, [change]); next = ofRequests[++taken]) all.push({ events: next });
    all.push({ change });
  }
  return all.concat(ofRequests.slice(taken).map((rest) => ({ events: rest })));
}

/** A row in the form that configs/wording/changes.ts puts into words. */
export function changeOf(row: HistoryRow): Change {
  const { resourceType: type, resourceName: name, key, from, to, effect, evidence, isSensitive: isSecret } = row;
  const [cause] = row.by;
  const edit = cause === undefined ? null : { key, op: cause.op, value: cause.value };
  const op = isOfNewTopic(row) ? 'CREATE' : (cause?.op ?? null);
  return { resource: { type, name }, key, from, to, effect, evidence, isSecret, edit, op };
}

export const SECONDS_LENGTH = '2026-11-29T18:13:47'.length;

function isOfNewTopic(row: HistoryRow): boolean {
  return row.isOfNewTopic === true || row.by[0]?.apiName === 'CreateTopics';
}

/** Whether the row is a config that a topic was created with, and no earlier value is known. */
export function isInitial(row: HistoryRow): boolean {
  return isOfNewTopic(row) && row.effect === 'unknown';
}

/** Like {@link isInitial}, but also if the topic did not get the value that its creation asked for. */
export function isOfFirstCreation(row: HistoryRow): boolean {
  return isInitial(row) || (isOfNewTopic(row) && row.from.isSet === null && row.from.value === null);
}

/** Whether later responses disagree with the change. */
export function isUnconfirmed({ effect, conflictingRead }: HistoryRow): boolean {
  return effect === 'not-applied' || conflictingRead !== undefined;
}

function rankOf({ steps }: KeyHistory): number {
  const changes = steps.filter((step) => !isInitial(step));
  if (changes.length === 0) return 2;
  return changes.every(({ inherited }) => inherited.length > 0) ? 1 : 0;
}

/** If a request deletes up to this many keys, they are listed individually. */
export const NAMED_DELETES = 3;
