import { MAX_RETRIED_BATCHES } from '../../../limits.ts';

/**
 * A bounded map in two generations, which evicts the keys that weren't set recently. Retries follow within seconds, so an eviction loses
 * nothing and is not reported.
 */
export class Recent<Key, Value> {
  #young = new Map<Key, Value>();
  #old = new Map<Key, Value>();

  get isEmpty(): boolean {
    return this.#young.size + this.#old.size === 0;
  }

  get(key: Key): Value | undefined {
    return this.#young.get(key) ?? this.#old.get(key);
  }

  set(key: Key, value: Value): void {
    if (this.#young.size >= MAX_RETRIED_BATCHES) {
      this.#old = this.#young;
      this.#young = new Map();
    }
    this.#young.set(key, value);
  }

  delete(key: Key): void {
    this.#young.delete(key);
    this.#old.delete(key);
  }
}
