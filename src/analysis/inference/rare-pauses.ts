import { MIN_PAUSE_SECONDS } from '../model/thinning.ts';

/** Pauses that together take less than this share of a client's time are incidents, not its usual behaviour. */
const RARE_TIME_SHARE = 0.1;

/** The longest silence that is usual for a client, from its longest one, the total length of its pauses, and how long it was observed. */
export function usualSilenceSeconds(longestSeconds: number, pausedSeconds: number, observedSeconds: number): number {
  return pausedSeconds < RARE_TIME_SHARE * observedSeconds ? Math.min(longestSeconds, MIN_PAUSE_SECONDS) : longestSeconds;
}
