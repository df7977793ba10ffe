/** Stores equal lists once, so that many frames can refer to one by its index. The items must be JSON values. */
export class DistinctLists<Item> {
  readonly #indexes = new Map<string, number>();

  /** Returns the index of the list in {@link all}. */
  add(list: readonly Item[]): number {
    return this.#indexes.getOrInsert(JSON.stringify(list), this.#indexes.size);
  }

  all(): Item[][] {
    return Array.from(this.#indexes.keys(), (json) => JSON.parse(json) as Item[]);
  }
}
