import { type BatchHeaders, headersAt } from '../../../protocol/decode/records/batch-headers.ts';
import { UNKNOWN_OFFSET } from '../../../protocol/schema/special-values.ts';
import type { Details } from '../../model/details/details.ts';
import type { ClientOffsets } from '../../model/details/partitions.ts';
import { OLD_RECORD_MILLIS } from '../../model/details/record-times.ts';
import { ageWhenSentMillis } from '../../model/producers/producers.ts';
import type { Fetched } from '../../model/traffic/traffic-events.ts';
import type { Scope } from '../../scope/scope.ts';
import type { SubjectChoice } from '../../scope/subject-choice.ts';
import { followerIdOf, type Handler } from '../handler.ts';
import { isAfterWindow } from './time-window.ts';

/** Reads at which offsets consumers began and how far they got, for the topic, group or client that the user chose. */
export function fetchDetails({ partitions: details }: Details, choice: SubjectChoice, scope: Scope): Handler {
  return {
    partitions: {
      requested(event) {
        const { request, topic, isId, offset } = event;
        if (!choice.mayNeed(request.client, topic, isId) || isAfterWindow(scope, request.sentAt)) return;

        const offsets = details.ensureOffsets(event);
        const isBeforeWindow = !scope.isInWindow(request.sentAt);
        if (isBeforeWindow) offsets.hasFetchedBefore = true;
        else if (offset >= 0) offsets.recordFetchOffset(offset, request);
      },

      fetched(event, { decoded: { response, exchange }, requestOutline }) {
        const { request, topic, isId, errorCode, batches } = event;
        const isConsumer = followerIdOf(requestOutline) === null;
        if (errorCode !== 0 || response === null || !isConsumer) return;
        if (!choice.mayNeed(request.client, topic, isId) || !scope.isInWindow(request.sentAt)) return;

        const offsets = details.ensureOffsets(event);
        // In a fetch session, a request names a partition's offset only when the offset changes (KIP-227). If no captured request has named
        // it, the first offset in the response stands in for it.
        const requestedOffset = event.position?.offset ?? UNKNOWN_OFFSET;
        const fetchOffset = requestedOffset >= 0 ? requestedOffset : batches.firstOffset;
        if (fetchOffset >= 0) offsets.recordFetchOffset(fetchOffset, request);

        offsets.maxAgeMillis = Math.max(offsets.maxAgeMillis, oldestAgeMillis(event));

        const hasOnlyBatchHeaders = Boolean(exchange.response?.omittedBytes);
        if (batches.records > 0) readBatches(offsets, fetchOffset, headersAt(response, event.recordsEntry, hasOnlyBatchHeaders));
      },
    },
  };
}

/** A cheaper replacement for {@link fetchDetails}, which reads only the responses that have old records. */
export function oldRecordDetails(details: Details, choice: SubjectChoice, scope: Scope): Handler {
  const readFetched = fetchDetails(details, choice, scope).partitions?.fetched;
  return {
    partitions: {
      fetched(event, exchange, model) {
        if (oldestAgeMillis(event) > OLD_RECORD_MILLIS) readFetched?.(event, exchange, model);
      },
    },
  };
}

/** The age of a response's oldest record; 0 if the records or the packets have no timestamps. */
function oldestAgeMillis({ request, batches: { oldestTimestamp } }: Fetched): number {
  if (oldestTimestamp <= 0) return 0;
  return ageWhenSentMillis(request, oldestTimestamp) || 0;
}

/** `batch` is a cursor over the batch headers of one partition. */
function readBatches(offsets: ClientOffsets, fetchOffset: number, batch: BatchHeaders): void {
  while (batch.next()) {
    if (batch.isControl || batch.records === 0) continue;
    offsets.times.add(batch.records, batch.oldestTimestamp, batch.maxTimestamp);

    // A broker returns whole batches, and the consumer discards the records before its fetch offset. Of a batch with offsets 10 to 19, a
    // fetch at 17 wants 3 records and discards 7. If compaction has removed some of the offsets 17 to 19, fewer than 3 records are wanted,
    // so the count of discarded records is a lower bound.
    const maxWantedRecords = Math.max(0, batch.lastOffset + 1 - fetchOffset);
    offsets.discarded += Math.max(0, batch.records - maxWantedRecords);
    if (maxWantedRecords > 0) offsets.lastRecord = Math.max(offsets.lastRecord ?? 0, batch.lastOffset);
  }
}
