import type { ExchangeFilter } from '../dissection/interfaces.ts';
import type { DecodedExchange } from '../pipeline/kafka/decoded-exchange.ts';
import { Filter } from './filter.ts';

/**
 * Applies a filter to the rows of config changes. The resource and config options select what is compared. The other options only decide
 * which rows are printed, since the old value of a write may come from any client, server or earlier time. With `--client-id script`, the
 * row of that script's write still takes its old value from a response to a monitoring tool.
 */
export class ChangeFilter {
  /**
   * The filter that the dissection applies to exchanges, before their configs are compared. Its `window` only ends the reading and limits
   * the totals and diagnostics. Its `admitsConnection` only chooses between an exchange and a proxy's copy of it.
   */
  readonly exchanges: ExchangeFilter;
  /** The resource and config options alone. */
  readonly content: Filter;
  readonly #others: Filter | null;
  readonly #asksForAuthor: boolean;

  constructor(filter: Filter) {
    const { resource, topic, group, key, nonDefault, client, clientId, principal } = filter.options;
    this.content = new Filter({ resource, topic, group, key, nonDefault });
    this.#others = filter.withoutResourceAndConfigOptions();
    this.#asksForAuthor = (client ?? clientId ?? principal) !== undefined;
    this.exchanges = {
      window: filter.window,
      apply: (decoded) => this.content.apply(decoded),
      applyToWrite: (decoded) => filter.applyToWrite(decoded),
      admitsConnection: (connection) => filter.admitsConnection(connection),
    };
  }

  /**
   * Whether to print rows for changes that are seen only in this response, without a captured write. Their author is unknown, so
   * `--client`, `--client-id` and `--principal` reject them.
   */
  admitsResponse(decoded: DecodedExchange): boolean {
    return !this.#asksForAuthor && (this.#others === null || this.#others.apply(decoded) !== null);
  }
}
