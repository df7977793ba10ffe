import type { Episode } from '../../../pipeline/tcp/connection-facts.ts';
import { elapsed } from '../../../request/instants.ts';

// An episode is a series of short TCP delays. All kinds of episodes share one set of counters, and this file names them for each kind.

/** An episode of retransmissions. */
export interface LossCounts {
  readonly sentSegments: number;
  readonly lostSegments: number;
  /** Segments that seemed lost, but arrived after their retransmission. */
  readonly lateSegments: number;
  /** How often a receiver reported that it lacked a segment. */
  readonly reportedHoles: number;
  /** The windows of data that lost segments. */
  readonly bursts: number;
  readonly durationMillis: number;
}

export function lossCountsOf(episode: Episode): LossCounts {
  return {
    sentSegments: episode.chances,
    lostSegments: episode.amount,
    lateSegments: episode.contradicted,
    reportedHoles: episode.confirmed,
    bursts: episode.bursts,
    durationMillis: elapsed(episode.first, episode.last),
  };
}

/** An episode in which small writes waited for delayed ACKs. */
export interface NagleCounts {
  readonly delayedAcks: number;
  readonly delayedWrites: number;
  /** The delayed writes on connections that mostly send small segments without waiting. */
  readonly delayedWritesWithoutNagle: number;
}

export function nagleCountsOf(episode: Episode): NagleCounts {
  return { delayedAcks: episode.chances, delayedWrites: episode.events, delayedWritesWithoutNagle: episode.contradicted };
}

/** An episode of round trips in which a window or buffer limited the sender. */
export interface WindowCounts {
  readonly roundTrips: number;
  /** The round trips that are known to have filled the receive window. */
  readonly fullWindows: number;
  /** The round trips that are known to have left much of the receive window unused. */
  readonly underusedWindows: number;
  readonly delayMillis: number;
}

export function windowCountsOf(episode: Episode): WindowCounts {
  return {
    roundTrips: episode.events,
    fullWindows: episode.confirmed,
    underusedWindows: episode.contradicted,
    delayMillis: episode.millis,
  };
}
