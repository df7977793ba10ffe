import type { Batches } from '../../../protocol/decode/records/batch-headers.ts';
import { elapsed, isOlderThanKnown } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import type { PartitionEvent } from '../traffic/traffic-events.ts';
import { type BatchRange, isResentWithin, isSentAfterResponse, mustShareOffset } from './offset-ranges.ts';
import { compactRanges, mergeBurst } from './range-merging.ts';

/** No broker restarts faster than this. */
const RESTART_MILLIS = 1000;
export const NO_ERROR = 0;
/** A leadership is compared with this many before and after it, so that the work grows only with the number of leader changes. */
export const NEARBY_LEADERSHIPS = 8;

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
  readonly firstRequest: RequestInfo;
  /** The request that was sent last, which need not be the one answered last. */
  lastRequest: RequestInfo;
  highestOffsetRequest: RequestInfo;
  /** Its records are at the offsets `[from, to)`. */
  from: number;
  to: number;
  /** The range of its records' timestamps, by the producers' clocks; NaN if a record has none. */
  minTimestamp: number;
  maxTimestamp: number;
  topicId: string | null;
  /** This leader's epoch, or -1: a Produce response has none. It may be too low, because the epoch can rise while the leader stays. */
  epoch: number;
  /**
   * The partition's epoch in the last Metadata before this leadership, whichever leader that listed; -1 if there was none. A leadership
   * that is known from fetches has the epoch of its batches here.
   */
  readonly listedEpoch: number;
  /** Fetched batches have shown that all offsets below this one are of `epoch` or an earlier epoch. */
  fetchedTo = 0;
  /** The exchange that showed that the leadership was over. `errorCode` is NO_ERROR unless that was a refused Produce. */
  end: { readonly request: RequestInfo; readonly errorCode: number } | null = null;
  /** A later leader's report that this epoch ends below `to`, so that the records beyond were cut off. Of several, the lowest is kept. */
  truncation: EpochEnd | null = null;

  constructor(range: BatchRange, topicId: string | null, epoch: number, listedEpoch: number) {
    this.ranges = [range];
    this.isKnownFromFetches = isFromFetch(range);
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

  isAcknowledgedBy(server: Server): boolean {
    return this.firstRequest.server === server && !this.isKnownFromFetches;
  }

  beganAfterResponseTo(request: RequestInfo): boolean {
    return isSentAfterResponse(this.firstRequest, request);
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
    const isOutOfOrder = isOlderThanKnown(range.request.sentAt, this.lastRequest.sentAt);
    if (!isOutOfOrder) this.lastRequest = range.request;

    mergeBurst(this.ranges, range);
  }

  /** Reduces the number of ranges, mostly by merging those in the middle. */
  compact(maxRanges: number): void {
    compactRanges(this, maxRanges);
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
   * The latest stored range that matches `range`: either the two certainly share an offset, or `range` may be an idempotent retry of one of
   * its batches. An overlap of `[from, to)` isn't enough, because a merged range may have other producers' offsets between its batches.
   */
  rangeAt(range: BatchRange): BatchRange | undefined {
    for (let i = this.ranges.length - 1; i >= 0; i--) {
      const candidate = this.ranges[i] as BatchRange;
      // The ranges are nearly in offset order, so the search ends at the first one that is wholly below `range`.
      if (candidate.to <= range.from) return undefined;
      if (mustShareOffset(candidate, range)) return candidate;
      if (candidate.from <= range.from && isResentWithin(range, candidate)) return candidate;
    }
    return undefined;
  }
}

/**
 * Whether a batch shows that the log was truncated. For example, the leader acknowledged offsets up to 500, and a batch that was sent after
 * that response got offset 480. The records' timestamps must agree that the batch is the later one, because packet times can mislead in a
 * file that was merged from captures with different clocks.
 */
export function showsTruncation(range: BatchRange, { to, highestOffsetRequest, ranges }: Leadership): boolean {
  if (isFromFetch(range) || range.from >= to) return false;
  if (!isSentAfterResponse(range.request, highestOffsetRequest)) return false;

  const isIdempotent = range.producerId >= 0;
  if (isIdempotent) return isNewBatchAtOldOffset(range, ranges);

  const lastRange = ranges.at(-1) as BatchRange;
  const hasOlderRecords = range.maxTimestamp < lastRange.minTimestamp;
  return !hasOlderRecords;
}

/** An idempotent retry also gets an old offset, that of its original. Only a new batch has newer records than its producer's last one. */
function isNewBatchAtOldOffset(range: BatchRange, ranges: readonly BatchRange[]): boolean {
  const lastOfProducer = ranges.findLast(({ producerId }) => producerId === range.producerId);
  if (lastOfProducer === undefined) return false;

  const offsetsWentBack = range.from < lastOfProducer.to;
  const hasNewerRecords = range.minTimestamp > lastOfProducer.maxTimestamp;
  return offsetsWentBack && hasNewerRecords;
}

/** Only a batch from a Produce request has a producer's connection. */
function isFromFetch(range: BatchRange): boolean {
  return range.connection === null;
}

export function mayBeSameTopic(topicId: string | null, otherId: string | null): boolean {
  return topicId === null || otherId === null || topicId === otherId;
}
