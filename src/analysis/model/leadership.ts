import type { Batches } from '../../protocol/decode/records/batch-headers.ts';
import { elapsed, isAfter } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import {
  type BatchRange,
  isMergeable,
  isResentWithin,
  isSentAfterResponse,
  merge,
  mustShareOffset,
  type ProducerConnection,
} from './offset-ranges.ts';
import type { PartitionEvent } from './traffic-events.ts';

/**
 * Batches that follow each other within this time are a "burst". Their ranges are merged as they arrive, without waiting for `compact`,
 * which saves garbage collection (`npm run bench -- --only chatty`).
 */
const BURST_MILLIS = 500;
/**
 * After a leader change, a producer retries the batches that were in flight. Retries are recognised by their checksums, which merging
 * loses. So this many first ranges of a leadership, and this many last ones, are not merged in a burst.
 */
const FIRST_KEPT_APART = 64;
const LAST_KEPT_APART = 5;
/** No broker restarts faster than this. */
const RESTART_MILLIS = 1000;
/** See {@link Leadership.compact}. Each pass allows merged ranges that are larger by the factor `SIZE_RATIO_GROWTH`. */
const FIRST_SIZE_RATIO = 1 / 16;
const SIZE_RATIO_GROWTH = 4;

/** A leader said where an earlier epoch ends in its log: by `divergingEpoch` (KIP-595), or by OffsetForLeaderEpoch (KIP-101, KIP-320). */
export interface EpochEnd extends PartitionEvent {
  readonly endOffset: number;
  /** The node id of the follower that asked; negative for a consumer. */
  readonly replicaId: number;
  /** The leader epoch that ends at `endOffset`; -1 if it isn't known. */
  readonly epoch: number;
  /** The epoch of the present leader, according to the request; -1 if it isn't known. */
  readonly currentEpoch: number;
  /** The end of the follower's log; Infinity where that isn't known. */
  readonly followerEnd: number;
}

/** A partition at all its leaders. */
export interface LogHistory {
  /** A name or an id, as the first message had it. */
  readonly topic: string;
  readonly partition: number;
  /** In the order in which they began. */
  leaderships: readonly Leadership[];
}

/**
 * What one broker appended to a partition while it was the leader: the batches that it acknowledged, or the first batches of its leader
 * epoch that a Fetch returned.
 */
export class Leadership {
  /** Each range is one batch, or several that were merged. They are in the order of the responses, which is nearly that of the offsets. */
  ranges: BatchRange[];
  batchCount = 1;
  readonly isKnownFromFetches: boolean;
  /** The first exchange, the one whose request was sent last, and the one with the highest offset. */
  readonly firstRequest: RequestInfo;
  lastRequest: RequestInfo;
  highestOffsetRequest: RequestInfo;
  /** Its records are at the offsets `[from, to)`. */
  from: number;
  to: number;
  /** The range of its records' timestamps, by the producers' clocks; NaN if a record has none. */
  minTimestamp: number;
  maxTimestamp: number;
  topicId: string | null;
  /** -1 if it isn't known: a Produce response has no epoch. It may be too low, because the epoch can rise while the leader stays. */
  epoch: number;
  /** The epoch that Metadata last listed for the partition when the leadership began, even with another leader; -1 if none was listed. */
  readonly listedEpoch: number;
  /** The offset after the fetched batches from which `epoch` was taken. All offsets below it are of `epoch` or an earlier one. */
  fetchedTo = 0;
  /** The exchange that showed that the leadership was over. `errorCode` is what the producer got, or 0 if something else showed it. */
  end: { readonly request: RequestInfo; readonly errorCode: number } | null = null;
  /** A later leader's report that this epoch ends below `to`, so that the records beyond were cut off. Of several, the lowest is kept. */
  truncation: EpochEnd | null = null;

  constructor(range: BatchRange, topicId: string | null, epoch: number, listedEpoch: number) {
    this.ranges = [range];
    this.isKnownFromFetches = range.connection === null;
    this.firstRequest = range.request;
    this.lastRequest = range.request;
    this.highestOffsetRequest = range.request;
    this.from = range.from;
    this.to = range.to;
    this.minTimestamp = range.minTimestamp;
    this.maxTimestamp = range.maxTimestamp;
    this.topicId = topicId;
    this.epoch = epoch;
    this.listedEpoch = listedEpoch;
  }

  add(range: BatchRange): void {
    this.ranges.push(range);
    this.batchCount++;

    if (range.from < this.from) this.from = range.from;
    if (range.to > this.to) {
      this.to = range.to;
      this.highestOffsetRequest = range.request;
    }
    this.minTimestamp = Math.min(this.minTimestamp, range.minTimestamp);
    this.maxTimestamp = Math.max(this.maxTimestamp, range.maxTimestamp);
    if (!isAfter(this.lastRequest.sentAt, range.request.sentAt)) this.lastRequest = range.request;

    this.#mergeBurst(range);
  }

  /**
   * During a burst, each new range pushes one range out of the last {@link LAST_KEPT_APART}. This merges that range into its predecessor:
   * of 100 ranges, the 95th is merged into the 94th.
   */
  #mergeBurst(latest: BatchRange): void {
    const { ranges } = this;
    const index = ranges.length - LAST_KEPT_APART - 1;
    if (index <= FIRST_KEPT_APART) return;

