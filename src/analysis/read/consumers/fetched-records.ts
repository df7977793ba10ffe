// An "outline" has the topics, partitions and offsets of a message, without its records.
//
// An exchange is read once for the model. If the user gave a filter, it is then read again, and counted in separate stores.
// So whatever changes the model itself is guarded by `countsForModel`.

import type { PartitionOutline } from '../../../protocol/decode/outline.ts';
import { headersAt } from '../../../protocol/decode/records/batch-headers.ts';
import { skippedBatchesOf } from '../../../protocol/decode/records/skipped-batches.ts';
import { NO_ENTRY } from '../../../protocol/decode/walk.ts';
import type { CountingStores } from '../../model/counts.ts';
import type { Model } from '../../model/model.ts';
import { isSampled } from '../../model/topics/batch-names.ts';
import type { StoredPartitionLog, StoredTraffic } from '../../model/traffic/traffic-entries.ts';
import type { Fetched } from '../../model/traffic/traffic-events.ts';
import { countsForModel } from '../counts-for-model.ts';
import type { ReadExchange } from '../handler.ts';
import { readDivergingEpoch } from '../replication/epoch-ends.ts';
import { type FetchedPartition, reportProblem } from '../traffic/partitions.ts';
import { READ_COMMITTED } from './fetch-positions.ts';

export interface CountedFetch {
  readonly exchange: ReadExchange<'Fetch'>;
  readonly model: Model;
  /** Where sums go: the model, or the stores of the user's filter when the exchange is read again for that. */
  readonly counts: CountingStores;
}

/** Counts the records in one partition of a Fetch response, and reads what they show about the log. */
export function recordFetchedPartition(
  context: CountedFetch,
  outline: PartitionOutline,
  clientTraffic: StoredTraffic,
  event: FetchedPartition,
): void {
  const { exchange, model, counts } = context;
  const { batches } = event;
  reportProblem(exchange.decoded, 'response', event.partition, batches);
  const confirmedAt = event.position?.confirmedBefore(event.request) ?? null;
  const log = counts.traffic.recordFetch(clientTraffic, event, confirmedAt);

  if (countsForModel(counts, model)) {
    if (log !== null) readTruncationEvidence(context, outline, log, event);
    if (batches.count > 0) sampleForTopicNames(model, clientTraffic, event);
  }
  if (clientTraffic.role === 'consumer' && batches.bytes > 0) {
    // Brokers list aborted transactions only for read_committed. For other consumers, the count stays unknown.
    if (exchange.requestOutline?.isolationLevel === READ_COMMITTED) clientTraffic.recordsAborted ??= 0;
    readMarkersAndAborts(context, outline, clientTraffic, event);
  }
}

/** A diverging epoch, or the batches of a later leader, may show that acknowledged records are no longer in the log. */
function readTruncationEvidence(
  { exchange, model }: CountedFetch,
  outline: PartitionOutline,
  log: StoredPartitionLog,
  event: Fetched,
): void {
  // In the outline of a Fetch response, `offset` is the end offset of `divergingEpoch`, and negative if there is none.
  const divergingOffset = outline.offset;
  if (divergingOffset >= 0) readDivergingEpoch(exchange, model, event, divergingOffset);
  if (event.batches.bytes === 0) return;

  const needsBatchHeaders = model.losses.recordFetch(log, event);
  if (!needsBatchHeaders) return;

  const { response } = exchange.decoded;
  if (!log.history || response === null) return;

  const headers = headersAt(response, outline.records, hasOmittedRecords(exchange));
  model.losses.recordFetchedBatches(log.history, event, headers);
}

/** The name of a topic id can be inferred from batches that were also produced by name, or from offsets that were committed by name. */
function sampleForTopicNames({ topics, fetchedRanges }: Model, clientTraffic: StoredTraffic, event: FetchedPartition): void {
  const { checksum, firstOffset, bytes } = event.batches;
  const batchesSoFar = clientTraffic.batches;
  if (isSampled(batchesSoFar, checksum)) topics.batchNames.recordBatch(event, event.isId, firstOffset, checksum);

  const isKnownOnlyById = event.isId && clientTraffic.nameOrId === event.topic;
  if (isKnownOnlyById && clientTraffic.role === 'consumer' && bytes > 0) fetchedRanges.recordFetch(clientTraffic, event);
}

/** Records the transaction markers and the aborted records, which a consumer fetches but doesn't pass to its application. */
function readMarkersAndAborts(
  { exchange, model, counts }: CountedFetch,
  outline: PartitionOutline,
  clientTraffic: StoredTraffic,
  event: Fetched,
): void {
  const { decoded } = exchange;

  // A marker takes an offset, but doesn't count as a record. So batches with as many records as offsets contain no marker.
  const { records, firstOffset, nextOffset } = event.batches;
  const hasNoMarkers = records === nextOffset - firstOffset;
  const hasNothingToSkip = hasNoMarkers && outline.abortedTransactions === NO_ENTRY;
  if (hasNothingToSkip || decoded.response === null) return;

  const { markers, abortedRecords, skippedFromOffset } = skippedBatchesOf(decoded.response, outline, hasOmittedRecords(exchange));
  if (skippedFromOffset >= 0) counts.traffic.recordSkippedOffsets(event, skippedFromOffset);
  for (const { offset } of markers) counts.traffic.recordMarker(event, offset);
  if (abortedRecords > 0) clientTraffic.recordsAborted = (clientTraffic.recordsAborted ?? 0) + abortedRecords;

  if (!countsForModel(counts, model)) return;

  const isReadCommitted = exchange.requestOutline?.isolationLevel === READ_COMMITTED;
  // Markers below this offset were written before the capture, perhaps days ago.
  const firstLogEnd = model.traffic.logOf(event)?.highWatermark.first?.value ?? Number.POSITIVE_INFINITY;
  for (const marker of markers) {
    model.transactions.recordFetchedMarker(event, marker);
    if (marker.offset >= firstLogEnd) model.abortRuns.recordFetchedMarker(event, marker, isReadCommitted);
  }
}

/** Of a large response, only the headers of the batches are kept. */
function hasOmittedRecords({ decoded }: ReadExchange<'Fetch'>): boolean {
  return Boolean(decoded.exchange.response?.omittedBytes);
}
