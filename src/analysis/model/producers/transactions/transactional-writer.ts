import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { elapsed } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import type { PartitionEvent, Produced } from '../../traffic/traffic-events.ts';

/** See {@link TransactionalWriter.startOffsets}. */
const KEPT_STARTS = 64;

/** What a transactional producer wrote to a partition, in all its transactions. */
export interface TransactionalWriter extends PartitionEvent {
  readonly transactionalId: string;
  /** The Produce request with the latest batch. */
  request: RequestInfo;
  /**
   * The offsets at which a transaction may have begun: the very first such offset, and the most recent ones. A marker takes an offset, so
   * only a batch that doesn't directly follow the producer's previous batch can begin a transaction. For example, batches at offsets 0-4,
   * 5-9 and 11-14 give the starts 0 and 11.
   */
  readonly startOffsets: number[];
  /** When the batch at the latest start was sent. */
  startedAt: PacketPosition;
  /** The start of the transaction that seems to have lasted longest; -1 if there is none yet. It may no longer be in `startOffsets`. */
  longestStart: number;
  /** How long that transaction lasted, measured until the next start. */
  longestMillis: number;
  /** The offset after the latest batch; -1 before the first batch. */
  nextOffset: number;
}

export function newWriter(transactionalId: string, { request, topic, partition }: Produced): TransactionalWriter {
  return {
    transactionalId,
    request,
    topic,
    partition,
    startOffsets: [],
    startedAt: request.sentAt,
    longestStart: -1,
    longestMillis: 0,
    nextOffset: -1,
  };
}

export function recordAcceptedBatches(writer: TransactionalWriter, { request, baseOffset, batches }: Produced): void {
  if (baseOffset !== writer.nextOffset) recordStart(writer, baseOffset, request.sentAt);
  writer.nextOffset = baseOffset + batches.records;
  writer.request = request;
}

function recordStart(writer: TransactionalWriter, offset: number, at: PacketPosition): void {
  const previousTransactionMillis = elapsed(writer.startedAt, at);
  if (previousTransactionMillis > writer.longestMillis) {
    writer.longestMillis = previousTransactionMillis;
    writer.longestStart = writer.startOffsets.at(-1) ?? -1;
  }

  writer.startedAt = at;
  writer.startOffsets.push(offset);
  // The very first start is always kept.
  if (writer.startOffsets.length > KEPT_STARTS) writer.startOffsets.splice(1, 1);
}
