import { groupBy, maxOf } from '../../../../base/collections.ts';
import type { Partition } from '../../../entities/topics/topics.ts';
import { MIN_STALL_SECONDS } from '../../../model/consumers/group-offset.ts';
import { type Member, POLL_INTERVAL_MILLIS } from '../../../model/groups/members.ts';
import { secondsAt } from '../../../model/statistics/series.ts';
import { MIN_INTERVALS, STALL_FACTOR } from '../commit-rhythm.ts';
import { MAX_UNSEEN_MARKERS } from '../consumers.ts';
import type { Consumer } from './consumer.ts';
import { changedAt, rewindsAmong } from './offset-changes.ts';
import { hasWaitedSince, type PartitionProgress } from './partitions.ts';

// Finds the partitions in which a group makes no progress. Times are seconds since 1970. An unchanged offset is not enough, because it also
// occurs in these normal situations:
//
//   situation                    how it differs
//   ---------------------------  ------------------------------------------------------------------------------
//   nothing to read              no record waits, and the consumer goes on fetching
//   backlog                      the consumer commits old records of another partition, one partition at a time
//   long batch, or rare commits  the offset is not committed again, and the wait is usual for this consumer

/** A partition is starved if its records wait this long while its consumer keeps up with another partition. This is a heuristic. */
const STARVED_SECONDS = 2 * MIN_STALL_SECONDS;
const BEFORE_CAPTURE = 0;

/** The partitions in which a group makes no progress at the time `end`. */
export function stalledPartitions(
  partitions: readonly PartitionProgress[],
  end: number,
  hasUndecodedTraffic: boolean,
): PartitionProgress[] {
  const stalled = new Map<Partition, PartitionProgress>();
  for (const [consumer, itsPartitions] of groupBy(partitions, ({ consumer }) => consumer)) {
    for (const progress of stalledAtConsumer(consumer, itsPartitions, end, hasUndecodedTraffic)) stalled.set(progress.partition, progress);
  }

  // If a partition is found both ways, the entry with the retried offset wins.
  for (const progress of partitions) {
    const retried = stallAtRetriedOffset(progress, end);
    if (retried !== null) stalled.set(progress.partition, retried);
  }
  return [...stalled.values()];
}

function stalledAtConsumer(
  consumer: Consumer,
  partitions: readonly PartitionProgress[],
  end: number,
  hasUndecodedTraffic: boolean,
): PartitionProgress[] {
  const isAdvancing = consumer.advancedAt !== null && end - consumer.advancedAt <= maxNormalCommitGapSeconds(consumer);
  if (isAdvancing) return starvedPartitions(partitions, end);

  const maxSeconds = maxSecondsWithoutCommit(consumer, end, hasUndecodedTraffic);
  const isOverdue = (partition: PartitionProgress) => maxSeconds !== null && isStalledSince(partition, end - maxSeconds);
  return partitions.filter((partition) => repeatsItsCommit(partition) || isOverdue(partition));
}

/** A multiple of the longest interval between two commits of the consumer that changed an offset. */
function maxNormalCommitGapSeconds({ intervals }: Consumer): number {
  return Math.max(MIN_STALL_SECONDS, STALL_FACTOR * maxOf(intervals, (seconds) => seconds));
}

/** After how many seconds without any commit a consumer counts as stalled. Null if no length of time would prove a stall. */
function maxSecondsWithoutCommit(consumer: Consumer, end: number, hasUndecodedTraffic: boolean): number | null {
  const { member, intervals, fetches } = consumer;
  // If a member's recent requests to its coordinator were decoded, its commits would have been too.
  const hasRecentRequest = member !== null && end - secondsAt(member.lastRequest.answeredAt) < MIN_STALL_SECONDS;
  const mayCommitUnseen = hasUndecodedTraffic && !hasRecentRequest;
  if (mayCommitUnseen) return null;

  // A member that has left is not working on a long batch. For other consumers, a few intervals are needed to know what is normal.
  const hasLeft = Boolean(member?.end);
  if (hasLeft || intervals.length >= MIN_INTERVALS) return maxNormalCommitGapSeconds(consumer);

  // The usual commit interval is unknown. A consumer that still gets records may be a sink connector that commits once an hour. A consumer
  // that gets none may be processing a batch, which must not take longer than `max.poll.interval.ms`.
  return fetches === 'active' ? null : pollSecondsOf(member);
}

/** The `max.poll.interval.ms` that is assumed for a member, in seconds. */
export function pollSecondsOf(member: Member | null): number {
  return (member?.assumedPollIntervalMillis ?? POLL_INTERVAL_MILLIS) / 1000;
}

/**
 * The partition, with `offset` set to the record that its consumer keeps retrying; null if there is no such stall. A consumer that seeks
 * back to a failing record at 100 may auto-commit in between, so that its commits go 150, 100, 150, 100.
 */
function stallAtRetriedOffset(partition: PartitionProgress, end: number): PartitionProgress | null {
  const points = partition.committed?.points() ?? [];
  const rewinds = rewindsAmong(points);
  const lastRewind = rewinds.at(-1);
  const previousRewind = rewinds.at(-2);
  if (lastRewind === undefined || previousRewind?.value !== lastRewind.value) return null;

  const advancesSinceRewind = points.length - 1 - points.lastIndexOf(lastRewind);
  const mayRewindAgain = advancesSinceRewind === 1 && end - lastRewind.time < MIN_STALL_SECONDS;
  if (advancesSinceRewind > 0 && !mayRewindAgain) return null;

  const retried = { ...partition, offset: lastRewind.value };
  return hasWaitedSince(retried, end - MIN_STALL_SECONDS) ? retried : null;
}

/** Whether records have waited since a time, and the offset hasn't changed since. */
function isStalledSince(partition: PartitionProgress, time: number): boolean {
  return offsetChangedAt(partition) <= time && hasWaitedSince(partition, time);
}

/** Whether the same offset was committed again, although records were waiting or the consumer didn't even ask for any. */
function repeatsItsCommit(partition: PartitionProgress): boolean {
  const { committedAt: lastCommitAt, consumer, status } = partition;
  const lastChange = partition.committed?.last;
  if (lastCommitAt === null || status === 'up-to-date') return false;

  const since = lastCommitAt - MIN_STALL_SECONDS;
  if (!lastChange || lastChange.time > since) return false;

  return hasWaitedSince(partition, since) || consumer.fetches === 'none';
}

/** The partitions of one consumer whose old records wait, while it commits newer records of another. */
function starvedPartitions(partitions: readonly PartitionProgress[], end: number): PartitionProgress[] {
  const since = end - STARVED_SECONDS;
  const worksOnBacklog = partitions.some((each) => each.status === 'behind' && offsetChangedAt(each) > since);
  const keepsUpElsewhere = partitions.some((each) => each.status === 'up-to-date' && hasCommittedRecordWrittenAfter(each, since));
  if (worksOnBacklog || !keepsUpElsewhere) return [];

  return partitions.filter((each) => each.status === 'behind' && isStalledSince(each, since));
}

function hasCommittedRecordWrittenAfter({ offset, logEnd }: PartitionProgress, time: number): boolean {
  const logEndAtTime = logEnd?.at(time) ?? null;
  return logEndAtTime !== null && offset > logEndAtTime + MAX_UNSEEN_MARKERS;
}

function offsetChangedAt({ committed }: PartitionProgress): number {
  return changedAt(committed) ?? BEFORE_CAPTURE;
}
