import { MAX_TOPIC_NAMES } from '../../limits.ts';
import { BoundedMap, type Limits, textLength } from './bounded.ts';
import type { Server } from './server.ts';
import type { PartitionEvent } from './traffic-events.ts';

/** A power of two. One match is enough, so a batch that is overwritten before it is fetched costs nothing. */
const SLOTS = 4096;
/** `Topic.MAX_NAME_LENGTH` */
const LONGEST_NAME = 249;

/** Of a busy flow, every sixteenth batch is enough. Its checksum decides, so that producer and consumer agree. */
export function isSampled(batchesOfFlow: number, checksum: number): boolean {
  return batchesOfFlow < 256 || checksum >>> 28 === 0;
}

/** The latest batch whose checksum fell into a slot. */
interface Slot {
  checksum: number;
  offset: number;
  partition: number;
  server: Server;
  name: string | null;
  id: string | null;
}

/**
 * Names topic ids by batches: one that a host has at the same offset of the same partition, once by name and once by id, is of one topic.
 */
export class BatchNames {
  readonly #slots: (Slot | undefined)[] = new Array(SLOTS);
  /** Names by id, and ids by name; null where the batches contradict each other. */
  readonly #names: BoundedMap<string, string | null>;
  readonly #ids: BoundedMap<string, string | null>;
  readonly #isKnown: (id: string, name: string) => boolean;

  /** `isKnown`: a message has named that id, or given the id of that name. */
  constructor(limits: Limits, isKnown: (id: string, name: string) => boolean) {
    this.#names = new BoundedMap<string, string | null>(limits, 'topic names', MAX_TOPIC_NAMES, textLength);
    this.#ids = new BoundedMap(limits, 'topic ids', MAX_TOPIC_NAMES);
    this.#isKnown = isKnown;
  }

  /** A batch was appended or served. */
  seen({ topic, partition, origin: { server } }: PartitionEvent, isId: boolean, offset: number, checksum: number): void {
    if (topic.length > LONGEST_NAME) return;
    const index = checksum & (SLOTS - 1);
    const slot = this.#slots[index] ?? { checksum, offset, partition, server, name: null, id: null };
    this.#slots[index] = slot;
    if (slot.checksum !== checksum || slot.offset !== offset || slot.partition !== partition || !isSameHost(slot.server, server)) {
      slot.checksum = checksum;
      slot.offset = offset;
      slot.partition = partition;
      slot.server = server;
      slot.name = slot.id = null;
    }
    const earlier = isId ? slot.id : slot.name;
    if (earlier === topic) return;
    // A producer that writes each record to two topics sends them equal batches.
    if (earlier !== null) (isId ? this.#names : this.#ids).set(earlier, null).set(topic, null);
    if (isId) slot.id = topic;
    else slot.name = topic;
    if (slot.id !== null && slot.name !== null && !this.#isKnown(slot.id, slot.name)) {
      assign(this.#names, slot.id, slot.name);
      assign(this.#ids, slot.name, slot.id);
    }
  }

  nameOf(id: string): string | null {
    const name = this.#names.get(id);
    return name && this.#ids.get(name) === id ? name : null;
  }

  idOf(name: string): string | null {
    const id = this.#ids.get(name);
    return id && this.#names.get(id) === name ? id : null;
  }
}

function isSameHost(one: Server, other: Server): boolean {
  return one.host === other.host;
}

function assign(map: Map<string, string | null>, key: string, value: string): void {
  const known = map.get(key);
  if (known !== value && known !== null) map.set(key, known === undefined ? value : null);
}
