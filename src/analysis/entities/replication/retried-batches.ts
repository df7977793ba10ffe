// Recognises a producer's retry of records that were truncated. A "leadership" is what one broker appended while it led a partition. A
// "range" is one batch, or several that were merged to save memory. It was seen either in a Produce request or in a Fetch response.

import { maxOf } from '../../../base/collections.ts';
import { MIN_TIMEOUT_MILLIS } from '../../../protocol/decode/records/resends.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import { type BatchRange, timestampsOverlap } from '../../model/replication/offset-ranges.ts';
import { isLater } from './truncation-evidence.ts';
import type { TruncatedLeadership } from './truncations.ts';

/** The ranges that may repeat records of a truncated leadership. {@link mayBeRetry} then tests each of them. */
export function possibleRetriesOf({ leadership, nearbyLeaderships }: TruncatedLeadership): BatchRange[] {
  // A Fetch doesn't show when a batch was written, so fetched ranges count only if their whole leadership came after the truncated one.
  const possiblyLater = nearbyLeaderships.filter((each) => !each.isKnownFromFetches || isLater(each, leadership));

  // A retry keeps the timestamps of its records, so it can't begin after the newest timestamp of the truncated leadership.
  const newestTimestamp = maxOf(leadership.ranges, ({ maxTimestamp }) => maxTimestamp);
  return possiblyLater.flatMap(({ ranges }) => ranges.filter(({ minTimestamp }) => minTimestamp <= newestTimestamp));
}

/** Whether `copy` may hold the records of `original`, sent again. A retry has the same record timestamps, and comes on a new connection. */
export function mayBeRetry(copy: BatchRange, original: BatchRange): boolean {
  if (copy.isMarker) return false;
  if (!timestampsOverlap(copy, original)) return false;
  if (copy.connection === original.connection) return false;

  const isFromFetch = copy.connection === null;
  return isFromFetch ? mayBeFetchedRetry(copy, original) : mayBeProducedRetry(copy, original);
}

function mayBeFetchedRetry(copy: BatchRange, original: BatchRange): boolean {
  // A fetched range has no known producer. If both checksums are missing too, only the timestamps match, which is not enough.
  if (copy.checksum === null && original.checksum === null) return false;
  return mayHaveSameRecords(copy, original);
}

function mayBeProducedRetry(copy: BatchRange, original: BatchRange): boolean {
  const isLaterWriteOfClient = copy.request.client === original.request.client && isAfter(copy.request.sentAt, original.request.sentAt);
  if (!isLaterWriteOfClient) return false;

  // Merged batches and the message formats 0 and 1 have no checksum to compare, so they count only if they went to another leader.
  if (copy.checksum === null) return copy.request.server !== original.request.server;
  return mayHaveSameRecords(copy, original);
}

/** A retry has the checksum of its original, except after a timeout: librdkafka then builds new batches from the same records. */
function mayHaveSameRecords(copy: BatchRange, original: BatchRange): boolean {
  return copy.checksum === original.checksum || mayHaveTimedOut(original);
}

/** Whether the producer may have timed out: the response was late, and the producer sent nothing more on that connection. */
export function mayHaveTimedOut({ connection, request }: BatchRange): boolean {
  const isLate = elapsed(request.sentAt, request.answeredAt) >= MIN_TIMEOUT_MILLIS;
  const hasSentMore = connection !== null && isAfter(connection.lastRequestAt, request.answeredAt);
  return isLate && !hasSentMore;
}
