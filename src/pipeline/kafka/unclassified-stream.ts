import { UNDECIDED_BYTES } from '../../limits.ts';
import type { PacketPosition } from '../capture/packet.ts';
import type { Direction, PositionTest } from '../tcp/stream-sink.ts';
import type { FrameValidator } from './frame-finder.ts';
import type { BufferOwner, MemoryBudget } from './memory-budget.ts';
import { clientByContent } from './roles.ts';
import { SeekBuffer } from './seek-buffer.ts';

/** Bytes of one direction whose frame boundaries aren't known. */
export interface UnframedBytes {
  readonly buffer: SeekBuffer;
  /** The stream offset of the first byte in the buffer. */
  readonly streamOffset: number;
  /** How many bytes before the buffer were skipped, and the stream offset of the first of them. */
  readonly skippedBytes: number;
  readonly skippedFrom: number;
}

/** Buffers a connection that began before the capture, until it is known whether it is Kafka and which side is the broker. */
export class UnclassifiedStream {
  readonly #sides: readonly [UndecidedSide, UndecidedSide];

  readonly #validator: FrameValidator;

  constructor(budget: MemoryBudget, validator: FrameValidator) {
    this.#validator = validator;
    this.#sides = [new UndecidedSide(budget), new UndecidedSide(budget)];
  }

  data(direction: Direction, bytes: Uint8Array, start: number, end: number, position: PacketPosition): void {
    this.#sides[direction].append(bytes, start, end, position);
  }

  gap(direction: Direction, length: number): void {
    const side = this.#sides[direction];
    side.evict();
    side.streamOffset += length;
  }

  /** Skips the next bytes of a direction without examining them. */
  skip(direction: Direction, length: number): void {
    this.#sides[direction].skip(length);
  }

  /** The number of bytes of a direction so far, missing ones included. */
  streamOffset(direction: Direction): number {
    const { streamOffset, buffer } = this.#sides[direction];
    return streamOffset + buffer.length;
  }

  /** The direction that holds the requests; null while that can't be determined. `isFinal`: no more bytes will arrive. */
  client(isFinal: boolean): Direction | null {
    return clientByContent(this.#sides[0].buffer, this.#sides[1].buffer, this.#validator, isFinal);
  }

  /** Whether any buffered bytes came from a packet that `matches`. */
  hasOpen(matches: PositionTest): boolean {
    return this.#sides.some(({ buffer }) => buffer.hasOpen(matches));
  }

  /** Frees both buffers. */
  forget(): void {
    for (const side of this.#sides) side.take().buffer.release();
  }

  /** Hands the buffered bytes of a direction over to the caller. */
  take(direction: Direction): UnframedBytes {
    return this.#sides[direction].take();
  }
}

class UndecidedSide implements BufferOwner {
  buffer: SeekBuffer;
  streamOffset = 0;
  #skippedBytes = 0;
  #skippedFrom = 0;
  readonly #budget: MemoryBudget;

  constructor(budget: MemoryBudget) {
    this.#budget = budget;
    this.buffer = new SeekBuffer(budget.pool);
  }

  get keptBytes(): number {
    return this.buffer.keptBytes;
  }

  append(bytes: Uint8Array, start: number, end: number, position: PacketPosition): void {
    this.buffer.append(bytes, start, end, position);
    if (this.buffer.heldBytes > UNDECIDED_BYTES) this.#skip(Math.ceil(this.buffer.length / 2));
    this.#budget.update(this);
  }

  evict(): void {
    if (this.buffer.length === 0) return;
    this.#skip(this.buffer.length);
    this.buffer.release();
    this.buffer = new SeekBuffer(this.#budget.pool);
  }

  skip(length: number): void {
    this.evict();
    this.#countSkipped(length);
  }

  #skip(count: number): void {
    if (count === 0) return;
    this.buffer.drop(count);
    this.#countSkipped(count);
  }

  #countSkipped(count: number): void {
    if (this.#skippedBytes === 0) this.#skippedFrom = this.streamOffset;
    this.#skippedBytes += count;
    this.streamOffset += count;
  }

  take(): UnframedBytes {
    const taken = {
      buffer: this.buffer,
      streamOffset: this.streamOffset,
      skippedBytes: this.#skippedBytes,
      skippedFrom: this.#skippedFrom,
    };
    this.buffer = new SeekBuffer(this.#budget.pool);
    this.#budget.update(this);
    return taken;
  }
}
