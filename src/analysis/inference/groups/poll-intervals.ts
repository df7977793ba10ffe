import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isBefore } from '../../../request/instants.ts';
import { AUTO_COMMIT_MILLIS, type Member } from '../../model/groups/members.ts';
import type { Model } from '../../model/model.ts';
import { sendsPollInterval } from './member-libraries.ts';
import { timeoutSourceOf } from './timeouts.ts';
import { heartbeatMillisOf, type Withdrawal } from './withdrawals.ts';

// A capture doesn't show the calls of `poll()`. This file finds the events that usually accompany a poll, and a member's poll interval.

/** A poll may come a little before or after a Fetch response, and librdkafka checks the interval only twice a second. */
export const POLL_TOLERANCE_MILLIS = 750;
/** The default of `commit.interval.ms` in Kafka Streams. It is assumed for a member of which the capture has only one commit. */
const RARE_COMMIT_MILLIS = 30_000;
/** A commit is overdue after this multiple of the time between the previous two. This is a heuristic. */
const OVERDUE_FACTOR = 1.25;

/** The time that has passed since an event that may have been a member's last poll. */
export interface PollGap {
  /** The last Fetch that returned records, the last commit that advanced an offset, or the assignment. */
  readonly since: 'fetch' | 'commit' | 'assignment';
  /** The packet of that event. */
  readonly from: PacketPosition;
  readonly millis: number;
}

/** Up to two gaps that last until `end`: first the one since the member last got records, then the one since it got its partitions. */
export function pollGapsUntil({ fetchedAt, assignment, request: firstRequest, isNew }: Member, end: PacketPosition): PollGap[] {
  const gaps: PollGap[] = [];
  if (fetchedAt !== null) {
    const belongsToPreviousMembership = isNew && isBefore(fetchedAt, firstRequest.sentAt);
    if (!belongsToPreviousMembership) gaps.push({ since: 'fetch', from: fetchedAt, millis: elapsed(fetchedAt, end) });
  }

  // If the assignment is unknown, the response to a new member's join stands in for it.
  if (assignment !== null) gaps.push({ since: 'assignment', from: assignment.since, millis: elapsed(assignment.since, end) });
  else if (isNew) gaps.push({ since: 'assignment', from: firstRequest.answeredAt, millis: elapsed(firstRequest.answeredAt, end) });
  return gaps;
}

/**
 * The time from the member's last commit that advanced an offset until the member left; null without such a commit. A consumer also commits
 * as it gives up its partitions, which shows no poll. So a commit just before the leave is skipped in favour of the previous one.
 */
export function gapSinceCommit(member: Member, leftAt: PacketPosition): PollGap | null {
  const lastCommitTimes = [member.advancedAt, member.previouslyAdvancedAt].filter((at) => at !== null);
  for (const committedAt of lastCommitTimes) {
    const millis = elapsed(committedAt, leftAt);
    if (millis > POLL_TOLERANCE_MILLIS) return { since: 'commit', from: committedAt, millis };
  }

  // Two commits just before the leave show that the member made progress until the end.
  const hasCommittedTwice = member.previouslyAdvancedAt !== null;
  return hasCommittedTwice ? { since: 'commit', from: leftAt, millis: 0 } : null;
}

/** The time from the member's last commit that advanced an offset until `end`; null unless it is clearly longer than the one before. */
export function unusualCommitGap({ advancedAt, previouslyAdvancedAt }: Member, end: PacketPosition): PollGap | null {
  if (advancedAt === null) return null;

  const usualMillis = previouslyAdvancedAt === null ? RARE_COMMIT_MILLIS : elapsed(previouslyAdvancedAt, advancedAt);
  const millis = elapsed(advancedAt, end);
  const isUnusual = millis > Math.max(OVERDUE_FACTOR * usualMillis, AUTO_COMMIT_MILLIS + POLL_TOLERANCE_MILLIS);
  return isUnusual ? { since: 'commit', from: advancedAt, millis } : null;
}

/** Whether a gap is as long as the poll interval. The tolerance is smaller for very short intervals. */
export function equalsInterval({ millis }: PollGap, intervalMillis: number): boolean {
  return Math.abs(millis - intervalMillis) <= Math.min(POLL_TOLERANCE_MILLIS, intervalMillis / 4);
}

/**
 * The same, allowing for what the capture doesn't show. A member of the newer protocols may leave up to one heartbeat interval after its
 * timeout, and a last heartbeat comes up to one before it. An automatic commit is up to one commit interval away from the last poll.
 */
export function mayEqualInterval({ since, millis }: PollGap, intervalMillis: number, { how, state }: Withdrawal): boolean {
  const tolerance = Math.min(POLL_TOLERANCE_MILLIS + (since === 'commit' ? AUTO_COMMIT_MILLIS : 0), intervalMillis / 4);
  const lateMillis = how === 'left' ? (state.heartbeatIntervalMillis ?? 0) : 0;
  const earlyMillis = how === 'silent' ? heartbeatMillisOf(state) : 0;
  return millis >= intervalMillis - earlyMillis - tolerance && millis <= intervalMillis + lateMillis + tolerance;
}

interface TimeoutEvidence {
  readonly gaps: readonly PollGap[];
  /** The member gave a poll timeout as its reason for leaving. */
  readonly hasStatedReason: boolean;
}

/** A member's `max.poll.interval.ms`; null if unknown. Most libraries send it as the rebalance timeout of a join, but not all do. */
export function pollIntervalOf(model: Model, member: Member, { gaps, hasStatedReason }: TimeoutEvidence): number | null {
  const source = timeoutSourceOf(model, member);
  if (source === undefined) return null;

  const rebalanceTimeoutMillis = source.assumedPollIntervalMillis;
  const isPollInterval = sendsPollInterval(model, source.lastRequest.client);
  const isLibraryKnown = isPollInterval !== null;
  if (isLibraryKnown) return isPollInterval ? rebalanceTimeoutMillis : null;
  if (rebalanceTimeoutMillis !== source.assumedSessionTimeoutMillis) return rebalanceTimeoutMillis;

  // The value may be only a copy of the session timeout: aiokafka sends that by default, and JoinGroup version 0 has no rebalance timeout.
  const isConfirmed = hasStatedReason || gaps.some((gap) => equalsInterval(gap, rebalanceTimeoutMillis));
  return isConfirmed ? rebalanceTimeoutMillis : null;
}
