import { SEEK_BYTES } from '../../limits.ts';
import { assignPosition, noPosition, type PacketPosition } from '../capture/packet.ts';
import type { PositionTest } from '../tcp/stream-sink.ts';
import type { Reason } from './exchange.ts';
import type { FrameFinder } from './frame-finder.ts';
import { type FrameConsumer, FrameSplitter } from './frame-splitter.ts';
import type { BufferOwner, MemoryBudget } from './memory-budget.ts';
import { BUDGET_STEP_BYTES } from './memory-budget.ts';
import { SeekBuffer } from './seek-buffer.ts';
import type { UnframedBytes } from './unclassified-stream.ts';

/** Receives the frames of a {@link FramedDirection}, and notice of the bytes that belong to none. */
export interface FramedDirectionConsumer extends FrameConsumer {
  /** `length` bytes from stream offset `from` on were skipped in the search for the next frame. */
  skipped(length: number, from: number, position: PacketPosition): void;
}

/** One direction of a Kafka connection. It is split into frames while their boundaries are known, and otherwise searched for a frame. */
export class FramedDirection implements BufferOwner {
  readonly splitter: FrameSplitter;
  /** The bytes that are being searched for a frame; null while the frame boundaries are known. */
  #unframed: SeekBuffer | null;
  /** The memory of the current frame, as last reported to the budget. */
  #frameBytes = 0;
  readonly #consumer: FramedDirectionConsumer;
  readonly #finder: FrameFinder;
  readonly #budget: MemoryBudget;
  #skippedBytes = 0;
  #skippedFrom = 0;
  /** The packet with the first skipped byte, if known. */
  readonly #skippedAt = noPosition();
  /** The splitter met an invalid size prefix while it read from `#unframed`, and how many bytes it had buffered as a head by then. */
  #isDesynced = false;
  #desyncedHeadBytes = 0;

  /** `unframed` has the bytes so far, which {@link search} will search. It is null if the direction's next byte begins a frame. */
  constructor(consumer: FramedDirectionConsumer, finder: FrameFinder, budget: MemoryBudget, unframed: UnframedBytes | null) {
    this.splitter = new FrameSplitter(consumer, budget.pool);
    this.#consumer = consumer;
    this.#finder = finder;
    this.#budget = budget;
    this.#unframed = unframed?.buffer ?? null;
    if (unframed === null) return;
    this.splitter.streamOffset = unframed.streamOffset;
    this.#skippedBytes = unframed.skippedBytes;
    this.#skippedFrom = unframed.skippedFrom;
  }

  /** Whether any of the next `length` bytes will be read. */
  wants(length: number): boolean {
    return this.#unframed !== null || this.splitter.bytesToSkip < length;
  }

  /** Whether a frame that began in a packet that `matches` is incomplete, or may still be found. */
  hasOpen(matches: PositionTest): boolean {
    return this.#unframed === null ? this.splitter.isInFrame && matches(this.splitter.first) : this.#unframed.hasOpen(matches);
  }

