import { TcpFlag } from '../../src/pipeline/net/segment.ts';
import type { Endpoint, WrittenSegment } from '../helpers/tcp-packet.ts';
import type { SegmentSink } from './packet-file.ts';

/** A simulated activity. Each yielded value is the number of microseconds to wait before its next step. */
export type Steps = Generator<number, void, undefined>;

const NOTHING = new Uint8Array();
/** The interval between the packets of a burst: the transmission time of a full-size packet at 10 Gbit/s. */
const BURST_MICROS = 1.3;
const HALF_ROUND_TRIP_MICROS = 120;
/** The number of full-size segments that a receiver acknowledges with one ACK (RFC 9293, section 3.8.6.3). */
const SEGMENTS_ACKNOWLEDGED = 2;

/** Simulates both ends of a TCP connection without packet loss, as captured close to the server. */
export class TcpPair {
  readonly #sink: SegmentSink;
  readonly #segmentBytes: number;
  readonly #ends: readonly [Endpoint, Endpoint];
  readonly #next: [number, number];
  readonly #segment: WrittenSegment;

  /** `client` opens the connection. `segmentBytes` is the maximum payload size of a packet. */
  constructor(sink: SegmentSink, client: Endpoint, server: Endpoint, firstSeqs: readonly [number, number], segmentBytes: number) {
    this.#sink = sink;
    this.#segmentBytes = segmentBytes;
    this.#ends = [client, server];
    this.#next = [firstSeqs[0], firstSeqs[1]];
    this.#segment = { from: client, to: server, seq: 0, ack: 0, flags: 0, bytes: NOTHING, start: 0, end: 0 };
  }

  *open(): Steps {
    this.#control(0, TcpFlag.syn);
    yield HALF_ROUND_TRIP_MICROS / 10;
    this.#control(1, TcpFlag.syn | TcpFlag.ack);
    yield 2 * HALF_ROUND_TRIP_MICROS;
    this.#control(0, TcpFlag.ack);
  }

  /** Sends bytes from one side. The peer acknowledges every second segment, but leaves the last ones for its reply to acknowledge. */
  *send(side: 0 | 1, bytes: Uint8Array): Steps {
    let unacknowledged = 0;
    for (let at = 0; at < bytes.length; at += this.#segmentBytes) {
      const end = Math.min(bytes.length, at + this.#segmentBytes);
      this.#write(side, TcpFlag.ack | (end === bytes.length ? TcpFlag.psh : 0), bytes, at, end);
      yield BURST_MICROS;
      if (++unacknowledged < SEGMENTS_ACKNOWLEDGED || end === bytes.length) continue;
      unacknowledged = 0;
      this.#control(side === 0 ? 1 : 0, TcpFlag.ack);
      yield BURST_MICROS / 10;
    }
    yield HALF_ROUND_TRIP_MICROS;
  }

  /** Sends an ACK without data from one side. */
  acknowledge(side: 0 | 1): void {
    this.#control(side, TcpFlag.ack);
  }

  /** The client closes. */
  *close(): Steps {
    this.#control(0, TcpFlag.fin | TcpFlag.ack);
    yield HALF_ROUND_TRIP_MICROS / 10;
    this.#control(1, TcpFlag.fin | TcpFlag.ack);
    yield 2 * HALF_ROUND_TRIP_MICROS;
    this.#control(0, TcpFlag.ack);
  }

  #control(side: 0 | 1, flags: number): void {
    this.#write(side, flags, NOTHING, 0, 0);
    if ((flags & (TcpFlag.syn | TcpFlag.fin)) !== 0) this.#next[side]++;
  }

  #write(side: 0 | 1, flags: number, bytes: Uint8Array, start: number, end: number): void {
    const segment = this.#segment;
    segment.from = this.#ends[side];
    segment.to = this.#ends[1 - side] as Endpoint;
    segment.seq = this.#next[side];
    segment.ack = (flags & TcpFlag.ack) === 0 ? 0 : (this.#next[1 - side] as number);
    segment.flags = flags;
    segment.bytes = bytes;
    segment.start = start;
    segment.end = end;
    this.#sink.segment(segment);
    this.#next[side] += end - start;
  }
}
