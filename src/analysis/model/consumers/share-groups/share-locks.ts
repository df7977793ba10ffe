// In a share group, a ShareFetch "acquires" records, which locks them for one member until it acknowledges them or the lock expires.

import type { AcquiredRange } from '../../../../protocol/decode/shares.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import { secondsOf } from '../../statistics/series.ts';

/** A lock begins when the broker acquires the records, which is assumed to be at most this long before the end of its response. */
const MAX_RESPONSE_DELAY_SECONDS = 1;

/** A member's share session with one broker (KIP-932). */
export interface ShareSession {
  readonly memberId: string | null;
  /** The latest fetch or acknowledgement. A request that only closes the session is neither: a hung member sends it when it is stopped. */
  lastRequest: RequestInfo;
  /**
   * When the session ended, which releases its records, or when the capture began to miss its requests. In seconds since 1970; infinite
   * until then.
   */
  knownUntil: number;
  /** The member ended the session, with a final request or by closing its connection. */
  isClosed: boolean;
}

/** The records at the offsets `[first, next)`, which were acquired together, and since neither accepted, rejected nor delivered again. */
export interface Acquisition extends AcquiredRange {
  readonly request: RequestInfo;
  readonly session: ShareSession;
  /** NaN if the response doesn't say, as in version 0. */
  readonly lockMillis: number;
  /** The earliest time at which the lock can expire, in seconds since 1970. */
  readonly lockedUntil: number;
  /** `unseen`: only the archiving of the records shows this delivery. It has the partition's latest session, and no lock. */
  readonly state: 'acquired' | 'released' | 'expired' | 'unseen';
  /** The exchange in which the broker refused to renew the lock, although it had not expired. */
  readonly refusedRenewal: RequestInfo | null;
  /** The exchange that showed the state. */
  readonly lastRequest: RequestInfo;
  /** The exchange in which the leader told the share coordinator that the records won't be delivered again. */
  readonly archivedBy: RequestInfo | null;
}

/** The locks of one client in one partition that expired. */
export interface ExpiredLocks {
  /** The first records whose lock expired. */
  readonly first: Acquisition;
  /** The latest exchange that showed an expiry. */
  lastRequest: RequestInfo;
  /** A record counts each time that its lock expires. */
  records: number;
  /** Some of them had been delivered before, so they may count more than once. */
  hasRepeats: boolean;
  /** How many of them were then delivered again, and how many were acknowledged too late. */
  deliveredAgain: number;
  refused: number;
  /** The shortest time from an acquisition to its late acknowledgement; null if there was none. */
  shortestHoldMillis: number | null;
}

/**
 * The capture doesn't show when a lock began, but a ShareFetch that waits for records acquires them shortly before it returns. For a
 * request at 10 s, the lock began no earlier than 14 s if the response came at 15 s, and no earlier than 10 s if it came at 10.2 s.
 */
export function earliestLockStartSeconds({ sentAt, answeredAt }: RequestInfo): number {
  return Math.max(secondsOf(sentAt), secondsOf(answeredAt) - MAX_RESPONSE_DELAY_SECONDS);
}

/** Whether the lock of unacknowledged records had run out by the end of an exchange. */
export function hasExpired({ lockedUntil, session }: Acquisition, { answeredAt }: RequestInfo): boolean {
  const ranOutByResponse = lockedUntil <= secondsOf(answeredAt);
  // After `knownUntil`, the records were released with their session, or may have been acknowledged unseen.
  const ranOutDuringSession = lockedUntil <= session.knownUntil;
  return ranOutByResponse && ranOutDuringSession;
}

export function isRedeliveryAfterExpiry(previous: Acquisition, redelivery: Acquisition): boolean {
  if (previous.state === 'expired') return true;

  // An expired lock raises the delivery count. That tells it from a change of leader, after which records in flight are delivered again
  // with the same count.
  return previous.state === 'acquired' && redelivery.deliveryCount > previous.deliveryCount && hasExpired(previous, redelivery.request);
}
