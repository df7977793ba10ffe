import { sumOf } from '../../../../base/collections.ts';
import type { RequestTiming } from '../../../../contract/profile-row.ts';
import { PRODUCE } from '../../../../protocol/schema/api-keys.ts';
import { apiNameOf } from '../../../../protocol/schema/enums.ts';
import type { RequestTimeBreakdown } from '../../../model/clients/time-breakdown.ts';

/** A part of the request cycle with a smaller share is too small to mention. */
const NOTABLE_SHARE = 0.1;

/** The mean time from one request to the next. A part is null if it is unknown, or if {@link cycleOf} finds it too small to mention. */
export interface Cycle {
  readonly totalMillis: number;
  /** A wait that the client asked for, with `fetch.max.wait.ms`. */
  readonly askedWaitMillis: number | null;
  /** Includes the transit, if that can't be measured. */
  readonly brokerMillis: number | null;
  readonly transitMillis: number | null;
  readonly throttledMillis: number | null;
  readonly pauseMillis: number | null;
  readonly isTransitKnown: boolean;
}

/** The mean of each part of the cycle. Pauses and throttles lie between two requests, so a connection's first request has none. */
export function timingOf(apiKey: number, breakdown: RequestTimeBreakdown): RequestTiming {
  const mean = (sum: number, count: number) => (count === 0 ? null : Number((sum / count).toFixed(3)));
  return {
    apiName: apiNameOf(apiKey),
    brokerMs: mean(breakdown.brokerMillis, breakdown.responses),
    askedWaitMs: mean(breakdown.askedWaitMillis, breakdown.responses),
    transitMs: mean(breakdown.transitMillis, breakdown.responses),
    pauseMs: mean(breakdown.pauseMillis, breakdown.requestsAfterFirst),
    throttledMs: mean(breakdown.throttledMillis, breakdown.requestsAfterFirst),
  };
}

export function cycleOf(apiKey: number, breakdown: RequestTimeBreakdown, isTransitKnown: boolean): Cycle {
  const { brokerMs, askedWaitMs, transitMs, pauseMs, throttledMs } = timingOf(apiKey, breakdown);
  const totalMillis = sumOf([brokerMs, askedWaitMs, transitMs, pauseMs, throttledMs], (millis) => millis ?? 0);
  const ifNotable = (millis: number | null) => (millis !== null && millis > totalMillis * NOTABLE_SHARE ? millis : null);

  const countsTransitAsBrokerTime = !isTransitKnown && brokerMs !== null;
  const attributedToBroker = countsTransitAsBrokerTime ? brokerMs + (transitMs ?? 0) : brokerMs;
  // In a long poll, the broker's processing overlaps the wait for records. Only the time beyond that wait is attributed to the broker.
  const isLongPoll = apiKey !== PRODUCE && Boolean(askedWaitMs);

  return {
    totalMillis,
    askedWaitMillis: ifNotable(askedWaitMs),
    brokerMillis: isLongPoll ? ifNotable(attributedToBroker) : attributedToBroker,
    transitMillis: countsTransitAsBrokerTime ? null : ifNotable(transitMs),
    throttledMillis: ifNotable(throttledMs),
    pauseMillis: pauseMs,
    isTransitKnown,
  };
}
