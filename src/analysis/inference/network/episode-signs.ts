import { STALL_MILLIS } from '../../../pipeline/tcp/connection-facts.ts';
import type { LossCounts, NagleCounts, WindowCounts } from './episode-counts.ts';
import { bothWays, type NetworkPath } from './paths.ts';
import type { Sign } from './sign.ts';

// The signs of what caused an episode: a series of short delays on the path between one client host and one server.

/** TCP's congestion control loses less than this fraction of segments in normal probing for a link's capacity. */
const MIN_LOSS_RATE = 0.002;
const MIN_LOST_SEGMENTS = 5;
/** A loss rate needs at least this many bursts, over at least this much time. A single burst may just be the recovery from a cut path. */
const MIN_BURSTS = 3;
const MIN_LOSS_MILLIS = 1000;
/** The minimum number of delayed round trips. Fewer could look alike by chance. */
const MIN_DELAYED_ROUND_TRIPS = 10;

export const LOSS_SIGNS = {
  neededRetransmissions: {
    shows: 'Receivers needed the retransmissions of five or more segments, and of 0.2 % or more.',
    supports: ['loss'],
    isPresent: ({ lostSegments, sentSegments }) => lostSegments >= Math.max(MIN_LOST_SEGMENTS, MIN_LOSS_RATE * sentSegments),
  },
  singleBurst: {
    shows: 'The losses lie in one or two bursts of packets, or within a second.',
    rulesOut: ['loss'],
    isPresent: ({ bursts, durationMillis }) => bursts < MIN_BURSTS || durationMillis < MIN_LOSS_MILLIS,
  },
  reordering: {
    // A third is enough, because a receiver reports only some of the duplicates that reordering causes.
    shows: 'D-SACKs show that more than a third of the missing segments were only late.',
    rulesOut: ['loss'],
    isPresent: ({ lostSegments, lateSegments }) => lateSegments > (lostSegments + lateSegments) / 3,
  },
  mostlySpurious: {
    // If the capture lacks some D-SACKs, a few of many spurious retransmissions look as if they were needed.
    shows: 'Most retransmissions were spurious, and no receiver reported a hole.',
    rulesOut: ['loss'],
    isPresent: ({ reportedHoles, path }) => reportedHoles === 0 && bothWays(path, 'lost') <= bothWays(path, 'spurious'),
  },
} as const satisfies Record<string, Sign<LossCounts & { readonly path: NetworkPath }>>;

export const NAGLE_SIGNS = {
  sentAtDelayedAck: {
    shows: 'A small write left just as a delayed ACK arrived: at least ten times, and for half of all delayed ACKs.',
    supports: ['nagle'],
    isPresent: ({ delayedWrites, delayedAcks }) => delayedWrites >= Math.max(MIN_DELAYED_ROUND_TRIPS, delayedAcks / 2),
  },
  smallWithoutWaiting: {
    // Nagle's algorithm would hold such a segment back, so it is not the cause if most delayed writes were on connections like these.
    shows: 'These connections sent a small segment while another was unacknowledged, more than half as often as they waited.',
    rulesOut: ['nagle'],
    isPresent: ({ delayedWrites, delayedWritesWithoutNagle }) => delayedWritesWithoutNagle > delayedWrites / 2,
  },
} as const satisfies Record<string, Sign<NagleCounts>>;

export const WINDOW_SIGNS = {
  steadyFlight: {
    shows: 'For ten round trips and three seconds, a sender had the same bytes in flight and waited for ACKs.',
    supports: ['receive-buffer', 'send-buffer', 'congestion-window'],
    isPresent: ({ roundTrips, delayMillis }) => roundTrips >= MIN_DELAYED_ROUND_TRIPS && delayMillis >= STALL_MILLIS,
  },
  windowFull: {
    shows: 'In most of those round trips, the sender filled the receive window, whose scale the handshake shows.',
    rulesOut: ['send-buffer', 'congestion-window'],
    isPresent: ({ roundTrips, fullWindows }) => fullWindows > roundTrips / 2,
  },
  windowUnused: {
    shows: 'In most of those round trips, the sender left a quarter or more of that window unused.',
    rulesOut: ['receive-buffer'],
    isPresent: ({ roundTrips, underusedWindows }) => underusedWindows > roundTrips / 2,
  },
} as const satisfies Record<string, Sign<WindowCounts>>;
