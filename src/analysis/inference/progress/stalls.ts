import { groupBy, maxOf } from '../../../base/collections.ts';
import type { Partition } from '../../entities/topics.ts';
import { type Member, POLL_INTERVAL_MILLIS } from '../../model/members.ts';
import { MIN_STALL_SECONDS } from '../../model/offsets.ts';
import { secondsAt } from '../../model/series.ts';
import { MIN_INTERVALS, STALL_FACTOR } from '../consumers/commit-rhythm.ts';
import { MAX_UNSEEN_MARKERS } from '../consumers/consumers.ts';
import { type Consumer, changedAt, hasWaitedSince, type PartitionProgress, rewindsAmong } from './partitions.ts';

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

/**
 * The partitions in which a group makes no progress at the time `end`. `mayLackCommits` says that the capture has traffic that could not be
 * decoded, which may hide commits.
 */
export function stalledPartitions(partitions: readonly PartitionProgress[], end: number, mayLackCommits: boolean): PartitionProgress[] {
  const partitionsByConsumer = groupBy(partitions, ({ consumer }) => consumer);
  const stalled = new Map<Partition, PartitionProgress>();
  for (const [consumer, consumerPartitions] of partitionsByConsumer) {
    for (const progress of stalledAtConsumer(consumer, consumerPartitions, end, mayLackCommits)) stalled.set(progress.partition, progress);
  }

  for (const progress of partitions) {
    const retried = atRetriedOffset(progress, end);
    if (retried !== null) stalled.set(progress.partition, retried);
  }
  return [...stalled.values()];
}

function stalledAtConsumer(
  consumer: Consumer,
  partitions: readonly PartitionProgress[],
  end: number,
  mayLackCommits: boolean,
): PartitionProgress[] {
  const isAdvancing = consumer.advancedAt !== null && end - consumer.advancedAt <= longestNormalCommitGap(consumer);
  if (isAdvancing) return starvedPartitions(partitions, end);

  const maxSeconds = maxSecondsWithoutCommit(consumer, end, mayLackCommits);
  const isOverdue = (partition: PartitionProgress) => maxSeconds !== null && isStalledSince(partition, end - maxSeconds);
  return partitions.filter((partition) => repeatsItsCommit(partition) || isOverdue(partition));
}

/** In seconds: a multiple of the longest interval between two commits of the consumer that changed an offset. */
function longestNormalCommitGap({ intervals }: Consumer): number {
  return Math.max(MIN_STALL_SECONDS, STALL_FACTOR * maxOf(intervals, (seconds) => seconds));
}

/** After how many seconds without any commit a consumer counts as stalled. Null if no length of time would prove a stall. */
function maxSecondsWithoutCommit(consumer: Consumer, end: number, mayLackCommits: boolean): number | null {
  const { member, intervals, fetches } = consumer;
  // If a member's recent requests to its coordinator were decoded, its commits would have been too. Without a member, the time is NaN and
  // the comparison is false.
  const hasRecentRequest = end - secondsAt(member?.lastRequest.answeredAt) < MIN_STALL_SECONDS;
  if (mayLackCommits && !hasRecentRequest) return null;

  // A member that has left is not working on a long batch. For other consumers, a few intervals are needed to know what is normal.
  const hasLeft = Boolean(member?.end);
  if (hasLeft || intervals.length >= MIN_INTERVALS) return longestNormalCommitGap(consumer);

  // The usual commit interval is unknown. A consumer that still gets records may be a sink connector that commits once an hour. A consumer
  // that gets none may be processing a batch, which must not take longer than `max.poll.interval.ms`.
  return fetches === 'active' ? null : pollSecondsOf(member);
}

/** The `max.poll.interval.ms` that is assumed for a member, in seconds. */
export function pollSecondsOf(member: Member | null): number {
  return (member?.assumedPollIntervalMillis ?? POLL_INTERVAL_MILLIS) / 1000;
}

/**
 * A consumer that seeks back to a failing record may auto-commit its position in between, so that its offset goes up and down, as in 150,
 * 100, 150, 100. If the last two rewinds went to the same offset (100), returns a copy of the partition with that offset; otherwise null.
 */
function atRetriedOffset(partition: PartitionProgress, end: number): PartitionProgress | null {
  const points = partition.committed?.points() ?? [];
  const rewinds = rewindsAmong(points);
  const lastRewind = rewinds.at(-1);
  const previousRewind = rewinds.at(-2);
  if (lastRewind === undefined || previousRewind?.value !== lastRewind.value) return null;

  const isStillThere = lastRewind === points.at(-1);
  const mayRewindAgain = lastRewind === points.at(-2) && end - lastRewind.time < MIN_STALL_SECONDS;
  if (!isStillThere && !mayRewindAgain) return null;

  const retried = { ...partition, offset: lastRewind.value };
  return hasWaitedSince(retried, end - MIN_STALL_SECONDS) ? retried : null;
}

/** Whether records have waited since a time, and the offset hasn't changed since. */
function isStalledSince(partition: PartitionProgress, time: number): boolean {
  return (changedAt(partition.committed) ?? 0) <= time && hasWaitedSince(partition, time);
}

/** Whether the same offset was committed again, although records were waiting or the consumer didn't even ask for any. */
function repeatsItsCommit(partition: PartitionProgress): boolean {
  const { committed, committedAt, consumer, status } = partition;
  if (committedAt === null || status === 'up-to-date') return false;

  const since = committedAt - MIN_STALL_SECONDS;
  const lastChangeAt = committed?.last?.time ?? committedAt;
  if (lastChangeAt > since) return false;
  return hasWaitedSince(partition, since) || consumer.fetches === 'none';
}

/** The partitions of one consumer whose old records wait, while it commits newer records of another. */
function starvedPartitions(partitions: readonly PartitionProgress[], end: number): PartitionProgress[] {
  const since = end - STARVED_SECONDS;
  // An offset beyond the log end at the time `since` shows that the consumer has committed records that were written after that time.
  const commitsNewRecords = ({ status, offset, logEnd }: PartitionProgress) =>
    status === 'up-to-date' && offset > (logEnd?.at(since) ?? offset) + MAX_UNSEEN_MARKERS;
  const worksOnBacklog = ({ status, committed }: PartitionProgress) => status === 'behind' && (changedAt(committed) ?? 0) > since;
  if (!partitions.some(commitsNewRecords) || partitions.some(worksOnBacklog)) return [];

  return partitions.filter((each) => each.status === 'behind' && isStalledSince(each, since));
}
