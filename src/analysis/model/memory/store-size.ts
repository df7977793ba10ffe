import type { HeapBudget } from '../../../base/platform/heap-budget.ts';

/** The estimated heap size of an entry of a map, with its key and a small object. */
export const ENTRY_BYTES = 400;

/** How much a store holds and may hold, in its own unit, such as entries or characters. */
export class StoreSize {
  unitBytes: number;
  #used = 0;
  #limit: number;
  #isLowered = false;
  readonly #heap: HeapBudget;

  constructor(heap: HeapBudget, limit: number, unitBytes: number) {
    this.#heap = heap;
    this.#limit = limit;
    this.unitBytes = unitBytes;
  }

  get used(): number {
    return this.#used;
  }

  /** The units that still fit; negative if the limit is exceeded. */
  get left(): number {
    if (this.#heap.isUsedUp && !this.#isLowered) this.lowerLimitToAllowance();
    return this.#limit - this.#used;
  }

  /** For example, a store that holds 5,000 entries of 400 bytes, with an allowance of 400 kB, is limited to 6,000 entries for good. */
  private lowerLimitToAllowance(): void {
    const allowanceUnits = Math.ceil(this.#heap.allowanceBytes / this.unitBytes);
    this.#limit = Math.min(this.#limit, this.#used + allowanceUnits);
    this.#isLowered = true;
  }

  /** A negative number gives units back. */
  take(units: number): void {
    this.count(units);
    this.#heap.take(units * this.unitBytes);
  }

  release(units: number): void {
    this.take(-units);
  }

  /** Counts units without charging the heap budget, for those that another `StoreSize` has charged already. */
  count(units: number): void {
    this.#used += units;
  }
}
