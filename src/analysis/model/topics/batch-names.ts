import { MAX_TOPIC_NAMES } from '../../../limits.ts';
import type { Server } from '../../../request/server.ts';
import { Store, textLength } from '../memory/bounded.ts';
import type { Limits } from '../memory/store-limits.ts';
import type { PartitionEvent } from '../traffic/traffic-events.ts';

/**
 * The size of the hash table of recent batches, which must be a power of two. One matching batch is enough to name a topic, so it does no
 * harm if a slot is overwritten before its batch is fetched.
 */
const SLOTS = 4096;
/** Kafka allows no longer topic name (`Topic.MAX_NAME_LENGTH`). */
const LONGEST_NAME = 249;
const ALWAYS_SAMPLED_BATCHES = 256;

/**
 * Samples the first batches that a client writes to or reads from a topic, and after that one in sixteen. The checksum decides, so that
 * the same batches are sampled for the producer and for the consumer.
 */
export function isSampled(batchesSoFar: number, checksum: number): boolean {
  const topFourBits = checksum >>> 28;
  return topFourBits === 0 || batchesSoFar < ALWAYS_SAMPLED_BATCHES;
}

/** The latest batch whose checksum fell into a slot, with the topic name and the topic id under which it has appeared. */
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
  /** In both maps, a value is null where the batches contradict each other. */
  readonly #namesById = this.map<string, string | null>('topic names', MAX_TOPIC_NAMES, textLength);
  readonly #idsByName = this.map<string, string | null>('topic ids', MAX_TOPIC_NAMES);
  readonly #isKnown: (id: string, name: string) => boolean;

  /** `isKnown` returns whether a message has already given the name of that id, or the id of that name. */
  constructor(limits: Limits, isKnown: (id: string, name: string) => boolean) {
    super(limits);
    this.#isKnown = isKnown;
  }

  /** Records a batch that a broker appended (Produce) or returned (Fetch). `isId` says that `topic` is a topic id instead of a name. */
  recordBatch({ topic, partition, request: { server } }: PartitionEvent, isId: boolean, offset: number, checksum: number): void {
    if (topic.length > LONGEST_NAME) return;

    const slot = this.#claimSlot(checksum, offset, partition, server);
    if (isId) {
      if (slot.id === topic) return;
      if (slot.id !== null) markAmbiguous(this.#namesById, slot.id, topic);
      slot.id = topic;
    } else {
      if (slot.name === topic) return;
      if (slot.name !== null) markAmbiguous(this.#idsByName, slot.name, topic);
      slot.name = topic;
    }

    if (slot.id !== null && slot.name !== null && !this.#isKnown(slot.id, slot.name)) {
      recordMatch(this.#namesById, slot.id, slot.name);
      recordMatch(this.#idsByName, slot.name, slot.id);
    }
  }

  /** Returns the slot of a batch. If it holds another batch, it is overwritten in place, which saves an allocation. */
  #claimSlot(checksum: number, offset: number, partition: number, server: Server): Slot {
    const index = checksum & (SLOTS - 1);
    const slot = this.#slots[index];
    if (slot === undefined) {
      const newSlot = { checksum, offset, partition, server, name: null, id: null };
      this.#slots[index] = newSlot;
      return newSlot;
    }

    const isSameBatch = slot.checksum === checksum && slot.offset === offset && slot.partition === partition;
    if (isSameBatch && slot.server.host === server.host) return slot;

    slot.checksum = checksum;
    slot.offset = offset;
    slot.partition = partition;
    slot.server = server;
    slot.name = null;
    slot.id = null;
    return slot;
  }

  nameOf(id: string): string | null {
    const name = this.#namesById.get(id);
    return name && this.#idsByName.get(name) === id ? name : null;
  }

  idOf(name: string): string | null {
    const id = this.#idsByName.get(name);
    return id && this.#namesById.get(id) === name ? id : null;
  }
}

/** Two topics with the same batch can't be told apart. That happens if a producer writes each record to both. */
function markAmbiguous(matches: Map<string, string | null>, topic: string, otherTopic: string): void {
  matches.set(topic, null);
  matches.set(otherTopic, null);
}

/** A key that gets two different values is ambiguous, and stays null from then on. */
function recordMatch(matches: Map<string, string | null>, key: string, value: string): void {
  const previousValue = matches.get(key);
  if (previousValue === undefined) matches.set(key, value);
  else if (previousValue !== null && previousValue !== value) matches.set(key, null);
}
