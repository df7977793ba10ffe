import { UNDECIDED_BYTES } from '../../limits.ts';
import type { PacketPosition } from '../capture/packet.ts';
import type { Direction, PositionTest } from '../tcp/stream-sink.ts';
import type { FrameOracle } from './frame-finder.ts';
import type { BufferOwner, MemoryBudget } from './memory-budget.ts';
import { clientByContent } from './roles.ts';
import { SeekBuffer } from './seek-buffer.ts';

/** Bytes of one direction whose frame borders aren't known. */
export interface UnframedBytes {
  readonly buffer: SeekBuffer;
  /** Bytes of the direction before those in the buffer. */
  readonly streamOffset: number;
  /** Bytes just before them that were passed over, from that stream offset on. */
  readonly skippedBytes: number;
  readonly skippedFrom: number;
}

/** What came of a connection that began before the capture while it isn't known yet which side is the broker, if it speaks Kafka at all. */
export class Undecided {
  readonly #sides: readonly [UndecidedSide, UndecidedSide];

  readonly #oracle: FrameOracle;

  constructor(budget: MemoryBudget, oracle: FrameOracle) {
    this.#oracle = oracle;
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

  /** Passes over the next bytes of a direction without a look at them. */
  skip(direction: Direction, length: number): void {
    this.#sides[direction].skip(length);
  }

  /** Bytes of a direction so far, missing ones included. */
  streamOffset(direction: Direction): number {
    const { streamOffset, buffer } = this.#sides[direction];
    return streamOffset + buffer.length;
  }

  /** Which direction holds the requests; null while nothing tells. `isFinal`: nothing more comes. */
  client(isFinal: boolean): Direction | null {
    return clientByContent(this.#sides[0].buffer, this.#sides[1].buffer, this.#oracle, isFinal);
  }

  /** Whether it keeps bytes that a packet brought for which `isAsked` holds. */
  hasOpen(isAsked: PositionTest): boolean {
    return this.#sides.some(({ buffer }) => buffer.hasOpen(isAsked));
  }

  /** Nobody looks at it any more. */
  forget(): void {
    for (const side of this.#sides) side.take().buffer.release();
  }

  /** Hands over what a direction has. */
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
    this.buffer = new SeekBuffer(budget.spare);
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
    this.buffer = new SeekBuffer(this.#budget.spare);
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
    this.buffer = new SeekBuffer(this.#budget.spare);
    this.#budget.update(this);
    return taken;
  }
}
