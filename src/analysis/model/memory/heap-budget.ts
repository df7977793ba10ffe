// The limits of all stores together allow for several gigabytes, but a real capture fills only a few stores. Lowering every limit to fit a
// small heap would waste most of it. Instead, the stores add up their estimated memory, and stop growing when the heap has no more room.
// The estimates include what queries derive from an entry. They don't depend on the garbage collector, so results are repeatable.

import { spareHeapBytes } from '../../../base/platform/heap.ts';

/** The model's share of the heap. The rest is for the TCP analysis, a trace, and the allowances below. */
const MODEL_SHARE = 0.55;
/**
 * Once the budget is used up, each store may still grow by this share of the budget, its "allowance". So a store that is still empty has
 * room for an incident late in the capture.
 */
const ALLOWANCE_SHARE = 1 / 128;
/** The estimated heap size of an open connection in the pipeline, including its network path. */
const CONNECTION_BYTES = 10_000;
/** Open connections may take this part of the heap before the model gets less. */
const CONNECTIONS_SHARE = 0.25;

/** The estimated heap size of an entry of a map, with its key and a small object. */
export const ENTRY_BYTES = 400;

/** The memory that the stores of one model share. */
export class HeapBudget {
  readonly allowanceBytes: number;
  /** The budget has run out at some time. This stays true even if memory is given back later. */
  isUsedUp = false;
  #bytesLeft: number;
  #reservedConnectionBytes: number;

  constructor(heapBytes = spareHeapBytes()) {
    this.#bytesLeft = MODEL_SHARE * heapBytes;
    this.#reservedConnectionBytes = CONNECTIONS_SHARE * heapBytes;
    this.allowanceBytes = ALLOWANCE_SHARE * this.#bytesLeft;
  }

  /** Takes from the model's budget what this many open connections need beyond the memory that is reserved for them. */
  leaveRoomFor(openConnections: number): void {
    const missingBytes = Math.max(0, CONNECTION_BYTES * openConnections - this.#reservedConnectionBytes);
    this.#reservedConnectionBytes += missingBytes;
    this.take(missingBytes);
  }

  /** A negative number gives memory back. */
  take(bytes: number): void {
    this.#bytesLeft -= bytes;
    if (this.#bytesLeft < 0) this.isUsedUp = true;
  }
}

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
