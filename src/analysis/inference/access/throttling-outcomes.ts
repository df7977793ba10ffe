// Decides what had become of a throttling at the end of the capture. Times are seconds since 1970.

import { maxOf } from '../../../base/collections.ts';
import { lengthOf, type Period } from '../../../base/period.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { type Model, memoized } from '../../model/model.ts';
import { secondsAt, secondsOf } from '../../model/statistics/series.ts';
import { type QuotaChange, raiseOf } from './quota-changes.ts';
import { WINDOW_SECONDS } from './quota-usage.ts';
import { relativeRateIn } from './throttled-rates.ts';
import { QUIET_SECONDS, type Throttling } from './throttlings.ts';

/** A client that goes on at less than this part of its throttled rate may simply be below the same quota. This is a heuristic. */
const MIN_RELATIVE_RATE = 0.75;

export interface ThrottlingOutcome {
  readonly throttling: Throttling;
  /**
   * - `ended`: the client went on at about the same rate or faster, and was not throttled.
   * - `changed`: its quota was changed in its favour, but the capture doesn't show whether that is enough.
   * - `slowed`: it was not throttled any more, but had less traffic.
   * - `unmeasured`: it was not throttled any more, but the time buckets of a long capture are too wide to tell at which rate it went on.
   * - `unresolved`: it was throttled until its last requests, or nearly so.
   */
  readonly state: 'ended' | 'changed' | 'slowed' | 'unmeasured' | 'unresolved';
  /** For `ended` and `changed`, the change after which the throttling stopped. For the others, one that did not stop it. */
  readonly raise: QuotaChange | null;
  /** For how long the client got only responses without a throttle time. */
  readonly unthrottledSeconds: number;
}

/** Whether the throttling has ended, or has stopped after its quota was raised. */
export function mayBeCured({ state }: ThrottlingOutcome): boolean {
  return state === 'ended' || state === 'changed';
}

const outcomes = memoized(() => new Map<Throttling, ThrottlingOutcome>());

/** The outcome of the last throttling with the same sender and key, since only that tells what is still wrong. */
export function finalOutcomeOf(model: Model, throttling: Throttling): ThrottlingOutcome {
  return outcomes(model).getOrInsertComputed(throttling.last ?? throttling, (last) => outcomeOf(model, last));
}

function outcomeOf(model: Model, throttling: Throttling): ThrottlingOutcome {
  const raise = raiseOf(model, throttling);
  const mayBeFixed = raise !== null && hasStoppedAfter(raise, throttling);

  const unthrottled = unthrottledPeriodOf(throttling, mayBeFixed);
  const unthrottledSeconds = Math.max(0, lengthOf(unthrottled));
  const isUnthrottledForLong = unthrottledSeconds >= (mayBeFixed ? WINDOW_SECONDS : QUIET_SECONDS);
  const measuredRate = unthrottledSeconds > 0 ? relativeRateIn(model, throttling, unthrottled) : 0;
  const relativeRate = measuredRate ?? 0;
  const facts = { throttling, raise, unthrottledSeconds };

  // After a raise, a short burst is proof enough if the old quota would have needed `QUIET_SECONDS` for it.
  const exceedsOldQuota = mayBeFixed && Number.isFinite(relativeRate) && relativeRate * unthrottledSeconds >= QUIET_SECONDS;
  const hasEnded = exceedsOldQuota || (isUnthrottledForLong && relativeRate >= MIN_RELATIVE_RATE);
  if (hasEnded) return { ...facts, state: 'ended', raise: mayBeFixed ? raise : null };
  if (mayBeFixed) return { ...facts, state: 'changed' };

  const wasThrottledAfterRaise = raise !== null && isAfter(throttling.latest.last, raise.first);
  const uncured = { ...facts, raise: wasThrottledAfterRaise ? raise : null };
  if (!isUnthrottledForLong) return { ...uncured, state: 'unresolved' };
  return { ...uncured, state: measuredRate === null ? 'unmeasured' : 'slowed' };
}

/** A throttle time mutes only its connection. So after a raise, a client that reconnects need not wait for it to run out. */
function unthrottledPeriodOf({ failures, latest, to }: Throttling, mayBeFixed: boolean): Period {
  const lastUnthrottledAt = maxOf(failures, ({ throttleTimes }) => secondsAt(throttleTimes?.lastUnthrottledAt));
  const resumedAt = latest.throttleTimes?.firstUnthrottledAt;
  return { from: mayBeFixed && resumedAt ? Math.min(to, secondsOf(resumedAt)) : to, to: lastUnthrottledAt };
}

function hasStoppedAfter({ first, isSetByRequest }: QuotaChange, { latest, to }: Throttling): boolean {
  if (isSetByRequest) return elapsed(first, latest.last) < PROPAGATION_MILLIS;

  // A change that only a listing shows may have been made long before it.
  return to < secondsOf(first);
}
