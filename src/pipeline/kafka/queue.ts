/** The part of an array's interface that pairing needs. */
export interface ReadonlyList<Item> extends Iterable<Item> {
  readonly length: number;
  slice(start: number, end?: number): Item[];
  findIndex(test: (item: Item) => boolean): number;
}

/**
 * A list, oldest first, from which the oldest and the newest item are removed in constant time. `splice` and `shift` move all elements of a
 * large array, which is too slow for a client that gives all its requests one correlation id.
 */
export class Queue<Item> implements ReadonlyList<Item> {
  /** The elements before `#start` are empty. */
  #items: (Item | null)[];
  #start = 0;

  constructor(first: Item) {
    this.#items = [first];
  }

  get length(): number {
    return this.#items.length - this.#start;
  }

  get oldest(): Item | null {
    return this.#items[this.#start] ?? null;
  }

  get newest(): Item | null {
    return this.#items.at(-1) ?? null;
  }

  add(item: Item): void {
    this.#items.push(item);
  }

  remove(item: Item): void {
    const items = this.#items;
    if (item === this.newest) items.pop();
    else {
      items.copyWithin(this.#start + 1, this.#start, items.indexOf(item, this.#start));
      items[this.#start++] = null;
    }
    if (this.#start <= this.length) return;
    this.#items = items.slice(this.#start);
    this.#start = 0;
  }

  slice(start: number, end = this.length): Item[] {
    return this.#items.slice(this.#start + start, this.#start + end) as Item[];
  }

  findIndex(test: (item: Item) => boolean): number {
    for (let at = this.#start; at < this.#items.length; at++) if (test(this.#items[at] as Item)) return at - this.#start;
    return -1;
  }

  [Symbol.iterator](): Iterator<Item> {
    return this.slice(0).values();
  }
}
