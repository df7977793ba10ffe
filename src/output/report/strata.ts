import { maxBy } from '../../base/collections.ts';
import { latencyMillis } from '../../contract/exchange-members.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { firstErrorCode } from '../../protocol/decode/first-error.ts';
import { apiNames, DESCRIBE_CONFIGS } from '../../protocol/schema/api-keys.ts';
import { errorNames } from '../../protocol/schema/error-codes.ts';

/** A sampling group: the exchanges with the same API, the same outcome, and the same order of magnitude of latency. */
interface Stratum<Item> {
  readonly priority: number;
  seen: number;
  /** An item stays while its rank, which is from 0 to 1, is below this. */
  share: number;
  kept: { readonly rank: number; readonly item: Item }[];
}

/**
 * The inverse of the golden ratio. The fractional parts of its multiples are evenly spread and not periodic, so ranks can't align with a
 * client's polling.
 */
const RANK_STEP = (Math.sqrt(5) - 1) / 2;
/** DescribeConfigs is the main job, so its strata may be this many times as large as the others. */
const DESCRIBE_CONFIGS_PRIORITY = 8;

/** A stratified sample of exchanges. It keeps an `Item` for each, and shrinks by halving its largest stratum evenly over time. */
export class Strata<Item> {
  size = 0;
  readonly #strata = new Map<number, Stratum<Item>>();
  readonly #onDropped: (item: Item) => void;

  constructor(onDropped: (item: Item) => void = () => {}) {
    this.#onDropped = onDropped;
  }

  /** Calls `itemOf` only if the exchange is sampled. */
  offer(decoded: DecodedExchange, itemOf: (decoded: DecodedExchange) => Item): void {
    const stratum = this.#stratumOf(decoded);
    const rank = (stratum.seen++ * RANK_STEP) % 1;
    if (rank >= stratum.share) return;
    stratum.kept.push({ rank, item: itemOf(decoded) });
    this.size++;
  }

  items(): Item[] {
    return [...this.#strata.values()].flatMap(({ kept }) => kept.map(({ item }) => item));
  }

  shrinkTo(size: number): void {
    while (this.size > size) this.#halveLargest(({ kept, priority }) => kept.length / priority);
  }

  /** Halves the stratum whose items weigh the most. */
  halveHeaviest(weightOf: (item: Item) => number): void {
    this.#halveLargest(({ kept }) => kept.reduce((sum, { item }) => sum + weightOf(item), 0));
  }

  #halveLargest(sizeOf: (stratum: Stratum<Item>) => number): void {
    const sizes = Array.from(this.#strata.values(), (stratum) => ({ stratum, size: sizeOf(stratum) }));
    const { stratum } = maxBy(sizes, ({ size }) => size);
    stratum.share = stratum.kept.length > 1 ? stratum.share / 2 : 0;
    for (const { rank, item } of stratum.kept) {
      if (rank < stratum.share) continue;
      this.size--;
      this.#onDropped(item);
    }
    stratum.kept = stratum.kept.filter(({ rank }) => rank < stratum.share);
  }

  #stratumOf({ exchange, response, reason }: DecodedExchange): Stratum<Item> {
    const code = (response && firstErrorCode(response)) ?? 0;
    // Unknown APIs and error codes share a stratum, which bounds the number of strata. Error codes begin at -1.
    const api = apiNames.has(exchange.apiKey) ? exchange.apiKey + 1 : 0;
    const outcome = reason === null && errorNames.has(code) ? code + 2 : 0;
    const magnitude = Math.min(9, Math.floor(Math.log10(Math.max(1, latencyMillis(exchange) ?? 0))));
    const key = (api * 1000 + outcome) * 10 + magnitude;
    let stratum = this.#strata.get(key);
    if (stratum === undefined) {
      stratum = { priority: exchange.apiKey === DESCRIBE_CONFIGS ? DESCRIBE_CONFIGS_PRIORITY : 1, seen: 0, share: 1, kept: [] };
      this.#strata.set(key, stratum);
    }
    return stratum;
  }
}
