import type { Bodies } from './views.ts';

/** By acknowledge type (`AcknowledgeType.java`). A gap is an acquired offset without a record, such as a transaction marker. */
export const ACKNOWLEDGEMENTS = ['gap', 'accepted', 'released', 'rejected', 'renewed'] as const;
export type Acknowledgement = (typeof ACKNOWLEDGEMENTS)[number];

/** The share session epoch of a request that closes its session (`ShareRequestMetadata.java`). */
export const FINAL_EPOCH = -1;

/** From `first` up to, but not including, `next`. */
export interface OffsetRange {
  readonly first: number;
  readonly next: number;
}

export interface AcquiredRange extends OffsetRange {
  /** 1 for the first delivery. */
  readonly deliveryCount: number;
}

export interface AcknowledgedRange extends OffsetRange {
  readonly type: Acknowledgement;
}

/** What a ShareFetch or ShareAcknowledge exchange did in one partition (KIP-932). The broker applies the acknowledgements first. */
export interface ShareTransfer {
  readonly topicId: string;
  readonly partition: number;
  acknowledged: readonly AcknowledgedRange[];
  /** The broker applies all of a partition's acknowledgements, or none. Null if the capture lacks the result. */
  acknowledgeError: number | null;
  /** Null unless a ShareFetch response has the partition, without an error. */
  acquired: readonly AcquiredRange[] | null;
}

export type ShareRequest = Bodies['ShareFetchRequest' | 'ShareAcknowledgeRequest'];
export type ShareResponse = Bodies['ShareFetchResponse' | 'ShareAcknowledgeResponse'];
type FetchResult = Bodies['ShareFetchResponse']['responses'][number]['partitions'][number];
/** A ShareAcknowledge response has only one error code for a partition. */
type PartitionResult = Pick<FetchResult, 'errorCode'> & Partial<FetchResult>;
type AcknowledgementBatch = ShareRequest['topics'][number]['partitions'][number]['acknowledgementBatches'][number];

/** One transfer for each partition that the request or the response names. It borrows nothing from the messages. */
export function shareTransfersOf(request: ShareRequest | null, response: ShareResponse | null): ShareTransfer[] {
  const transfers = new Map<string, ShareTransfer>();
  const transferOf = (topicId: string, partition: number) => {
    const key = `${partition} ${topicId}`;
    const acknowledgeError = response?.errorCode || null;
    const transfer = transfers.get(key) ?? { topicId, partition, acknowledged: [], acknowledgeError, acquired: null };
    transfers.set(key, transfer);
    return transfer;
  };
  for (const { topicId, partitions } of request?.topics ?? [])
    for (const { partitionIndex, acknowledgementBatches } of partitions)
      transferOf(topicId, partitionIndex).acknowledged = acknowledgementBatches.flatMap(acknowledgedRanges);
  for (const { topicId, partitions } of response?.responses ?? []) {
    for (const result of partitions) {
      const transfer = transferOf(topicId, result.partitionIndex);
      const { errorCode, acknowledgeErrorCode = errorCode, acquiredRecords }: PartitionResult = result;
      transfer.acknowledgeError = acknowledgeErrorCode;
      if (acquiredRecords === undefined || errorCode !== 0) continue;
      transfer.acquired = acquiredRecords
        .map(({ firstOffset, lastOffset, deliveryCount }) => ({ first: firstOffset, next: lastOffset + 1, deliveryCount }))
        .filter(isValid);
    }
  }
  return [...transfers.values()];
}

export function sizeOf({ first, next }: OffsetRange): number {
  return next - first;
}

function isValid({ first, next }: OffsetRange): boolean {
  return first >= 0 && next > first;
}

/** A batch has either one type for all its offsets, or one for each offset. */
function acknowledgedRanges({ firstOffset, lastOffset, acknowledgeTypes: codes }: AcknowledgementBatch): AcknowledgedRange[] {
  const ranges: AcknowledgedRange[] = [];
  let first = firstOffset;
  for (const [index, code] of codes.entries()) {
    if (code === codes[index + 1]) continue;
    const next = codes.length === 1 ? lastOffset + 1 : firstOffset + index + 1;
    const type = ACKNOWLEDGEMENTS[code];
    if (type !== undefined) ranges.push({ first, next, type });
    first = next;
  }
  return ranges.filter(isValid);
}
