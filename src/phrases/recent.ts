import { MAX_REMEMBERED_BYTES } from '../limits.ts';

const ENTRY_BYTES = 150;

/** What earlier exchanges said. Of two generations the older is forgotten when the newer is full. */
export class Recent<Value, Key extends string | number = string> {
  #newer = new Map<Key, Value>();
  #older = new Map<Key, Value>();
  #bytes = 0;
  readonly #maxBytes: number;

  /** Only the states of a large cluster's topics need the whole limit. */
  constructor(share = 1 / 4) {
    this.#maxBytes = share * MAX_REMEMBERED_BYTES;
  }

  get(key: Key): Value | undefined {
    return this.#newer.get(key) ?? this.#older.get(key);
  }

  /** `bytes` is the size of a value that can be large. */
  set(key: Key, value: Value, bytes = 0): void {
    if (this.#bytes > this.#maxBytes / 2) [this.#older, this.#newer, this.#bytes] = [this.#newer, new Map(), 0];
    this.#bytes += this.#newer.has(key) ? bytes : ENTRY_BYTES + (typeof key === 'string' ? key.length : 0) + bytes;
    this.#newer.set(key, value);
  }
}
