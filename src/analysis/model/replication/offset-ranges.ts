// Ranges of a partition's offsets, and whether two of them have the same records or different ones.

import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Closing } from '../../../pipeline/kafka/exchange.ts';
import type { BatchHeaders } from '../../../protocol/decode/records/batch-headers.ts';
import { MAGIC } from '../../../protocol/schema/record-batch.ts';
import { isAfter } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Fetched, Produced } from '../traffic/traffic-events.ts';

/** The state of a producer's connection, which shows whether the producer received its responses. */
export interface ProducerConnection {
  /** The latest Produce request, answered or not. */
  lastRequestAt: PacketPosition;
  closing: Closing | null;
}

/** The records at the offsets `[from, to)`: one batch, or several of one connection that were merged. */
export interface BatchRange {
  /** The exchange of the last batch. */
  request: RequestInfo;
  /** Null for fetched batches. */
  connection: ProducerConnection | null;
  /** The `acks` of the Produce request. It has no meaning for fetched batches, which have 0. */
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

/** The range of a batch that a broker acknowledged in a Produce response. */
export function acknowledgedRange({ request, acks, baseOffset: from, batches }: Produced, connection: ProducerConnection): BatchRange {
  const { records, magic, baseTimestamp, producerId } = batches;
  const isModernFormat = magic === MAGIC;
  const minTimestamp = isModernFormat && baseTimestamp > 0 ? baseTimestamp : Number.NaN;

  // For speed, keep `from` first. With `request` first, ranges would share a V8 hidden class with events such as `Produced`, and the first
  // call of `merge` would deoptimise the code that reads those events.
  return {
    from,
    to: from + records,
    records,
    request,
    connection,
    acks,
    minTimestamp,
    // Some producers leave `maxTimestamp` at -1.
    maxTimestamp: Math.max(minTimestamp, batches.maxTimestamp),
    checksum: isModernFormat ? batches.checksum : null,
    producerId,
    isMarker: false,
  };
}

/** The range of one batch in a Fetch response. `header` is a cursor over the batches, and points at that batch. */
export function fetchedRange({ request }: Fetched, header: BatchHeaders): BatchRange {
  const { baseOffset: from, baseTimestamp } = header;
  const to = header.lastOffset + 1;
  const minTimestamp = header.hasCreateTimes && baseTimestamp > 0 ? baseTimestamp : Number.NaN;

  return {
    from,
    to,
    records: to - from,
    request,
    connection: null,
    acks: 0,
    minTimestamp,
    maxTimestamp: Math.max(minTimestamp, header.maxTimestamp),
    checksum: header.checksum,
    producerId: -1,
    isMarker: header.isControl,
  };
}

export function isMergeable(older: BatchRange, newer: BatchRange): boolean {
  return (
    older.connection === newer.connection &&
    older.request.client === newer.request.client &&
    older.acks === newer.acks &&
    older.producerId === newer.producerId &&
    older.isMarker === newer.isMarker &&
    older.to <= newer.from
  );
}

/** Extends `older` by `newer`. */
export function merge(older: BatchRange, newer: BatchRange): void {
  older.request = newer.request;
  older.to = newer.to;
  older.records += newer.records;
  older.minTimestamp = Math.min(older.minTimestamp, newer.minTimestamp);
  older.maxTimestamp = Math.max(older.maxTimestamp, newer.maxTimestamp);
  older.checksum = null;
}

/**
 * Whether two ranges must have a record at the same offset. An overlap isn't enough, because merged ranges have holes. For example, [0, 10)
 * and [5, 12) span 12 offsets: 6 + 6 records may be interleaved in them, but 7 + 6 can't.
 */
export function mustShareOffset(one: BatchRange, other: BatchRange): boolean {
  const spannedOffsets = Math.max(one.to, other.to) - Math.min(one.from, other.from);
  return one.records + other.records > spannedOffsets;
}

/** Whether `retry` may be an idempotent retry of a batch in `original`. Such a retry gets the offset of its first copy. */
export function isResentWithin(retry: BatchRange, original: BatchRange): boolean {
  return retry.producerId >= 0 && retry.producerId === original.producerId && timestampsOverlap(retry, original);
}

/** If a timestamp is unknown (NaN), both this and {@link timestampsOverlap} are false. */
function areTimestampsDisjoint(one: BatchRange, other: BatchRange): boolean {
  return one.maxTimestamp < other.minTimestamp || other.maxTimestamp < one.minTimestamp;
}

/** False if a timestamp is unknown. */
export function timestampsOverlap(one: BatchRange, other: BatchRange): boolean {
  return one.minTimestamp <= other.maxTimestamp && other.minTimestamp <= one.maxTimestamp;
}

/** Whether a request was sent after another's response. */
export function isSentAfterResponse({ sentAt }: RequestInfo, { answeredAt }: RequestInfo): boolean {
  return isAfter(sentAt, answeredAt);
}

/**
 * Whether an acknowledged range and another one provably have different records at the same offset. `isOfLaterEpoch` says that `other` is
 * from a later leader epoch.
 */
export function isInConflict(acknowledged: BatchRange, other: BatchRange, isOfLaterEpoch = false): boolean {
  if (!mustShareOffset(acknowledged, other)) return false;
  // Only brokers write transaction markers, so a marker can't be one of the producer's records.
  if (other.isMarker) return true;
  if (areTimestampsDisjoint(acknowledged, other)) return true;

  if (!isSingleModernBatch(acknowledged) || !isSingleModernBatch(other)) return false;

  if (isFetched(other)) return conflictsWithFetchedBatch(acknowledged, other);
  return conflictsWithProducedBatch(acknowledged, other, isOfLaterEpoch);
}

/** Compares offsets, which survive recompression and compaction by the broker. A checksum doesn't. */
function conflictsWithFetchedBatch(acknowledged: BatchRange, fetched: BatchRange): boolean {
  const seemToBeSameRecords = haveSameOffsets(acknowledged, fetched) || timestampsOverlap(acknowledged, fetched);
  return !seemToBeSameRecords;
}

function conflictsWithProducedBatch(acknowledged: BatchRange, produced: BatchRange, isOfLaterEpoch: boolean): boolean {
  // Two copies of one batch conflict only if one is shifted, as with [0, 10) and [5, 15).
  const areCopies = acknowledged.checksum === produced.checksum;
  if (areCopies) return !haveSameOffsets(acknowledged, produced);

  if (isOfLaterEpoch) return true;

  // Within one epoch, only a later request proves a conflict. A concurrent one may be a proxy's copy of the same records in a new batch.
  return isSentAfterResponse(produced.request, acknowledged.request);
}

/** Whether a range is one batch in the message format 2. */
function isSingleModernBatch({ checksum }: BatchRange): boolean {
  return checksum !== null;
}

function isFetched({ connection }: BatchRange): boolean {
  return connection === null;
}

function haveSameOffsets(one: BatchRange, other: BatchRange): boolean {
  return one.from === other.from && one.to === other.to;
}
