import { scaledToHeap } from '../../base/platform/heap.ts';
import { MAX_COMPARED_RESPONSES } from '../../limits.ts';

/**
 * Two maps that hold the latest additions, up to {@link MAX_COMPARED_RESPONSES}, or fewer in a small heap.
 * The older is dropped when the newer one is full, which is faster than deleting the oldest entry at each addition.
 */
export class Generations<Key, Value> {
  newer = new Map<Key, Value>();
  older = new Map<Key, Value>();
  readonly #maxCount = scaledToHeap(MAX_COMPARED_RESPONSES) / 2;
  #newerCount = 0;

  /** Call it before each addition to {@link newer}. */
  makeRoom(): void {
    if (++this.#newerCount <= this.#maxCount) return;

    this.older = this.newer;
    this.newer = new Map();
    this.#newerCount = 1;
  }
}
