import { groupBy, maxOf, type NonEmpty, sumOf } from '../../../base/collections.ts';
import type { Section } from '../../../wording/description.ts';
import { LOG_END } from '../../../wording/lag.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import type { Broker } from '../../entities/brokers.ts';
import type { Partition, Topic } from '../../entities/topics.ts';
import { pathKey, paths } from '../../inference/network/paths.ts';
import { SLOW_FOLLOWER_MILLIS } from '../../model/confirmations.ts';
import * as say from '../../wording/say.ts';
import { delayOf, involves, type Replica } from '../replicas.ts';
import { millisCell, offsetCell } from '../shared/cells.ts';
import { indexedLookup } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { ABNORMAL_WEIGHT, type Column, prefixedWith, table } from '../shared/table.ts';

// The tables show two times. "delay" runs from a Fetch response to the follower's next Fetch, and comes from `followerDelayOf`. "replicated
// in" runs from the Produce of a batch to the follower's first Fetch beyond that batch. Despite their names, a replica's `delayMs` and
// `delays`, and `delayOf`, are this second time.

const DELAY_NOTE = literal(`"delay" runs from a Fetch response to the follower's next Fetch`);
const WRITE_NOTE = literal('"replicated in" runs from a Produce to that Fetch, and acks=all waits for it');
const BEYOND_LOG_END = literal(`the ${LOG_END} is the high watermark, and followers also fetch the records beyond it`);

/**
 * The replicas that make up one row of a table. They have the same follower and the same leader. The member `row` of a `Replica` is
 * something else: that replica's measured values, in which `broker` is the follower's node id.
 */
type ReplicaGroup = NonEmpty<Replica>;

export const replicatedPartitions = indexedLookup(
  ({ replicas }) => replicas.partitions(() => true),
  ({ topic }) => [topic],
);

/** The followers whose requests are in the capture. */
export function topicFollowerSection(facts: ScopeFacts, topic: Topic): Section {
  const replicas = replicatedPartitions(facts, [topic]).flatMap((partition) => facts.replicas.followersOf(partition));
  const rows = replicas.filter(({ row }) => row.fetchOffset !== null || row.delayMs !== null).map((replica): ReplicaGroup => [replica]);

  return table(
    facts,
    'Followers',
    rows,
    [
      { heading: 'partition', of: ([{ partition }]) => message`${partition.index}`, isName: true },
      { heading: 'broker', of: ([{ row }]) => say.node(row.broker), noteIfSame: prefixedWith('on broker') },
      {
        heading: 'in sync',
        of: ([{ row }]) => inSyncCell(row),
        noteIfSame: (_, [{ row }]) => (row.isInSync ? literal('all in sync') : null),
      },
      { heading: 'fetch offset', of: ([{ row }]) => offsetCell(row.fetchOffset), isNumber: true },
      lagColumn,
      ...timeColumns(facts, ([{ row }]) => row.delayMs),
    ],
    {
      note: timesNote(facts, rows),
      weightOf: (group) => weightOf(facts, group),
      footnotes: [rows.some(([replica]) => showsUnreplicatedRecords(facts, replica)) && BEYOND_LOG_END],
    },
  );
}

function inSyncCell({ isInSync, isAdding }: Replica['row']): Message | null {
  if (isInSync) return literal('yes');
  if (isAdding) return literal('being added');
  return isInSync === null ? null : literal('no');
}

/**
 * Whether a follower's numbers reach beyond the high watermark, which the page calls the log end. Fetch offset 100 with a lag of 20 would
 * seem to contradict a log end of 100, so a footnote explains it.
 */
function showsUnreplicatedRecords(facts: ScopeFacts, { partition, row: { fetchOffset, lag } }: Replica): boolean {
  const highWatermark = facts.logOf(partition)?.highWatermark.value ?? null;
  return highWatermark !== null && fetchOffset !== null && fetchOffset + (lag ?? 0) > highWatermark;
}

/** A row for each broker that follows this one, and for each that it follows. */
export function brokerFollowerSection(facts: ScopeFacts, broker: Broker): Section {
  const rows = groupByLeaderAndFollower(replicasInvolving(facts, broker)).filter(
    (replicas) => replicas.some(({ fetch }) => fetch !== null) || countOutOfSync(replicas) > 0,
  );
  const hasPartialLag = rows.some((replicas) => knownLags(replicas).length > 0 && knownLags(replicas).length < replicas.length);

  return table(
    facts,
    'Replication',
    rows,
    [
      { heading: 'leader', of: ([{ leader }]) => leader && say.broker(leader) },
      { heading: 'follower', of: ([{ row }]) => message`broker ${say.node(row.broker)}` },
      { heading: 'out of sync', of: countOutOfSync, omitIfAllZero: true },
      lagColumn,
      hasPartialLag && {
        heading: 'lag known for',
        of: (replicas) => message`${say.number(knownLags(replicas).length)} of ${say.pluralize(replicas.length, 'partition')}`,
      },
      ...timeColumns(facts, (replicas) => delayOf(replicas.flatMap(({ delays }) => delays))),
      !hasPartialLag && { heading: 'partitions', of: (replicas) => replicas.length, isExtra: true },
    ],
    { note: timesNote(facts, rows), weightOf: (group) => weightOf(facts, group) },
  );
}

