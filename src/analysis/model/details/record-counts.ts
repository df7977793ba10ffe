import { MAX_INSPECTED_BYTES, MAX_INSPECTED_RECORDS, MAX_TOPIC_NAMES } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Server } from '../../../request/server.ts';
import { PerClusterStore } from '../memory/per-cluster.ts';
import { Retries } from '../producers/retries.ts';
import type { Produced } from '../traffic/traffic-events.ts';

/** In place of a partition, for a key that was seen in several. */
const SEVERAL_PARTITIONS = -1;
/** `Retries` tells topics apart by a serial number. Each tally has its own `Retries` for one topic, so any number will do. */
const TOPIC_SERIAL = 0;

export type RecordSource = 'written' | 'read';

/** Counts over the records that were written to one topic, or read from it. Each offset counts once. */
export class RecordTally {
  readonly topic: string;
  readonly server: Server;
  readonly source: RecordSource;
  records = 0;
  withoutKey = 0;
  nullValues = 0;
  emptyValues = 0;
  /** For each key that is in several partitions, when it was first seen in a second one. */
  readonly keyMoves: PacketPosition[] = [];
  /** By a digest of the key, which is never printed. */
  readonly #partitionOfKey = new Map<string, number>();
  /** The partition and base offset of each batch that was read. A broker returns only whole batches. */
  readonly #batches = new Set<string>();
  readonly #retries = new Retries();

  constructor(topic: string, server: Server, source: RecordSource) {
    this.topic = topic;
    this.server = server;
    this.source = source;
  }

  get keys(): number {
    return this.#partitionOfKey.size;
  }

  /** Records an accepted batch, and returns whether it is the retry of one that was counted. */
  trackRetry(event: Produced): boolean {
    const isAccepted = true;
    return this.#retries.trackDuplicate(TOPIC_SERIAL, event, isAccepted);
  }

  /** Records that a batch was read, and returns whether it is new. */
  addBatchIfNew(partition: number, baseOffset: number): boolean {
    const key = `${partition} ${baseOffset}`;
    const isNew = !this.#batches.has(key);
    this.#batches.add(key);
    return isNew;
  }

  /** `valueBytes` is null for a null value. */
  add(partition: number, keyDigest: string | null, valueBytes: number | null, at: PacketPosition): void {
    this.records++;
    if (valueBytes === null) this.nullValues++;
    else if (valueBytes === 0) this.emptyValues++;

    if (keyDigest === null) {
      this.withoutKey++;
      return;
    }

    const previousPartition = this.#partitionOfKey.get(keyDigest);
    if (previousPartition === undefined) this.#partitionOfKey.set(keyDigest, partition);
    else if (previousPartition !== partition && previousPartition !== SEVERAL_PARTITIONS) {
      this.#partitionOfKey.set(keyDigest, SEVERAL_PARTITIONS);
      this.keyMoves.push(at);
    }
  }
}

/** The tallies of the topics that the user asked about. They share one limit on the records and bytes that are inspected. */
export class RecordCounts extends PerClusterStore {
  readonly tallies = this.perCluster<string, RecordTally>('topics', MAX_TOPIC_NAMES);
  #records = 0;
  #bytes = 0;

  get isFull(): boolean {
    return this.#records >= MAX_INSPECTED_RECORDS || this.#bytes >= MAX_INSPECTED_BYTES;
  }

  ensureTally(topic: string, server: Server, source: RecordSource): RecordTally {
    return this.tallies.ensure(server, `${source} ${topic}`, () => new RecordTally(topic, server, source));
  }

  /** Counts one record against the limits. */
  countInspected(bytes: number): void {
    this.#records++;
    this.#bytes += bytes;
  }
}
