import { MIN_PAUSE_SECONDS } from '../../model/statistics/gauge-intervals.ts';

/** Pauses that together take less than this share of a client's time are incidents, not its usual behaviour. */
const RARE_TIME_SHARE = 0.1;

/**
 * The longest silence that is usual for a client. A pause is a silence of at least `MIN_PAUSE_SECONDS`, and `pausedSeconds` is the sum of
 * all pauses.
 *
 * For example, a client is observed for an hour, and its longest silence lasts 60 s. If it pauses for half of that hour, 60 s is usual. If
 * that silence was its only pause, only `MIN_PAUSE_SECONDS` is usual.
 */
export function usualSilenceSeconds(longestSeconds: number, pausedSeconds: number, observedSeconds: number): number {
  const arePausesRare = pausedSeconds < RARE_TIME_SHARE * observedSeconds;
  return arePausesRare ? Math.min(longestSeconds, MIN_PAUSE_SECONDS) : longestSeconds;
}
