import { copyBytes, int32 } from '../../base/wire/bytes.ts';
import { assignPosition, isLater, noPosition, type PacketPosition } from '../capture/packet.ts';
import type { Reason } from './exchange.ts';
import { RecordScan, type ScanOrder } from './record-scan.ts';
import type { SpareBuffers } from './spare-buffers.ts';

/** What to do with a frame whose head is there. */
export const FrameUse = { skip: 0, collect: 1 } as const;
export type FrameUse = (typeof FrameUse)[keyof typeof FrameUse] | ScanOrder;

/** The frame at work. */
export interface FrameFacts {
  /** Value of its size prefix; -1 while not all of that is there. */
  readonly size: number;
  /** Packet with its first byte. Borrowed. */
  readonly first: PacketPosition;
  /** Offset of its size prefix in its direction. */
  readonly offset: number;
  /** Bytes of the direction that came so far, missing ones included. */
  readonly streamOffset: number;
  /** The bytes that come with it are a copy of its own, to be kept by whoever wants them; else they are borrowed. */
  readonly ownsBytes: boolean;
  /** Bytes of records that a scan left out of the bytes that come with it. */
  readonly omittedBytes: number;
}

/** Takes the frames of one direction. Ranges are borrowed, but see {@link FrameFacts.ownsBytes}; `start` is that of the size prefix. */
export interface FrameConsumer {
  /** How many bytes of a frame of that size must be there before {@link onHeader} can be called; -1 if no frame has that size. */
  headBytes(bytes: Uint8Array, start: number, available: number, size: number): number;
  /** The head is there. */
  onHeader(bytes: Uint8Array, start: number, available: number, frame: FrameFacts): FrameUse;
  /** How to scan the frame that is being collected, now that bytes of it are missing; null if a scan is of no use. */
  scanOrder?(): ScanOrder | null;
  /** A frame ended; `bytes[start, end)` is all of it if it was collected, what a scan kept of it, or else empty. */
  onFrame(bytes: Uint8Array, start: number, end: number, frame: FrameFacts, position: PacketPosition): void;
  /** Bytes of the frame at work are missing, whose head was there; `bytes[start, end)` is what came before, if it was collected. */
  onDamagedFrame(bytes: Uint8Array, start: number, end: number, frame: FrameFacts, cause: Reason): void;
  /** Bytes of a head are missing; `bytes[start, end)` is what came before. */
  onDamagedHeader(bytes: Uint8Array, start: number, end: number, frame: FrameFacts, cause: Reason): void;
  /** The size can't be one: the place is lost. `bytes[start, end)` is the piece of the head that was taken from earlier data. */
  onDesync(bytes: Uint8Array, start: number, end: number, frame: FrameFacts): void;
}

const NOTHING = new Uint8Array(0);
const FIRST_HEAD_BYTES = 64;
const FIRST_COLLECTED_BYTES = 1024;
/** Frames up to this size are collected in reused memory; larger ones in their own, which saves a copy. */
const REUSED_BYTES = 1 << 20;

/**
 * Splits one direction into frames by their int32 size, over any segmentation. A frame nobody asked for is counted down and never
 * copied; one inside a single piece of data isn't copied either.
 */
export class FrameSplitter implements FrameFacts {
  size = -1;
  readonly first = noPosition();
  /** The latest packet that brought bytes of the frame at work: where segments came out of order, not the one with its last byte. */
  readonly #latest = noPosition();
  offset = 0;
  streamOffset = 0;
  ownsBytes = false;
  omittedBytes = 0;
  #scan: RecordScan | null = null;
  /** Bytes of the frame at work that are still to come, once its head is there. */
  #remaining = 0;
  #head = NOTHING;
  #headLength = 0;
  #isLost = false;
  #collected: Uint8Array | null = null;
  #collectedLength = 0;
  readonly #consumer: FrameConsumer;
  readonly #spare: SpareBuffers;

  constructor(consumer: FrameConsumer, spare: SpareBuffers) {
    this.#consumer = consumer;
    this.#spare = spare;
  }

  /** Some of the frame at work is still to come. */
  get isInFrame(): boolean {
    return this.#remaining > 0 || this.#headLength > 0;
  }

