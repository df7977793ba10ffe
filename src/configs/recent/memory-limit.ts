import { scaledToHeap } from '../../base/platform/heap.ts';

/** Estimated memory of one remembered entry, not counting its strings. */
const ENTRY_BYTES = 200;

/** The memory that the terminal view may use to remember earlier exchanges. */
export class MemoryLimit {
  #bytesLeft: number;

  /** With a small heap, the limit is lower than `bytes`. */
  constructor(bytes: number) {
    this.#bytesLeft = scaledToHeap(bytes);
  }

  get isReached(): boolean {
    return this.#bytesLeft < 0;
  }

  /** Counts an entry with this text. Returns false if there is no room for it. */
  reserve(text: string, moreBytes = 0): boolean {
    this.#bytesLeft -= ENTRY_BYTES + 2 * text.length + moreBytes;
    return !this.isReached;
  }
}
