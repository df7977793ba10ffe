// The collections with which the model stays within its memory. There are two ways to be full:
//
// - A BoundedMap or a BoundedList evicts old entries.
// - A Budget or a Capacity refuses new entries, for a store that keeps them in a collection of its own.
//
// What is lost is counted in Limits, and reported to the user.

import { MAX_STORE_TEXT } from '../../limits.ts';
import type { PacketTime } from '../../pipeline/capture/packet.ts';
import type { Resource } from '../../protocol/decode/resources.ts';
import type { Client } from '../../request/request-info.ts';
import { ENTRY_BYTES, HeapBudget, StoreSize } from './heap-budget.ts';

/**
 * A search for entries to drop reads all entries, and may find none. So a full budget searches again only after this share of its size has
 * been requested.
 */
const SEARCH_INTERVAL_SHARE = 1 / 64;
/** Entries that are in use are protected from eviction only up to this share of a full map, so that new entries still have room. */
const MAX_IN_USE_SHARE = 0.75;
/** This many characters of text take about as much memory as one entry of a store. */
export const CHARACTERS_PER_ENTRY = 256;

/** The members of a store's entry that say which request, topic, group or resource it is about. They determine its {@link Priority}. */
export interface PrioritizedEntry {
  readonly request?: { readonly sentAt: PacketTime; readonly client?: Client };
  readonly topic?: unknown;
  readonly group?: unknown;
  readonly resource?: Resource | { readonly typeName: string; readonly name: string } | null;
}

/**
 * How an entry is treated when its store is full. `chosen` entries match the user's filter and are dropped last. `context` entries are
 * dropped and reported. `unrelated` entries have nothing to do with the filter, and are dropped without a report.
 */
export type Priority = 'chosen' | 'context' | 'unrelated';

/** Counts the entries that the model dropped at its limits. The key is a plural noun that the user sees, such as "errors". */
export class Limits {
  readonly dropped = new Map<string, number>();
  priorityOf: (item: PrioritizedEntry) => Priority = () => 'context';
  readonly heap: HeapBudget;

  constructor(heap = new HeapBudget()) {
    this.heap = heap;
  }

  /** Limits that use the same heap budget, but have their own counts of dropped entries. */
  separate(): Limits {
    return new Limits(this.heap);
  }

  countDropped(what: string, count = 1): void {
    this.dropped.set(what, (this.dropped.get(what) ?? 0) + count);
  }
}

/**
 * The capacity of a store that refuses new entries when it is full. Entries with the priority `chosen` are refused only once they alone
 * have used the whole capacity.
 */
export class Capacity {
  readonly #allEntries: StoreSize;
  readonly #chosenEntries: StoreSize;

  constructor({ heap }: Limits, size: number, unitBytes: number) {
    this.#allEntries = new StoreSize(heap, size, unitBytes);
    this.#chosenEntries = new StoreSize(heap, size, unitBytes);
  }

  get used(): number {
    return this.#allEntries.used;
  }

  fits(size: number, priority: Priority): boolean {
    return size <= this.#allEntries.left || (priority === 'chosen' && size <= this.#chosenEntries.left);
  }

  take(size: number, priority: Priority): void {
    this.#allEntries.take(size);
    if (priority === 'chosen') this.#chosenEntries.count(size);
  }
}

/**
 * The capacity of a store whose entries differ in size. Once it is used up, new entries are refused and counted in {@link Limits}. The last
 * entry may exceed it.
 */
export class Budget {
  readonly #limits: Limits;
  readonly #what: string;
  readonly #capacity: Capacity;
  readonly #dropEnded: (() => void) | undefined;
  #costUntilSearch = 0;

  /**
   * `what` is the plural noun under which drops are reported. `dropEnded` is called to make room before an entry is refused. It should drop
   * entries that are no longer active, such as those of disconnected clients, and release their cost.
   */
  constructor(limits: Limits, what: string, size: number, unitBytes = ENTRY_BYTES, dropEnded?: () => void) {
    this.#limits = limits;
    this.#what = what;
    this.#capacity = new Capacity(limits, size, unitBytes);
    this.#dropEnded = dropEnded;
  }

  get isUsedUp(): boolean {
    return !this.#capacity.fits(1, 'context');
  }

  /** Returns whether the entry may be stored. */
  take(cost = 1, priority: Priority = 'context'): boolean {
    this.#costUntilSearch -= cost;
    if (this.#costUntilSearch <= 0 && this.isUsedUp && priority !== 'unrelated') {
      this.#costUntilSearch = SEARCH_INTERVAL_SHARE * this.#capacity.used;
      this.#dropEnded?.();
    }

    const fits = this.#capacity.fits(1, priority);
    if (fits) this.#capacity.take(cost, priority);
    else if (priority !== 'unrelated') this.#limits.countDropped(this.#what);
    return fits;
  }

