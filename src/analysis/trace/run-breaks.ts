import type { PartitionTransfer } from '../../phrases/transfer.ts';
import type { KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import { isAfter } from '../../request/instants.ts';
import { mergeRules, type TraceEntry } from './step.ts';
import type { StepMerger } from './step-merger.ts';

// A transfer is the records or offsets of one Produce, Fetch or commit. A run is a series of a client's successful transfers that share one
// line of `trace`. The first entry of a run holds the totals of all its transfers.

/** Whether a routine transfer doesn't continue the run of those before it, because its connection is new or its offsets jump. */
export function breaksRun(entry: TraceEntry, merger: StepMerger, { opened }: KafkaConnection): boolean {
  // A transfer has a description only if it failed or is incomplete.
  const isRoutineTransfer = entry.description === null && entry.mergeRule === mergeRules.run;
  if (!isRoutineTransfer) return false;

  const run = merger.latestStepFor(entry);
  if (run === undefined) return false;

  // The close of the old connection is reported only once both sides have closed it, so detect a reconnect from the new connection.
  const hasReconnected = opened !== undefined && isAfter(opened, run.last) && run.servers.has(entry.server);
  return hasReconnected || hasOffsetJump(run.entry, entry);
}

function hasOffsetJump(run: TraceEntry, { transfer, client }: TraceEntry): boolean {
  // Transfers that name a group, such as commits, are not checked.
  if (run.transfer === null || transfer === null || transfer.group !== '') return false;

  // The writes on one connection get rising offsets. Higher offsets than expected are no jump, since other producers write too.
  const isSameProducer = transfer.kind === 'produce' && client === run.client;
  for (const part of transfer.partitions.all) {
    const runTotal = run.transfer.partitions.find(part.topic, part.partition);
    if (runTotal === undefined) continue;

    // Records have the offsets from `first` up to, but not including, `next`. An unknown offset is -1.
    const hasLowerOffsets = part.first >= 0 && part.first < runTotal.next;
    if (isSameProducer && hasLowerOffsets) return true;
    if (isOutsideRun(part.offset, runTotal)) return true;
  }
  return false;
}

/**
 * Whether a Fetch starts before the start of the run or beyond its position. If the run has read offsets 100 to 149, a Fetch at 90 or 160
 * is a jump. One at 120 is not: its records are marked as fetched again, or another consumer with the same client id reads them.
 */
function isOutsideRun(fetchOffset: number, run: PartitionTransfer): boolean {
  // `run.offset` is a fetch offset. `run.first` and `run.next` bound the fetched records, and are -1 if there were none.
  const position = Math.max(run.offset, run.next);
  if (fetchOffset < 0 || position < 0) return false;

  const start = run.first < 0 ? run.offset : Math.min(run.first, run.offset);
  return fetchOffset < start || fetchOffset > position;
}
