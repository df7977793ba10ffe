import { type Episode, FULL_SIZE_BYTES, STALL_MILLIS, type StallEvidence } from '../../../pipeline/tcp/connection-facts.ts';
import { elapsed } from '../../../request/instants.ts';
import { bothWays, type NetworkPath } from './paths.ts';

// Decides what caused a TCP stall, or an episode (a series of short delays). pipeline/tcp/ only records observations and names no cause.
//
// A sign is an observation that supports some causes or rules them out, and SIGNS is the table of all signs. A cause is named only if a
// sign supports it and no sign rules it out. path-faults.ts groups stalls and episodes into faults, and consults this table for each.
//
// A stall is a wait of seconds for an ACK. A path is the network between one client host and one server. A hole is a range of bytes that a
// receiver lacks although it has later ones.
//
// A packet that is absent proves nothing, since the capture may have missed it. Data counts as lost only if an endpoint reacts,
// for example with a retransmission or a SACK. Sequence numbers reveal what the capture lacks: a FIN that acknowledges one byte more than
// was seen answers a FIN that was not captured. Under TLS, the first alert shows which side closed.
//
// The counters of an `Episode` mean different things for each kind of episode, so each sign names them as it reads them.
//
// A new sign needs a case in test/analysis/rules/network/causes.slow.test.ts.

/** The possible causes, the most specific first. `cut` means that the network path delivered nothing at all. */
export const CAUSES = [
  'idle-timeout',
  'accept-queue',
  'mtu',
  'cut',
  'host-down',
  'loss',
  'nagle',
  'receive-buffer',
  'send-buffer',
  'congestion-window',
] as const;
export type NetworkCause = (typeof CAUSES)[number];

/**
 * Simultaneous stalls on one path, with their circumstances. The evidence is that of the longest stall, which had most time to collect it.
 */
export interface StallCase extends StallEvidence {
  readonly isIpv6: boolean;
  /** The packet loss rate at that time makes a stall of this length likely. */
  readonly isLikelyByLoss: boolean;
  /** All the connections had been idle, and none of them recovered. */
  readonly wereIdle: boolean;
  /** The first connection to stall had been idle for long enough to hit a common firewall timeout. */
  readonly wasIdleLong: boolean;
  /** The receiving host sent data on this path during the stalls, or just after them. */
  readonly isPathWorking: boolean;
  /** Connections of the same client host or server that had not been idle stalled at the same time. */
  readonly didActiveFail: boolean;
}

/** An observation that a capture can show, and what it implies for each cause. */
export interface Sign {
  /** The observation in words, which is also the title of its test. */
  readonly shows: string;
  readonly supports?: readonly NetworkCause[];
  readonly rulesOut?: readonly NetworkCause[];
  readonly inStalls?: (stalls: StallCase) => boolean;
  readonly inEpisode?: (episode: Episode, path: NetworkPath) => boolean;
}

/** One or two losses in a row happen on any lossy path. */
const MIN_FAILED_RETRANSMISSIONS = 2;
/** TCP's congestion control loses less than this fraction of segments in normal probing for a link's capacity. */
const MIN_LOSS = 0.002;
const MIN_LOST_SEGMENTS = 5;
/** A loss rate needs at least this many bursts, over at least this much time. A single burst may just be the recovery from a cut path. */
const MIN_BURSTS = 3;
const MIN_LOSS_MILLIS = 1000;
/** The minimum number of delayed round trips. Fewer could look alike by chance. */
const MIN_DELAYED_ROUND_TRIPS = 10;

