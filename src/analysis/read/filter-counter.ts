import type { Call } from '../../pipeline/kafka/exchange.ts';
import type { CountingStores } from '../model/counts.ts';
import type { Model } from '../model/model.ts';
import type { Scope } from '../scope/scope.ts';
import type { ConnectionState } from './connection-state.ts';
import type { Handler, ReadExchange } from './handler.ts';
import { Hooks } from './hooks.ts';
import { RequestCounter } from './request-counter.ts';

/** The handlers for each kind of count that a command shows: `requests`, `volumes` and `offsets`. */
export type CountHandlers = { readonly [Name in keyof Scope['filteredCounts']]?: readonly Handler[] };

/**
 * The model is built from all exchanges. Its sums can't be filtered afterwards, so with a filter, this class counts each matching
 * exchange again, in `scope.filteredCounts`.
 */
export class FilterCounter {
  readonly #scope: Scope;
  // Each of these is null if it has nothing to count.
  readonly #offsetHooks: Hooks | null;
  readonly #volumeHooks: Hooks | null;
  readonly #requestCounter: RequestCounter | null;

  constructor(scope: Scope, handlers: CountHandlers) {
    const { model, filteredCounts } = scope;
    this.#scope = scope;
    this.#offsetHooks = countingHooks(handlers.offsets, model, filteredCounts.offsets);
    this.#volumeHooks = countingHooks(handlers.volumes, model, filteredCounts.volumes);
    this.#requestCounter = requestCounterFor(scope, handlers.requests);
  }

  /** Offsets are a state, so they come from all exchanges up to `--until`, whether these match the filter or not. */
  readOffsets(exchange: ReadExchange): void {
    if (this.#offsetHooks !== null && this.#scope.isBeforeWindowEnd(exchange.request.sentAt)) this.#offsetHooks.exchange(exchange);
  }

  countMatchingCall(call: Call, connectionState: ConnectionState): void {
    this.#requestCounter?.countCall(call, connectionState);
  }

  countMatchingExchange(exchange: ReadExchange): void {
    this.#volumeHooks?.exchange(exchange);
    this.#requestCounter?.countExchange(exchange);
  }
}

function requestCounterFor(scope: Scope, handlers: readonly Handler[] | undefined): RequestCounter | null {
  const { filter, exchangeFilter } = scope;
  if (handlers !== undefined) return filter === null ? null : new RequestCounter(scope, filter, handlers);

  // The command shows no request counts, but a counter must still record the matching clients and servers in `scope.matches`.
  // `exchangeFilter` is faster for that, because it doesn't search each exchange for resource names.
  return exchangeFilter === null ? null : new RequestCounter(scope, exchangeFilter, []);
}

function countingHooks(handlers: readonly Handler[] | undefined, model: Model, counts: CountingStores): Hooks | null {
  // For counts that the filter doesn't affect, the scope uses the model's own stores.
  const isCountedInModel = counts === model;
  if (handlers === undefined || isCountedInModel) return null;
  return new Hooks(handlers, model, counts);
}
