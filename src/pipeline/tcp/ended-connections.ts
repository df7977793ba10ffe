import type { FlowEntry } from './flow-entry.ts';

/** Deleted connections that may stay in the queue, and so in memory, before it is compacted. */
const MAX_DELETED = 1024;

/**
 * Ended connections that are remembered, in the order of their ends. (A Set would do, but asking for its first element walks over all that
 * were deleted before: a tenth of `npm run bench -- --only many`.)
 */
export class EndedConnections {
  #queue: FlowEntry[] = [];
  #from = 0;
  /** How many there are. */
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

  /** The one that ended first; null where there is none. */
  get oldest(): FlowEntry | null {
    while (this.#queue[this.#from]?.isRemembered === false) this.#from++;
    return this.#queue[this.#from] ?? null;
  }
}
