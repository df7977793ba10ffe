import { MAX_RETRIED_BATCHES } from '../../../limits.ts';

/** Forgets what wasn't set for long, in two generations. Retries follow within seconds, so that is no loss to report. */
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
    if (this.#young.size >= MAX_RETRIED_BATCHES) [this.#old, this.#young] = [this.#young, new Map()];
    this.#young.set(key, value);
  }

  delete(key: Key): void {
    this.#young.delete(key);
    this.#old.delete(key);
  }
}
