import { MAX_ACKNOWLEDGED_BATCHES } from '../../../limits.ts';
import type { StoredPartitionLog } from '../traffic/traffic-entries.ts';
import type { PartitionEvent } from '../traffic/traffic-events.ts';
import type { LogHistory } from './leadership.ts';
import type { PartitionLookup } from './partition-lookup.ts';

/** Leaves room for an average of four batches for each partition. */
const MAX_HISTORIES = MAX_ACKNOWLEDGED_BATCHES / 4;

/**
 * A "history" has the successive leaderships of one partition. A "log" is the model's entry for a partition at one server. All logs of a
 * partition share one history, which each caches in `log.history`: undefined before the search, and null if none was found.
 */
export class LogHistories {
  readonly all: LogHistory[] = [];
  readonly #lookup: PartitionLookup;

  constructor(lookup: PartitionLookup) {
    this.#lookup = lookup;
  }

  find(event: PartitionEvent): LogHistory | null {
    return this.#lookup.logsOfPartition(event).find(({ history }) => history)?.history ?? null;
  }

  findCached(log: StoredPartitionLog, event: PartitionEvent): LogHistory | null {
    const wasSearched = log.history !== undefined;
    if (!wasSearched && this.all.length > 0) log.history = this.find(event);
    return log.history ?? null;
  }

  /** Finds or creates the history of a log's partition; null if there are too many. */
  ensure(log: StoredPartitionLog, event: PartitionEvent): LogHistory | null {
    const existingHistory = this.findCached(log, event);
    if (existingHistory !== null) return existingHistory;
    if (this.all.length >= MAX_HISTORIES) return null;

    const history = { topic: event.topic, partition: event.partition, leaderships: [] };
    this.all.push(history);
    log.history = history;
    for (const otherLog of this.#lookup.logsOfPartition(event)) otherLog.history ??= history;
    return history;
  }
}
