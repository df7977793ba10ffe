import { SEEK_BYTES } from '../../limits.ts';
import type { PacketPosition } from '../capture/packet.ts';
import type { PositionTest } from '../tcp/stream-sink.ts';
import type { Reason } from './exchange.ts';
import type { FrameFinder } from './frame-finder.ts';
import { type FrameConsumer, FrameSplitter } from './frame-splitter.ts';
import type { BufferOwner, MemoryBudget } from './memory-budget.ts';
import { BUDGET_STEP_BYTES } from './memory-budget.ts';
import { SeekBuffer } from './seek-buffer.ts';

export type SkippedStreamBytes = Pick<SeekBuffer, 'skippedBytes' | 'skippedFrom' | 'wasEvicted'>;

/** Receives the frames of a {@link FramedDirection}, and notice of the bytes that belong to none. */
export interface FramedDirectionConsumer extends FrameConsumer {
  /** Bytes were skipped in the search for the next frame. `holdsFrames`: they probably include whole frames. */
  skipped(bytes: SkippedStreamBytes, position: PacketPosition, holdsFrames: boolean): void;
}

/** A consumer that also knows how to recognise its frames. */
interface SearchingConsumer extends FramedDirectionConsumer {
  createFinder(): FrameFinder;
}

/** One direction of a Kafka connection. It is split into frames while their boundaries are known, and otherwise searched for a frame. */
export class FramedDirection implements BufferOwner {
  readonly splitter: FrameSplitter;
  /** The bytes that are being searched for a frame; null while the frame boundaries are known. */
  #unframed: SeekBuffer | null;
  /** The memory of the current frame, as last reported to the budget. */
  #frameBytes = 0;
  readonly #consumer: SearchingConsumer;
  readonly #budget: MemoryBudget;
  /** The splitter is reading from `#unframed`. An invalid size prefix ends that. */
  #isSplitting = false;

  /** `unframed` has the bytes so far, which {@link search} will search. It is null if the direction's next byte begins a frame. */
  constructor(consumer: SearchingConsumer, budget: MemoryBudget, unframed: SeekBuffer | null) {
    this.splitter = new FrameSplitter(consumer, budget.pool);
    this.#consumer = consumer;
    this.#budget = budget;
    this.#unframed = unframed;
  }

  /** Sets the stream offset of the first byte. */
  startAt(streamOffset: number): void {
    (this.#unframed ?? this.splitter).streamOffset = streamOffset;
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
    return this.#unframed?.streamEnd ?? this.splitter.streamOffset;
  }

  /** The next byte begins a frame. */
  get isBetweenFrames(): boolean {
    return this.#unframed === null && !this.splitter.isInFrame;
  }

  /** Whether a frame has begun, or the search has a candidate of at least `headerBytes` on which it can't decide yet. */
  mayBeInFrame(headerBytes: number): boolean {
    if (this.#unframed === null) return this.splitter.isInFrame;
    return this.#unframed.end - this.#unframed.scanned >= headerBytes;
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
    if (this.#unframed !== null && this.#unframed.heldBytes > SEEK_BYTES) this.#makeRoom(unframed);
  }

  /** Searches the buffered bytes for the next frame. */
  search(): void {
    this.#search(false);
    this.#updateBudget();
  }

  gap(length: number, cause: Reason): void {
    this.#search(true);
    if (this.#unframed !== null) this.#unframed.gap(length);
    else if (!this.splitter.gap(length, cause)) this.#unframed = new SeekBuffer(this.#budget.pool, this.splitter.streamOffset);
    this.#updateBudget();
  }

  /** The direction ends. */
  end(cause: Reason): void {
    this.#search(true);
    if (this.#unframed === null) this.splitter.cut(cause);
    else {
      this.#unframed.skipAll();
      this.#reportSkipped(this.#unframed, this.#unframed.skippedAt, false);
    }
    this.#updateBudget();
  }

  /** The splitter met an invalid size prefix. Starts a search, beginning with `bytes[start, end)`, which the splitter had buffered. */
  beginResync(bytes: Uint8Array, start: number, end: number, position: PacketPosition): void {
    this.#isSplitting = false;
    if (this.#unframed !== null) return;
    this.#unframed = new SeekBuffer(this.#budget.pool, this.splitter.streamOffset);
    if (end > start) this.#unframed.append(bytes, start, end, position);
  }

  /** Frees the current frame, whose remaining bytes will be skipped, and the bytes that are being searched. */
  evict(): void {
    if (this.#isSplitting) return;
    this.#unframed?.evict();
    this.splitter.evict();
  }

  #updateBudget(): void {
    this.#frameBytes = this.splitter.keptBytes;
    this.#budget.update(this);
  }

  /** The search buffer is full. Skips its older half, after forcing a decision on any undecided candidate there. */
  #makeRoom(buffer: SeekBuffer): void {
    if (buffer.scanned - buffer.start < buffer.length / 2) this.#search(true);
    if (buffer.heldBytes > SEEK_BYTES) buffer.skip(Math.ceil(buffer.length / 2));
    this.#updateBudget();
  }

  /** `isFinal`: no more bytes will follow those in the buffer. */
  #search(isFinal: boolean): void {
    while (this.#unframed !== null && this.#unframed.length > 0) {
      const finder = this.#consumer.createFinder();
      const found = finder.find(this.#unframed, isFinal);
      if (found < 0) return;
      this.#unframed.skip(found - this.#unframed.start);
      this.#reportSkipped(this.#unframed, this.#unframed.packetAt(found), finder.hasMissedFrames(this.#unframed));
      this.#split(this.#unframed);
    }
  }

  /** Feeds the search buffer to the splitter, until it is used up or the splitter meets an invalid size prefix. */
  #split(buffer: SeekBuffer): void {
    const { splitter } = this;
    const { bytes, start, end, marks } = buffer;
    splitter.streamOffset = buffer.streamOffset;
    this.#isSplitting = true;
    for (let i = 0; i < marks.length; i++) {
      const { offset, position } = marks[i] as (typeof marks)[number];
      splitter.data(bytes, Math.max(start, offset), marks[i + 1]?.offset ?? end, position);
      if (this.#isSplitting) continue;
      const used = splitter.streamOffset - buffer.streamOffset;
      if (used > 0) buffer.drop(used);
      else buffer.skip(1);
      return;
    }
    this.#isSplitting = false;
    this.#unframed = null;
    buffer.release();
  }

  #reportSkipped(buffer: SeekBuffer, position: PacketPosition | null, holdsFrames: boolean): void {
    if (buffer.skippedBytes > 0 && position !== null) this.#consumer.skipped(buffer, position, holdsFrames);
    buffer.skippedBytes = 0;
    buffer.wasEvicted = false;
  }
}
