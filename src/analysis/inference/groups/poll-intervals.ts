import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isBefore } from '../../../request/instants.ts';
import { HEARTBEATS_PER_SESSION, type Member } from '../../model/groups/members.ts';
import type { Model } from '../../model/model.ts';
import { POLL_KEY, sendsPollInterval } from './member-libraries.ts';
import type { Removal } from './removals.ts';
import { pollLimitKeyOf, timeoutSourceOf } from './timeouts.ts';

// A capture doesn't show the calls of `poll()`. This file finds the events that usually accompany a poll, and a member's poll interval.

/** A poll may come a little before or after a Fetch response, and librdkafka checks the interval only twice a second. */
export const POLL_TOLERANCE_MILLIS = 750;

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

/** Whether a gap is as long as the poll interval. The tolerance is smaller for very short intervals. */
export function equalsInterval({ millis }: PollGap, intervalMillis: number): boolean {
  return Math.abs(millis - intervalMillis) <= Math.min(POLL_TOLERANCE_MILLIS, intervalMillis / 4);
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

/**
 * If a poll timeout explains why a member's session expired, returns the member's poll interval; otherwise null. The evidence is that the
 * heartbeats stopped about one poll interval after the member got records or partitions.
 */
export function pollIntervalCausingRemoval(model: Model, { member, first: lastRequestAt, timeout }: Removal): number | null {
  // After a poll timeout, most members leave the group at once, so their sessions don't expire. There are two exceptions: a static member
  // doesn't leave (KIP-345), and librdkafka with the consumer protocol (KIP-848) leaves only at the next poll.
  const staysAfterPollTimeout = member.instanceId !== null || member.protocol === 'consumer';
  if (!staysAfterPollTimeout) return null;

  // Some members, such as Connect workers, have no `max.poll.interval.ms`.
  if (pollLimitKeyOf(model, member) !== POLL_KEY) return null;

  const gaps = pollGapsUntil(member, lastRequestAt);
  const intervalMillis = pollIntervalOf(model, member, { gaps, hasStatedReason: false });
  if (intervalMillis === null) return null;

  // The last heartbeat comes up to one heartbeat interval before the poll interval expires. With a poll interval of 300 s and a heartbeat
  // every 5 s, it comes 295 to 300 s after the last poll. An unknown heartbeat interval is estimated from the session timeout.
  const heartbeatMillis = member.heartbeatIntervalMillis ?? (timeout?.millis ?? 0) / HEARTBEATS_PER_SESSION;
  const minMillis = intervalMillis - heartbeatMillis - POLL_TOLERANCE_MILLIS;
  const maxMillis = intervalMillis + POLL_TOLERANCE_MILLIS;
  return gaps.some(({ millis }) => millis > minMillis && millis < maxMillis) ? intervalMillis : null;
}
