import { groupBy, groupByFields, maxOf, sumOf } from '../../../base/collections.ts';
import { isoTime } from '../../../contract/time.ts';
import { spanOf } from '../../../request/instants.ts';
import type { Section } from '../../../wording/description.ts';
import { LOG_END } from '../../../wording/lag.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { operationsOnTopic } from '../../entities/operations.ts';
import { type Flow, inPartition, logsOf, type Partition, type Topic } from '../../entities/topics.ts';
import * as say from '../../wording/say.ts';
import { type CellValue, nodeIdsCell, numberList, numberRanges, offsetCell } from '../shared/cells.ts';
import { indexedLookup, sentToTopics } from '../shared/lookups.ts';
import { partitionsOf, writtenCounter } from '../shared/partition-counts.ts';
import { firstValueOf, logEndOf, offsetMove } from '../shared/partition-offsets.ts';
import { type Quantity, quantityText } from '../shared/quantity.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { ABNORMAL_WEIGHT, type Column, prefixedWith, table } from '../shared/table.ts';

/** What the table shows of one partition. */
interface PartitionValues {
  /** A node id, which is negative if the partition has no leader. It is a `Quantity` so that it can carry the time at which it was seen. */
  readonly leader: Quantity | null;
  readonly replicas: readonly number[] | null;
  readonly isr: readonly number[] | null;
  readonly offlineReplicas: readonly number[] | null;
  readonly logStart: number | null;
  readonly logEnd: Message | null;
  /** Null unless an open transaction keeps it below the high watermark, which holds back consumers with read_committed. */
  readonly lastStableOffset: number | null;
  readonly written: Quantity | null;
  /** The records that were sent, and may or may not be in the log. */
  readonly unconfirmed: number;
  readonly diskSize: Message | null;
}

/** Partitions that differ in nothing but their index share a row. */
interface Row extends PartitionValues {
  readonly indexes: readonly number[];
}

type ReplicaSize = { readonly bytes: number };
type ReplicaSizes = ReadonlyMap<Partition, readonly ReplicaSize[]>;

const diskSizesOfTopics = indexedLookup(
  ({ model, details }) => Array.from(details.partitions.diskSizes.values(), (each) => inPartition(model, each)),
  ({ topic }) => [topic],
);

const partitionsWithTraffic = indexedLookup(
  ({ model, scope }) => [...logsOf(model, scope.filteredCounts.volumes.traffic).keys()],
  ({ topic }) => [topic],
);

export function partitionSection(facts: ScopeFacts, topic: Topic, flows: readonly Flow[]): Section {
  const replicaSizes = groupBy(diskSizesOfTopics(facts, [topic]), ({ partition }) => partition);
  const knownPartitions = new Set([...partitionsOf(facts, topic), ...partitionsWithTraffic(facts, [topic]), ...replicaSizes.keys()]);
  const partitions = [...knownPartitions].sort((one, other) => one.index - other.index);
  if (partitions.length === 0) return { title: 'Partitions', note: literal('not seen') };

  const valuesOf = valueReader(facts, topic, flows, replicaSizes);
  const rows = groupByFields(partitions, valuesOf).map((equalPartitions) => ({
    ...valuesOf(equalPartitions[0]),
    indexes: equalPartitions.map(({ index }) => index),
  }));

  return table(facts, 'Partitions', rows, columnsOf(facts), {
    note: topic.hasTransactions ? literal('offsets also count transaction markers') : undefined,
    weightOf,
    footnotes: [
      diskTotalSentence(replicaSizes),
      stateTimeSentence(facts, partitions),
      preferredLeaderSentence(facts, partitions),
      deletionSentence(facts, topic),
    ],
  });
}

