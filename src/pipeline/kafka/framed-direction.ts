import { SEEK_BYTES } from '../../limits.ts';
import { assignPosition, noPosition, type PacketPosition } from '../capture/packet.ts';
import type { PositionTest } from '../tcp/stream-sink.ts';
import type { Reason } from './exchange.ts';
import type { FrameFinder } from './frame-finder.ts';
import { type FrameConsumer, FrameSplitter } from './frame-splitter.ts';
import type { BufferOwner, MemoryBudget } from './memory-budget.ts';
import { COUNTED_BYTES } from './memory-budget.ts';
import { SeekBuffer } from './seek-buffer.ts';
import type { UnframedBytes } from './undecided.ts';

/** Takes what a {@link FramedDirection} finds. */
export interface FramedDirectionConsumer extends FrameConsumer {
  /** `length` bytes from stream offset `from` on were passed over to find the next frame, or belong to no frame that was found. */
  skipped(length: number, from: number, position: PacketPosition): void;
}

/** One direction of a Kafka connection: split into frames while their borders are known, searched for the next frame where not. */
export class FramedDirection implements BufferOwner {
  readonly splitter: FrameSplitter;
  /** Bytes of unknown borders; null while frames follow each other. */
  #unframed: SeekBuffer | null;
  /** What is kept of the frame at work, as it was last counted. */
  #frameBytes = 0;
  readonly #consumer: FramedDirectionConsumer;
  readonly #finder: FrameFinder;
  readonly #budget: MemoryBudget;
  #skippedBytes = 0;
  #skippedFrom = 0;
  /** The packet that brought the first of them, where it is known. */
  readonly #skippedAt = noPosition();
  /** The splitter lost its place while it took bytes from `#unframed`, and of how many of them it had made a head. */
  #isLost = false;
  #lostHeadBytes = 0;

  /** `unframed`: what came so far, to be searched by {@link search}; null if the direction's first byte comes next and begins a frame. */
  constructor(consumer: FramedDirectionConsumer, finder: FrameFinder, budget: MemoryBudget, unframed: UnframedBytes | null) {
    this.splitter = new FrameSplitter(consumer, budget.spare);
    this.#consumer = consumer;
    this.#finder = finder;
    this.#budget = budget;
    this.#unframed = unframed?.buffer ?? null;
    if (unframed === null) return;
    this.splitter.streamOffset = unframed.streamOffset;
    this.#skippedBytes = unframed.skippedBytes;
    this.#skippedFrom = unframed.skippedFrom;
  }

  /** Whether anybody looks at the next `length` bytes. */
  wants(length: number): boolean {
    return this.#unframed !== null || this.splitter.unwanted < length;
  }

  /** Whether a frame isn't whole, or wasn't found yet, that began with a packet for which `isAsked` holds. */
  hasOpen(isAsked: PositionTest): boolean {
    return this.#unframed === null ? this.splitter.isInFrame && isAsked(this.splitter.first) : this.#unframed.hasOpen(isAsked);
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
    else if (Math.abs(this.splitter.keptBytes - this.#frameBytes) > COUNTED_BYTES) this.#count();
  }

  #seek(unframed: SeekBuffer, bytes: Uint8Array, start: number, end: number, position: PacketPosition): void {
    if (start < end) unframed.append(bytes, start, end, position);
    this.search();
    if (this.#unframed !== null && this.#unframed.heldBytes > SEEK_BYTES) this.#makeRoom();
  }

  /** Looks for the next frame in what came so far. */
  search(): void {
    this.#search(false);
    this.#count();
  }

  gap(length: number, cause: Reason): void {
    this.#search(true);
    if (this.#unframed === null) {
      if (!this.splitter.gap(length, cause)) this.#unframed = new SeekBuffer(this.#budget.spare);
    } else {
      this.#forget();
      this.splitter.streamOffset += length;
    }
    this.#count();
  }

  /** The direction ends. */
  end(cause: Reason): void {
    this.#search(true);
    if (this.#unframed === null) this.splitter.cut(cause);
    else {
      this.#forget();
      this.#reportSkipped(this.#skippedAt);
    }
    this.#count();
  }

  /** The splitter lost its place: what comes next is searched, after `bytes[start, end)` that it had taken already. */
  lose(bytes: Uint8Array, start: number, end: number, position: PacketPosition): void {
    this.#isLost = true;
    this.#lostHeadBytes = end - start;
    if (this.#unframed !== null) return;
    this.#unframed = new SeekBuffer(this.#budget.spare);
    if (end > start) this.#unframed.append(bytes, start, end, position);
  }

  /** Gives up the frame at work, whose other bytes are counted down, and what isn't sorted. */
  evict(): void {
    this.#forget();
    this.splitter.evict();
  }

  #count(): void {
    this.#frameBytes = this.splitter.keptBytes;
    this.#budget.update(this);
  }

  /** Passes over all that isn't sorted. */
  #forget(): void {
    if (this.#unframed === null) return;
    this.#skip(this.#unframed.length);
    // Not released: eviction can happen while the splitter still reads this buffer.
    this.#unframed = new SeekBuffer(this.#budget.spare);
  }

  /** Too much isn't sorted: what begins a frame that can't be told yet is believed, else the older half is passed over. */
  #makeRoom(): void {
    this.#search(true);
    const { length = 0, heldBytes = 0 } = this.#unframed ?? {};
    if (heldBytes > SEEK_BYTES) this.#skip(Math.ceil(length / 2));
    this.#count();
  }

  /** `isFinal`: nothing more follows the bytes that are there. */
  #search(isFinal: boolean): void {
    while (this.#unframed !== null) {
      const found = this.#finder.find(this.#unframed, isFinal);
      if (found < 0) return;
      this.#skip(found - this.#unframed.start);
      this.#split(this.#unframed);
    }
  }

  /** Has the splitter take what isn't sorted, up to where it loses its place. */
  #split(buffer: SeekBuffer): void {
    this.#isLost = false;
    const { start, end } = buffer;
    for (let i = 0; i < buffer.marks.length; i++) {
      const mark = buffer.marks[i] as (typeof buffer.marks)[number];
      const until = buffer.marks[i + 1]?.offset ?? end;
      this.#reportSkipped(mark.position);
      const at = this.splitter.data(buffer.bytes, Math.max(start, mark.offset), until, mark.position);
      if (!this.#isLost) continue;
      const used = at - this.#lostHeadBytes - start;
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
