import { scaledToHeap } from '../../../base/platform/heap.ts';
import { MAX_REMEMBERED_BYTES, MAX_RETRIED_BATCHES } from '../../../limits.ts';

/** The estimated memory of an entry, without the characters of its key. */
const ENTRY_BYTES = 150;

/** A bounded map in two generations, which evicts the keys that weren't set recently. Evictions are not reported. */
export class Recent<Key, Value> {
  #young = new Map<Key, Value>();
  #old = new Map<Key, Value>();
  #youngSize = 0;
  readonly #generationSize: number;
  readonly #sizeOf: (key: Key) => number;

  /** By default the size is the number of entries. That suffices for retries, which follow within seconds. */
  constructor(generationSize = scaledToHeap(MAX_RETRIED_BATCHES), sizeOf: (key: Key) => number = () => 1) {
    this.#generationSize = generationSize;
    this.#sizeOf = sizeOf;
  }

  /** A map whose size is in bytes. `share` is its fraction of {@link MAX_REMEMBERED_BYTES}. */
  static ofBytes<Value>(share = 1 / 4): Recent<string, Value> {
    return new Recent((share * scaledToHeap(MAX_REMEMBERED_BYTES)) / 2, (key) => ENTRY_BYTES + key.length);
  }

  get isEmpty(): boolean {
    return this.#young.size + this.#old.size === 0;
  }

  get(key: Key): Value | undefined {
    return this.#young.get(key) ?? this.#old.get(key);
  }

  /** `valueSize` is needed only for values that can be large. */
  set(key: Key, value: Value, valueSize = 0): void {
    if (this.#youngSize >= this.#generationSize) {
      this.#old = this.#young;
      this.#young = new Map();
      this.#youngSize = 0;
    }
    const entries = this.#young.size;
    this.#young.set(key, value);
    this.#youngSize += valueSize + (this.#young.size > entries ? this.#sizeOf(key) : 0);
  }

  delete(key: Key): void {
    if (this.#young.delete(key)) this.#youngSize -= this.#sizeOf(key);
    this.#old.delete(key);
  }
}
