/** Kafka's API keys are all below this. */
const TABLE_SIZE = 128;

/**
 * A fixed set of API keys. Dozens of these are tested for each exchange, so `has` reads a table, which V8 inlines, instead of hashing
 * (`npm run bench -- --only summary`).
 */
class ApiSet extends Set<number> {
  readonly #table = new Uint8Array(TABLE_SIZE);

  constructor(keys: Iterable<number>) {
    super(keys);
    for (const key of this) this.#table[key] = 1;
  }

  override has(key: number): boolean {
    return key >= 0 && key < TABLE_SIZE ? this.#table[key] === 1 : super.has(key);
  }
}

export function apiSet(keys: Iterable<number>): ReadonlySet<number> {
  return new ApiSet(keys);
}
