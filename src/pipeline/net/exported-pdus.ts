import { int32, uint16, uint32 } from '../../base/wire/bytes.ts';
import { MAX_CONNECTIONS, MAX_RECORD_BYTES } from '../../limits.ts';
import { Layer } from './layer.ts';
import type { PeeledSegment } from './peeled-segment.ts';
import { TcpFlag } from './segment.ts';

/** Tags of Wireshark's exported PDUs (epan/exported_pdu.h). */
const Tag = {
  end: 0,
  ipv4Source: 20,
  ipv4Destination: 21,
  ipv6Source: 22,
  ipv6Destination: 23,
  portType: 24,
  sourcePort: 25,
  destinationPort: 26,
  tcpInfo: 34,
} as const;
const TCP_PORTS = 2;
/** In the information about the TCP segment: where the next sequence number and the last acknowledged one stand. */
const NEXT_SEQ_OFFSET = 6;
const LAST_ACK_OFFSET = 10;
const TCP_INFO_BYTES = 14;

/**
 * Makes segments of the PDUs that Wireshark exports, by which people share decrypted traffic: each has tags with addresses and ports in front. Some tell
 * their sequence numbers. The others follow one another without a gap, since they were put together already.
 */
export class ExportedPdus {
  /** The next sequence number of each direction, by sender and receiver. */
  readonly #next = new Map<string, number>();

  pdu(segment: PeeledSegment): Layer {
    const { bytes } = segment;
    let info = -1;
    let isTcp = false;
    for (;;) {
      if (!segment.has(4)) return segment.short('exported PDU', 4);
      const tag = uint16(bytes, segment.start);
      const length = uint16(bytes, segment.start + 2);
      if (!segment.has(4 + length)) return segment.short('exported PDU', 4 + length);
      const value = segment.start + 4;
      // Lengths count the padding, where a tag has any.
      segment.peel(4 + length);
      if (tag === Tag.end) break;
      if (tag === Tag.portType) isTcp = uint32(bytes, value) === TCP_PORTS;
      else if (tag === Tag.tcpInfo && length >= TCP_INFO_BYTES) info = value;
      else takeAddress(segment, tag, value);
    }
    if (!isTcp || segment.payloadLength === 0) return Layer.ignored;
    this.#number(segment, info);
    segment.flags = TcpFlag.ack | TcpFlag.psh;
    segment.ipStart = -1;
    segment.window = 0xffff;
    // There is no header with a checksum: it counts as cut.
    segment.tcpStart = segment.start;
    segment.tcpLength = 2 * MAX_RECORD_BYTES;
    return Layer.segment;
  }

  #number(segment: PeeledSegment, info: number): void {
    if (info >= 0) {
      segment.seq = (int32(segment.bytes, info + NEXT_SEQ_OFFSET) - segment.payloadLength) | 0;
      segment.ack = int32(segment.bytes, info + LAST_ACK_OFFSET);
      return;
    }
    const source = `${segment.source0},${segment.source1},${segment.source2},${segment.source3},${segment.sourcePort}`;
    const destination = `${segment.destination0},${segment.destination1},${segment.destination2},${segment.destination3},${segment.destinationPort}`;
    const [sent, received] = [`${source} ${destination}`, `${destination} ${source}`];
    segment.seq = this.#next.get(sent) ?? 1;
    segment.ack = this.#next.get(received) ?? 1;
    // The one that sent last is the last to be forgotten.
    this.#next.delete(sent);
    this.#next.set(sent, (segment.seq + segment.payloadLength) | 0);
    for (const oldest of this.#next.keys()) {
      if (this.#next.size <= 2 * MAX_CONNECTIONS) break;
      this.#next.delete(oldest);
    }
  }
}

function takeAddress(segment: PeeledSegment, tag: number, at: number): void {
  const { bytes } = segment;
  const isIpv6 = tag === Tag.ipv6Source || tag === Tag.ipv6Destination;
  if (isIpv6 || tag === Tag.ipv4Source || tag === Tag.ipv4Destination) segment.ipVersion = isIpv6 ? 6 : 4;
  const words = isIpv6 ? [0, 4, 8, 12].map((offset) => int32(bytes, at + offset)) : [0, 0, 0, int32(bytes, at)];
  if (tag === Tag.ipv4Source || tag === Tag.ipv6Source)
    [segment.source0, segment.source1, segment.source2, segment.source3] = words as Words;
  if (tag === Tag.ipv4Destination || tag === Tag.ipv6Destination)
    [segment.destination0, segment.destination1, segment.destination2, segment.destination3] = words as Words;
  if (tag === Tag.sourcePort) segment.sourcePort = uint32(bytes, at);
  if (tag === Tag.destinationPort) segment.destinationPort = uint32(bytes, at);
}

type Words = [number, number, number, number];
