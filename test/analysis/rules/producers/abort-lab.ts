import { changed } from '../../../helpers/group-lab.ts';
import type { ScriptedExchange } from '../../../helpers/lab.ts';
import { batch, fetchExchange } from '../../../helpers/traffic-lab.ts';
import { abort, add, commit, markers } from '../../transaction-lab.ts';

// The ends of transactions, as each place sees them. `outcomes` has an "a" for each abort and a "c" for each commit. Each transaction has
// three records and a marker in partition 0 of "orders".

interface Pace {
  readonly start?: number;
  readonly seconds?: number;
}

type Builder = (at: number, isAbort: boolean, index: number) => ScriptedExchange | ScriptedExchange[];

export function eachTransaction(outcomes: string, build: Builder, { start = 1, seconds = 2 }: Pace = {}): ScriptedExchange[] {
  return [...outcomes].flatMap((outcome, index) => build(start + index * seconds, outcome === 'a', index));
}

/** The requests of transactions v1 at the coordinator. */
export function endTxns(outcomes: string, pace?: Pace): ScriptedExchange[] {
  return eachTransaction(outcomes, (at, isAbort) => [add(at - 0.02), (isAbort ? abort : commit)(at)], pace);
}

/** In transactions v2, the producer sends only EndTxn to the coordinator, and each transaction has its own epoch (KIP-890). */
export function endTxnsOfV2(outcomes: string, pace?: Pace): ScriptedExchange[] {
  const end: Builder = (at, isAbort, producerEpoch) => {
    const exchange = (isAbort ? abort : commit)(at, { producerEpoch });
    return { ...changed(exchange, {}, { producerId: 7, producerEpoch: producerEpoch + 1 }), version: 5 };
  };
  return eachTransaction(outcomes, end, pace);
}

export function writtenMarkers(outcomes: string, pace?: Pace): ScriptedExchange[] {
  return eachTransaction(outcomes, (at, isAbort) => markers(at + 0.1, 0, !isAbort), pace);
}

interface Reading extends Pace {
  readonly isolationLevel?: number;
  /** By default, the log ends with each marker. */
  readonly highWatermark?: number;
}

export function fetchedMarkers(outcomes: string, { isolationLevel = 1, highWatermark, ...pace }: Reading = {}): ScriptedExchange[] {
  const fetch: Builder = (at, isAbort, index) => {
    const offset = 4 * index;
    const records = [batch(3, { offset, attributes: 0x10, producerId: 7, producerEpoch: 0 }), marker(offset + 3, isAbort)];
    const abortedTransactions = isAbort && isolationLevel === 1 ? [{ producerId: 7, firstOffset: offset }] : null;
    const answered = { highWatermark: highWatermark ?? offset + 4, records, abortedTransactions };
    return changed(fetchExchange(at + 0.2, { 'orders-0': { fetchOffset: offset } }, { 'orders-0': answered }), { isolationLevel });
  };
  return eachTransaction(outcomes, fetch, pace);
}

/** The key is a version and a type of two bytes each, and the value has six bytes (`EndTransactionMarker`). */
function marker(offset: number, isAbort: boolean): Buffer {
  return batch(1, { offset, attributes: 0x30, producerId: 7, producerEpoch: 0, key: isAbort ? '\0\0\0\0' : '\0\0\0\x01', valueBytes: 6 });
}
