import type { KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import { isAfter } from '../../request/instants.ts';
import { beginsBelowEndOfRun, fetchesOutsideRun } from '../../wording/exchanges/offset-jumps.ts';
import { isSuccessfulTransfer, mergeRules, type TraceEntry } from './step.ts';
import type { StepMerger } from './step-merger.ts';

// A transfer is the records or offsets of one Produce, Fetch or commit. A run is a series of a client's successful transfers that share one
// line of `trace`. The first entry of a run holds the totals of all its transfers.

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
