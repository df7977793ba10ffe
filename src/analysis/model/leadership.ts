import { elapsed, isAfter } from '../../origin/instants.ts';
import type { Origin } from '../../origin/origin.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Closing } from '../../pipeline/kafka/exchange.ts';
import type { Batches, PartitionEvent } from './traffic-events.ts';

/** The batches of a busy connection are merged at once, before they cost the garbage collector time (`npm run bench -- --only chatty`). */
const BURST_MILLIS = 500;
/** A producer retries the batches that were in flight. So the first ranges of a leadership, and the last few of a burst, stay apart. */
const FIRST_KEPT_APART = 64;
const LAST_KEPT_APART = 5;
/** No broker restarts faster than this. */
const RESTART_MILLIS = 1000;

/** What a producer's connection shows of whether the producer received its responses. */
export interface ProducerConnection {
  /** The latest Produce request, answered or not. */
  latestRequest: PacketPosition;
  closing: Closing | null;
}

/** The records at the offsets `[from, to)`: one batch, or several of one connection that were merged. */
export interface OffsetRange {
  /** The exchange of the last batch. */
  origin: Origin;
  /** Null for fetched batches. */
  connection: ProducerConnection | null;
  readonly acks: number;
  from: number;
  to: number;
  /** Less than `to - from` if the merged batches have offsets of other producers between them. */
  records: number;
  /** The producer's timestamps; NaN if it set none, or if a broker may have changed them. */
  minTimestamp: number;
  maxTimestamp: number;
  /** Null for merged batches, and for the message formats 0 and 1, which a broker converts. */
  checksum: number | null;
  /** -1 without idempotence, and for fetched batches. */
  readonly producerId: number;
  /** It is a transaction marker. */
  readonly isMarker: boolean;
}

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
  /** In the order in which they were first seen. */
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
  readonly isFetched: boolean;
  /** The first exchange, the one whose request was sent last, and the one with the highest offset. */
  readonly first: Origin;
  last: Origin;
  highest: Origin;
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
  end: { readonly origin: Origin; readonly errorCode: number } | null = null;
  /** The lowest end of its epoch that a later leader reported below `to`. */
  truncation: EpochEnd | null = null;

  constructor(range: OffsetRange, topicId: string | null, epoch: number, listedEpoch: number) {
    this.ranges = [range];
    this.isFetched = range.connection === null;
    this.first = range.origin;
    this.last = range.origin;
    this.highest = range.origin;
    this.from = range.from;
    this.to = range.to;
    this.minTimestamp = range.minTimestamp;
    this.maxTimestamp = range.maxTimestamp;
    this.topicId = topicId;
    this.epoch = epoch;
    this.listedEpoch = listedEpoch;
  }

  add(range: OffsetRange): void {
    const { ranges } = this;
    ranges.push(range);
    this.batchCount++;
    if (range.from < this.from) this.from = range.from;
    if (range.to > this.to) {
      this.to = range.to;
      this.highest = range.origin;
    }
    this.minTimestamp = Math.min(this.minTimestamp, range.minTimestamp);
    this.maxTimestamp = Math.max(this.maxTimestamp, range.maxTimestamp);
    if (!isAfter(this.last.first, range.origin.first)) this.last = range.origin;
    const index = ranges.length - LAST_KEPT_APART - 1;
    if (index <= FIRST_KEPT_APART) return;
    const older = ranges[index - 1] as OffsetRange;
    const newer = ranges[index] as OffsetRange;
    if (older.to !== newer.from || !isMergeable(older, newer) || !(elapsed(newer.origin.first, range.origin.first) < BURST_MILLIS)) return;
    merge(older, newer);
    ranges.copyWithin(index, index + 1).pop();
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
  mayHaveRestarted({ first }: Origin): boolean {
    const closing = this.ranges.at(-1)?.connection?.closing;
    return closing?.by === 'server' && elapsed(closing.at, first) >= RESTART_MILLIS;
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
   * Reduces the number of ranges to `most`. Losses begin near the end of a leadership and show near the start of the next, so a range may
   * be the longer the farther it is from both. If there are too many connections for that, the oldest ranges are dropped.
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

function isMergeable(older: OffsetRange, newer: OffsetRange): boolean {
  return (
    older.connection === newer.connection &&
    older.origin.client === newer.origin.client &&
    older.acks === newer.acks &&
    older.producerId === newer.producerId &&
    older.isMarker === newer.isMarker &&
    older.to <= newer.from
  );
}

function merge(older: OffsetRange, newer: OffsetRange): void {
  older.origin = newer.origin;
  older.to = newer.to;
  older.records += newer.records;
  older.minTimestamp = Math.min(older.minTimestamp, newer.minTimestamp);
  older.maxTimestamp = Math.max(older.maxTimestamp, newer.maxTimestamp);
  older.checksum = null;
}

/** Whether two ranges have more records than offsets. */
function shareOffset(one: OffsetRange, other: OffsetRange): boolean {
  return one.records + other.records > Math.max(one.to, other.to) - Math.min(one.from, other.from);
}

/** An idempotent retry gets the offset of its original. */
function isResentWithin(retry: OffsetRange, known: OffsetRange): boolean {
  return retry.producerId >= 0 && retry.producerId === known.producerId && shareTimestamps(retry, known);
}

export function shareTimestamps(one: OffsetRange, other: OffsetRange): boolean {
  return one.minTimestamp <= other.maxTimestamp && other.minTimestamp <= one.maxTimestamp;
}

/** Whether a request was sent after another's response. The clocks of two captures may differ. */
export function follows({ first }: Origin, { last }: Origin): boolean {
  return first.capture === last.capture && isAfter(first, last);
}

/** Whether an acknowledged range and another one have different records at an offset. */
export function isInConflict(acknowledged: OffsetRange, other: OffsetRange): boolean {
  if (!shareOffset(acknowledged, other)) return false;
  if (other.isMarker) return true;
  if (other.minTimestamp > acknowledged.maxTimestamp || acknowledged.minTimestamp > other.maxTimestamp) return true;
  if (acknowledged.checksum === null || other.checksum === null) return false;
  const hasOtherOffsets = acknowledged.from !== other.from || acknowledged.to !== other.to;
  // Recompression changes a batch's checksum, and compaction its timestamps. Both keep its first and last offset.
  if (other.connection === null) return hasOtherOffsets && !shareTimestamps(acknowledged, other);
  // Concurrent requests may be the two legs of a proxy that builds new batches.
  return acknowledged.checksum === other.checksum ? hasOtherOffsets : follows(other.origin, acknowledged.origin);
}

/**
 * Whether a batch was appended after all those of a leadership, and yet below its end. The producers' timestamps must agree, because one
 * file may be merged from captures with different clocks. An idempotent batch may be a retry, unless its producer has written an older one
 * at a higher offset.
 */
export function goesBack(range: OffsetRange, { to, highest, ranges }: Leadership): boolean {
  if (range.connection === null || range.from >= to || !follows(range.origin, highest)) return false;
  if (range.producerId < 0) return !(range.maxTimestamp < (ranges.at(-1) as OffsetRange).minTimestamp);
  const own = ranges.findLast(({ producerId }) => producerId === range.producerId);
  return own !== undefined && range.from < own.to && range.minTimestamp > own.maxTimestamp;
}