function replicasInvolving(facts: ScopeFacts, broker: Broker): Replica[] {
  const partitions = facts.replicas.partitions(({ topic }) => topic.clusterId === broker.clusterId);
  const replicasOf = (partition: Partition) => facts.replicas.followersOf(partition).filter((replica) => involves(replica, broker));

  // Listing the replicas of a large cluster is slow, and a capture without replication traffic usually gives no row.
  const mayHaveRows = partitions.some((partition) => facts.replicas.mayShowReplication(partition) && replicasOf(partition).length > 0);
  // `countAsVisited` returns the list unchanged, and charges its length to the report's limit on work.
  return mayHaveRows ? facts.countAsVisited(partitions).flatMap(replicasOf) : [];
}

function groupByLeaderAndFollower(replicas: readonly Replica[]): ReplicaGroup[] {
  const byLeader = groupBy(replicas, ({ leader }) => leader);
  return [...byLeader.values()].flatMap((leaderReplicas) => [...groupBy(leaderReplicas, ({ row }) => row.broker).values()]);
}

/** A replica that a reassignment is still adding doesn't count. */
function countOutOfSync(replicas: ReplicaGroup): number {
  return replicas.filter(({ row }) => row.isInSync === false && !row.isAdding).length;
}

function knownLags(replicas: ReplicaGroup): number[] {
  return replicas.flatMap(({ row }) => row.lag ?? []);
}

const lagColumn: Column<ReplicaGroup> = {
  heading: 'lag in records',
  of(replicas) {
    const lags = knownLags(replicas);
    return lags.length === 0 ? null : sumOf(lags, (lag) => lag);
  },
};

function timeColumns(facts: ScopeFacts, replicationTime: (replicas: ReplicaGroup) => Replica['row']['delayMs']): Column<ReplicaGroup>[] {
  const roundTripOf = (replicas: readonly Replica[]) => {
    const [fetch] = replicas.flatMap((replica) => replica.fetch ?? []);
    return fetch && paths(facts.model).get(pathKey({ client: fetch.endpoint, server: fetch.server }))?.rttMillis;
  };

  return [
    { heading: 'delay', of: (replicas) => millisCell(followerDelayOf(facts, replicas)), isNumber: true },
    {
      heading: 'TCP round trip',
      of: (replicas) => millisCell(roundTripOf(replicas)),
      isNumber: true,
      isExtra: true,
      noteIfSame: prefixedWith('TCP round trip'),
    },
    { heading: 'replicated in', of: (replicas) => millisCell(replicationTime(replicas)?.p50), isNumber: true },
    { heading: 'slowest', of: (replicas) => millisCell(replicationTime(replicas)?.max), isNumber: true, isExtra: true },
  ];
}

/** The "delay" of {@link DELAY_NOTE}. It is known only for the whole capture, so a page for a time window has none. */
function followerDelayOf({ model, scope }: ScopeFacts, replicas: readonly Replica[]): number | null {
  if (scope.filter?.window) return null;

  const replica = replicas.find(({ fetch }) => fetch !== null);
  return replica?.fetch ? model.confirmations.delayMillisOf(replica.row.broker, replica.fetch) : null;
}

function timesNote(facts: ScopeFacts, rows: readonly ReplicaGroup[]): Message | undefined {
  const hasDelay = rows.some((replicas) => followerDelayOf(facts, replicas) !== null);
  const hasReplicationTime = rows.flat().some(({ row }) => row.delayMs);
  if (!hasDelay && !hasReplicationTime) return undefined;
  return say.joined('; ', literal('times are medians'), hasDelay && DELAY_NOTE, hasReplicationTime && WRITE_NOTE);
}

/**
 * A long table keeps the rows with the worst replicas, above all those that are slow or out of sync. The sum of milliseconds and records is
 * only a heuristic for ranking, and is never printed.
 */
function weightOf(facts: ScopeFacts, replicas: ReplicaGroup): number {
  const followerDelayMillis = followerDelayOf(facts, replicas) ?? 0;
  return maxOf(replicas, ({ row: { isInSync, delayMs, lag } }) => {
    const slowestMillis = Math.max(followerDelayMillis, delayMs?.p50 ?? 0);
    const isAbnormal = isInSync === false || slowestMillis >= SLOW_FOLLOWER_MILLIS;
    return (isAbnormal ? ABNORMAL_WEIGHT : 0) + slowestMillis + (lag ?? 0);
  });
}
