import { uint16 } from '../../base/wire/bytes.ts';
import type { PacketPosition } from '../capture/packet.ts';
import type { GapCause, PositionTest } from '../tcp/stream-sink.ts';
import { CarrierList, type Carriers, OneCarrier } from './carriers.ts';
import type { RecordBuffers } from './record-buffers.ts';
import { HEAD_BYTES, MAX_BODY_BYTES } from './record-keys.ts';

/** Content types of records (RFC 8446, section 5.1). */
export const ContentType = { changeCipherSpec: 20, alert: 21, handshake: 22, applicationData: 23 } as const;

/** The version that all records of TLS 1.2 and 1.3 have behind the first (RFC 8446, section 5.1). */
const RECORD_VERSION = 0x0303;

/** Takes the records of one direction. */
export interface RecordSink {
  /** A whole record, head first. It and `carriers` are borrowed until the call returns. */
  record(record: Uint8Array, carriers: Carriers): void;
  /** So many bytes of records can't be had: they are missing, or lie before the next record that could be found. */
  missing(length: number, cause: GapCause, position: PacketPosition): void;
}

/** Cuts one direction of a connection into TLS records, and finds them again after a loss. */
export class RecordSplitter {
  readonly #sink: RecordSink;
  readonly #buffers: RecordBuffers;
  /** The beginning of a record whose end hasn't come: its first `#held` bytes. */
  #buffer: Buffer | null = null;
  #held = 0;
  #carriers = new CarrierList(0);
  /** Bytes of the direction before those at work. */
  #streamOffset: number;
  /** Bytes still to come of a record that has a hole. */
  #bytesToSkip = 0;
  /** Where the next record begins isn't known. */
  #isLost: boolean;

  /** `passed`: bytes of the direction that came before the first record. */
  constructor(sink: RecordSink, buffers: RecordBuffers, isLost: boolean, streamOffset = 0) {
    this.#sink = sink;
    this.#buffers = buffers;
    this.#isLost = isLost;
    this.#streamOffset = streamOffset;
  }

  data(bytes: Uint8Array, start: number, end: number, position: PacketPosition): void {
    let at = start;
    if (this.#bytesToSkip > 0) {
      at = Math.min(end, start + this.#bytesToSkip);
      this.#bytesToSkip -= at - start;
      this.#sink.missing(at - start, 'gap', position);
    }
    // Offset in the stream of what stands at 0 in `bytes`.
    const origin = this.#streamOffset - start;
    this.#streamOffset += end - start;
    while (at < end) {
      if (this.#held > 0) at = this.#goOn(bytes, at, end, position);
      else {
        if (this.#isLost) at = this.#find(bytes, at, end, position);
        const length = at + HEAD_BYTES <= end ? HEAD_BYTES + uint16(bytes, at + 3) : 0;
        if (length > 0 && !isHead(bytes, at)) this.#isLost = true;
        else if (length > 0 && at + length <= end) {
          this.#sink.record(bytes.subarray(at, at + length), new OneCarrier(position, origin + at));
          at += length;
        } else if (at < end) {
          this.#carriers = new CarrierList(origin + at);
          this.#hold(bytes, at, end, position);
          return;
        }
      }
    }
  }

  gap(length: number, cause: GapCause, position: PacketPosition): void {
    let left = this.#bytesToSkip;
    if (this.#held > 0) {
      // With its head a record tells where the next one begins.
      left = this.#held >= HEAD_BYTES ? this.#recordBytes - this.#held : 0;
      this.#sink.missing(this.#held, cause, position);
      this.#drop();
    }
    this.#sink.missing(length, cause, position);
    this.#streamOffset += length;
    this.#bytesToSkip = Math.max(0, left - length);
    if (length > left) this.#isLost = true;
  }

  /** Whether a record isn't whole that began with a packet for which `isAsked` holds. */
  hasOpen(isAsked: PositionTest): boolean {
    return this.#held > 0 && isAsked(this.#carriers.position(0));
  }

  /** Nothing more comes. What is held is the beginning of a record that never ended. */
  end(position: PacketPosition): void {
    if (this.#held > 0) this.#sink.missing(this.#held, 'gap', position);
    this.#drop();
  }

  /** Bytes of the record that is held, which has its head. */
  get #recordBytes(): number {
    return HEAD_BYTES + uint16(this.#buffer as Buffer, 3);
  }

  /** Adds what comes to the record that is held; returns where the bytes go on behind it. */
  #goOn(bytes: Uint8Array, start: number, end: number, position: PacketPosition): number {
    let at = start;
    if (this.#held < HEAD_BYTES) {
      at = Math.min(end, start + HEAD_BYTES - this.#held);
      if (!this.#hold(bytes, start, at, position) || this.#held < HEAD_BYTES) return at;
      if (!isHead(this.#buffer as Buffer, 0)) {
        this.#sink.missing(this.#held, 'gap', position);
        this.#drop();
        this.#isLost = true;
        return at;
      }
    }
    const taken = Math.min(end - at, this.#recordBytes - this.#held);
    if (taken > 0 && !this.#hold(bytes, at, at + taken, position)) return at + taken;
    if (this.#held < this.#recordBytes) return end;
    this.#sink.record((this.#buffer as Buffer).subarray(0, this.#held), this.#carriers);
    this.#drop();
    return at + taken;
  }

  /** Adds bytes to what is held; where there is no memory for them the record counts as one with a hole, and that is false. */
  #hold(bytes: Uint8Array, start: number, end: number, position: PacketPosition): boolean {
    const needed = this.#held + end - start;
    const buffer = this.#buffers.grown(this.#buffer, this.#held, needed);
    if (buffer === null) {
      this.#streamOffset -= end - start;
      this.gap(end - start, 'gap', position);
      return false;
    }
    this.#buffer = buffer;
    buffer.set(bytes.subarray(start, end), this.#held);
    this.#held = needed;
    this.#carriers.add(needed, position);
    return true;
  }

  #drop(): void {
    if (this.#buffer !== null) this.#buffers.giveBack(this.#buffer);
    this.#held = 0;
    this.#buffer = null;
  }

  /**
   * The place where a record of application data may begin, for which five bytes speak; its tag will prove it. Bytes before it are passed over.
   * At the end of `bytes` a head may be cut: then that is the place.
   */
  #find(bytes: Uint8Array, start: number, end: number, position: PacketPosition): number {
    let at = start;
    while (at < end && !maySeal(bytes, at, end)) at++;
    if (at > start) this.#sink.missing(at - start, 'gap', position);
    if (at < end) this.#isLost = false;
    return at;
  }
}

/** Whether the five bytes at `at` are the head of a record, of whatever kind. */
function isHead(bytes: Uint8Array, at: number): boolean {
  const type = bytes[at] as number;
  const isKnown = type >= ContentType.changeCipherSpec && type <= ContentType.applicationData;
  return isKnown && bytes[at + 1] === RECORD_VERSION >> 8 && uint16(bytes, at + 3) <= MAX_BODY_BYTES;
}

/** Whether the head of a record of application data stands there, as far as `bytes` go. */
function maySeal(bytes: Uint8Array, at: number, end: number): boolean {
  if (bytes[at] !== ContentType.applicationData) return false;
  if (at + HEAD_BYTES > end) return at + 1 === end || (bytes[at + 1] === 3 && (at + 2 === end || bytes[at + 2] === 3));
  return uint16(bytes, at + 1) === RECORD_VERSION && uint16(bytes, at + 3) <= MAX_BODY_BYTES;
}
