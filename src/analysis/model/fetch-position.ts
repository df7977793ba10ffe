import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { OFFSET_OUT_OF_RANGE } from '../../protocol/schema/error-codes.ts';
import { elapsed } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import { Gauge, type Resolution } from './series.ts';
import { MIN_PAUSE_SECONDS } from './thinning.ts';
import type { Fetched } from './traffic-events.ts';

// Methods use `private` here, because a #method adds a word of memory to each of many instances.

/** The last two responses of an unbroken series of incremental fetches, in which a partition that a response omits is unchanged. */
export interface SessionRun {
  previous: PacketPosition;
  last: PacketPosition;
}

/** A consumer went back to the same offset, and fetched the same records again. */
export interface Reread {
  readonly offset: number;
  readonly first: PacketPosition;
  last: PacketPosition;
  count: number;
}

/** A read_committed consumer waited at the last stable offset, with records beyond it. */
export interface StableOffsetWait {
  readonly offset: number;
  readonly first: PacketPosition;
  /**
   * The end of the wait. While the partition is in a fetch session, this is that session's {@link SessionRun}: the wait goes on as long as
   * responses omit the partition.
   */
  until: { readonly last: PacketPosition };
  highWatermark: number;
  isOver: boolean;
  /** The longest other wait of this consumer in this partition. */
  otherMillis: number;
}

/** A consumer got OFFSET_OUT_OF_RANGE. Offsets that the capture doesn't show are -1. */
export interface OffsetReset {
  readonly request: RequestInfo;
  readonly from: number;
  /** The offset that the consumer fetched next, and the log start offset at that time. */
  to: number;
  logStart: number;
  last: PacketPosition;
  /** Offsets that it skipped in earlier resets. */
  readonly skippedBefore: number;
  /** No Fetch has succeeded since. */
  isOpen: boolean;
}

/** Where a consumer is in a partition, on one connection. Offsets that the capture doesn't show are -1. */
export class FetchPosition {
  /** The first Fetch of this partition on the connection. */
  readonly request: RequestInfo;
  /** The topic, as the messages give it. */
  readonly nameOrId: string;
  readonly index: number;
  /** entities/ sets these for each query. A copy of each position would nearly double their memory. */
  topic: unknown = null;
  partition: unknown = null;
  group: unknown = null;
  firstOffset = -1;
  /** The high watermark minus the fetch offset, at each response with records; null if the consumer never got records. */
  behind: Gauge | null = null;
  /** The latest reread, and the most often repeated one before it. */
  reread: Reread | null = null;
  longestReread: Reread | null = null;
  wait: StableOffsetWait | null = null;
  longestWait: StableOffsetWait | null = null;
  /** The number and the total length of the waits that are over. */
  pastWaits = 0;
  waitedMillis = 0;
  reset: OffsetReset | null = null;
  /** The latest fetch offset, and the offset after the latest batch that was returned. */
  offset = -1;
  deliveredTo = -1;
  /** The first offset that was delivered. Unlike `firstOffset`, it is also known if the fetch session began before the capture. */
  deliveredFrom = -1;
  /** The maximum of `deliveredTo`, and how many offsets between `deliveredFrom` and that maximum were delivered more than once. */
  furthest = -1;
  offsetsAgain = 0;
  /** The first of those offsets that was delivered again; -1 if there is none. */
  firstOffsetAgain = -1;
  /** The first Fetch, or the latest one that skipped offsets, as happens when the partition is reassigned back from another consumer. */
  since: PacketPosition;
  /** The number of responses whose records reached the high watermark. */
  catchUps = 0;
  /** The longest time between two responses with records. */
  longestPauseMillis = 0;
  /** The sum of those times that lasted at least {@link MIN_PAUSE_SECONDS}. */
  pausedMillis = 0;
  /** The error code in the latest response. */
  errorCode = 0;
  /** The responses that would name the partition if its high watermark had moved; null once it has left the fetch session. */
  run: SessionRun | null = null;
  readonly #resolution: Resolution;

  constructor(request: RequestInfo, topic: string, partition: number, resolution: Resolution) {
    this.request = request;
    this.since = request.sentAt;
    this.nameOrId = topic;
    this.index = partition;
    this.#resolution = resolution;
  }

  requested(offset: number): void {
    if (this.offset < 0 && this.behind === null) this.firstOffset = offset;
    this.offset = offset;
    if (this.reset?.isOpen && offset !== this.reset.from) this.reset.to = offset;
  }

