// One budget serves all that grows with a capture: the connections, their TCP analysis, and the stores of the model. Their limits together
// allow for several gigabytes, but a real capture reaches only a few of them. Lowering every limit to fit a small heap would waste most of
// it. Instead, they add up their estimated memory, and stop growing when the heap has no more room. The estimates include what queries
// derive from an entry. They don't depend on the garbage collector, so results are repeatable.

import { spareHeapBytes } from './heap.ts';

/** The part of the heap that goes to whoever needs it first. The rest is for reserves (`HeapAccount`), allowances and a trace. */
const COMMON_SHARE = 0.55;
/**
 * Once the budget is used up, each store of the model may still grow by this share of the budget, its "allowance". So a store that is still
 * empty has room for an incident late in the capture.
 */
const ALLOWANCE_SHARE = 1 / 128;

export class HeapBudget {
  readonly heapBytes: number;
  readonly allowanceBytes: number;
  /** The budget has run out at some time. This stays true even if memory is given back later. */
  isUsedUp = false;
  #bytesLeft: number;

  constructor(heapBytes = spareHeapBytes()) {
    this.heapBytes = heapBytes;
    this.#bytesLeft = COMMON_SHARE * heapBytes;
    this.allowanceBytes = ALLOWANCE_SHARE * this.#bytesLeft;
  }

  /** It stays 0 once the budget is used up, because what a full store frees is needed for its next entries. */
  get bytesLeft(): number {
    return this.isUsedUp ? 0 : this.#bytesLeft;
  }

  /** A negative number gives memory back. */
  take(bytes: number): void {
    this.#bytesLeft -= bytes;
    if (this.#bytesLeft < 0) this.isUsedUp = true;
  }
}

/** Parts of the heap: the one that an account has even if others use the budget up, and the most that it may have. */
export interface HeapShares {
  readonly reserved: number;
  readonly most: number;
}

/** The memory for one purpose, such as the connections: a reserve of its own, and what it has taken from the budget at its peak. */
export class HeapAccount {
  readonly #budget: HeapBudget;
  readonly #maxBytes: number;
  #bytes: number;

  constructor(budget: HeapBudget, { reserved, most }: HeapShares) {
    this.#budget = budget;
    this.#maxBytes = most * budget.heapBytes;
    this.#bytes = reserved * budget.heapBytes;
  }

  /** Takes from the budget what `usedBytes` need beyond the account. Returns how many bytes may be in use. */
  claim(usedBytes: number): number {
    const missingBytes = Math.max(0, usedBytes - this.#bytes);
    this.#budget.take(missingBytes);
    this.#bytes += missingBytes;

    return Math.min(this.#maxBytes, this.#bytes + this.#budget.bytesLeft);
  }
}
