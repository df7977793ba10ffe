import type { KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import { isAfter } from '../../request/instants.ts';
import type { PartitionTransfer } from '../../wording/exchanges/transfer.ts';
import { isSuccessfulTransfer, mergeRules, type TraceEntry } from './step.ts';
import type { StepMerger } from './step-merger.ts';

// A transfer is the records or offsets of one Produce, Fetch or commit. A run is a series of a client's successful transfers that share one
// line of `trace`. The first entry of a run holds the totals of all its transfers.
//
// In a `PartitionTransfer`, the records have the offsets from `first` up to, but not including, `next`.

/** Whether a routine transfer doesn't continue the run of those before it, because its connection is new or its offsets jump. */
export function breaksRun(entry: TraceEntry, merger: StepMerger, { opened }: KafkaConnection): boolean {
  const isRoutineTransfer = isSuccessfulTransfer(entry) && entry.mergeRule === mergeRules.run;
  if (!isRoutineTransfer) return false;

  const run = merger.latestStepFor(entry);
  if (run === undefined) return false;

  // The close of the old connection is reported only once both sides have closed it, so detect a reconnect from the new connection.
  const hasReconnected = opened !== undefined && isAfter(opened, run.last) && run.servers.has(entry.server);
  return hasReconnected || hasOffsetJump(run.entry, entry);
}

function hasOffsetJump(runEntry: TraceEntry, { transfer, client }: TraceEntry): boolean {
  if (runEntry.transfer === null || transfer === null) return false;

  const isCommitOrShareTransfer = transfer.group !== '';
  if (isCommitOrShareTransfer) return false;

  const isSameProducer = transfer.kind === 'produce' && client === runEntry.client;
  for (const part of transfer.partitions.all) {
    const runTotal = runEntry.transfer.partitions.find(part.topic, part.partition);
    if (runTotal === undefined) continue;

    if (isSameProducer && beginsBelowEndOfRun(part, runTotal)) return true;
    if (fetchesOutsideRun(part, runTotal)) return true;
  }
  return false;
}

/** The writes on one connection get rising offsets. Higher offsets than expected are no jump, since other producers write too. */
function beginsBelowEndOfRun(write: PartitionTransfer, runTotal: PartitionTransfer): boolean {
  return isKnown(write.first) && write.first < runTotal.next;
}

/**
 * Whether a Fetch starts before the start of the run or beyond its end. If the run has read offsets 100 to 149, a Fetch at 90 or 160
 * is a jump. One at 120 is not: its records are marked as fetched again, or another consumer with the same client id reads them.
 */
function fetchesOutsideRun({ offset: fetchOffset }: PartitionTransfer, runTotal: PartitionTransfer): boolean {
  // A Produce has no fetch offset.
  if (!isKnown(fetchOffset)) return false;

  // The run spans the records that it has read, if any, and the offset that it last asked for.
  const { first, next, offset: lastFetchOffset } = runTotal;
  const runStart = isKnown(first) ? Math.min(first, lastFetchOffset) : lastFetchOffset;
  const runEnd = Math.max(next, lastFetchOffset);
  if (!isKnown(runEnd)) return false;

  return fetchOffset < runStart || fetchOffset > runEnd;
}

function isKnown(offset: number): boolean {
  return offset >= 0;
}
