import { maxBy, maxOf, type NonEmpty, sumOf } from '../../../../base/collections.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import type { Member } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import { isMuchShorter, lengthOf, type SecondsSpan, STALL_FACTOR, showsUsualInterval, workedOnBacklog } from '../commit-rhythm.ts';
import { isGroupFetching } from './consumer-presence.ts';
import type { PartitionStall } from './partition-stalls.ts';
import { pastWaits } from './past-stalls.ts';
import { longestUsualWait } from './usual-wait.ts';
import { countWaitingRecords } from './waiting-records.ts';

// A stall is a period in which a committed offset did not advance although records were waiting. Times are seconds since 1970.

/** With fewer waiting records than this, a consumer does not count as stalled. */
export const MIN_RECORDS = 5;

/** The stalled partitions of one topic at one consumer. The times are those of the longest stall. */
export interface CommitStall extends PartitionStall {
  readonly group: Group;
  readonly committedOffsets: readonly CommittedOffset[];
  readonly owner: Member | null;
  readonly records: number;
  /** The longest time that records waited outside this stall; null if the capture has too few commits to tell. */
  readonly usualSeconds: number | null;
  readonly isFetching: boolean;
  /** Whether some of the partitions were stalled for much less time than the longest. */
  readonly hasShorter: boolean;
  /** For a stall that is over, the number of other stalls in the same partition that are over too. Otherwise 0. */
  readonly otherStalls: number;
}

/**
 * Combines the stalls of a consumer's partitions in one topic. Null if they may be normal waits, or if too few records waited.
 *
 * @param stalls All have the same `state`.
 * @param topicOffsets The consumer's offsets in all its partitions of the topic, stalled or not.
 */
export function combineStalls(
  model: Model,
  stalls: NonEmpty<PartitionStall>,
  owner: Member | null,
  topicOffsets: readonly CommittedOffset[],
): CommitStall | null {
  const longest = maxBy(stalls, lengthOf);
  const isOver = longest.state === 'resumed';
  const isFetching = !isOver && isGroupFetching(model, longest.committedOffset, longest);

  // A consumer that still fetches may commit each partition at its own pace, as a sink does when that partition's output file is full. Its
  // other partitions then say nothing about the usual wait.
  const comparableOffsets = isFetching ? stalls.map(({ committedOffset }) => committedOffset) : topicOffsets;
  const usualWait = usualWaitOutside(longest, comparableOffsets);
  const isUnusuallyLong = (span: SecondsSpan) => lengthOf(span) > STALL_FACTOR * usualWait.seconds;

  const longStalls = stalls.filter(isUnusuallyLong);
  const records = sumOf(longStalls, (stall) => countWaitingRecords(stall.committedOffset, stall.offset, stall));
  if (records < MIN_RECORDS) return null;

  // A pause that has ended may have been the normal commit interval, or time spent on another partition.
  const mayBeNormalPause = isOver && (!usualWait.isReliable || workedOnBacklog(topicOffsets, longest));
  if (mayBeNormalPause) return null;

  const endedWaits = isOver ? pastWaits(model, longest.committedOffset) : [];
  const otherStalls = endedWaits.filter((wait) => {
    const isLongestStall = wait.pause === longest.pause;
    return !isLongestStall && isUnusuallyLong(wait) && !workedOnBacklog(topicOffsets, wait);
  });

  return {
    ...longest,
    group: longest.committedOffset.group,
    committedOffsets: longStalls.map(({ committedOffset }) => committedOffset),
    owner,
    records,
    usualSeconds: usualWait.isReliable ? usualWait.seconds : null,
    isFetching,
    hasShorter: longStalls.some((stall) => isMuchShorter(stall, longest)),
    otherStalls: otherStalls.length,
  };
}

function usualWaitOutside(stall: PartitionStall, offsets: readonly CommittedOffset[]): { seconds: number; isReliable: boolean } {
  // A stall that is over is itself an interval between two commits, and must not count as a usual one.
  const excludedSpan = stall.state === 'resumed' ? stall : undefined;
  return { seconds: maxOf(offsets, (offset) => longestUsualWait(offset, excludedSpan)), isReliable: offsets.some(showsUsualInterval) };
}
