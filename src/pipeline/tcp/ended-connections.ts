import type { FlowEntry } from './flow-entry.ts';

/** Deleted connections that may stay in the queue, and so in memory, before it is compacted. */
const MAX_DELETED = 1024;

/**
 * A queue of the ended connections that are still remembered, in the order in which they ended. A Set is too slow for this: getting its
 * first element walks over all deleted ones, which takes a tenth of `npm run bench -- --only many`.
 */
export class EndedConnections {
  #queue: FlowEntry[] = [];
  #from = 0;
  /** The number of connections, without deleted ones. */
  size = 0;

  add(entry: FlowEntry): void {
    if (entry.isRemembered) return;
    entry.isRemembered = true;
    this.#queue.push(entry);
    this.size++;
  }

  delete(entry: FlowEntry): void {
    if (!entry.isRemembered) return;
    entry.isRemembered = false;
    this.size--;
    if (this.#queue.length - this.size <= MAX_DELETED) return;
    this.#queue = this.#queue.filter(({ isRemembered }) => isRemembered);
    this.#from = 0;
  }

  /** The connection that ended first; null if the queue is empty. */
  get oldest(): FlowEntry | null {
    while (this.#queue[this.#from]?.isRemembered === false) this.#from++;
    return this.#queue[this.#from] ?? null;
  }
}
