import { groupBy, maxOf, sumOf } from '../../../../base/collections.ts';
import type { ReplicaRow } from '../../../../contract/broker-rows.ts';
import type { Section } from '../../../../wording/description.ts';
import { LOG_END } from '../../../../wording/lag.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import type { Broker } from '../../../entities/brokers/brokers.ts';
import type { Partition, Topic } from '../../../entities/topics/topics.ts';
import { SLOW_FOLLOWER_MILLIS } from '../../../model/replication/confirmations.ts';
import * as say from '../../../names/say.ts';
import { indexedLookup, oncePerCapture } from '../../shared/lookups.ts';
import { involves, type Replica, summarizeReplicationTimes } from '../../shared/replication/replicas.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { offsetCell } from '../../shared/tables/cells.ts';
import { table } from '../../shared/tables/table.ts';
import { type Column, prefixedWith } from '../../shared/tables/table-column.ts';
import { ABNORMAL_WEIGHT } from '../../shared/tables/table-rows.ts';
import { followerDelayOf, type ReplicaGroup, replicationTimeOf, timeColumns, timesNote } from './replica-times.ts';

const BEYOND_LOG_END = literal(`the ${LOG_END} is the high watermark, and followers also fetch the records beyond it`);

/** `replicatedPartitions(facts, topics)` looks up the partitions in `facts.replicas` by topic. */
export const replicatedPartitions = indexedLookup(
  ({ replicas }) => replicas.partitions(() => true),
  ({ topic }) => [topic],
);

/** The followers whose requests are in the capture. */
export function topicFollowerSection(facts: ScopeFacts, topic: Topic): Section {
  const replicas = replicatedPartitions(facts, [topic]).flatMap((partition) => facts.replicas.followersOf(partition));
  const hasFetched = (replica: Replica) => replica.row.fetchOffset !== null || replicationTimeOf(replica) !== null;
  // Each row is a group of one replica, because some columns are shared with the broker's table, whose rows have several.
  const rows = replicas.filter(hasFetched).map((replica): ReplicaGroup => [replica]);

  return table(
    facts,
    'Followers',
    rows,
    [
      { heading: 'partition', of: ([{ partition }]) => message`${partition.index}`, isName: true },
      { heading: 'broker', of: ([{ row }]) => say.node(row.broker), titleNoteIfAllEqual: prefixedWith('on broker') },
      {
        heading: 'in sync',
        of: ([{ row }]) => inSyncCell(row),
        titleNoteIfAllEqual: (_, [{ row }]) => (row.isInSync ? literal('all in sync') : null),
      },
      { heading: 'fetch offset', of: ([{ row }]) => offsetCell(row.fetchOffset), isNumber: true },
      lagColumn,
      ...timeColumns(facts, ([replica]) => replicationTimeOf(replica)),
    ],
    {
      note: timesNote(facts, rows),
      weightOf: (group) => weightOf(facts, group),
      footnotes: [rows.some(([replica]) => showsUnreplicatedRecords(facts, replica)) && BEYOND_LOG_END],
    },
  );
}

function inSyncCell({ isInSync, isAdding }: ReplicaRow): Message | null {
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
  const isWorthListing = (replicas: ReplicaGroup) => replicas.some(({ fetch }) => fetch !== null) || countOutOfSync(replicas) > 0;
  const rows = groupByLeaderAndFollower(replicasInvolving(facts, broker)).filter(isWorthListing);
  const hasPartialLag = rows.some(isLagPartlyKnown);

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
      ...timeColumns(facts, (replicas) => summarizeReplicationTimes(replicas.flatMap(({ replicationTimes }) => replicationTimes))),
      !hasPartialLag && { heading: 'partitions', of: (replicas) => replicas.length, omitIfNarrow: true },
    ],
    { note: timesNote(facts, rows), weightOf: (group) => weightOf(facts, group) },
  );
}

const partitionsByLeaderOrNodeId = indexedLookup(
  ({ replicas }) => replicas.partitions(() => true),
  (partition, { replicas }) => {
    const { leader, nodeIds } = replicas.brokersOf(partition);
    return [leader, ...nodeIds];
  },
);

const mayShowAnyReplication = oncePerCapture(({ replicas }) => replicas.partitions((each) => replicas.mayShowReplication(each)).length > 0);

function replicasInvolving(facts: ScopeFacts, broker: Broker): Replica[] {
  if (!mayShowAnyReplication(facts)) return [];

  const partitions = partitionsByLeaderOrNodeId(facts, [broker, broker.nodeId]).filter(({ topic }) => topic.clusterId === broker.clusterId);
  const replicasOf = (partition: Partition) => facts.replicas.followersOf(partition).filter((replica) => involves(replica, broker));

  // Listing all replicas of a large cluster is slow. So first try only the partitions whose followers fetched or may be out of sync.
  const mayHaveRows = partitions.some((partition) => facts.replicas.mayShowReplication(partition) && replicasOf(partition).length > 0);
  return mayHaveRows ? partitions.flatMap(replicasOf) : [];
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

function isLagPartlyKnown(replicas: ReplicaGroup): boolean {
  const knownCount = knownLags(replicas).length;
  return knownCount > 0 && knownCount < replicas.length;
}

const lagColumn: Column<ReplicaGroup> = {
  heading: 'lag in records',
  of(replicas) {
    const lags = knownLags(replicas);
    return lags.length === 0 ? null : sumOf(lags, (lag) => lag);
  },
};

/**
 * A long table keeps the rows with the worst replicas, above all those that are slow or out of sync. The sum of milliseconds and records is
 * only a heuristic for ranking, and is never printed.
 */
function weightOf(facts: ScopeFacts, replicas: ReplicaGroup): number {
  const followerDelayMillis = followerDelayOf(facts, replicas) ?? 0;
  return maxOf(replicas, (replica) => {
    const { isInSync, lag } = replica.row;
    const slowestMillis = Math.max(followerDelayMillis, replicationTimeOf(replica)?.p50 ?? 0);
    const isAbnormal = isInSync === false || slowestMillis >= SLOW_FOLLOWER_MILLIS;
    return (isAbnormal ? ABNORMAL_WEIGHT : 0) + slowestMillis + (lag ?? 0);
  });
}
