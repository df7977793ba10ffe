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

const STARVED_SECONDS = 2 * MIN_STALL_SECONDS;

/** The partitions in which a group makes no progress at the time `end`. With `mayLackCommits`, the absence of a commit proves nothing. */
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
  const isAdvancing = consumer.advancedAt !== null && end - consumer.advancedAt <= longestNormalPause(consumer);
  if (isAdvancing) return starvedPartitions(partitions, end);

  const deadlineSeconds = commitDeadline(consumer, end, mayLackCommits);
  const isOverdue = (partition: PartitionProgress) => deadlineSeconds !== null && isStalledSince(partition, end - deadlineSeconds);
  return partitions.filter((partition) => repeatsItsCommit(partition) || isOverdue(partition));
}

function longestNormalPause({ intervals }: Consumer): number {
  return Math.max(MIN_STALL_SECONDS, STALL_FACTOR * maxOf(intervals, (seconds) => seconds));
}

/** After how many seconds without any commit a consumer makes no progress. Null if no length of time would show that. */
function commitDeadline(consumer: Consumer, end: number, mayLackCommits: boolean): number | null {
  const { member, intervals, fetches } = consumer;
  const hasRecentRequest = end - secondsAt(member?.lastRequest.answeredAt) < MIN_STALL_SECONDS;
  if (mayLackCommits && !hasRecentRequest) return null;

  const hasLeft = Boolean(member?.end);
  if (hasLeft || intervals.length >= MIN_INTERVALS) return longestNormalPause(consumer);

  // A sink may go on fetching for an hour before it commits, but no batch may last longer than `max.poll.interval.ms`.
  return fetches === 'active' ? null : pollSecondsOf(member);
}

export function pollSecondsOf(member: Member | null): number {
  return (member?.assumedPollIntervalMillis ?? POLL_INTERVAL_MILLIS) / 1000;
}

/**
 * A consumer that seeks back to a failing record may auto-commit its position in between, so that its offset goes up and down. Returns
 * the partition with the offset to which it keeps returning, or else null.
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
  const commitsNewRecords = ({ status, offset, logEnd }: PartitionProgress) =>
    status === 'up-to-date' && offset > (logEnd?.at(since) ?? offset) + MAX_UNSEEN_MARKERS;
  const worksOnBacklog = ({ status, committed }: PartitionProgress) => status === 'behind' && (changedAt(committed) ?? 0) > since;
  if (!partitions.some(commitsNewRecords) || partitions.some(worksOnBacklog)) return [];

  return partitions.filter((each) => each.status === 'behind' && isStalledSince(each, since));
}
