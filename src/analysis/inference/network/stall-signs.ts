import { FIN_BYTES, FULL_SIZE_BYTES } from '../../../pipeline/tcp/connection-facts.ts';
import type { Sign } from './sign.ts';
import type { StallCase } from './stall-cases.ts';

// The signs of what caused a stall: a wait of seconds in which a lost segment was not acknowledged. A path is the network between one
// client host and one server. It is cut if it delivers nothing at all.

/** One or two losses in a row happen on any lossy path. */
const MIN_FAILED_RETRANSMISSIONS = 2;
/** IP and TCP headers, with the timestamps option (RFC 7323). */
const HEADER_BYTES = { ipv4: 52, ipv6: 72 };

export const STALL_SIGNS = {
  repeatedFailures: {
    shows: 'Two or more retransmissions in a row were lost too.',
    supports: ['cut', 'host-down'],
    isPresent: hasRepeatedFailures,
  },
  lateRetransmission: {
    shows: 'The first or second retransmission arrived, but was sent late.',
    supports: ['loss'],
    isPresent: (stall) => !wasDroppedBeforeCapturePoint(stall) && !hasRepeatedFailures(stall) && didRetransmissionArrive(stall),
  },
  lastingHole: {
    shows: 'The data was dropped before the capture point, and its receiver waited for it.',
    supports: ['cut', 'loss'],
    isPresent: wasDroppedBeforeCapturePoint,
  },
  heavyLoss: {
    shows: 'The path lost so many other segments that a wait of this length is likely.',
    supports: ['loss'],
    rulesOut: ['idle-timeout', 'accept-queue', 'mtu', 'cut', 'host-down'],
    isPresent: ({ isLikelyByLoss }) => isLikelyByLoss,
  },
  receiverHeard: {
    shows: "The receiver's host sent a packet meanwhile, on any connection.",
    rulesOut: ['host-down'],
    isPresent: ({ isReceiverHeard }) => isReceiverHeard,
  },
  pathDelivered: {
    shows: 'The path delivered other segments in that direction meanwhile.',
    rulesOut: ['cut', 'host-down'],
    isPresent: ({ delivered }) => delivered !== 'nothing',
  },
  onlySmallerDelivered: {
    shows: 'Full-size segments were lost, while the path delivered only smaller ones.',
    supports: ['mtu'],
    isPresent: ({ delivered }) => delivered === 'smaller-segments',
  },
  onlySmallerSacked: {
    shows: 'A smaller segment arrived behind the lost full-size one, and no full-size retransmission ever did.',
    supports: ['mtu'],
    rulesOut: ['cut', 'host-down', 'loss'],
    isPresent: (stall) => wasFullSizeLost(stall) && wasOnlySmallerDataSacked(stall) && !didWholeSegmentArrive(stall),
  },
  fallback: {
    shows: 'The sender fell back to smaller segments, and the first of them arrived.',
    supports: ['mtu'],
    rulesOut: ['loss'],
    isPresent: (stall) => wasFullSizeLost(stall) && didRetransmissionArrive(stall) && !didWholeSegmentArrive(stall),
  },
  icmpTooBig: {
    shows: 'A router answered with ICMP "fragmentation needed" or ICMPv6 "packet too big", for an MTU that the lost segment exceeds.',
    supports: ['mtu'],
    rulesOut: ['idle-timeout', 'accept-queue', 'cut', 'host-down', 'loss'],
    isPresent: exceedsIcmpMtu,
  },
  equalArrived: {
    shows: 'A segment as large as the lost one arrived, behind it or on another connection.',
    rulesOut: ['mtu'],
    isPresent: ({ lostSegmentBytes, largestSackedSegmentBytes, delivered }) =>
      largestSackedSegmentBytes >= lostSegmentBytes || delivered === 'equal-segments',
  },
  longIdle: {
    shows: 'The connections had been idle for a minute or more, and never recovered.',
    supports: ['idle-timeout'],
    isPresent: ({ wereIdleAndNeverRecovered, wasIdleLong }) => wereIdleAndNeverRecovered && wasIdleLong,
  },
  onlyIdleFailed: {
    shows: 'Idle connections never recovered, while a new or active one worked.',
    supports: ['idle-timeout'],
    rulesOut: ['cut', 'host-down'],
    isPresent: ({ wereIdleAndNeverRecovered, isPathWorking, didActiveConnectionsFail }) =>
      wereIdleAndNeverRecovered && isPathWorking && !didActiveConnectionsFail,
  },
  activeFailed: {
    shows: 'Active connections of the same client host or server failed together with the idle ones.',
    rulesOut: ['idle-timeout'],
    isPresent: ({ wereIdleAndNeverRecovered, didActiveConnectionsFail }) => wereIdleAndNeverRecovered && didActiveConnectionsFail,
  },
  repeatedSynAck: {
    shows: 'The server repeated its SYN-ACK, though the client had answered it.',
    supports: ['accept-queue'],
    rulesOut: ['idle-timeout', 'mtu', 'cut', 'host-down', 'loss'],
    isPresent: ({ isFirstData, repeatedSynAcks }) => isFirstData && repeatedSynAcks > 0,
  },
  firstDataIgnored: {
    // With SYN cookies the server keeps no state, so it doesn't retransmit its SYN-ACK.
    shows: 'The server ignored the first data of a new connection, while other connections worked.',
    supports: ['accept-queue'],
    isPresent: ({ isFirstData, delivered }) => isFirstData && delivered !== 'nothing',
  },
} as const satisfies Record<string, Sign<StallCase>>;

function hasRepeatedFailures({ failedRetransmissions }: StallCase): boolean {
  return failedRetransmissions !== null && failedRetransmissions >= MIN_FAILED_RETRANSMISSIONS;
}

/** Retransmissions can be counted only if they get as far as the capture point. */
function wasDroppedBeforeCapturePoint({ failedRetransmissions }: StallCase): boolean {
  return failedRetransmissions === null;
}

function didRetransmissionArrive({ arrivedRetransmissionBytes }: StallCase): boolean {
  return arrivedRetransmissionBytes > 0;
}

function didWholeSegmentArrive({ arrivedRetransmissionBytes, lostSegmentBytes }: StallCase): boolean {
  return arrivedRetransmissionBytes >= lostSegmentBytes;
}

function wasFullSizeLost({ lostSegmentBytes }: StallCase): boolean {
  return lostSegmentBytes >= FULL_SIZE_BYTES;
}

function wasOnlySmallerDataSacked({ largestSackedSegmentBytes, lostSegmentBytes }: StallCase): boolean {
  const wasDataSacked = largestSackedSegmentBytes > FIN_BYTES;
  return wasDataSacked && largestSackedSegmentBytes < lostSegmentBytes;
}

function exceedsIcmpMtu({ icmpMtu, lostSegmentBytes, isIpv6 }: StallCase): boolean {
  return icmpMtu !== null && lostSegmentBytes + HEADER_BYTES[isIpv6 ? 'ipv6' : 'ipv4'] > icmpMtu;
}
