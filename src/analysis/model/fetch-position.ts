import type { PacketPosition } from '../../capture/packet.ts';
import { OFFSET_OUT_OF_RANGE } from '../../schema/error-codes.ts';
import { elapsed } from '../instants.ts';
import type { Origin } from './clients.ts';
import { Gauge, type Resolution } from './series.ts';
import type { Fetched } from './traffic-events.ts';

/** The last two responses of an unbroken run of incremental fetches. Within it, a partition that isn't mentioned is unchanged. */
export interface SessionRun {
  previous: PacketPosition;
  last: PacketPosition;
}

/** A consumer went back to one offset, and got its records again. */
export interface Reread {
  readonly offset: number;
  readonly first: PacketPosition;
  last: PacketPosition;
  count: number;
}

/** A read_committed consumer waited at the last stable offset, with records beyond it. */
export interface Wait {
  readonly offset: number;
  readonly first: PacketPosition;
  /** While the partition is in a fetch session, that session's run: it waits as long as responses don't mention it. */
  until: { readonly last: PacketPosition };
  highWatermark: number;
  isOver: boolean;
}

/** A consumer got OFFSET_OUT_OF_RANGE. Offsets that the capture doesn't show are -1. */
export interface Reset {
  readonly origin: Origin;
  readonly from: number;
  /** Where it fetched next, and where the log began then. */
  to: number;
  logStart: number;
  last: PacketPosition;
  /** Offsets that it skipped in earlier resets. */
  readonly skippedBefore: number;
}

/** Where a consumer is in a partition, on one connection. Offsets that the capture doesn't show are -1. */
export class FetchPosition {
  /** Of the first Fetch. */
  readonly origin: Origin;
  readonly topic: string;
  readonly partition: number;
  firstOffset = -1;
  /** Offsets from the fetch offset to the high watermark, whenever it got records; null if it never did. */
  behind: Gauge | null = null;
  /** The latest, and the longest before it. */
  reread: Reread | null = null;
  longestReread: Reread | null = null;
  wait: Wait | null = null;
  longestWait: Wait | null = null;
  reset: Reset | null = null;
  #offset = -1;
  #deliveredTo = -1;
  #isOutOfRange = false;
  readonly #resolution: Resolution;

  constructor(origin: Origin, topic: string, partition: number, resolution: Resolution) {
    this.origin = origin;
    this.topic = topic;
    this.partition = partition;
    this.#resolution = resolution;
  }

  requested(offset: number): void {
    if (this.#offset < 0 && this.behind === null) this.firstOffset = offset;
    this.#offset = offset;
    if (this.#isOutOfRange && this.reset !== null && offset !== this.reset.from) this.reset.to = offset;
  }

  /** The partition left the fetch session. */
  forgotten(): void {
    if (this.wait !== null) this.wait.until = { last: this.wait.until.last };
  }

  fetched(event: Fetched, isReadCommitted: boolean, run: SessionRun): void {
    if (event.errorCode !== 0) {
      this.forgotten();
      if (event.errorCode === OFFSET_OUT_OF_RANGE) this.#outOfRange(event.origin);
      return;
    }
    if (this.#isOutOfRange && this.reset !== null) {
      this.#isOutOfRange = false;
      this.reset.to = this.#offset;
      this.reset.logStart = event.logStartOffset;
    }
    if (event.batches.records > 0) this.#delivered(event);
    if (isReadCommitted) this.#stableAt(event, run);
  }

  #outOfRange(origin: Origin): void {
    const { reset } = this;
    if (reset !== null && this.#isOutOfRange) reset.last = origin.last;
    else {
      const skippedBefore = reset === null || reset.from < 0 ? 0 : reset.skippedBefore + Math.max(0, reset.to - reset.from);
      this.reset = { origin, from: this.#offset, to: -1, logStart: -1, last: origin.last, skippedBefore };
    }
    this.#isOutOfRange = true;
  }

  /** Clients prefetch, so one that is stuck may fetch further offsets between its returns. */
  #delivered({ origin: { last }, batches, highWatermark }: Fetched): void {
    const offset = Math.max(this.#offset, batches.firstOffset);
    if (offset === this.reread?.offset) {
      this.reread.count++;
      this.reread.last = last;
    } else if (offset < this.#deliveredTo) {
      if ((this.reread?.count ?? 0) > (this.longestReread?.count ?? 0)) this.longestReread = this.reread;
      this.reread = { offset, first: this.behind?.seen ?? last, last, count: 2 };
    }
    this.#deliveredTo = batches.nextOffset;
    this.behind ??= new Gauge(this.#resolution);
    this.behind.set(last, Math.max(0, highWatermark - offset));
  }

  #stableAt({ origin, batches, highWatermark, lastStableOffset: offset }: Fetched, run: SessionRun): void {
    if (this.wait !== null && this.wait.offset !== offset) {
      // A consumer that paused between two fetches didn't wait for the transaction.
      if (this.wait.until === run) this.wait.until = { last: run.previous };
      this.wait.isOver = true;
      if (waitMillis(this.wait) > waitMillis(this.longestWait)) this.longestWait = this.wait;
      this.wait = null;
    }
    const hasReached = Math.max(this.#offset, batches.nextOffset) >= offset || (this.#offset < 0 && batches.bytes === 0);
    if (offset < 0 || offset >= highWatermark || !hasReached) return;
    this.wait ??= { offset, first: origin.last, until: run, highWatermark, isOver: false };
    this.wait.until = run;
    this.wait.highWatermark = highWatermark;
  }
}

export function waitMillis(wait: Wait | null): number {
  return wait === null ? 0 : elapsed(wait.first, wait.until.last);
}
