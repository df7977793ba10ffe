import { elapsed, isAfter } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import { follows, isMergeable, isResentWithin, merge, type OffsetRange, type ProducerConnection, shareOffset } from './offset-ranges.ts';
import type { Batches, PartitionEvent } from './traffic-events.ts';

/** Batches that follow each other within this time are merged at once, which saves garbage collection (`npm run bench -- --only chatty`). */
const BURST_MILLIS = 500;
/** A producer retries the batches that were in flight. So the first ranges of a leadership, and the last few of a burst, are not merged. */
const FIRST_KEPT_APART = 64;
const LAST_KEPT_APART = 5;
/** No broker restarts faster than this. */
const RESTART_MILLIS = 1000;

/** A leader said where an earlier epoch ends in its log: by `divergingEpoch` (KIP-595), or by OffsetForLeaderEpoch (KIP-101, KIP-320). */
export interface EpochEnd extends PartitionEvent {
  readonly endOffset: number;
  /** The node id of the follower that asked; negative for a consumer. */
  readonly replicaId: number;
  /** The epoch that ends there, and the leader's own as the request has it; -1 where that isn't known. */
  readonly epoch: number;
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
  /** In the order of the responses, which is nearly that of the offsets. */
  ranges: OffsetRange[];
  batchCount = 1;
  readonly isKnownFromFetches: boolean;
  /** The first exchange, the one whose request was sent last, and the one with the highest offset. */
  readonly firstRequest: RequestInfo;
  lastRequest: RequestInfo;
  highest: RequestInfo;
  from: number;
  to: number;
  /** Of all its records, by the producers' clocks; NaN if one has none. */
  minTimestamp: number;
  maxTimestamp: number;
  topicId: string | null;
  /** -1 if it isn't known: a Produce response has no epoch. It may be too low, because the epoch can rise while the leader stays. */
  epoch: number;
  /** The partition's listed epoch when the leadership began, whoever led in it; -1 if none was listed. */
  readonly listedEpoch: number;
  /** The offsets below this one are known to be of `epoch` or an earlier one. */
  fetchedTo = 0;
  /** The exchange after which the server's acknowledgements belong to another leadership, and the error code that it gave the producer. */
  end: { readonly request: RequestInfo; readonly errorCode: number } | null = null;
  /** The lowest end of its epoch that a later leader reported below `to`. */
  truncation: EpochEnd | null = null;

  constructor(range: OffsetRange, topicId: string | null, epoch: number, listedEpoch: number) {
    this.ranges = [range];
    this.isKnownFromFetches = range.connection === null;
    this.firstRequest = range.request;
    this.lastRequest = range.request;
    this.highest = range.request;
    this.from = range.from;
    this.to = range.to;
    this.minTimestamp = range.minTimestamp;
    this.maxTimestamp = range.maxTimestamp;
    this.topicId = topicId;
    this.epoch = epoch;
    this.listedEpoch = listedEpoch;
  }

  add(range: OffsetRange): void {
    this.ranges.push(range);
    this.batchCount++;
    if (range.from < this.from) this.from = range.from;
    if (range.to > this.to) {
      this.to = range.to;
      this.highest = range.request;
    }
    this.minTimestamp = Math.min(this.minTimestamp, range.minTimestamp);
    this.maxTimestamp = Math.max(this.maxTimestamp, range.maxTimestamp);
    if (!isAfter(this.lastRequest.sentAt, range.request.sentAt)) this.lastRequest = range.request;
    this.#mergeBurst(range);
  }

  #mergeBurst(latest: OffsetRange): void {
    const { ranges } = this;
    const index = ranges.length - LAST_KEPT_APART - 1;
    if (index <= FIRST_KEPT_APART) return;
    const older = ranges[index - 1] as OffsetRange;
    const newer = ranges[index] as OffsetRange;
    if (older.to !== newer.from || !isMergeable(older, newer) || !(elapsed(newer.request.sentAt, latest.request.sentAt) < BURST_MILLIS))
      return;
    merge(older, newer);
    ranges.splice(index, 1);
  }

  /**
   * Takes the epoch from batches that the same server returned. A former leader may serve consumers as a follower (KIP-392), so only the
   * offsets that it has just acknowledged count.
   */
  served({ firstOffset, nextOffset, leaderEpoch }: Batches): void {
    if (firstOffset > this.to || nextOffset <= this.from || nextOffset <= this.fetchedTo || leaderEpoch < this.epoch) return;
    this.epoch = leaderEpoch;
    this.fetchedTo = nextOffset;
  }

  /** Whether the server closed the connection that wrote last, long enough before a request. */
  mayHaveRestarted({ sentAt }: RequestInfo): boolean {
    const closing = this.ranges.at(-1)?.connection?.closing;
    return closing?.by === 'server' && elapsed(closing.at, sentAt) >= RESTART_MILLIS;
  }

  /** The latest range that shares an offset with the given one for certain, or that has the same batch. */
  rangeAt(range: OffsetRange): OffsetRange | undefined {
    for (let i = this.ranges.length - 1; i >= 0; i--) {
      const known = this.ranges[i] as OffsetRange;
      if (known.to <= range.from) return undefined;
      if (shareOffset(known, range) || (known.from <= range.from && isResentWithin(range, known))) return known;
    }
    return undefined;
  }

  /**
   * Reduces the number of ranges to `most`. Losses begin near the end of a leadership and show near the start of the next, so the ranges
   * in the middle are merged most. If there are too many connections for that, the oldest ranges are dropped.
   */
  compact(most: number): void {
    for (let ratio = 1 / 16; this.ranges.length > most && ratio < this.to - this.from; ratio *= 4) {
      const latest = new Map<ProducerConnection | null, OffsetRange>();
      this.ranges = this.ranges.filter((range) => {
        const older = latest.get(range.connection);
        const isMerged =
          older !== undefined &&
          isMergeable(older, range) &&
          range.to - older.from <= ratio * Math.min(older.from - this.from, this.to - range.to);
        if (isMerged) merge(older, range);
        else latest.set(range.connection, range);
        return !isMerged;
      });
    }
    this.ranges.splice(1, this.ranges.length - most);
  }
}

/**
 * Whether a batch was appended after all those of a leadership, and yet below its end. The producers' timestamps must agree, because one
 * file may be merged from captures with different clocks. An idempotent batch may be a retry, unless its producer has written an older one
 * at a higher offset.
 */
export function goesBack(range: OffsetRange, { to, highest, ranges }: Leadership): boolean {
  if (range.connection === null || range.from >= to || !follows(range.request, highest)) return false;
  if (range.producerId < 0) return !(range.maxTimestamp < (ranges.at(-1) as OffsetRange).minTimestamp);
  const own = ranges.findLast(({ producerId }) => producerId === range.producerId);
  return own !== undefined && range.from < own.to && range.minTimestamp > own.maxTimestamp;
}
