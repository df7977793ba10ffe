import { type Episode, FULL_SIZE_BYTES, STALL_MILLIS, type StallEvidence } from '../../../../pipeline/tcp/connection-facts.ts';
import { elapsed } from '../../../instants.ts';
import { bothWays, type Path } from './paths.ts';

/** In the order in which a finding lists them. */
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
export type Cause = (typeof CAUSES)[number];

/** Simultaneous stalls of one path: the evidence of the longest, which had most time to show any, and their circumstances. */
export interface StallCase extends StallEvidence {
  readonly isIpv6: boolean;
  /** The rate of loss around them makes so long a wait likely. */
  readonly isLikelyByLoss: boolean;
  /** All had been idle, and none recovered. */
  readonly wereIdle: boolean;
  /** The first had been idle for as long as firewalls commonly allow. */
  readonly wasIdleLong: boolean;
  /** The receiver's end sent data on the path during the stalls, or just after. */
  readonly isPathWorking: boolean;
  /** Connections of the same client host or server stalled at that time without having been idle. */
  readonly didActiveFail: boolean;
}

/** Something that a capture can show, and what it means for each cause. */
export interface Sign {
  /** For docs/network.md, which has this table too. */
  readonly shows: string;
  readonly supports?: readonly Cause[];
  readonly rulesOut?: readonly Cause[];
  readonly inStalls?: (stalls: StallCase) => boolean;
  readonly inEpisode?: (episode: Episode, path: Path) => boolean;
}

/** One or two losses in a row happen on any lossy path. */
const MIN_FAILED_RETRANSMISSIONS = 2;
/** TCP finds a link's capacity by losing less than this share. */
const MIN_LOSS = 0.002;
const MIN_LOST_SEGMENTS = 5;
/** A loss rate needs this many bursts of loss over this much time. A single burst may just be the recovery from a cut. */
const MIN_BURSTS = 3;
const MIN_LOSS_MILLIS = 1000;
/** Fewer rounds may be alike by chance. */
const MIN_HELD_ROUNDS = 10;

/** What supports and what rules out each cause. A cause is named if a sign supports it and none rules it out. */
export const SIGNS = {
  // Data that was not acknowledged for seconds.
  repeatedFailures: {
    shows: 'Two or more retransmissions in a row were lost too.',
    supports: ['cut', 'host-down'],
    inStalls: ({ failedRetransmissions }) => (failedRetransmissions ?? 0) >= MIN_FAILED_RETRANSMISSIONS,
  },
  slowRepair: {
    shows: 'The first or second retransmission arrived, but was sent late.',
    supports: ['loss'],
    inStalls: ({ failedRetransmissions: failed, repairBytes }) => failed !== null && failed < MIN_FAILED_RETRANSMISSIONS && repairBytes > 0,
  },
  lastingHole: {
    shows: 'The data was dropped before the capture point, and its receiver waited for it.',
    supports: ['cut', 'loss'],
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
    inStalls: ({ lostBytes, sackedBytes, repairBytes }) =>
      lostBytes >= FULL_SIZE_BYTES && sackedBytes > 1 && sackedBytes < lostBytes && repairBytes < lostBytes,
  },
  fallback: {
    shows: 'The sender fell back to smaller segments, and the first of them arrived.',
    supports: ['mtu'],
    rulesOut: ['loss'],
    inStalls: ({ lostBytes, repairBytes }) => lostBytes >= FULL_SIZE_BYTES && repairBytes > 0 && repairBytes < lostBytes,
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
    // With SYN cookies the server keeps no state, and so repeats nothing.
    shows: 'The server ignored the first data of a new connection, while other connections worked.',
    supports: ['accept-queue'],
    inStalls: ({ isFirstData, delivered }) => isFirstData && delivered !== 'nothing',
  },

  // Episodes of short delays.
  neededRetransmissions: {
    shows: 'Receivers needed the retransmissions of five or more segments, and of 0.2 % or more.',
    supports: ['loss'],
    inEpisode: ({ kind, amount, chances }) => kind === 'loss' && amount >= Math.max(MIN_LOST_SEGMENTS, MIN_LOSS * chances),
  },
  singleBurst: {
    shows: 'The losses lie in one or two flights, or within a second.',
    rulesOut: ['loss'],
    inEpisode: ({ kind, bursts, first, last }) => kind === 'loss' && (bursts < MIN_BURSTS || elapsed(first, last) < MIN_LOSS_MILLIS),
  },
  reordering: {
    // A receiver reports only some of the duplicates that reordering causes.
    shows: 'D-SACKs show that more than a third of the missing segments were only late.',
    rulesOut: ['loss'],
    inEpisode: ({ kind, amount, contradicted }) => kind === 'loss' && amount < 2 * contradicted,
  },
  mostlySpurious: {
    // Where the capture lacks some D-SACKs, a few of many spurious retransmissions look needed.
    shows: 'Most retransmissions were spurious, and no receiver reported a hole.',
    rulesOut: ['loss'],
    inEpisode: ({ kind, confirmed }, path) => kind === 'loss' && confirmed === 0 && bothWays(path, 'lost') <= bothWays(path, 'spurious'),
  },
  sentAtDelayedAck: {
    shows: 'Ten times or more, and at half of all delayed ACKs, a small write left just as the ACK arrived.',
    supports: ['nagle'],
    inEpisode: ({ kind, events, chances }) => kind === 'nagle' && events >= Math.max(MIN_HELD_ROUNDS, chances / 2),
  },
  smallWithoutWaiting: {
    shows: 'More than half as often, the same connections sent a small segment while another was unacknowledged.',
    rulesOut: ['nagle'],
    inEpisode: ({ kind, events, contradicted }) => kind === 'nagle' && contradicted > events / 2,
  },
  steadyFlight: {
    shows: 'For ten round trips and three seconds, a sender had the same bytes in flight and waited for ACKs.',
    supports: ['receive-buffer', 'send-buffer', 'congestion-window'],
    inEpisode: ({ kind, events, millis }) => kind === 'window' && events >= MIN_HELD_ROUNDS && millis >= STALL_MILLIS,
  },
  windowFull: {
    shows: 'Most of those flights filled the receive window, whose scale the handshake shows.',
    rulesOut: ['send-buffer', 'congestion-window'],
    inEpisode: ({ kind, events, confirmed }) => kind === 'window' && confirmed > events / 2,
  },
  windowUnused: {
    shows: 'Most of those flights left a quarter or more of that window unused.',
    rulesOut: ['receive-buffer'],
    inEpisode: ({ kind, events, contradicted }) => kind === 'window' && contradicted > events / 2,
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
  /** Empty where no cause remains. */
  readonly causes: readonly Cause[];
}

export function judgeStalls(stalls: StallCase): Verdict {
  return verdictOf(signsWhere((sign) => sign.inStalls?.(stalls)));
}

export function judgeEpisode(episode: Episode, path: Path): Verdict {
  return verdictOf(signsWhere((sign) => sign.inEpisode?.(episode, path)));
}

function signsWhere(isPresent: (sign: Sign) => boolean | undefined): SignName[] {
  return (Object.keys(SIGNS) as SignName[]).filter((name) => isPresent(SIGNS[name]));
}

/** The causes that one of the signs supports and none rules out. */
export function verdictOf(names: readonly SignName[]): Verdict {
  const signs = names.map((name): Sign => SIGNS[name]);
  const remains = (cause: Cause) =>
    signs.some(({ supports }) => supports?.includes(cause)) && !signs.some(({ rulesOut }) => rulesOut?.includes(cause));
  return { signs: names, causes: CAUSES.filter(remains) };
}
