import type { Packet, PacketPosition } from '../capture/packet.ts';
import type { HeaderDetails } from './header-details.ts';

/** TCP flags as RFC 9293 section 3.1 numbers them. */
export const TcpFlag = { fin: 0x01, syn: 0x02, rst: 0x04, psh: 0x08, ack: 0x10 } as const;

/** The result of verifying a segment's TCP checksum. */
export const Checksum = {
  /** The checksum can't be verified, for example because the snapshot length cut the segment. */
  unknown: 0,
  right: 1,
  wrong: 2,
  /** The field holds 0 or only the pseudo-header's sum, because of send or receive offloading. This says nothing about the data. */
  offloaded: 3,
} as const;
export type Checksum = (typeof Checksum)[keyof typeof Checksum];

/**
 * One TCP segment. The net stage reuses one object and its bytes are borrowed: both are valid only during the call of
 * {@link SegmentSink.segment}.
 *
 * Addresses are big-endian 32-bit words as signed int32, so that they hash and compare without allocation: IPv6 fills all four,
 * IPv4 only the last, with `ipVersion` telling them apart.
 */
export interface Segment {
  readonly packet: Packet;
  ipVersion: 4 | 6;
  source0: number;
  source1: number;
  source2: number;
  source3: number;
  destination0: number;
  destination1: number;
  destination2: number;
  destination3: number;
  sourcePort: number;
  destinationPort: number;
  /** Sequence and acknowledgment number as signed int32: only their differences mean anything. */
  seq: number;
  ack: number;
  /** Bits of {@link TcpFlag}. */
  flags: number;
  window: number;
  /** The captured payload is `bytes[start, end)`. */
  bytes: Uint8Array;
  start: number;
  end: number;
  /** Payload bytes on the wire; `end - start` is less where the snapshot length cut the packet. */
  payloadLength: number;
  /** If the segment was reassembled from IP fragments, the packets that carried them. */
  readonly fragments: readonly PacketPosition[];
  /** Verifies the TCP checksum; costs a pass over the segment, so ask only for segments whose bytes are used. */
  checksum(): Checksum;
  /** Internet checksum (RFC 1071) of the captured payload: different sums mean different bytes. Shares its pass with {@link checksum}. */
  payloadSum(): number;
  /** Whether the packet was leaving the capturing host. Only the Linux cooked header of `tcpdump -i any` shows that. */
  isOutgoing(): boolean;
  /** Fills `details` with the other fields of the IP and TCP headers. */
  readDetails(details: HeaderDetails): void;
}

/** Receives the segments from the net stage, in capture order. */
export interface SegmentSink {
  segment(segment: Segment): void;
}

/** A router's report that it dropped a TCP segment which was too large for its next link. */
export interface PacketTooBig {
  /** The endpoints of the dropped segment. */
  readonly source: string;
  readonly destination: string;
  readonly mtu: number;
  /** Borrowed until the sink's call returns. */
  readonly packet: PacketPosition;
}

export interface IcmpSink {
  packetTooBig(report: PacketTooBig): void;
}

/** The largest TCP window (RFC 7323, section 2.3). A sequence number further ahead can't belong to the same connection. */
export const MAX_WINDOW_BYTES = 1 << 30;
/** The most that a client can send before the first reply, since the window of a SYN is not scaled (RFC 7323, section 2.2). */
export const UNSCALED_WINDOW_BYTES = 0xffff;