/** Returns a function that collects the values of one of the topic's partitions. */
function valueReader(
  facts: ScopeFacts,
  topic: Topic,
  flows: readonly Flow[],
  replicaSizes: ReplicaSizes,
): (partition: Partition) => PartitionValues {
  const { model, scope, leaders } = facts;
  const { hasTransactions } = topic;
  const traffic = logsOf(model, scope.filteredCounts.volumes.traffic);
  const writtenTo = writtenCounter(facts, topic, flows);
  const sentByPartition = groupBy(sentToTopics(facts, [topic]), ({ partition }) => partition);

  return (partition) => {
    const { leader, isr, replicas, offlineReplicas } = leaders.stateMembers(partition);
    const firstLogEnd = firstLogEndOf(facts, partition, sentByPartition.get(partition) ?? []);
    const sizes = replicaSizes.get(partition);
    return {
      leader: leader === null ? null : { value: leader, asOf: stateTimeAfterWindow(facts, partition) },
      isr,
      replicas,
      offlineReplicas,
      logStart: facts.logOf(partition)?.logStartOffset ?? null,
      logEnd: offsetMove(facts, firstLogEnd, logEndOf(facts, partition)),
      lastStableOffset: blockingStableOffset(facts, partition, hasTransactions),
      written: writtenTo(partition),
      unconfirmed: traffic.get(partition)?.recordsUnconfirmed ?? 0,
      diskSize: sizes ? say.bytes(largestReplicaBytes(sizes)) : null,
    };
  };
}

/** The log end at the start of the time window, or as soon after that as the capture shows it. */
function firstLogEndOf(facts: ScopeFacts, partition: Partition, writes: ScopeFacts['sent']): Quantity | null {
  const first = firstValueOf(facts, facts.logOf(partition)?.highWatermark);
  if (first === null) return null;

  // With acks=1, records are appended before any response shows a high watermark. If a write got offset 100 and the first high watermark
  // seen is 130, the log had ended at 100. So the lowest of these offsets is the first log end.
  const firstOffsets = writes.flatMap(({ firstOffset }) => firstOffset ?? []);
  return { ...first, value: firstOffsets.reduce((one, other) => Math.min(one, other), first.value) };
}

/** When a partition's leader and replicas were first seen, if that was only after the time window; otherwise null. */
function stateTimeAfterWindow(facts: ScopeFacts, partition: Partition): string | null {
  const since = facts.leaders.stateOf(partition)?.since;
  return since && !facts.hasHappened(since) ? isoTime(since) : null;
}

function blockingStableOffset(facts: ScopeFacts, partition: Partition, hasTransactions: boolean): number | null {
  const log = facts.logOf(partition);
  if (log === undefined || log.lastStableOffset === log.highWatermark.value) return null;

  // The stored high watermark may just be more recent than the stored last stable offset, since Produce responses update only the former.
  // So a difference counts only if the topic has transactions, or a consumer was seen to wait at the last stable offset.
  const hasWaitingConsumer = facts.positions.get(partition)?.some(({ wait }) => wait !== null);
  return hasTransactions || hasWaitingConsumer ? log.lastStableOffset : null;
}

function largestReplicaBytes(sizes: readonly ReplicaSize[]): number {
  return maxOf(sizes, ({ bytes }) => bytes);
}

function columnsOf(facts: ScopeFacts): Column<Row>[] {
  return [
    { heading: 'partition', of: ({ indexes }) => numberList(indexes) },
    {
      heading: 'leader',
      of: ({ leader }) => quantityText(facts, leader, (nodeId) => (nodeId < 0 ? literal('none') : say.node(nodeId))),
      nounIfUnseen: 'the leaders',
      noteIfSame: prefixedWith('leader:'),
    },
    { heading: 'replicas', of: ({ replicas }) => nodeIdsCell(replicas), noteIfSame: prefixedWith('replicas:') },
    { heading: 'in sync', of: ({ isr }) => nodeIdsCell(isr), noteIfSame: prefixedWith('in sync:') },
    { heading: 'offline', of: ({ offlineReplicas }) => nodeIdsCell(offlineReplicas) },
    {
      heading: 'log start',
      of: ({ logStart }) => offsetCell(logStart),
      isNumber: true,
      nounIfUnseen: 'the log start',
      noteIfSame: prefixedWith('log start:'),
    },
    { heading: LOG_END, of: ({ logEnd }) => logEnd, isNumber: true, nounIfUnseen: `the ${LOG_END}` },
    { heading: 'last stable', of: ({ lastStableOffset }) => offsetCell(lastStableOffset), isNumber: true },
    { heading: 'written', of: (row) => perPartition(row, quantityText(facts, row.written)), isNumber: true },
    { heading: 'unconfirmed', of: unconfirmedCell, isNumber: true, omitIfAllZero: true },
    { heading: 'on disk', of: (row) => perPartition(row, row.diskSize), isNumber: true },
  ];
}