  release(cost = 1): void {
    this.#capacity.take(-cost, 'context');
  }

  /** Releases the cost of dropped entries, and reports their number. */
  releaseDropped(cost: number, count = 1, priority: Priority = 'context'): void {
    this.release(cost);
    if (priority !== 'unrelated' && count > 0) this.#limits.countDropped(this.#what, count);
  }
}

export function isConnected(client: Client | null | undefined): boolean {
  return (client?.openConnections ?? 0) > 0;
}

function isOfConnectedClient({ request }: PrioritizedEntry): boolean {
  return isConnected(request?.client);
}

/** A first-in, first-out queue that can also delete any key. */
class KeyQueue<Key> extends Set<Key> {
  #oldest: Iterator<Key> | null = null;

  /** Removes and returns the oldest key. There must be one. */
  shift(): Key {
    this.#oldest ??= this.keys();
    const key: Key = this.#oldest.next().value;
    this.delete(key);
    return key;
  }
}

/**
 * A map that evicts its oldest entries when it exceeds a number of entries or {@link MAX_STORE_TEXT}, and counts them in {@link Limits}.
 *
 * The oldest entries include those of the clients that run all the time. So eviction walks through the keys from the oldest on, and skips
 * the entries that are in use or that match the user's filter. It remembers their keys in two queues, which it falls back on when nothing
 * else is left.
 */
export class BoundedMap<Key, Value> extends Map<Key, Value> {
  readonly #limits: Limits;
  readonly #what: string;
  readonly #entryCount: StoreSize;
  readonly #textLength: StoreSize;
  readonly #textOf: (value: Value) => number;
  readonly #entryOf: (value: Value) => unknown;
  #isInUse: (value: Value, key: Key) => boolean = (value) => isOfConnectedClient(this.#prioritizedPartOf(value));
  #onEviction: ((value: Value) => void) | null = null;
  #hasEvicted = false;
  /** Kept between evictions: a new iterator would walk over all deleted entries each time. */
  #evictionCursor: Iterator<Key> | null = null;
  /** Keys that eviction has skipped because their entries have the priority `chosen`. */
  readonly #skippedChosen = new KeyQueue<Key>();
  /** Keys that it has skipped because their entries were in use. */
  readonly #skippedInUse = new KeyQueue<Key>();

  /**
   * `textOf` counts the characters from the capture that a value holds besides its key. The count must not change while the value is
   * stored. `entryOf` returns the part of a value that determines its priority; of an array, the first item does.
   */
  constructor(
    limits: Limits,
    what: string,
    maxEntries: number,
    textOf: (value: Value) => number = () => 0,
    entryOf: (value: Value) => unknown = (value) => value,
  ) {
    super();
    this.#limits = limits;
    this.#what = what;
    this.#entryCount = new StoreSize(limits.heap, maxEntries, ENTRY_BYTES);
    this.#textLength = new StoreSize(limits.heap, MAX_STORE_TEXT, 1);
    this.#textOf = textOf;
    this.#entryOf = entryOf;
  }

  /** Whether an entry that may matter to the user was evicted. A count of the entries is then a lower bound. */
  get hasEvicted(): boolean {
    return this.#hasEvicted;
  }

  /** Says which entries are in use. By default, it is those with a `request` whose client is connected. */
  keepWhile(isInUse: (value: Value, key: Key) => boolean): this {
    this.#isInUse = isInUse;
    return this;
  }

  /** For entries that keep much more memory than {@link ENTRY_BYTES} alive. Call this while the map is empty. */
  withEntryBytes(bytes: number): this {
    this.#entryCount.unitBytes = bytes;
    return this;
  }

  onEviction(listener: (value: Value) => void): this {
    this.#onEviction = listener;
    return this;
  }

  /** The value of a key, which `create` makes if there is none. */
  ensure(key: Key, create: (key: Key) => Value): Value {
    let value = this.get(key);
    if (value === undefined) {
      value = create(key);
      this.set(key, value);
    }
    return value;
  }

