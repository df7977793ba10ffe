// The rows of a topic's table of partitions.

import { groupBy, groupByFields, maxOf } from '../../../../base/collections.ts';
import { isoTime } from '../../../../contract/time.ts';
import type { Message } from '../../../../wording/message.ts';
import { type ClientTopicTraffic, logsOf, type Partition, type Topic } from '../../../entities/topics/topics.ts';
import * as say from '../../../names/say.ts';
import { sentToTopics } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import type { Quantity } from '../../shared/tables/quantity.ts';
import { writtenCounter } from '../../shared/topics/partition-counts.ts';
import { firstValueOf, logEndOf, offsetMove } from '../../shared/topics/partition-offsets.ts';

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
export interface PartitionTableRow extends PartitionValues {
  readonly indexes: readonly number[];
}

type ReplicaSize = { readonly bytes: number };

export type ReplicaSizes = ReadonlyMap<Partition, readonly ReplicaSize[]>;

export function partitionRowsOf(
  facts: ScopeFacts,
  topic: Topic,
  partitions: readonly Partition[],
  traffic: readonly ClientTopicTraffic[],
  replicaSizes: ReplicaSizes,
): PartitionTableRow[] {
  const { model, scope, leaders } = facts;
  const { hasTransactions } = topic;
  const logs = logsOf(model, scope.filteredCounts.volumes.traffic);
  const writtenTo = writtenCounter(facts, topic, traffic);
  const sentByPartition = groupBy(sentToTopics(facts, [topic]), ({ partition }) => partition);

  const valuesOf = (partition: Partition): PartitionValues => {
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
      unconfirmed: logs.get(partition)?.recordsUnconfirmed ?? 0,
      diskSize: sizes ? say.bytes(largestReplicaBytes(sizes)) : null,
    };
  };

  return groupByFields(partitions, valuesOf).map((equalPartitions) => ({
    ...valuesOf(equalPartitions[0]),
    indexes: equalPartitions.map(({ index }) => index),
  }));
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
  return since && !facts.isBeforeWindowEnd(since) ? isoTime(since) : null;
}

function blockingStableOffset(facts: ScopeFacts, partition: Partition, hasTransactions: boolean): number | null {
  const log = facts.logOf(partition);
  if (log === undefined || log.lastStableOffset === log.highWatermark.value) return null;

  // The stored high watermark may just be more recent than the stored last stable offset, since Produce responses update only the former.
  // So a difference counts only if the topic has transactions, or a consumer was seen to wait at the last stable offset.
  const hasWaitingConsumer = facts.positions.get(partition)?.some(({ transactionWait }) => transactionWait !== null);
  return hasTransactions || hasWaitingConsumer ? log.lastStableOffset : null;
}

export function largestReplicaBytes(sizes: readonly ReplicaSize[]): number {
  return maxOf(sizes, ({ bytes }) => bytes);
}