  /** Bytes of the frame at work that will only be counted. */
  get unwanted(): number {
    if (this.#scan !== null) return this.#scan.unwanted;
    return this.#collected === null ? this.#remaining : 0;
  }

  /** Memory that the frame at work takes. */
  get keptBytes(): number {
    return this.#head.length + ((this.#collected ?? this.#scan?.bytes)?.length ?? 0);
  }

  /** Gives up what came of the frame at work; its other bytes are counted down, if its size is known. */
  evict(): void {
    if (this.#collected !== null || this.#scan !== null || this.#headLength >= 4) this.#damage(0, 'evicted');
    if (this.#headLength === 0) this.#head = NOTHING;
  }

  /** Splits `bytes[start, end)`; returns where it stopped: `end`, or earlier where it lost its place. */
  data(bytes: Uint8Array, start: number, end: number, position: PacketPosition): number {
    let at = start;
    this.#isLost = false;
    while (at < end && !this.#isLost) {
      if (this.#remaining > 0) at = this.#continueFrame(bytes, at, end, position);
      else if (this.#headLength === 0) at = this.#beginFrame(bytes, at, end, position);
      else at = this.#continueHead(bytes, at, end, position);
    }
    return at;
  }

  /** Bytes are missing. Returns whether the place of the next frame is still known. */
  gap(length: number, cause: Reason): boolean {
    this.#scanCollected();
    if (length >= this.#remaining || !this.#scan?.gap(length)) return this.#damage(length, cause);
    this.#remaining -= length;
    this.streamOffset += length;
    return true;
  }

  #damage(length: number, cause: Reason): boolean {
    const rest = this.#rest;
    this.cut(cause);
    this.streamOffset += length;
    if (rest < length) return false;
    this.#remaining = rest - length;
    return true;
  }

  /** Bytes to come of the frame at work; -1 where none is, or its size isn't known. */
  get #rest(): number {
    if (this.#remaining > 0) return this.#remaining;
    return this.#headLength >= 4 ? 4 + int32(this.#head, 0) - this.#headLength : -1;
  }

  /** The frame at work, if there is one, ends here: with the stream, or by a gap. */
  cut(cause: Reason): void {
    this.#scanCollected();
    if (this.#scan !== null) this.#endScan(this.#scan);
    const [remaining, headLength, collected, collectedLength] = [this.#remaining, this.#headLength, this.#collected, this.#collectedLength];
    this.#forgetFrame();
    if (remaining > 0) {
      this.#consumer.onDamagedFrame(collected ?? NOTHING, 0, collectedLength, this, cause);
      if (collected !== null) this.#spare.give(collected);
      this.omittedBytes = 0;
    } else if (headLength > 0) {
      this.size = headLength < 4 ? -1 : int32(this.#head, 0);
      this.#consumer.onDamagedHeader(this.#head, 0, headLength, this, cause);
    }
  }

  #forgetFrame(): void {
    this.#collected = null;
    this.#collectedLength = 0;
    this.#headLength = 0;
    this.#remaining = 0;
  }

  #continueFrame(bytes: Uint8Array, at: number, end: number, position: PacketPosition): number {
    const taken = Math.min(this.#remaining, end - at);
    if (isLater(position, this.#latest)) assignPosition(this.#latest, position);
    if (this.#collected !== null) this.#collect(bytes, at, at + taken);
    else this.#scan?.data(bytes, at, at + taken);
    this.#remaining -= taken;
    this.streamOffset += taken;
    if (this.#remaining === 0) this.#finish(this.#latest);
    else if (this.#scan?.isTooLarge) this.#damage(0, 'frame-too-large');
    return at + taken;
  }

  #beginFrame(bytes: Uint8Array, at: number, end: number, position: PacketPosition): number {
    assignPosition(this.first, position);
    assignPosition(this.#latest, position);
    this.offset = this.streamOffset;
    const available = end - at;
    if (available < 4) return this.#keepHead(bytes, at, end);
    const size = int32(bytes, at);
    const needed = this.#consumer.headBytes(bytes, at, available, size);
    if (needed < 0) return this.#lose(at);
    if (needed > available) return this.#keepHead(bytes, at, end);
    const frameEnd = at + 4 + size;
    this.size = size;
    const use = this.#consumer.onHeader(bytes, at, available, this);
    if (typeof use === 'object') {
      this.#scan = new RecordScan(use, 4 + size, this.#spare);
      this.#remaining = 4 + size;
      return at;
    }
    const until = Math.min(end, frameEnd);
    this.streamOffset += until - at;
    if (frameEnd <= end) {
      this.#consumer.onFrame(bytes, at, use === FrameUse.collect ? frameEnd : at, this, position);
      return frameEnd;
    }
    this.#remaining = frameEnd - end;
    if (use === FrameUse.collect) this.#startCollecting(bytes, at, until);
    return until;
  }

  /** Keeps the piece of a head that came so far. */
  #keepHead(bytes: Uint8Array, at: number, end: number): number {
    this.#growHead(end - at);
    this.#head.set(bytes.subarray(at, end), this.#headLength);
    this.#headLength += end - at;
    this.streamOffset += end - at;
    return end;
  }

  #continueHead(bytes: Uint8Array, start: number, end: number, position: PacketPosition): number {
    let at = start;
    if (isLater(position, this.#latest)) assignPosition(this.#latest, position);
    for (;;) {
      const length = this.#headLength;
      const needed = length < 4 ? 4 : this.#consumer.headBytes(this.#head, 0, length, int32(this.#head, 0));
      if (needed < 0) return this.#lose(at);
      if (length >= 4 && needed <= length) return this.#headDone(at);
      if (at === end) return at;
      const until = Math.min(end, at + needed - length);
      this.#keepHead(bytes, at, until);
      at = until;
    }
  }

  #headDone(at: number): number {
    const length = this.#headLength;
    const size = int32(this.#head, 0);
    this.size = size;
    this.#headLength = 0;
    const use = this.#consumer.onHeader(this.#head, 0, length, this);
    this.#remaining = 4 + size - length;
    if (use === FrameUse.collect) this.#startCollecting(this.#head, 0, length);
    else if (use !== FrameUse.skip) {
      this.#scan = new RecordScan(use, 4 + size, this.#spare);
      this.#scan.data(this.#head, 0, length);
    }
    if (this.#head.length > FIRST_HEAD_BYTES) this.#head = NOTHING;
    if (this.#remaining === 0) this.#finish(this.#latest);
    return at;
  }

  #startCollecting(bytes: Uint8Array, start: number, end: number): void {
    this.#collected = this.#spare.take(Math.max(FIRST_COLLECTED_BYTES, end - start));
    this.#collectedLength = 0;
    this.#collect(bytes, start, end);
  }

  /** Grows with the bytes that come, never by what the size claims. */
  #collect(bytes: Uint8Array, start: number, end: number): void {
    let collected = this.#collected as Uint8Array;
    const needed = this.#collectedLength + end - start;
    if (needed > collected.length) {
      const all = 4 + this.size;
      const length = Math.max(needed, 2 * collected.length);
      // What holds all of the frame, and no more, becomes the frame's own.
      const grown = length < all || all <= REUSED_BYTES ? this.#spare.take(length) : new Uint8Array(all);
      grown.set(collected.subarray(0, this.#collectedLength));
      this.#spare.give(collected);
      collected = grown;
      this.#collected = grown;
    }
    copyBytes(bytes, start, end, collected, this.#collectedLength);
    this.#collectedLength = needed;
  }

  /** Unlike collecting, a scan goes on behind a gap in records, and counts a batch that is cut. */
  #scanCollected(): void {
    const collected = this.#collected;
    const order = collected && this.#consumer.scanOrder?.();
    if (!order) return;
    this.#scan = new RecordScan(order, 4 + this.size, this.#spare);
    this.#scan.data(collected, 0, this.#collectedLength);
    this.#collected = null;
    this.#spare.give(collected);
  }

  /** What the scan kept is handed on like a collected frame. */
  #endScan(scan: RecordScan): void {
    scan.finish();
    this.#scan = null;
    this.#collected = scan.bytes;
    this.#collectedLength = scan.length;
    this.omittedBytes = scan.omittedBytes;
  }

  #finish(position: PacketPosition): void {
    if (this.#scan !== null) this.#endScan(this.#scan);
    const collected = this.#collected;
    const length = this.#collectedLength;
    this.#collected = null;
    this.#collectedLength = 0;
    this.ownsBytes = collected !== null && collected.length === length;
    this.#consumer.onFrame(collected ?? NOTHING, 0, length, this, position);
    if (collected !== null && !this.ownsBytes) this.#spare.give(collected);
    this.ownsBytes = false;
    this.omittedBytes = 0;
  }

  #lose(at: number): number {
    const length = this.#headLength;
    this.#headLength = 0;
    this.#isLost = true;
    this.streamOffset -= length;
    this.#consumer.onDesync(this.#head, 0, length, this);
    return at;
  }

  #growHead(more: number): void {
    if (this.#headLength + more <= this.#head.length) return;
    const grown = new Uint8Array(Math.max(FIRST_HEAD_BYTES, 2 * (this.#headLength + more)));
    grown.set(this.#head.subarray(0, this.#headLength));
    this.#head = grown;
  }
}
