// The rows of the table of offsets.

import { groupByFields } from '../../../../base/collections.ts';
import { literal, type Message } from '../../../../wording/message.ts';
import type { Topic } from '../../../entities/topics/topics.ts';
import { isInDoubt } from '../../../entities/traffic.ts';
import { isWithoutCommit } from '../../../inference/consumers/group-partitions.ts';
import type { Gauge } from '../../../model/statistics/gauge.ts';
import { secondsAt } from '../../../model/statistics/series.ts';
import { type Lag, lagOver } from '../../shared/consumers/group-lag.ts';
import { isCommittedOffset, isShareOffset, type Offset } from '../../shared/consumers/offset-lag.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import type { Quantity } from '../../shared/tables/quantity.ts';
import { firstValueOf, logEndOf, offsetMove } from '../../shared/topics/partition-offsets.ts';
import type { GroupPartition } from './group-partitions.ts';
import { earliestStart, firstOffsetText, lastRecordOf, type PartitionRead } from './partition-reads.ts';

/** What the table shows of one partition in one group. */
interface PartitionValues extends Lag, Pick<GroupPartition, 'group' | 'owners'> {
  readonly topic: Topic;
  readonly logStart: number | null;
  readonly logEnd: Quantity | null;
  readonly readFrom: Message | null;
  readonly lastRecord: number | null;
  readonly committed: Message | null;
}

/** Partitions with the same values share a row. */
export interface OffsetRow extends PartitionValues {
  readonly indexes: readonly number[];
}

export function offsetRowsOf(facts: ScopeFacts, entries: readonly GroupPartition[]): OffsetRow[] {
  const partitions = entries.map((entry) => ({ index: entry.partition.index, values: partitionValuesOf(facts, entry) }));
  return groupByFields(partitions, ({ values }) => values).map((equalPartitions) => ({
    indexes: equalPartitions.map(({ index }) => index),
    ...equalPartitions[0].values,
  }));
}

function partitionValuesOf(facts: ScopeFacts, { group, partition, reads, groupOffset, owners }: GroupPartition): PartitionValues {
  const commits = groupOffset && isCommittedOffset(groupOffset) ? groupOffset.committed : undefined;
  return {
    group,
    topic: partition.topic,
    logStart: facts.logOf(partition)?.logStartOffset ?? null,
    logEnd: logEndOf(facts, partition, commits),
    readFrom: readFromText(reads, commits),
    lastRecord: lastRecordOf(reads),
    committed: groupOffset && committedText(facts, groupOffset),
    ...lagOver(facts, groupOffset ? [groupOffset] : []),
    owners,
  };
}

/** The first offset that was fetched. `commits` is the history of the group's committed offset. */
function readFromText(reads: readonly PartitionRead[], commits: Gauge | undefined): Message | null {
  const start = earliestStart(reads);
  const firstCommit = commits?.first;
  if (start?.reason !== 'already reading' || !firstCommit) return firstOffsetText(start);

  // The consumer was already reading when the time window began. If it fetched offset 100 and then first committed 120, "read from 100"
  // beside "committed 120 → 500" would wrongly suggest that it went back behind its commit.
  const fetchedBeforeFirstCommit = secondsAt(start.request.sentAt) <= firstCommit.time;
  const looksLikeRewind = fetchedBeforeFirstCommit && start.offset < firstCommit.value;
  return looksLikeRewind ? literal('start not seen') : firstOffsetText(start);
}

/** `23 → 149`: how the committed offset, or the start offset of a share group, moved in the time window. */
function committedText(facts: ScopeFacts, groupOffset: Offset): Message | null {
  if (isWithoutCommit(groupOffset)) return literal('none seen');
  if (isShareOffset(groupOffset)) {
    const { first, latest } = groupOffset;
    const firstInWindow = facts.scope.isInWindow(first.request.sentAt) ? { value: first.startOffset } : null;
    return offsetMove(facts, firstInWindow, { value: latest.startOffset });
  }

  const { value } = groupOffset.committed;
  if (value === null) return null;
  // An offset is "in doubt" if later commits were in transactions whose outcome the capture lacks. The true offset may then be higher.
  return offsetMove(facts, firstValueOf(facts, groupOffset.committed), { value, bound: isInDoubt(groupOffset) ? 'lower' : undefined });
}
