import { internetSum } from '../../base/wire/checksum.ts';
import { type ExtractedPart, NOTHING_LEFT_OUT } from '../../pipeline/capture/extract-note.ts';
import type { Packet, PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Exchange, Frame, KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import type { HeaderDetails } from '../../pipeline/net/header-details.ts';
import { type Checksum, type Segment, type SegmentSink, TcpFlag } from '../../pipeline/net/segment.ts';

/**
 * The most packets whose original positions are remembered. A request that waits longer for its response keeps its position in the extract.
 */
const MAX_REMEMBERED = 65_536;

/** The sequence range of a part of a packet after the omissions were removed, and how many bytes before it were omitted. */
interface Place {
  readonly seq: number;
  readonly length: number;
  readonly leftOut: number;
}

/**
 * Handles extracts, which are captures that omit bytes on purpose and say so in packet comments. The omitted bytes are subtracted from the
 * sequence numbers, so that later stages see connections without gaps. Exchanges get their original sequence numbers and stream offsets
 * back afterwards. Segments of other captures pass through unchanged.
 */
export class ExtractedTraffic implements SegmentSink {
  readonly #next: SegmentSink;
  readonly #places = new Map<string, readonly Place[]>();
  /** For each connection, how many of the client's bytes were omitted before its latest request. */
  readonly #leftOut = new WeakMap<KafkaConnection, number>();

  constructor(next: SegmentSink) {
    this.#next = next;
  }

  segment(segment: Segment): void {
    const { extract } = segment.packet;
    if (extract === null || extract.parts.length === 0) {
      if (extract !== null && extract !== NOTHING_LEFT_OUT) this.#remember(segment.packet, []);
      this.#next.segment(segment);
      return;
    }
    const parts = extract.parts.map(
      (part, index) => new SegmentPart(segment, part, extract.acknowledgedLeftOut, index === extract.parts.length - 1),
    );
    this.#remember(
      segment.packet,
      parts.map(({ seq, payloadLength }, index) => ({ seq, length: payloadLength, leftOut: extract.parts[index]?.leftOut ?? 0 })),
    );
    for (const part of parts) this.#next.segment(part);
  }

  get hasOmissions(): boolean {
    return this.#places.size > 0;
  }

  /** Whether requests were omitted between the connection's previous request and the one that begins in the packet `first`. */
  followsOmittedRequests(connection: KafkaConnection, first: PacketPosition): boolean {
    const places = this.hasOmissions ? this.#places.get(keyOf(first)) : undefined;
    if (places === undefined) return false;
    const leftOut = places.at(-1)?.leftOut;
    if (leftOut === undefined) return true;
    const before = this.#leftOut.get(connection) ?? 0;
    this.#leftOut.set(connection, leftOut);
    return leftOut > before;
  }

  /** The exchange with the sequence numbers and stream offsets that its frames had in the original capture. */
  restored(exchange: Exchange): Exchange {
    if (!this.hasOmissions) return exchange;
    const { request, response } = exchange;
    const parts = exchange.parts?.map((part) => this.restored(part));
    return { ...exchange, parts, request: request && this.#restoredFrame(request), response: response && this.#restoredFrame(response) };
  }

  #restoredFrame(frame: Frame): Frame {
    const { seq } = frame;
    if (seq === null) return frame;
    const place = this.#places.get(keyOf(frame.first))?.find((each) => ((seq - each.seq) | 0) >= 0 && ((seq - each.seq) | 0) < each.length);
    if (place === undefined) return frame;
    return { ...frame, seq: (seq + place.leftOut) | 0, streamOffset: frame.streamOffset + place.leftOut };
  }

  #remember(packet: Packet, places: readonly Place[]): void {
    this.#places.set(keyOf(packet), places);
    if (this.#places.size <= MAX_REMEMBERED) return;
    const [oldest] = this.#places.keys();
    if (oldest !== undefined) this.#places.delete(oldest);
  }
}

function keyOf({ capture, number }: PacketPosition): string {
  return `${capture}:${number}`;
}

/** A part of a segment, as if it had been sent alone. */
class SegmentPart implements Segment {
  readonly packet: Packet;
  readonly ipVersion: 4 | 6;
  readonly source0: number;
  readonly source1: number;
  readonly source2: number;
  readonly source3: number;
  readonly destination0: number;
  readonly destination1: number;
  readonly destination2: number;
  readonly destination3: number;
  readonly sourcePort: number;
  readonly destinationPort: number;
  readonly seq: number;
  readonly ack: number;
  readonly flags: number;
  readonly window: number;
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
  readonly payloadLength: number;
  readonly fragments: readonly PacketPosition[];
  readonly #whole: Segment;

  constructor(whole: Segment, { start, end, leftOut }: ExtractedPart, acknowledgedLeftOut: number, isLast: boolean) {
    this.#whole = whole;
    this.packet = whole.packet;
    this.ipVersion = whole.ipVersion;
    this.source0 = whole.source0;
    this.source1 = whole.source1;
    this.source2 = whole.source2;
    this.source3 = whole.source3;
    this.destination0 = whole.destination0;
    this.destination1 = whole.destination1;
    this.destination2 = whole.destination2;
    this.destination3 = whole.destination3;
    this.sourcePort = whole.sourcePort;
    this.destinationPort = whole.destinationPort;
    this.seq = (whole.seq + start - leftOut) | 0;
    this.ack = (whole.ack - acknowledgedLeftOut) | 0;
    this.flags = isLast ? whole.flags : whole.flags & ~(TcpFlag.fin | TcpFlag.rst);
    this.window = whole.window;
    this.bytes = whole.bytes;
    this.start = Math.min(whole.start + start, whole.end);
    this.end = Math.min(whole.start + end, whole.end);
    this.payloadLength = end - start;
    this.fragments = whole.fragments;
  }

  checksum(): Checksum {
    return this.#whole.checksum();
  }

  isOutgoing(): boolean {
    return this.#whole.isOutgoing();
  }

  readDetails(details: HeaderDetails): void {
    this.#whole.readDetails(details);
  }

  payloadSum(): number {
    return internetSum(this.bytes, this.start, this.end);
  }
}
