import { MAX_REMEMBERED_BYTES } from '../limits.ts';

const ENTRY_BYTES = 150;

/** A map of limited size, for facts from earlier exchanges. It has two generations, and evicts the older one when the newer one is full. */
export class Recent<Value, Key extends string | number = string> {
  #newer = new Map<Key, Value>();
  #older = new Map<Key, Value>();
  #bytes = 0;
  readonly #maxBytes: number;

  /** `share` is this map's fraction of the memory limit. Only the topic states of a large cluster need the whole limit. */
  constructor(share = 1 / 4) {
    this.#maxBytes = share * MAX_REMEMBERED_BYTES;
  }

  get(key: Key): Value | undefined {
    return this.#newer.get(key) ?? this.#older.get(key);
  }

  /** `bytes` is the estimated size of the value. It is needed only for values that can be large. */
  set(key: Key, value: Value, bytes = 0): void {
    if (this.#bytes > this.#maxBytes / 2) {
      this.#older = this.#newer;
      this.#newer = new Map();
      this.#bytes = 0;
    }
    this.#bytes += this.#newer.has(key) ? bytes : ENTRY_BYTES + (typeof key === 'string' ? key.length : 0) + bytes;
    this.#newer.set(key, value);
  }
}
