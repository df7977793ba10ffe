import type { LogRecord, LogRun, MetadataLog } from '../../../configs/messages/facts.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { elapsed } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { textLength } from '../memory/bounded.ts';
import { appended, CHANGE_POOL, type ConfigMemory } from './config-memory.ts';
import { type ConfigResources, closeDescriptions } from './config-resources.ts';
import { BYTES } from './config-sizes.ts';

interface StoredLog extends MetadataLog {
  /** The records that were stored: by offset, or by resource and key for those of a snapshot, which have no offset. */
  readonly recordIds: Set<number | string>;
}

export type FetchedRecord = Pick<LogRecord, 'key' | 'value' | 'isOfCreation' | 'offset' | 'at'>;

export type FetchedOffsets = Pick<LogRun, 'firstOffset' | 'nextOffset'>;

/** Stores the config records that brokers fetch from the KRaft metadata log. */
export class MetadataLogRecorder {
  /** The KRaft metadata logs, by cluster id. */
  readonly #logs = new Map<string | null, StoredLog>();
  /** By cluster id, the newest run of its metadata log: a range of offsets that the capture has without a gap. */
  readonly #newestRuns = new Map<string | null, LogRun>();
  readonly #resources: ConfigResources;
  readonly #memory: ConfigMemory;

  constructor(resources: ConfigResources, memory: ConfigMemory) {
    this.#resources = resources;
    this.#memory = memory;
  }

  /** Records the range of offsets in a response from the metadata log. Call this before its records are stored. */
  recordRange({ firstOffset, nextOffset }: FetchedOffsets, clusterId: string | null, { answeredAt }: RequestInfo): void {
    const run = this.#newestRuns.get(clusterId);
    // Memory is reserved only for a cluster's first run, since each later run replaces the previous one in the map.
    if (run === undefined && !this.#memory.reserve(CHANGE_POOL, BYTES.record, textLength(clusterId))) return;

    const beginsNewRun = run === undefined || firstOffset > run.nextOffset;
    if (beginsNewRun) {
      this.#newestRuns.set(clusterId, { firstOffset, nextOffset, last: answeredAt });
    } else if (nextOffset > run.nextOffset) {
      run.nextOffset = nextOffset;
      run.last = answeredAt;
    }
  }

  /** Records an entry of the metadata log. Every broker fetches each entry, so repeats are ignored. */
  recordEntry(resourceId: Resource, record: FetchedRecord, clusterId: string | null, fetch: RequestInfo): void {
    const { key, value, isOfCreation, offset, at } = record;
    const { server, answeredAt, client } = fetch;
    const log = this.#logs.get(clusterId) ?? { clusterId, server, skewMillis: Number.POSITIVE_INFINITY, recordIds: new Set() };
    const recordId = offset ?? JSON.stringify([resourceId.type, resourceId.name, key]);
    if (log.recordIds.has(recordId)) return;

    const resource = this.#resources.ensureForNewFact(resourceId, CHANGE_POOL);
    const text = textLength(key, value, clusterId, client.id);
    // Memory is also reserved for the change that the history will derive from the record.
    if (resource === null || !this.#memory.reserve(CHANGE_POOL, BYTES.record + BYTES.change, text)) return;

    this.#logs.set(clusterId, log);
    log.recordIds.add(recordId);
    // The record's timestamp is by the controller's clock, so its apparent age is the clock skew plus the delay until it was fetched. The
    // lowest age is therefore the best estimate of the skew.
    const apparentAgeMillis = elapsed(record.at, answeredAt);
    log.skewMillis = Math.min(log.skewMillis, apparentAgeMillis);

    // The configs may have changed, so later descriptions of them must not be merged into the earlier ones.
    closeDescriptions(resource);
    const run = this.#runContaining(offset, clusterId);
    // `request` and `edit` stay null until the record is matched with the write that caused it.
    resource.records = appended(resource.records, { log, key, value, isOfCreation, offset, at, fetch, run, request: null, edit: null });
  }

  #runContaining(offset: number | null, clusterId: string | null): LogRun | null {
    const run = this.#newestRuns.get(clusterId);
    if (run === undefined || offset === null) return null;
    return offset >= run.firstOffset && offset < run.nextOffset ? run : null;
  }
}
