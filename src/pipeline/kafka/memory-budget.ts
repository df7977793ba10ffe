import { SpareBuffers } from './spare-buffers.ts';

/** Smaller changes of an owner's memory aren't worth counting one by one. */
export const COUNTED_BYTES = 2048;

/** Keeps bytes, or what takes as much memory, for later. */
export interface BufferOwner {
  /** Memory that it takes. */
  readonly keptBytes: number;
  /** Frees all that it can, and reports what is lost. Doesn't call {@link MemoryBudget.update}. */
  evict(): void;
}

/** Keeps the memory of all owners within a limit: beyond it those idle for longest are evicted, except the current one. */
export class MemoryBudget {
  /** Where owners take memory from, and give it back. */
  readonly spare = new SpareBuffers();
  readonly #limit: number;
  /** What each takes, the one silent for longest first. */
  readonly #taken = new Map<BufferOwner, number>();
  #bytes = 0;
  /** The latest to take more than half of the limit. It isn't counted, or one large response would evict its own request. */
  #large: BufferOwner | null = null;

  constructor(limit: number) {
    this.#limit = limit;
  }

  /** An owner's bytes became more or fewer. */
  update(owner: BufferOwner): void {
    if (owner.keptBytes > this.#limit / 2) this.#large = owner;
    else if (this.#large === owner) this.#large = null;
    this.#count(owner);
    const room = this.#limit + (this.#large === null ? 0 : (this.#taken.get(this.#large) ?? 0));
    if (this.#bytes <= room) return;
    for (const oldest of this.#taken.keys()) {
      if (this.#bytes <= room || oldest === owner) return;
      if (oldest === this.#large) continue;
      oldest.evict();
      this.#count(oldest);
    }
  }

  #count(owner: BufferOwner): void {
    this.#bytes += owner.keptBytes - (this.#taken.get(owner) ?? 0);
    this.#taken.delete(owner);
    if (owner.keptBytes > 0) this.#taken.set(owner, owner.keptBytes);
  }
}
