import { maxOf, sumOf } from '../../../base/collections.ts';
import type { PathFault } from './path-faults.ts';

// The TCP analyzer records a series of short delays as an episode, with the same general counters for every kind of delay. These functions
// add up the episodes of a fault, under the names that the counters have for that kind.

export function packetLossTotals({ episodes }: PathFault) {
  return {
    lostSegments: sumOf(episodes, (episode) => episode.amount),
    capturedSegments: sumOf(episodes, (episode) => episode.chances),
    totalDelayMillis: sumOf(episodes, (episode) => episode.millis),
    longestDelayMillis: maxOf(episodes, (episode) => episode.longestMillis),
  };
}

/** Totals of the round trips in which the sender stopped and waited for ACKs. */
export function windowLimitTotals({ episodes }: PathFault) {
  return {
    sentBytes: sumOf(episodes, (episode) => episode.amount),
    roundTrips: sumOf(episodes, (episode) => episode.events),
    limitedMillis: sumOf(episodes, (episode) => episode.millis),
    roundTripsWithFullWindow: sumOf(episodes, (episode) => episode.confirmed),
    roundTripsWithSpareWindow: sumOf(episodes, (episode) => episode.contradicted),
  };
}