/** In a row of several partitions, an amount would otherwise read as their sum. */
function perPartition({ indexes }: Row, amount: Message | null): Message | null {
  return amount && message`${amount}${indexes.length > 1 ? ' each' : ''}`;
}

function unconfirmedCell(row: Row): CellValue {
  if (row.unconfirmed !== 0) return perPartition(row, say.number(row.unconfirmed));
  // If the writes are unknown, so is this count. Otherwise the cell is the number 0, not text, so that `omitIfAllZero` recognises it.
  return row.written === null ? null : 0;
}

/** Partitions without a leader matter most, then those that are under-replicated or held back, and then the busiest. */
function weightOf({ leader, isr, replicas, lastStableOffset, written }: Row): number {
  const records = written?.value ?? 0;
  if (leader !== null && leader.value < 0) return records + 2 * ABNORMAL_WEIGHT;

  const isUnderReplicated = (isr?.length ?? 0) < (replicas?.length ?? 0);
  return isUnderReplicated || lastStableOffset !== null ? records + ABNORMAL_WEIGHT : records;
}

function diskTotalSentence(replicaSizes: ReplicaSizes): Message | null {
  if (replicaSizes.size < 2) return null;

  const sizesByPartition = [...replicaSizes.values()];
  const totalBytes = sumOf(sizesByPartition, largestReplicaBytes);
  const replicatedBytes = sumOf(sizesByPartition.flat(), ({ bytes }) => bytes);
  const withReplicas =
    replicatedBytes > totalBytes ? message`, and ${say.bytes(replicatedBytes)} with the replicas that were described` : [];
  return message`the ${replicaSizes.size} partitions have ${say.bytes(totalBytes)} on disk together${withReplicas}`;
}

/** When the replicas and ISRs in the table were seen. That doesn't matter for a partition with a single replica. */
function stateTimeSentence(facts: ScopeFacts, partitions: readonly Partition[]): Message | null {
  const times = partitions.flatMap((partition) => {
    const { replicas, stateTime } = facts.leaders.stateMembers(partition);
    if (replicas?.length === 1 || stateTime === null) return [];
    return facts.leaders.stateSeenAt(partition) ?? [];
  });
  if (times.length === 0) return null;

  const { first, last } = spanOf(times);
  return message`the replicas and ISRs are as of ${facts.timeText(first, last)}`;
}

function preferredLeaderSentence({ leaders }: ScopeFacts, partitions: readonly Partition[]): Message | null {
  const hasOtherLeader = (partition: Partition) => {
    const { leader, replicas } = leaders.stateMembers(partition);
    const hasLeader = leader !== null && leader >= 0;
    return hasLeader && replicas !== null && replicas[0] !== leader;
  };

  const indexes = partitions.filter(hasOtherLeader).map(({ index }) => index);
  if (indexes.length === 0) return null;
  return message`the preferred leader, which is the first replica, does not lead ${say.plural(indexes.length, 'partition')} ${numberRanges(indexes)}`;
}

function deletionSentence(facts: ScopeFacts, topic: Topic): Message | null {
  const deletion = operationsOnTopic(facts.model, topic, 'topic-deleted').findLast(({ request }) => facts.hasHappened(request.sentAt));
  if (deletion === undefined) return null;
  return message`the topic was deleted at ${facts.timeText(deletion.request.sentAt)}; offsets that were seen before that are of the deleted topic`;
}
