// Ends transactions by their commit and abort markers. To settle a transaction or a write is to record and count its outcome.

import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import type { Marker } from '../../../../protocol/decode/records/skipped-batches.ts';
import { isBefore } from '../../../../request/instants.ts';
import type { StoredPartitionLog } from '../../traffic/traffic-entries.ts';
import type { Transaction, TransactionOutcome, Write } from './transaction.ts';
import { type TransactionalIdState, wouldShowEndTxn } from './transactional-id.ts';

/** Applies a marker of a WriteTxnMarkers request to the producer's latest transaction that had begun by then. */
export function applyWrittenMarker(
  state: TransactionalIdState,
  markerSentAt: PacketPosition,
  producerId: number,
  markerEpoch: number,
  outcome: TransactionOutcome,
): void {
  const transaction = state.transactions.findLast(
    (each) => each.producer.producerId === producerId && isBefore(each.request.answeredAt, markerSentAt),
  );
  if (transaction === undefined || !mayBeMarkerOf(transaction, producerId, markerEpoch)) return;

  state.hasMarkers = true;
  recordEndIfUnknown(transaction, markerSentAt);
  if (outcome === 'aborted' && mayBeAbortByCoordinator(state, transaction, markerEpoch)) transaction.abortByCoordinator();
  else transaction.settle(outcome);
}

/** Applies a marker in a Fetch response. `logs` identify the fetched partition, which has one for each server. */
export function applyFetchedMarker(
  state: TransactionalIdState,
  fetchedAt: PacketPosition,
  marker: Marker,
  logs: readonly StoredPartitionLog[],
): void {
  for (const transaction of state.transactions) {
    if (!mayBeMarkerOf(transaction, marker.producerId, marker.producerEpoch)) continue;

    const writesToPartition = logs.flatMap((log) => transaction.writes.get(log) ?? []);
    const [firstWrite] = writesToPartition;
    if (firstWrite === undefined) continue;

    const endsEarlierTransaction = marker.offset < firstWrite.firstOffset;
    if (endsEarlierTransaction) continue;

    recordEndIfUnknown(transaction, fetchedAt);
    if (!abortsWholeWrite(marker, firstWrite)) continue;

    if (mayBeAbortByCoordinator(state, transaction, marker.producerEpoch)) {
      transaction.abortByCoordinator();
    } else {
      // Only this partition is settled. If the capture missed an EndTxn, the writes that were recorded for other partitions may belong to
      // another transaction.
      transaction.settleWrites(writesToPartition, 'aborted');
    }
  }
}

/** Whether a write lies within the offsets that a marker aborts. Markers aren't decoded: `abortedFrom` is from `aborted_transactions`. */
function abortsWholeWrite({ abortedFrom, offset }: Marker, write: Write): boolean {
  return abortedFrom !== null && abortedFrom <= write.firstOffset && write.nextOffset <= offset;
}

/** A marker has the epoch of its transaction, or the next one if the coordinator bumped the epoch when the transaction ended. */
function mayBeMarkerOf({ producer }: Transaction, producerId: number, markerEpoch: number): boolean {
  if (producer.producerId !== producerId) return false;
  return markerEpoch === producer.producerEpoch || markerEpoch === producer.producerEpoch + 1;
}

/** A coordinator that aborts a transaction on its own bumps the epoch, to fence the producer. */
function mayBeAbortByCoordinator(state: TransactionalIdState, transaction: Transaction, markerEpoch: number): boolean {
  return markerEpoch === transaction.producer.producerEpoch + 1 && wouldShowEndTxn(state, transaction);
}

function recordEndIfUnknown(transaction: Transaction, at: PacketPosition): void {
  if (transaction.endedAt !== null) return;
  transaction.endedAt = at;
  transaction.isEndFirstSeenInMarker = true;
}
