import type { Direction } from '../../src/pipeline/tcp/stream-sink.ts';
import { Flag } from './packets.ts';
import { PcapngWriter } from './pcapng.ts';
import { type Endpoint, HEADER_BYTES, type WrittenSegment, writePacket } from './tcp-packet.ts';

const FIRST_MICROS = 1_700_000_000_000_000;
const BLOCK_HEAD_BYTES = 28;
const SEGMENT_BYTES = 65_000;
const NOTHING = new Uint8Array();

/** Writes a pcapng capture, fast enough for hundreds of thousands of packets. Checksums are 0, as with checksum offloading. */
export class LongCapture {
  /** The time of the latest packet, in microseconds since the start of the capture. Each packet advances it by one. */
  micros = 0;
  readonly #writer = new PcapngWriter();
  #blocks: Uint8Array[] = [this.#writer.section(), this.#writer.interface()];
  #connections = 0;

  /** Creates a connection from client host number `host`, without sending the handshake. Each has different sequence numbers. */
  link(host = 1, port = 1024 + (this.#connections % 60_000)): Link {
    const serial = ++this.#connections;
    return new Link(this, { address: 0x0a010000 + host, port }, [serial * 1_000_003, serial * 7_000_003]);
  }

  segment(segment: WrittenSegment): void {
    const { start, end, cutBytes = 0 } = segment;
    const captured = HEADER_BYTES + end - start;
    const block = Buffer.allocUnsafe(BLOCK_HEAD_BYTES + ((captured + 3) & ~3) + 4).fill(0);
    const time = FIRST_MICROS + ++this.micros;
    let at = 0;
    for (const word of [6, block.length, 0, Math.floor(time / 2 ** 32), time % 2 ** 32, captured, captured + cutBytes])
      at = block.writeUInt32LE(word, at);
    writePacket(block, at, segment, 0, null);
    block.writeUInt32LE(block.length, block.length - 4);
    this.#blocks.push(block);
  }

  /** Appends a Decryption Secrets Block that contains a TLS key log. */
  secrets(keyLog: string): void {
    const bytes = Buffer.from(keyLog);
    this.#blocks.push(this.#writer.block(10, [...this.#writer.words(0x544c534b, bytes.length), ...bytes]));
  }

  /** Returns the bytes written since the previous call. */
  take(): Buffer {
    return Buffer.concat(this.#blocks.splice(0));
  }
}

/** One connection to 10.0.0.1:9092. Direction 0 is from the client to the server. */
export class Link {
  /** The next sequence number of each direction, not yet reduced modulo 2^32. */
  readonly next: [number, number];
  /** The source and destination written into the packets of each direction. */
  readonly routes: [[from: Endpoint, to: Endpoint], [from: Endpoint, to: Endpoint]];
  /** A direction whose packets are omitted from the capture. */
  unseen: Direction | null = null;
  readonly #capture: LongCapture;

  constructor(capture: LongCapture, client: Endpoint, next: [number, number]) {
    const server: Endpoint = { address: 0x0a000001, port: 9092 };
    this.#capture = capture;
    this.next = next;
    this.routes = [
      [client, server],
      [server, client],
    ];
  }

  open(): this {
    return this.packet(0, Flag.syn).packet(1, Flag.syn | Flag.ack);
  }

  close(): this {
    return this.packet(0, Flag.fin | Flag.ack).packet(1, Flag.fin | Flag.ack);
  }

  send(direction: Direction, bytes: Uint8Array): this {
    for (let at = 0; at < bytes.length; at += SEGMENT_BYTES) this.packet(direction, Flag.ack, bytes.subarray(at, at + SEGMENT_BYTES));
    return this;
  }

  /** Sends `length` bytes but captures only the packet headers, so a gigabyte of traffic takes 1.5 MB of capture. */
  sendCut(direction: Direction, length: number): this {
    for (let left = length; left > 0; left -= SEGMENT_BYTES) this.packet(direction, Flag.ack, NOTHING, Math.min(left, SEGMENT_BYTES));
    return this;
  }

  /** Sends bytes at the given sequence number, as a retransmission does, without changing the next sequence number. */
  sendAt(direction: Direction, seq: number, bytes: Uint8Array): this {
    const next = this.next[direction];
    this.next[direction] = seq;
    this.send(direction, bytes);
    this.next[direction] = next;
    return this;
  }

  packet(direction: Direction, flags: number, payload: Uint8Array = NOTHING, cutBytes = 0): this {
    const [from, to] = this.routes[direction];
    const seq = this.next[direction];
    const ack = this.next[direction === 0 ? 1 : 0];
    if (direction !== this.unseen)
      this.#capture.segment({ from, to, seq, ack, flags, bytes: payload, start: 0, end: payload.length, cutBytes });
    this.next[direction] += payload.length + cutBytes + Number((flags & (Flag.syn | Flag.fin)) !== 0);
    return this;
  }
}

/** Returns the bytes of the capture that `write` builds. */
export function longCapture(write: (capture: LongCapture) => void): Buffer {
  const capture = new LongCapture();
  write(capture);
  return capture.take();
}
