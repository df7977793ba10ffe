import { MAX_ACKNOWLEDGED_BATCHES } from '../../limits.ts';
import type { LogHistory } from './leadership.ts';
import type { PartitionLookup } from './partition-lookup.ts';
import type { StoredPartitionLog } from './traffic-entries.ts';
import type { PartitionEvent } from './traffic-events.ts';

/** Leaves room for an average of four batches for each partition. */
const MAX_HISTORIES = MAX_ACKNOWLEDGED_BATCHES / 4;

/** The history of each partition's leaders. The model has a log for each server of a partition, and all those logs share one history. */
export class LogHistories {
  readonly all: LogHistory[] = [];
  readonly #lookup: PartitionLookup;

  constructor(lookup: PartitionLookup) {
    this.#lookup = lookup;
  }

  find(event: PartitionEvent): LogHistory | null {
    const logWithHistory = this.#lookup.logsOfPartition(event).find((log) => log.history);
    return logWithHistory?.history ?? null;
  }

  /** Like {@link find}, but caches the result in `log.history`, even if it is null. */
  findCached(log: StoredPartitionLog, event: PartitionEvent): LogHistory | null {
    if (log.history !== undefined) return log.history;
    if (this.all.length === 0) return null;

    log.history = this.find(event);
    return log.history;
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
