import { isAfter, isBefore } from '../../request/instants.ts';
import { type ExchangePhrases, phraseText } from '../../wording/exchanges/description.ts';
import { addTransfer } from '../../wording/exchanges/transfer.ts';
import { hasRecords } from '../../wording/exchanges/transfer-text.ts';
import { addAborts } from './aborts.ts';
import type { ConnectionEvent, TraceEntry, TraceStep } from './step.ts';
import { StepTiming } from './step-timing.ts';

// Sums up the entries of a step. An entry is one exchange or connection event, and a step is one line of `trace`.

/** Estimates of memory use. An item is one member of a step's collections, such as a server or a partition. */
const ITEM_BYTES = 150;
const DESCRIPTION_BYTES = 3 * ITEM_BYTES;

export function emptyStep(entry: TraceEntry, pauseMillis: number | null): TraceStep {
  return {
    entry,
    first: entry.first,
    last: entry.last,
    count: 0,
    maxLatencyMillis: null,
    servers: new Set(),
    descriptions: new Map(),
    notes: new Set(),
    hasVaried: false,
    isRecurring: false,
    pauseMillis,
    longestGapMillis: 0,
    lastRecordsAt: null,
    aborts: null,
    timing: null,
    memberStreams: null,
    restarts: 0,
    wasAbandoned: false,
  };
}

/** Adds an entry to the totals of a step, and returns the additional bytes of memory. */
export function addToStep(step: TraceStep, entry: TraceEntry): number {
  // An empty step already holds the partitions of its first entry, but their memory has not been counted yet.
  const countedItems = entry === step.entry ? 0 : countItems(step);
  updateTotals(step, entry);

  let bytes = (countItems(step) - countedItems) * ITEM_BYTES;
  if (entry.transfer === null && entry.description !== null) bytes += addDescription(step, entry.description);
  return bytes;
}

function updateTotals(step: TraceStep, entry: TraceEntry): void {
  const { first, last, latencyMillis, transfer, connectionEvent } = entry;
  const firstEntry = step.entry;

  step.count++;
  step.servers.add(entry.server);
  if (isBefore(first, step.first)) step.first = first;
  if (isAfter(last, step.last)) step.last = last;
  if (latencyMillis !== null) step.maxLatencyMillis = Math.max(step.maxLatencyMillis ?? latencyMillis, latencyMillis);
  if (entry.aborts) step.aborts = addAborts(step.aborts, entry.aborts);

  if (connectionEvent !== null) {
    addConnectionEvent(step, connectionEvent);
  } else if (entry !== firstEntry) {
    step.timing ??= new StepTiming(firstEntry.first, firstEntry.latencyMillis);
    step.timing.add(first, latencyMillis);
  }

  // The transfer of the first entry accumulates the records and offsets of the others.
  if (transfer !== null && firstEntry.transfer !== null) {
    if (entry !== firstEntry) addTransfer(firstEntry.transfer, transfer);
    if (transfer.partitions.all.some(hasRecords)) step.lastRecordsAt = last;
  }
}

function addConnectionEvent(step: TraceStep, { notes, memberStream }: ConnectionEvent): void {
  for (const note of notes) step.notes.add(note);
  if (memberStream === undefined) return;

  step.memberStreams ??= [];
  step.memberStreams.push(memberStream);
}

/** Returns the additional bytes of memory. */
function addDescription(step: TraceStep, description: ExchangePhrases): number {
  const { request, response } = description;
  const previous = step.descriptions.get(request.text);
  step.descriptions.set(request.text, description);
  if (previous === undefined) return DESCRIPTION_BYTES + phraseText(request).length + phraseText(response).length;

  if (phraseText(previous.response) !== phraseText(response)) step.hasVaried = true;
  return 0;
}

function countItems({ entry, servers, notes, memberStreams, timing }: TraceStep): number {
  const buckets = timing === null ? 0 : timing.intervals.bucketCount + timing.latencies.bucketCount;
  return servers.size + notes.size + (memberStreams?.length ?? 0) + buckets + (entry.transfer?.partitions.all.length ?? 0);
}