/** What supports and what rules out each cause. A cause is named if a sign supports it and none rules it out. */
export const SIGNS = {
  // Data that was not acknowledged for seconds.
  repeatedFailures: {
    shows: 'Two or more retransmissions in a row were lost too.',
    supports: ['cut', 'host-down'],
    inStalls: ({ failedRetransmissions }) => (failedRetransmissions ?? 0) >= MIN_FAILED_RETRANSMISSIONS,
  },
  lateRetransmission: {
    shows: 'The first or second retransmission arrived, but was sent late.',
    supports: ['loss'],
    inStalls: ({ failedRetransmissions: failed, recoveryBytes }) =>
      failed !== null && failed < MIN_FAILED_RETRANSMISSIONS && recoveryBytes > 0,
  },
  lastingHole: {
    shows: 'The data was dropped before the capture point, and its receiver waited for it.',
    supports: ['cut', 'loss'],
    // The count is null exactly when the data was dropped before the capture point, where retransmissions can't be seen.
    inStalls: ({ failedRetransmissions }) => failedRetransmissions === null,
  },
  heavyLoss: {
    shows: 'The path lost so many other segments that a wait of this length is likely.',
    supports: ['loss'],
    rulesOut: ['idle-timeout', 'accept-queue', 'mtu', 'cut', 'host-down'],
    inStalls: ({ isLikelyByLoss }) => isLikelyByLoss,
  },
  receiverHeard: {
    shows: "The receiver's host sent a packet meanwhile, on any connection.",
    rulesOut: ['host-down'],
    inStalls: ({ isReceiverHeard }) => isReceiverHeard,
  },
  pathDelivered: {
    shows: 'The path delivered other segments in that direction meanwhile.',
    rulesOut: ['cut', 'host-down'],
    inStalls: ({ delivered }) => delivered !== 'nothing',
  },
  onlySmallerDelivered: {
    shows: 'Full-size segments were lost, while the path delivered only smaller ones.',
    supports: ['mtu'],
    inStalls: ({ delivered }) => delivered === 'smaller-segments',
  },
  onlySmallerSacked: {
    shows: 'A smaller segment arrived behind the lost full-size one, and no full-size retransmission ever did.',
    supports: ['mtu'],
    rulesOut: ['cut', 'host-down', 'loss'],
    // `sackedBytes` is at least 1 whenever a hole was reported, even if only a FIN arrived. So only a higher value shows a data segment.
    inStalls: ({ lostBytes, sackedBytes, recoveryBytes }) =>
      lostBytes >= FULL_SIZE_BYTES && sackedBytes > 1 && sackedBytes < lostBytes && recoveryBytes < lostBytes,
  },
  fallback: {
    shows: 'The sender fell back to smaller segments, and the first of them arrived.',
    supports: ['mtu'],
    rulesOut: ['loss'],
    inStalls: ({ lostBytes, recoveryBytes }) => lostBytes >= FULL_SIZE_BYTES && recoveryBytes > 0 && recoveryBytes < lostBytes,
  },
  icmpTooBig: {
    shows: 'A router answered with ICMP "fragmentation needed" or ICMPv6 "packet too big", for an MTU that the lost segment exceeds.',
    supports: ['mtu'],
    rulesOut: ['idle-timeout', 'accept-queue', 'cut', 'host-down', 'loss'],
    inStalls: exceedsIcmpMtu,
  },
  equalArrived: {
    shows: 'A segment as large as the lost one arrived, behind it or on another connection.',
    rulesOut: ['mtu'],
    inStalls: ({ lostBytes, sackedBytes, delivered }) => sackedBytes >= lostBytes || delivered === 'equal-segments',
  },
  longIdle: {
    shows: 'The connections had been idle for a minute or more, and never recovered.',
    supports: ['idle-timeout'],
    inStalls: ({ wereIdle, wasIdleLong }) => wereIdle && wasIdleLong,
  },
  onlyIdleFailed: {
    shows: 'Idle connections never recovered, while a new or active one worked.',
    supports: ['idle-timeout'],
    rulesOut: ['cut', 'host-down'],
    inStalls: ({ wereIdle, isPathWorking, didActiveFail }) => wereIdle && isPathWorking && !didActiveFail,
  },
  activeFailed: {
    shows: 'Active connections of the same client host or server failed together with the idle ones.',
    rulesOut: ['idle-timeout'],
    inStalls: ({ wereIdle, didActiveFail }) => wereIdle && didActiveFail,
  },
  repeatedSynAck: {
    shows: 'The server repeated its SYN-ACK, though the client had answered it.',
    supports: ['accept-queue'],
    rulesOut: ['idle-timeout', 'mtu', 'cut', 'host-down', 'loss'],
    inStalls: ({ isFirstData, repeatedSynAcks }) => isFirstData && repeatedSynAcks > 0,
  },
  firstDataIgnored: {
    // With SYN cookies the server keeps no state, so it doesn't retransmit its SYN-ACK.
    shows: 'The server ignored the first data of a new connection, while other connections worked.',
    supports: ['accept-queue'],
    inStalls: ({ isFirstData, delivered }) => isFirstData && delivered !== 'nothing',
  },

  // Episodes of short delays.
  neededRetransmissions: {
    shows: 'Receivers needed the retransmissions of five or more segments, and of 0.2 % or more.',
    supports: ['loss'],
    inEpisode: ({ kind, amount: lostSegments, chances: sentSegments }) =>
      kind === 'loss' && lostSegments >= Math.max(MIN_LOST_SEGMENTS, MIN_LOSS * sentSegments),
  },
  singleBurst: {
    shows: 'The losses lie in one or two bursts of packets, or within a second.',
    rulesOut: ['loss'],
    inEpisode: ({ kind, bursts, first, last }) => kind === 'loss' && (bursts < MIN_BURSTS || elapsed(first, last) < MIN_LOSS_MILLIS),
  },
  reordering: {
    // The missing segments are the lost plus the late ones, so `lost < 2 * late` means that over a third were late. A third is enough,
    // because a receiver reports only some of the duplicates that reordering causes.
    shows: 'D-SACKs show that more than a third of the missing segments were only late.',
    rulesOut: ['loss'],
    inEpisode: ({ kind, amount: lostSegments, contradicted: lateSegments }) => kind === 'loss' && lostSegments < 2 * lateSegments,
  },
  mostlySpurious: {
    // If the capture lacks some D-SACKs, a few of many spurious retransmissions look as if they were needed.
    shows: 'Most retransmissions were spurious, and no receiver reported a hole.',
    rulesOut: ['loss'],
    inEpisode: ({ kind, confirmed: reportedHoles }, path) =>
      kind === 'loss' && reportedHoles === 0 && bothWays(path, 'lost') <= bothWays(path, 'spurious'),
  },
  sentAtDelayedAck: {
    shows: 'A small write left just as a delayed ACK arrived: at least ten times, and for half of all delayed ACKs.',
    supports: ['nagle'],
    inEpisode: ({ kind, events: delayedWrites, chances: delayedAcks }) =>
      kind === 'nagle' && delayedWrites >= Math.max(MIN_DELAYED_ROUND_TRIPS, delayedAcks / 2),
  },
  smallWithoutWaiting: {
    shows: 'These connections sent a small segment while another was unacknowledged, more than half as often as they waited.',
    rulesOut: ['nagle'],
    inEpisode: ({ kind, events: delayedWrites, contradicted: onNoDelayConnections }) =>
      kind === 'nagle' && onNoDelayConnections > delayedWrites / 2,
  },
  steadyFlight: {
    shows: 'For ten round trips and three seconds, a sender had the same bytes in flight and waited for ACKs.',
    supports: ['receive-buffer', 'send-buffer', 'congestion-window'],
    inEpisode: ({ kind, events: flights, millis }) => kind === 'window' && flights >= MIN_DELAYED_ROUND_TRIPS && millis >= STALL_MILLIS,
  },
  windowFull: {
    shows: 'In most of those round trips, the sender filled the receive window, whose scale the handshake shows.',
    rulesOut: ['send-buffer', 'congestion-window'],
    inEpisode: ({ kind, events: flights, confirmed: fullWindows }) => kind === 'window' && fullWindows > flights / 2,
  },
  windowUnused: {
    shows: 'In most of those round trips, the sender left a quarter or more of that window unused.',
    rulesOut: ['receive-buffer'],
    inEpisode: ({ kind, events: flights, contradicted: underusedWindows }) => kind === 'window' && underusedWindows > flights / 2,
  },
} as const satisfies Record<string, Sign>;

