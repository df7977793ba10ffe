import { scaledToHeap } from '../../base/platform/heap.ts';
import { MAX_COMPARED_RESPONSES } from '../../limits.ts';

/**
 * A cache of the latest entries, up to {@link MAX_COMPARED_RESPONSES}, or fewer in a small heap. Each of its two maps holds up to half.
 * When the newer map is full, it replaces the older map, which is faster than deleting the oldest entry at each addition.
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
