/** Shared by all empty maps, and never written. */
const NO_ENTRIES: unknown[] = [];

/**
 * A map for a few dozen keys at most, in the order of their insertion. It takes half the memory of a Map, which matters because `summary`
 * keeps several for each client.
 */
export class SmallMap<Key, Value> {
  /** Alternating keys and values. The array is copied to grow, since `push` would reserve 16 more slots. */
  #entries = NO_ENTRIES;

  has(key: Key): boolean {
    return this.#indexOf(key) >= 0;
  }

  get(key: Key): Value | undefined {
    const at = this.#indexOf(key);
    return at < 0 ? undefined : (this.#entries[at + 1] as Value);
  }

  set(key: Key, value: Value): void {
    const at = this.#indexOf(key);
    if (at < 0) this.#entries = this.#entries.toSpliced(this.#entries.length, 0, key, value);
    else this.#entries[at + 1] = value;
  }

  keys(): Key[] {
    return this.#entries.filter((_, at) => at % 2 === 0) as Key[];
  }

  values(): Value[] {
    return this.#entries.filter((_, at) => at % 2 === 1) as Value[];
  }

  *[Symbol.iterator](): Generator<[Key, Value]> {
    for (let at = 0; at < this.#entries.length; at += 2) yield [this.#entries[at] as Key, this.#entries[at + 1] as Value];
  }

  #indexOf(key: Key): number {
    for (let at = 0; at < this.#entries.length; at += 2) if (this.#entries[at] === key) return at;
    return -1;
  }
}