export type SignName = keyof typeof SIGNS;

/** IP and TCP headers, with the timestamps option (RFC 7323). */
const HEADER_BYTES = { ipv4: 52, ipv6: 72 };

function exceedsIcmpMtu({ icmpMtu, lostBytes, isIpv6 }: StallCase): boolean {
  return icmpMtu !== null && lostBytes + HEADER_BYTES[isIpv6 ? 'ipv6' : 'ipv4'] > icmpMtu;
}

export interface Verdict {
  readonly signs: readonly SignName[];
  /** Empty if no sign supports a cause, or if all supported causes are ruled out. */
  readonly causes: readonly NetworkCause[];
}

export function judgeStalls(stalls: StallCase): Verdict {
  return verdictOf(signsWhere((sign) => sign.inStalls?.(stalls)));
}

export function judgeEpisode(episode: Episode, path: NetworkPath): Verdict {
  return verdictOf(signsWhere((sign) => sign.inEpisode?.(episode, path)));
}

function signsWhere(isPresent: (sign: Sign) => boolean | undefined): SignName[] {
  return (Object.keys(SIGNS) as SignName[]).filter((name) => isPresent(SIGNS[name]));
}

/** The causes that one of the signs supports and none rules out. */
export function verdictOf(names: readonly SignName[]): Verdict {
  const signs = names.map((name): Sign => SIGNS[name]);
  const isSupported = (cause: NetworkCause) => signs.some(({ supports }) => supports?.includes(cause));
  const isRuledOut = (cause: NetworkCause) => signs.some(({ rulesOut }) => rulesOut?.includes(cause));
  return { signs: names, causes: CAUSES.filter((cause) => isSupported(cause) && !isRuledOut(cause)) };
}
