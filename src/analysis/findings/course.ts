// The only place that decides whether a fault is still going on at the end of the capture, or has ended. A rule states the facts: the
// "course" of its finding. Silence shows neither: the client may have exited, or moved to a broker outside the capture.

import type { Instant } from '../../contract/time.ts';
import { elapsed, isKnownBefore } from '../../request/instants.ts';
import { NO_PAUSES, type Pauses, withPause } from '../model/statistics/pauses.ts';

/** The parts of a fault, such as one for each partition or client. It goes on while one of them does, and has ended once all have. */
export type Course = readonly FaultPart[];

export type FaultPart = LastingState | RepeatedFailure;

/** A state, such as a stall or a missing leader. */
export interface LastingState {
  /**
   * The last time at which the capture shows that it held. If it shows only at long intervals, the time at which the next sign is due. Null
   * if the capture suggests that it no longer holds.
   */
  readonly confirmedAt: Instant | null;
  /** The capture shows the opposite: the consumer committed again, or the partition has a leader. */
  readonly isOver: boolean;
}

/** Attempts that failed one after another. */
export interface RepeatedFailure {
  readonly first: Instant;
  readonly last: Instant;
  readonly count: number;
  /** By default, the failures are taken to be evenly spaced. */
  readonly pauses?: Pauses | undefined;
  /** Each attempt needs a new connection, before which the client may wait longer each time. */
  readonly mayBackOff?: boolean;
  /** The same attempt succeeding. Null if it didn't, or if a success would prove nothing because its content may differ. */
  readonly successes: Successes | null;
}

/** The latest series of successes that no failure interrupted. */
export interface Successes {
  readonly first: Instant;
  readonly last: Instant;
  /**
   * Absent if one success proves that the fault has ended. Present if an attempt can also succeed while the fault lasts, as a producer's
   * does between two fencings. It is then the longest time that an attempt took to fail, such as the length of a session, or 0 if it
   * failed at once.
   */
  readonly timeToFailMillis?: number;
}

/** The course of an event, such as a deletion or a config change. It is marked only through the symptoms that it causes. */
export const PAST_EVENT: Course = [];

/** A part that the capture shows neither to go on nor to have ended. */
export const UNDECIDED: LastingState = { confirmedAt: null, isOver: false };

/** How old the last sign of a state may be. It is twice the default interval of a consumer's commits and heartbeats (KIP-848). */
const FRESH_MILLIS = 10_000;
/** Fewer attempts, or a shorter burst, don't show that a client keeps trying. These are heuristics. */
const MIN_ATTEMPTS = 3;
const MIN_REPEATING_MILLIS = 1000;
/** A failure is overdue after this multiple of the time that it took to return. */
const OVERDUE_FACTOR = 2;
/** The bounds on the time since the last failed attempt. The lower one is twice the default of `retry.backoff.max.ms`. */
const MIN_ALLOWED_QUIET_MILLIS = 2000;
const MAX_ALLOWED_QUIET_MILLIS = 60_000;
/** librdkafka's default `reconnect.backoff.max.ms` is 10 s, and the attempt itself takes time too. */
const MAX_BACKOFF_MILLIS = 12_000;
/** An intermittent fault has not ended before the client has worked for this long. This is a heuristic. */
const MIN_RECOVERY_MILLIS = 10_000;

export function isOngoingAt(course: Course, end: Instant | null): boolean {
  return course.some((part) => {
    if (hasPartEnded(part)) return false;
    return 'confirmedAt' in part ? elapsed(part.confirmedAt, end) <= FRESH_MILLIS : keepsFailing(part, end);
  });
}

/** The end of the capture plays no part in this, so silence ends nothing. */
export function hasEnded(course: Course): boolean {
  return course.length > 0 && course.every(hasPartEnded);
}

/** The shortest time for which a part is known to have worked after its last failure; null unless all parts are repeated failures. */
export function recoveredMillis(course: Course): number | null {
  let shortest: number | null = null;
  for (const part of course) {
    if ('confirmedAt' in part || part.successes === null) return null;
    shortest = Math.min(shortest ?? Number.POSITIVE_INFINITY, workingMillis(part.last, part.successes));
  }
  return shortest;
}

/**
 * Failures that a success followed. They count as a single failure, which is never ongoing. Their pace still decides for how long the successes must
 * last before the fault has ended.
 */
export function interrupted(failures: Omit<RepeatedFailure, 'successes'>, successes: Successes | null): RepeatedFailure {
  const { last, pauses } = failures;
  return { first: last, last, count: 1, pauses: pauses ?? withPause(NO_PAUSES, meanPauseOf(failures)), successes };
}

function hasPartEnded(part: FaultPart): boolean {
  if ('confirmedAt' in part) return part.isOver;

  const { last, successes, pauses } = part;
  if (successes === null) return false;
  if (successes.timeToFailMillis === undefined) return true;

  const recurrenceMillis = Math.max(pauses?.longestMillis ?? meanPauseOf(part), successes.timeToFailMillis);
  const isFailureOverdue = elapsed(last, successes.last) > OVERDUE_FACTOR * recurrenceMillis;
  // A client that was silent for most of that time gave the fault no chance to return.
  return isFailureOverdue && workingMillis(last, successes) >= Math.max(recurrenceMillis, MIN_RECOVERY_MILLIS);
}

function workingMillis(lastFailure: Instant, { first, last }: Successes): number {
  return elapsed(isKnownBefore(first, lastFailure) ? lastFailure : first, last);
}

/** Whether at most one attempt is missing, at the pace of the earlier ones. */
function keepsFailing(failure: RepeatedFailure, end: Instant | null): boolean {
  const { first, last, count, pauses, mayBackOff } = failure;
  const repeatingMillis = elapsed(first, last);
  if (count < MIN_ATTEMPTS || repeatingMillis < MIN_REPEATING_MILLIS) return false;

  // The longest pause may be an outlier, such as a restart.
  const overdueMillis = OVERDUE_FACTOR * Math.max(meanPauseOf(failure), pauses?.secondLongestMillis ?? 0);
  // A backoff that doubles, with jitter, may be longer than all earlier ones together.
  const backoffMillis = mayBackOff ? Math.min(2 * repeatingMillis, MAX_BACKOFF_MILLIS) : 0;
  const allowedQuietMillis = Math.min(Math.max(overdueMillis, backoffMillis, MIN_ALLOWED_QUIET_MILLIS), MAX_ALLOWED_QUIET_MILLIS);
  return elapsed(last, end) <= allowedQuietMillis;
}

function meanPauseOf({ first, last, count }: Omit<RepeatedFailure, 'successes'>): number {
  return count > 1 ? elapsed(first, last) / (count - 1) : 0;
}
