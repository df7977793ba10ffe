import { MAX_TOPIC_NAMES } from '../../limits.ts';
import type { Server } from '../../request/server.ts';
import { type Limits, Store, textLength } from './bounded.ts';
import type { PartitionEvent } from './traffic-events.ts';

/**
 * Must be a power of two. One matching batch is enough to name a topic, so it does no harm if a slot is overwritten before its batch is
 * fetched.
 */
const SLOTS = 4096;
/** `Topic.MAX_NAME_LENGTH` */
const LONGEST_NAME = 249;

/**
 * Samples the first 256 batches that a client writes to or reads from a topic, and after that one in sixteen. The checksum decides, so that
 * the same batches are sampled for the producer and for the consumer.
 */
export function isSampled(batchesOfFlow: number, checksum: number): boolean {
  return checksum >>> 28 === 0 || batchesOfFlow < 256;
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
 * Infers the names of topic ids from record batches. If the same batch appears at the same host, partition and offset, once under a topic
 * name and once under a topic id, then that name and that id belong to the same topic.
 */
export class BatchNames extends Store {
  readonly #slots: (Slot | undefined)[] = new Array(SLOTS);
  /** Names by id, and ids by name; null where the batches contradict each other. */
  readonly #names = this.map<string, string | null>('topic names', MAX_TOPIC_NAMES, textLength);
  readonly #ids = this.map<string, string | null>('topic ids', MAX_TOPIC_NAMES);
  readonly #isKnown: (id: string, name: string) => boolean;

  /** `isKnown` returns whether a message has already given the name of that id, or the id of that name. */
  constructor(limits: Limits, isKnown: (id: string, name: string) => boolean) {
    super(limits);
    this.#isKnown = isKnown;
  }

  /** Records a batch that a broker appended (Produce) or returned (Fetch). */
  seen({ topic, partition, request: { server } }: PartitionEvent, isId: boolean, offset: number, checksum: number): void {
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
    // The match is ambiguous: a producer that writes each record to two topics sends identical batches to both.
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
