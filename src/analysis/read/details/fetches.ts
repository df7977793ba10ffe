import { interned } from '../../../base/collections.ts';
import type { Decoded } from '../../../protocol/decode/decoded.ts';
import type { PartitionOutline } from '../../../protocol/decode/outline.ts';
import { headersAt } from '../../../protocol/decode/records/batch-headers.ts';
import { NO_ENTRY } from '../../../protocol/decode/walk.ts';
import type { Details } from '../../model/details/details.ts';
import type { ClientOffsets } from '../../model/details/partitions.ts';
import type { Scope } from '../../scope/scope.ts';
import type { SubjectChoice } from '../../scope/subject-choice.ts';
import { ByPartition, batchesOf } from '../partitions.ts';
import type { Reader } from '../reader.ts';
import type { Session } from '../session.ts';

/** A partition on one connection. A request in a fetch session repeats its offset only if that has changed (KIP-227). */
interface Position {
  /** -1 until a request has named it. */
  offset: number;
  readonly offsets: ClientOffsets;
}

/** Reads where the subject's consumers began and how far they got. */
export function fetchDetails({ partitions: details }: Details, choice: SubjectChoice, scope: Scope): Reader {
  const positionsBySession = new WeakMap<Session, ByPartition<Position>>();
  return {
    Fetch({ origin, decoded, session, requestOutline: request, responseOutline: response }) {
      if (request === null || (request.replicaId ?? -1) >= 0 || decoded.isOfMetadataLog || !scope.overlaps(origin.first, null)) return;
      const isInWindow = scope.overlaps(origin.first);
      const positions = interned(positionsBySession, session, () => new ByPartition<Position>());
      const positionOf = (topic: string, partition: number) => {
        let position = positions.get(topic, partition);
        if (position?.offsets.origin.client !== origin.client) {
          position = { offset: -1, offsets: details.offsetsOf({ origin, topic, partition }) };
          positions.set(topic, partition, position);
        }
        return position;
      };
      for (const { topic, isId, partitions } of request.topics) {
        for (const { partition, offset } of choice.mayNeed(origin.client, topic, isId) ? partitions : []) {
          const position = positionOf(topic, partition);
          position.offset = offset;
          if (!isInWindow) position.offsets.hasFetchedBefore = true;
          else if (offset >= 0) position.offsets.fetchedAt(offset, origin);
        }
      }
      for (const { topic, isId, partitions } of response?.topics ?? []) {
        for (const data of choice.mayNeed(origin.client, topic, isId) ? partitions : []) {
          if (data.errorCode !== 0 || !isInWindow || decoded.response === null) continue;
          const position = positionOf(topic, data.partition);
          // The request that named the offset may precede the capture.
          const offset = position.offset >= 0 ? position.offset : batchesOf(decoded, 'response', data).firstOffset;
          if (offset >= 0) position.offsets.fetchedAt(offset, origin);
          readBatches(position, decoded.response, data, Boolean(decoded.exchange.response?.omittedBytes));
        }
      }
    },
  };
}

/** `isScanned`: the frame has `omittedBytes`, so its records fields hold only batch headers. */
function readBatches({ offset, offsets }: Position, response: Decoded, { records }: PartitionOutline, isScanned: boolean): void {
  if (records === NO_ENTRY) return;
  const batch = headersAt(response, records, isScanned);
  while (batch.next()) {
    if (batch.isControl || batch.records === 0) continue;
    offsets.times.add(batch.records, batch.hasCreateTimes ? batch.baseTimestamp : -1, batch.maxTimestamp);
    // Compaction leaves gaps in a batch. Then this is the least number of its records that lie before the offset.
    const wanted = Math.max(0, batch.lastOffset + 1 - offset);
    offsets.discarded += Math.max(0, batch.records - wanted);
    if (wanted > 0) offsets.lastRecord = Math.max(offsets.lastRecord ?? 0, batch.lastOffset);
  }
}
