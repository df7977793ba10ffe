import { MAX_STORE_TEXT } from '../../limits.ts';

/** Counts what the model dropped at its limits, by a plural noun for it. */
export class Limits {
  readonly dropped = new Map<string, number>();

  drop(what: string, count = 1): void {
    this.dropped.set(what, (this.dropped.get(what) ?? 0) + count);
  }
}

/** A map that evicts its oldest entries beyond a number of entries or {@link MAX_STORE_TEXT}, and reports that. */
export class BoundedMap<Key, Value> extends Map<Key, Value> {
  readonly #evicted: () => void;
  readonly #maxEntries: number;
  readonly #textOf: (value: Value) => number;
  #text = 0;
  /** Kept between evictions: a new iterator would walk over all deleted entries each time. */
  #oldest: Iterator<Key> | null = null;

  /** `textOf` counts the characters from the capture that a value holds besides its key; it must not change while the value is kept. */
  constructor(limits: Limits, what: string, maxEntries: number, textOf: (value: Value) => number = () => 0) {
    super();
    this.#evicted = () => limits.drop(what);
    this.#maxEntries = maxEntries;
    this.#textOf = textOf;
  }

  /** The value of a key, which `create` makes if there is none. */
  ensure(key: Key, create: (key: Key) => Value): Value {
    let value = this.get(key);
    if (value === undefined) {
      value = create(key);
      this.set(key, value);
    }
    return value;
  }

  override set(key: Key, value: Value): this {
    this.#text += this.#textIn(key, value) - this.#textIn(key, this.get(key));
    super.set(key, value);
    while (this.size > this.#maxEntries || (this.#text > MAX_STORE_TEXT && this.size > 1)) {
      this.#oldest ??= this.keys();
      this.delete(this.#oldest.next().value);
      this.#evicted();
    }
    return this;
  }

  override delete(key: Key): boolean {
    this.#text -= this.#textIn(key, this.get(key));
    return super.delete(key);
  }

  #textIn(key: Key, value: Value | undefined): number {
    return value === undefined ? 0 : this.#textOf(value) + (typeof key === 'string' ? key.length : 0);
  }
}

/** A list with the bounds of a {@link BoundedMap}. */
export class BoundedList<Item> extends BoundedMap<number, Item> {
  #pushed = 0;

  push(item: Item): void {
    this.set(this.#pushed++, item);
  }

  all(): Item[] {
    return [...this.values()];
  }
}

/** Characters in all. */
export function textLength(...texts: readonly (string | null | undefined)[]): number {
  return texts.reduce((sum, text) => sum + (text?.length ?? 0), 0);
}
