import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import { MIN_STALL_SECONDS } from '../../../model/consumers/group-offset.ts';
import type { Member } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import { secondsAt } from '../../../model/statistics/series.ts';
import { wouldShowRequests } from '../commit-coverage.ts';
import { middleOf, type SecondsSpan } from '../commit-rhythm.ts';
import { lastRecordsTime } from '../consumers.ts';
import { positionsOfGroup } from '../partition-consumers.ts';

// Checks whether the consumer of a partition is still there. The "owner" is the group member that is assigned the partition.
// Times are seconds since 1970.

/** Whether the consumer has left or has stopped sending requests, and the capture would show further ones. */
export function isAbsent(model: Model, offset: CommittedOffset, owner: Member | null): boolean {
  const silentSeconds = logLastSeenAt(offset) - lastRequestTime(offset, owner);
  return (hasLeft(owner) || silentSeconds >= MIN_STALL_SECONDS) && wouldShowRequests(model, offset, owner);
}

export function hasLeft(owner: Member | null): boolean {
  return owner?.end?.how === 'left';
}

export function logLastSeenAt({ log }: CommittedOffset): number {
  return secondsAt(log?.highWatermark.lastSeenAt);
}

export function lastRequestTime({ lastCommit }: CommittedOffset, owner: Member | null): number {
  const lastRequest = owner?.lastRequest ?? lastCommit;
  return secondsAt(lastRequest?.answeredAt);
}

/** Whether the group got records of the partition after the middle of a span, or has fetched up to the log end. */
export function isGroupFetching(model: Model, committedOffset: CommittedOffset, span: SecondsSpan): boolean {
  const logEnd = committedOffset.log?.highWatermark.value;
  return positionsOfGroup(model, committedOffset).some(
    (position) => lastRecordsTime(position) > middleOf(span) || position.offset === logEnd,
  );
}
