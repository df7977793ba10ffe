import { MAX_STORE_TEXT } from '../../limits.ts';
import type { PacketTime } from '../../pipeline/capture/packet.ts';
import type { Resource } from '../../protocol/decode/resources.ts';

/** The members of a store's entry that say which request, topic, group or resource it is about. They determine its {@link Priority}. */
export interface PrioritizedEntry {
  readonly request?: { readonly sentAt: PacketTime };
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

  drop(what: string, count = 1): void {
    this.dropped.set(what, (this.dropped.get(what) ?? 0) + count);
  }
}

/**
 * The capacity of a store that refuses new entries when it is full. Entries with the priority `chosen` are refused only once they alone
 * have used the whole capacity.
 */
export class Capacity {
  #left: number;
  #leftForChosen: number;

  constructor(size: number) {
    this.#left = this.#leftForChosen = size;
  }

  fits(size: number, priority: Priority): boolean {
    return size <= (priority === 'chosen' ? this.#leftForChosen : this.#left);
  }

  take(size: number, priority: Priority): void {
    this.#left -= size;
    if (priority === 'chosen') this.#leftForChosen -= size;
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

  constructor(limits: Limits, what: string, size: number) {
    this.#limits = limits;
    this.#what = what;
    this.#capacity = new Capacity(size);
  }

  get isUsedUp(): boolean {
    return !this.#capacity.fits(1, 'context');
  }

  /** Returns whether the entry may be stored. */
  take(cost = 1, priority: Priority = 'context'): boolean {
    const fits = this.#capacity.fits(1, priority);
    if (fits) this.#capacity.take(cost, priority);
    else if (priority !== 'unrelated') this.#limits.drop(this.#what);
    return fits;
  }

  release(cost = 1): void {
    this.#capacity.take(-cost, 'context');
  }
}

/**
 * A map that evicts its oldest entries when it exceeds a number of entries or {@link MAX_STORE_TEXT}, and counts them in {@link Limits}.
 */
export class BoundedMap<Key, Value> extends Map<Key, Value> {
  readonly #limits: Limits;
  readonly #what: string;
  readonly #maxEntries: number;
  readonly #textOf: (value: Value) => number;
  readonly #entryOf: (value: Value) => unknown;
  #text = 0;
  /** Kept between evictions: a new iterator would walk over all deleted entries each time. */
  #oldest: Iterator<Key> | null = null;
  /** Keys that eviction has skipped because their entries have the priority `chosen`. */
  readonly #skipped = new Set<Key>();
  #oldestSkipped: Iterator<Key> | null = null;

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
    this.#maxEntries = maxEntries;
    this.#textOf = textOf;
    this.#entryOf = entryOf;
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
    this.#text += this.#textIn(key, value) - this.#textIn(key, this.get(key));
    super.set(key, value);
    while (this.size > this.#maxEntries || (this.#text > MAX_STORE_TEXT && this.size > 1)) this.#evict();
    return this;
  }

  override delete(key: Key): boolean {
    this.#text -= this.#textIn(key, this.get(key));
    this.#skipped.delete(key);
    return super.delete(key);
  }

  /** Evicts the oldest entry, or skips it if its priority is `chosen`. Once all entries have been skipped, evicts the oldest of them. */
  #evict(): void {
    this.#oldest ??= this.keys();
    this.#oldestSkipped ??= this.#skipped.keys();
    const areAllSkipped = this.#skipped.size === this.size;
    const key: Key = (areAllSkipped ? this.#oldestSkipped : this.#oldest).next().value;
    const value = this.#entryOf(this.get(key) as Value);
    const priority = areAllSkipped ? 'context' : this.#limits.priorityOf((Array.isArray(value) ? value[0] : value) ?? {});
    if (priority === 'chosen') this.#skipped.add(key);
    else this.delete(key);
    if (priority === 'context') this.#limits.drop(this.#what);
  }

  #textIn(key: Key, value: Value | undefined): number {
    return value === undefined ? 0 : this.#textOf(value) + (typeof key === 'string' ? key.length : 0);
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

  protected list<Item>(what: string, maxEntries: number, textOf?: (item: Item) => number): BoundedList<Item> {
    return new BoundedList(this.limits, what, maxEntries, textOf);
  }

  protected budget(what: string, size: number): Budget {
    return new Budget(this.limits, what, size);
  }
}

/** The total number of characters. */
export function textLength(...texts: readonly (string | null | undefined)[]): number {
  return texts.reduce((sum, text) => sum + (text?.length ?? 0), 0);
}
