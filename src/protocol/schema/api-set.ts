/** Kafka's API keys are all below this. */
const TABLE_SIZE = 128;

/**
 * A set of API keys, to which keys are only added. Dozens of these are tested for each exchange, so `has` reads a table, which V8 inlines, instead of hashing
 * (`npm run bench -- --only chatty`).
 */
export class ApiSet extends Set<number> {
  readonly #table = new Uint8Array(TABLE_SIZE);

  constructor(keys: Iterable<number> = []) {
    super();
    for (const key of keys) this.add(key);
  }

  override add(key: number): this {
    if (this.has(key)) return this;
    this.#table[key] = 1;
    return super.add(key);
  }

  override has(key: number): boolean {
    return key >= 0 && key < TABLE_SIZE ? this.#table[key] === 1 : super.has(key);
  }
}

export function apiSet(keys: Iterable<number>): ReadonlySet<number> {
  return new ApiSet(keys);
}
