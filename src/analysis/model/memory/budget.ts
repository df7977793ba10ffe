import type { Limits, Priority } from './store-limits.ts';
import { ENTRY_BYTES, StoreSize } from './store-size.ts';

// An entry's priority is `chosen` if it matches the user's filter, `unrelated` if it can't matter to that filter, and otherwise `context`.

/** Cleanups are spaced out, because each reads all entries. A full budget of 6,400 entries cleans up once for every 100 new entries. */
const CLEANUP_INTERVAL_SHARE = 1 / 64;

/**
 * The capacity of a store that refuses new entries when it is full. Entries that match the user's filter (priority `chosen`) are refused
 * only once they alone have used the whole capacity, so the store may grow to twice its size.
 */
export class Capacity {
  readonly #allEntries: StoreSize;
  readonly #chosenEntries: StoreSize;

  /** `size` is in the store's own unit, such as entries or characters. `unitBytes` is the estimated memory of one unit. */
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

  /** A negative size gives room back. */
  take(size: number, priority: Priority): void {
    this.#allEntries.take(size);
    // The heap must be charged only once: `take` charges it, and `count` doesn't.
    if (priority === 'chosen') this.#chosenEntries.count(size);
  }
}

/**
 * The capacity of a store whose entries differ in size. Once it is used up, new entries are refused and counted in {@link Limits}. The last
 * entry may exceed it.
 */
export class Budget {
  readonly #limits: Limits;
  readonly #pluralNoun: string;
  readonly #capacity: Capacity;
  readonly #dropEnded: (() => void) | undefined;
  #costUntilCleanup = 0;

  /**
   * Drops are reported to the user under `pluralNoun`. `dropEnded` is called to make room before an entry is refused. It should drop
   * entries that are no longer active, such as those of disconnected clients, and release their cost.
   */
  constructor(limits: Limits, pluralNoun: string, size: number, unitBytes = ENTRY_BYTES, dropEnded?: () => void) {
    this.#limits = limits;
    this.#pluralNoun = pluralNoun;
    this.#capacity = new Capacity(limits, size, unitBytes);
    this.#dropEnded = dropEnded;
  }

  /** Whether the room for all entries is gone. A `chosen` entry may still fit. */
  get isUsedUp(): boolean {
    return !this.#capacity.fits(1, 'context');
  }

  /** Charges the cost of a new entry if there is room, and returns whether the entry may be stored. */
  take(cost = 1, priority: Priority = 'context'): boolean {
    this.#cleanUpIfDue(cost, priority);

    // One free unit is enough, whatever the entry costs.
    const fits = this.#capacity.fits(1, priority);
    if (fits) this.#capacity.take(cost, priority);
    else if (priority !== 'unrelated') this.#limits.countDropped(this.#pluralNoun);
    return fits;
  }

  #cleanUpIfDue(cost: number, priority: Priority): void {
    this.#costUntilCleanup -= cost;
    const isDue = this.#costUntilCleanup <= 0 && this.isUsedUp;
    if (!isDue || priority === 'unrelated') return;

    this.#costUntilCleanup = CLEANUP_INTERVAL_SHARE * this.#capacity.used;
    this.#dropEnded?.();
  }

  /** Gives a cost back to the room for all entries. The separate count of `chosen` entries is not lowered. */
  release(cost = 1): void {
    this.#capacity.take(-cost, 'context');
  }

  /** Releases the total `cost` of `count` dropped entries, and counts them for the report to the user. */
  releaseDropped(cost: number, count = 1, priority: Priority = 'context'): void {
    this.release(cost);
    if (priority !== 'unrelated' && count > 0) this.#limits.countDropped(this.#pluralNoun, count);
  }
}