  /** Called when the latest response of `run` says nothing about the partition, because it failed or has left the fetch session. */
  forgotten(run: SessionRun): void {
    this.run = null;
    if (this.wait?.until === run) this.wait.until = { last: run.previous };
  }

  fetched(event: Fetched, isReadCommitted: boolean, run: SessionRun): void {
    this.errorCode = event.errorCode;
    if (event.errorCode !== 0) {
      this.forgotten(run);
      if (event.errorCode === OFFSET_OUT_OF_RANGE) this.outOfRange(event.request);
      return;
    }
    if (this.reset?.isOpen) {
      this.reset.isOpen = false;
      this.reset.to = this.offset;
      this.reset.logStart = event.logStartOffset;
    }
    if (event.batches.records > 0) this.delivered(event);
    else if (event.batches.bytes > 0) this.deliveredTo = event.batches.nextOffset;
    if (isReadCommitted) this.stableAt(event, run);
    this.run = run;
  }

  private outOfRange(request: RequestInfo): void {
    const { reset } = this;
    if (reset?.isOpen) reset.last = request.answeredAt;
    else {
      const skippedBefore = reset === null || reset.from < 0 ? 0 : reset.skippedBefore + Math.max(0, reset.to - reset.from);
      this.reset = { request, from: this.offset, to: -1, logStart: -1, last: request.answeredAt, skippedBefore, isOpen: true };
    }
  }

  /**
   * Handles a response with records. Clients prefetch, so a stuck consumer may fetch later offsets between two rereads of the same offset.
   */
  private delivered({ request: { answeredAt }, batches, highWatermark }: Fetched): void {
    const offset = Math.max(this.offset, batches.firstOffset);
    if (offset === this.reread?.offset) {
      this.reread.count++;
      this.reread.last = answeredAt;
    } else if (offset < this.deliveredTo) {
      if ((this.reread?.count ?? 0) > (this.longestReread?.count ?? 0)) this.longestReread = this.reread;
      this.reread = { offset, first: this.behind?.seen ?? answeredAt, last: answeredAt, count: 2 };
    }
    if (this.deliveredTo >= 0 && this.offset > this.deliveredTo) this.since = answeredAt;
    else this.notePause(elapsed(this.behind?.seen ?? answeredAt, answeredAt) | 0);
    if (this.deliveredFrom < 0) this.deliveredFrom = offset;
    this.offsetsAgain += Math.max(0, Math.min(this.furthest, batches.nextOffset) - Math.max(offset, this.deliveredFrom));
    if (this.firstOffsetAgain < 0 && this.offsetsAgain > 0) this.firstOffsetAgain = Math.max(offset, this.deliveredFrom);
    this.furthest = Math.max(this.furthest, batches.nextOffset);
    if (batches.nextOffset >= highWatermark) this.catchUps++;
    this.deliveredTo = batches.nextOffset;
    this.behind ??= new Gauge(this.#resolution);
    this.behind.set(answeredAt, Math.max(0, highWatermark - offset));
  }

  private notePause(millis: number): void {
    this.longestPauseMillis = Math.max(this.longestPauseMillis, millis);
    if (millis >= MIN_PAUSE_SECONDS * 1000) this.pausedMillis += millis;
  }

  private stableAt({ request, batches, highWatermark, lastStableOffset: offset }: Fetched, run: SessionRun): void {
    if (this.wait !== null && this.wait.offset !== offset) {
      // A consumer that paused between two fetches didn't wait for the transaction.
      this.forgotten(run);
      this.wait.isOver = true;
      this.pastWaits++;
      this.waitedMillis += waitMillis(this.wait) | 0;
      const { longestWait: longest } = this;
      if (longest === null || waitMillis(this.wait) > waitMillis(longest)) this.longestWait = this.wait;
      else longest.otherMillis = Math.max(longest.otherMillis, waitMillis(this.wait));
      this.wait = null;
    }
    const hasReached = Math.max(this.offset, batches.nextOffset) >= offset || (this.offset < 0 && batches.bytes === 0);
    if (offset < 0 || offset >= highWatermark || !hasReached) return;
    this.wait ??= {
      offset,
      first: request.answeredAt,
      until: run,
      highWatermark,
      isOver: false,
      otherMillis: waitMillis(this.longestWait),
    };
    this.wait.until = run;
    this.wait.highWatermark = highWatermark;
  }
}

export function waitMillis(wait: StableOffsetWait | null): number {
  return wait === null ? 0 : elapsed(wait.first, wait.until.last);
}