    const older = ranges[index - 1] as BatchRange;
    const newer = ranges[index] as BatchRange;
    if (older.to !== newer.from || !isMergeable(older, newer)) return;

    const isBurst = elapsed(newer.request.sentAt, latest.request.sentAt) < BURST_MILLIS;
    if (!isBurst) return;

    merge(older, newer);
    ranges.splice(index, 1);
  }

  /**
   * A Produce response has no leader epoch, but fetched batches do. This takes the epoch from batches that the same server returned. They
   * must overlap or directly follow the offsets of this leadership: the server may since have become a follower that serves consumers
   * (KIP-392), and later batches would then have another leader's epoch.
   */
  updateEpochFromFetch({ firstOffset, nextOffset, leaderEpoch }: Batches): void {
    const isOutsideLeadership = firstOffset > this.to || nextOffset <= this.from;
    const isOutdated = nextOffset <= this.fetchedTo || leaderEpoch < this.epoch;
    if (isOutsideLeadership || isOutdated) return;

    this.epoch = leaderEpoch;
    this.fetchedTo = nextOffset;
  }

  /** Whether the broker may have restarted before a request: it closed the connection of the last batch at least RESTART_MILLIS earlier. */
  mayHaveRestarted({ sentAt }: RequestInfo): boolean {
    const closing = this.ranges.at(-1)?.connection?.closing;
    return closing?.by === 'server' && elapsed(closing.at, sentAt) >= RESTART_MILLIS;
  }

  /**
   * The latest stored range that certainly shares an offset with `range`, or that has a batch of which `range` may be an idempotent retry.
   * An overlap of `[from, to)` isn't enough, because a merged range may have other producers' offsets between its batches.
   */
  rangeAt(range: BatchRange): BatchRange | undefined {
    for (let i = this.ranges.length - 1; i >= 0; i--) {
      const candidate = this.ranges[i] as BatchRange;
      if (candidate.to <= range.from) return undefined;
      if (mustShareOffset(candidate, range)) return candidate;
      if (candidate.from <= range.from && isResentWithin(range, candidate)) return candidate;
    }
    return undefined;
  }

  /**
   * Reduces the number of ranges to `maxRanges`. Lost records are found by comparing the last batches of one leadership with the first
   * batches of the next. So both ends keep their detail, and the ranges in the middle are merged most.
   */
  compact(maxRanges: number): void {
    const offsetCount = this.to - this.from;
    let sizeRatio = FIRST_SIZE_RATIO;
    // At a ratio of `offsetCount`, even a range one offset from an end could span the whole leadership, so the passes stop there.
    while (this.ranges.length > maxRanges && sizeRatio < offsetCount) {
      this.#mergeRanges(sizeRatio);
      sizeRatio *= SIZE_RATIO_GROWTH;
    }

    // Ranges of different connections can't be merged. If too many are left, the oldest are dropped, except for the very first.
    const excess = this.ranges.length - maxRanges;
    if (excess > 0) this.ranges.splice(1, excess);
  }

  /**
   * Merges successive ranges of each connection. A merged range may span `sizeRatio` times its distance from the nearer end of the
   * leadership: with 1/16, one that is 1,600 offsets away may span 100 offsets.
   */
  #mergeRanges(sizeRatio: number): void {
    const isSmallEnough = (from: number, to: number) => to - from <= sizeRatio * Math.min(from - this.from, this.to - to);
    const latestByConnection = new Map<ProducerConnection | null, BatchRange>();
    const keptRanges: BatchRange[] = [];

    for (const range of this.ranges) {
      const older = latestByConnection.get(range.connection);
      if (older !== undefined && isMergeable(older, range) && isSmallEnough(older.from, range.to)) {
        merge(older, range);
      } else {
        latestByConnection.set(range.connection, range);
        keptRanges.push(range);
      }
    }
    this.ranges = keptRanges;
  }
}

/**
 * Whether a batch shows that the log was truncated. For example, the leader acknowledged offsets up to 500, and a batch that was sent after
 * that response got offset 480. The records' timestamps must agree that the batch is the later one, because packet times can mislead in a
 * file that was merged from captures with different clocks.
 */
export function showsTruncation(range: BatchRange, { to, highestOffsetRequest, ranges }: Leadership): boolean {
  const isFromFetch = range.connection === null;
  if (isFromFetch || range.from >= to || !isSentAfterResponse(range.request, highestOffsetRequest)) return false;

  const isIdempotent = range.producerId >= 0;
  if (!isIdempotent) {
    const lastRange = ranges.at(-1) as BatchRange;
    const hasOlderRecords = range.maxTimestamp < lastRange.minTimestamp;
    return !hasOlderRecords;
  }

  // An idempotent retry gets the offset of its original. The batch is no retry if its producer wrote older records at a higher offset.
  const lastOfProducer = ranges.findLast(({ producerId }) => producerId === range.producerId);
  return lastOfProducer !== undefined && range.from < lastOfProducer.to && range.minTimestamp > lastOfProducer.maxTimestamp;
}
