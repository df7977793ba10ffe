import { maxOf, type NonEmpty } from '../../../base/collections.ts';
import { elapsed } from '../../../request/instants.ts';
import type { Failure } from '../../entities/failures.ts';

/**
 * An error with relapses counts as stopped once it has stayed away for this multiple of the longest time that it took to return. If it once
 * returned after 30 s, it must stay away for 60 s.
 */
const QUIET_FACTOR = 2;

/** Whether errors that have returned after a success (a relapse) have stayed away too briefly to count as stopped. */
export function mayStillRelapse(episodesPerError: readonly NonEmpty<Failure>[], quietMillis: number): boolean {
  const relapseMillis = maxOf(episodesPerError, longestRelapse);
  const hasRelapsed = relapseMillis > 0;
  return hasRelapsed && quietMillis < QUIET_FACTOR * relapseMillis;
}

/** The longest time in milliseconds that the error took to return, within an episode or between two. It is 0 without a relapse. */
function longestRelapse(episodes: NonEmpty<Failure>): number {
  const relapsesMillis = episodes.map(({ longestRelapseMillis }) => longestRelapseMillis);
  for (const [index, { recoveredAt, last }] of episodes.entries()) {
    const nextEpisode = episodes[index + 1];
    if (recoveredAt && nextEpisode) relapsesMillis.push(elapsed(last, nextEpisode.first));
  }
  return maxOf(relapsesMillis, (millis) => millis);
}