  override set(key: Key, value: Value): this {
    const addedText = this.#textIn(key, value) - this.#textIn(key, this.get(key));
    this.#textLength.take(addedText);
    super.set(key, value);
    const addedEntries = this.size - this.#entryCount.used;
    this.#entryCount.take(addedEntries);

    while (this.#isOverLimit()) this.#evictOrSkip();
    return this;
  }

  override delete(key: Key): boolean {
    if (!this.has(key)) return false;
    this.#textLength.take(-this.#textIn(key, this.get(key)));
    this.#entryCount.take(-1);
    this.#skippedChosen.delete(key);
    this.#skippedInUse.delete(key);
    return super.delete(key);
  }

  /** A single entry is kept however much text it has. */
  #isOverLimit(): boolean {
    return this.#entryCount.left < 0 || (this.#textLength.left < 0 && this.size > 1);
  }

  /** Looks at the oldest entry that has not been skipped. Once all have been, evicts the oldest of them, the chosen ones last. */
  #evictOrSkip(): void {
    const hasSkippedAll = this.#skippedChosen.size + this.#skippedInUse.size === this.size;
    if (hasSkippedAll) {
      const queue = this.#skippedInUse.size > 0 ? this.#skippedInUse : this.#skippedChosen;
      this.#evict(queue.shift());
      return;
    }

    this.#evictionCursor ??= this.keys();
    const key: Key = this.#evictionCursor.next().value;
    const value = this.get(key) as Value;
    const priority = this.#limits.priorityOf(this.#prioritizedPartOf(value));
    if (priority === 'chosen') this.#skippedChosen.add(key);
    else if (priority === 'context' && this.#isInUse(value, key)) this.#skipInUse(key);
    else this.#evict(key, priority);
  }

  /** Protects an entry that is in use from eviction, unless too many are protected already. */
  #skipInUse(key: Key): void {
    this.#skippedInUse.add(key);
    const maxInUse = MAX_IN_USE_SHARE * (this.size - this.#skippedChosen.size);
    if (this.#skippedInUse.size <= maxInUse) return;

    // The entry at the head of the queue makes room if it is no longer in use. It moves to the tail, so that each is checked in turn.
    const headKey = this.#skippedInUse.shift();
    this.#skippedInUse.add(headKey);
    const isHeadInUse = this.#isInUse(this.get(headKey) as Value, headKey);
    this.#evict(isHeadInUse ? key : headKey);
  }

  #evict(key: Key, priority: Priority = 'context'): void {
    this.#onEviction?.(this.get(key) as Value);
    this.delete(key);
    if (priority === 'unrelated') return;
    this.#hasEvicted = true;
    this.#limits.countDropped(this.#what);
  }

  #prioritizedPartOf(value: Value): PrioritizedEntry {
    const entry = this.#entryOf(value);
    return (Array.isArray(entry) ? entry[0] : entry) ?? {};
  }

  #textIn(key: Key, value: Value | undefined): number {
    if (value === undefined) return 0;
    const keyLength = typeof key === 'string' ? key.length : 0;
    return this.#textOf(value) + keyLength;
  }
}

/** A list with the bounds of a {@link BoundedMap}. */
export class BoundedList<Item> extends BoundedMap<number, Item> {
  #pushed = 0;

  push(item: Item): void {
    this.set(this.#pushed++, item);
  }

  all(): Item[] {
    return [...this.values()];
  }
}

/** A part of the model. It declares each of its collections in one line, with the plural noun that a report of its limit uses. */
export abstract class Store {
  protected readonly limits: Limits;

  constructor(limits: Limits) {
    this.limits = limits;
  }

  protected map<Key, Value>(what: string, maxEntries: number, textOf?: (value: Value) => number): BoundedMap<Key, Value> {
    return new BoundedMap(this.limits, what, maxEntries, textOf);
  }

  /** A list of past events. None counts as in use, so the oldest are evicted even if their clients are still connected. */
  protected list<Item>(what: string, maxEntries: number, textOf?: (item: Item) => number): BoundedList<Item> {
    return new BoundedList(this.limits, what, maxEntries, textOf).keepWhile(() => false);
  }

  protected budget(what: string, size: number, unitBytes?: number, dropEnded?: () => void): Budget {
    return new Budget(this.limits, what, size, unitBytes, dropEnded);
  }
}

/** How many entries of a {@link Budget} an item takes: one for itself, and one more for each full `charactersPerEntry` of its text. */
export function costInEntries(characters: number, charactersPerEntry = CHARACTERS_PER_ENTRY): number {
  return 1 + Math.floor(characters / charactersPerEntry);
}

/** The total number of characters. */
export function textLength(...texts: readonly (string | null | undefined)[]): number {
  return texts.reduce((sum, text) => sum + (text?.length ?? 0), 0);
}