  /** Stream offset of the next byte. */
  get offset(): number {
    return this.splitter.streamOffset + (this.#unframed?.length ?? 0);
  }

  /** The next byte begins a frame. */
  get isBetweenFrames(): boolean {
    return this.#unframed === null && !this.splitter.isInFrame;
  }

  get keptBytes(): number {
    return (this.#unframed?.keptBytes ?? 0) + this.splitter.keptBytes;
  }

  data(bytes: Uint8Array, start: number, end: number, position: PacketPosition): void {
    const at = this.#unframed === null ? this.splitter.data(bytes, start, end, position) : start;
    if (this.#unframed !== null) this.#seek(this.#unframed, bytes, at, end, position);
    else if (Math.abs(this.splitter.keptBytes - this.#frameBytes) > BUDGET_STEP_BYTES) this.#updateBudget();
  }

  #seek(unframed: SeekBuffer, bytes: Uint8Array, start: number, end: number, position: PacketPosition): void {
    if (start < end) unframed.append(bytes, start, end, position);
    this.search();
    if (this.#unframed !== null && this.#unframed.heldBytes > SEEK_BYTES) this.#makeRoom();
  }

  /** Searches the buffered bytes for the next frame. */
  search(): void {
    this.#search(false);
    this.#updateBudget();
  }

  gap(length: number, cause: Reason): void {
    this.#search(true);
    if (this.#unframed === null) {
      if (!this.splitter.gap(length, cause)) this.#unframed = new SeekBuffer(this.#budget.pool);
    } else {
      this.#skipUnframed();
      this.splitter.streamOffset += length;
    }
    this.#updateBudget();
  }

  /** The direction ends. */
  end(cause: Reason): void {
    this.#search(true);
    if (this.#unframed === null) this.splitter.cut(cause);
    else {
      this.#skipUnframed();
      this.#reportSkipped(this.#skippedAt);
    }
    this.#updateBudget();
  }

  /** The splitter met an invalid size prefix. Starts a search, beginning with `bytes[start, end)`, which the splitter had buffered. */
  beginResync(bytes: Uint8Array, start: number, end: number, position: PacketPosition): void {
    this.#isDesynced = true;
    this.#desyncedHeadBytes = end - start;
    if (this.#unframed !== null) return;
    this.#unframed = new SeekBuffer(this.#budget.pool);
    if (end > start) this.#unframed.append(bytes, start, end, position);
  }

  /** Frees the current frame, whose remaining bytes will be skipped, and the bytes that are being searched. */
  evict(): void {
    this.#skipUnframed();
    this.splitter.evict();
  }

  #updateBudget(): void {
    this.#frameBytes = this.splitter.keptBytes;
    this.#budget.update(this);
  }

  /** Skips all bytes that are being searched. */
  #skipUnframed(): void {
    if (this.#unframed === null) return;
    this.#skip(this.#unframed.length);
    // Not released: eviction can happen while the splitter still reads this buffer.
    this.#unframed = new SeekBuffer(this.#budget.pool);
  }

  /** The search buffer is full. Forces a decision on undecided candidates, and if that frees too little, skips the older half. */
  #makeRoom(): void {
    this.#search(true);
    const { length = 0, heldBytes = 0 } = this.#unframed ?? {};
    if (heldBytes > SEEK_BYTES) this.#skip(Math.ceil(length / 2));
    this.#updateBudget();
  }

  /** `isFinal`: no more bytes will follow those in the buffer. */
  #search(isFinal: boolean): void {
    while (this.#unframed !== null) {
      const found = this.#finder.find(this.#unframed, isFinal);
      if (found < 0) return;
      this.#skip(found - this.#unframed.start);
      this.#split(this.#unframed);
    }
  }

  /** Feeds the search buffer to the splitter, until it is used up or the splitter meets an invalid size prefix. */
  #split(buffer: SeekBuffer): void {
    this.#isDesynced = false;
    const { start, end } = buffer;
    for (let i = 0; i < buffer.marks.length; i++) {
      const mark = buffer.marks[i] as (typeof buffer.marks)[number];
      const until = buffer.marks[i + 1]?.offset ?? end;
      this.#reportSkipped(mark.position);
      const at = this.splitter.data(buffer.bytes, Math.max(start, mark.offset), until, mark.position);
      if (!this.#isDesynced) continue;
      const used = at - this.#desyncedHeadBytes - start;
      if (used > 0) buffer.drop(used);
      else this.#skip(1);
      return;
    }
    this.#unframed = null;
  }

  #skip(count: number): void {
    if (count === 0) return;
    if (this.#skippedBytes === 0) this.#skippedFrom = this.splitter.streamOffset;
    const first = this.#unframed?.marks[0];
    if (first !== undefined && (this.#skippedBytes === 0 || this.#skippedAt.number === 0)) assignPosition(this.#skippedAt, first.position);
    this.#unframed?.drop(count);
    this.#skippedBytes += count;
    this.splitter.streamOffset += count;
  }

  #reportSkipped(position: PacketPosition): void {
    if (this.#skippedBytes > 0) this.#consumer.skipped(this.#skippedBytes, this.#skippedFrom, position);
    this.#skippedBytes = 0;
  }
}
