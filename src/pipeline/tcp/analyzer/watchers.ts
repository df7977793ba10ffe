import type { Tap } from './tap.ts';

/** A loss recovery that collects evidence from other connections. Each method returns true once further calls can add no evidence. */
export interface Watcher {
  /** The path delivered a segment in the recovery's direction. `bytes` is 0 if its size is unknown. */
  pathDelivered(bytes: number): boolean;
  /** The receiver's host sent a packet, on any connection. */
  receiverHeard(tap: Tap): boolean;
}

/** With more watchers, the oldest gets no further evidence. This bounds the work for each segment. */
const MAX_WATCHERS = 64;

/** The recoveries that wait for evidence from other connections. */
export class Watchers {
  #waiting: Set<Watcher> | null = null;

  get isEmpty(): boolean {
    return this.#waiting === null;
  }

  add(watcher: Watcher): void {
    this.#waiting ??= new Set();
    this.#waiting.add(watcher);
    if (this.#waiting.size > MAX_WATCHERS) this.delete(this.#waiting.values().next().value as Watcher);
  }

  delete(watcher: Watcher): void {
    this.#waiting?.delete(watcher);
    if (this.#waiting?.size === 0) this.#waiting = null;
  }

  pathDelivered(bytes: number): void {
    for (const watcher of this.#waiting ?? []) if (watcher.pathDelivered(bytes)) this.delete(watcher);
  }

  receiverHeard(tap: Tap): void {
    for (const watcher of this.#waiting ?? []) if (watcher.receiverHeard(tap)) this.delete(watcher);
  }
}
