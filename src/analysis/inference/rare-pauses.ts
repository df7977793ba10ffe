import { MIN_PAUSE_SECONDS } from '../model/thinning.ts';

/** Pauses that together take less than this share of a client's time are incidents, not its usual behaviour. */
const RARE_TIME_SHARE = 0.1;

/**
 * The longest silence that is usual for a client. A silence counts as a pause from `MIN_PAUSE_SECONDS` on. If the client pauses often, its
 * longest silence is usual; if it rarely does, only silences up to that threshold are.
 */
export function usualSilenceSeconds(longestSeconds: number, pausedSeconds: number, observedSeconds: number): number {
  const arePausesRare = pausedSeconds < RARE_TIME_SHARE * observedSeconds;
  return arePausesRare ? Math.min(longestSeconds, MIN_PAUSE_SECONDS) : longestSeconds;
}
