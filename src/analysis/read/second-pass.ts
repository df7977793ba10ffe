import type { Call } from '../../pipeline/kafka/exchange.ts';
import type { CountingStores } from '../model/counts.ts';
import type { Model } from '../model/model.ts';
import type { Scope } from '../scope/scope.ts';
import type { ConnectionState } from './connection-state.ts';
import type { Handler, ReadExchange } from './handler.ts';
import { Hooks } from './hooks.ts';
import { RequestCounter } from './request-counter.ts';

/** The handlers of each of a scope's filtered counts. */
export type CountHandlers = { readonly [Name in keyof Scope['filteredCounts']]?: readonly Handler[] };

/**
 * The first pass builds the model from all exchanges. Its sums can't be filtered afterwards, so with a filter, this pass counts each
 * exchange again, in `scope.filteredCounts`.
 */
export class SecondPass {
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

    // The counter is needed even without handlers, because it also records the matching clients and servers in `scope.matches`.
    // The full `scope.filter` searches every exchange for resource names, which is slow. So it is used only for a command that shows
    // request counts, that is, one with `handlers.requests`.
    const filterWithoutResources = scope.exchangeFilter;
    const filter = handlers.requests ? scope.filter : filterWithoutResources;
    this.#requestCounter = filter && new RequestCounter(scope, filter, handlers.requests ?? []);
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

function countingHooks(handlers: readonly Handler[] | undefined, model: Model, counts: CountingStores): Hooks | null {
  // For counts that the filter doesn't affect, the scope uses the model's own stores.
  const isCountedInFirstPass = counts === model;
  if (handlers === undefined || isCountedInFirstPass) return null;
  return new Hooks(handlers, model, counts);
}
