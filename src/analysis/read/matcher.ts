import type { Filter } from '../../filters/filter.ts';
import { namedResources } from '../../filters/named-resources.ts';
import type { Call, Exchange } from '../../pipeline/kafka/exchange.ts';
import { GROUP, TOPIC } from '../../protocol/schema/enums.ts';
import { SIZE_PREFIX_BYTES } from '../model/requests.ts';
import type { Scope } from '../scope/scope.ts';
import type { ConnectionState } from './connection-state.ts';
import type { Handler, ReadExchange } from './handler.ts';
import { Hooks } from './hooks.ts';

/** The handlers of each of a scope's filtered counts. */
export type CountHandlers = { readonly [Name in keyof Scope['filteredCounts']]?: readonly Handler[] };

/** The value for the maps that serve as sets. */
const present = () => true as const;

/**
 * Records in a scope which exchanges match its filter. Sums can't be filtered afterwards, so it also counts those exchanges a second time,
 * in the scope's filtered counts.
 *
 * A scope has the user's filter in two forms: `scope.filter` is all of it, and `scope.exchangeFilter` lacks the options for resources and
 * configs. Each request is seen twice: first as a call, which has only the headers, and then as a decoded exchange.
 */
export class Matcher {
  readonly #scope: Scope;
  /** Searching every exchange for resource names is slow, so the full filter is used only if requests are counted. */
  readonly #filter: Filter | null;
  readonly #requestHooks: Hooks;
  readonly #volumeHooks: Hooks;
  readonly #offsetHooks: Hooks;

  constructor(scope: Scope, handlers: CountHandlers) {
    const { model, filteredCounts } = scope;
    const hooksOf = (name: keyof CountHandlers) => {
      const counts = filteredCounts[name];
      // Counts that the filter doesn't affect are the model's own, and must not be written twice.
      if (counts === model) return new Hooks([], model);
      return new Hooks(handlers[name] ?? [], model, counts);
    };

    this.#scope = scope;
    this.#filter = handlers.requests ? scope.filter : scope.exchangeFilter;
    this.#requestHooks = hooksOf('requests');
    this.#volumeHooks = hooksOf('volumes');
    this.#offsetHooks = hooksOf('offsets');
  }

  /**
   * Returns whether the filter admits a call, and marks the packet of an unanswered one as matching. That can't be left to {@link
   * markExchangeIfMatching}, because a request of an API without a schema is never reported as an exchange.
   */
  markCallIfMatching(call: Call): boolean {
    const { exchangeFilter, matches, start } = this.#scope;
    if (exchangeFilter === null || !exchangeFilter.admitsCall(call, start)) return false;
    // Only packets that the model refers to need a mark, and the model refers to the packet of a call only if there is no response.
    if (call.response === null && exchangeFilter.admitsUnanswered) matches.packets.add(call.first);
    return true;
  }

  /** Call this after the model's handlers, which may have added to the connection's state. */
  countCall(call: Call, connectionState: ConnectionState): void {
    // If the headers alone don't decide the filter, `countExchange` counts the request instead.
    if (this.#filter?.isHeadOnly) this.#countRequest(call, connectionState);
  }

  /**
   * Returns whether the filter matches an exchange, and if so marks its packets as matching. Call this before the model reads the exchange,
   * because a store of the model that has reached its limit uses the marks to decide what to keep.
   */
  markExchangeIfMatching({ decoded }: ReadExchange): boolean {
    const { exchangeFilter, matches } = this.#scope;
    if (exchangeFilter === null) return true;
    if (exchangeFilter.apply(decoded) === null) return false;

    const { request, response } = decoded.exchange;
    matches.packets.add(request.first);
    if (response !== null) matches.packets.add(response.first).add(response.last ?? response.first);
    return true;
  }

  /** Call this after the model has read the exchange. */
  countExchange(exchange: ReadExchange, isMatch: boolean): void {
    const { decoded, request, connectionState } = exchange;
    const filter = this.#filter;

    // Offsets are a state, so they come from all exchanges up to `--until`, whether they match or not.
    const countsOffsets = this.#offsetHooks.byApi.size > 0;
    if (countsOffsets && this.#scope.isBeforeWindowEnd(request.sentAt)) this.#offsetHooks.exchange(exchange);

    // Records and bytes come from the exchanges that `scope.exchangeFilter` matches.
    if (!isMatch || filter === null) return;
    this.#volumeHooks.exchange(exchange);

    // Requests and errors must match the options for resources and configs too.
    const matchesWholeFilter = filter === this.#scope.exchangeFilter || filter.apply(decoded) !== null;
    if (!matchesWholeFilter) return;
    if (!filter.isHeadOnly) this.#countRequest(callOf(decoded.exchange), connectionState);
    this.#requestHooks.exchange(exchange);

    // `namingPackets` marks the exchanges, other than Produce and Fetch, that name one of the selected resources or config keys.
    const selectsResources = filter.hasResourceOrConfigOptions;
    const isProduceOrFetch = exchange.requestOutline !== null;
    if (selectsResources && !isProduceOrFetch) {
      const { namingPackets } = this.#scope.matches;
      namingPackets.add(request.sentAt);
      if (decoded.exchange.response !== null) namingPackets.add(decoded.exchange.response.first);
    }
    if (!filter.isTimeOnly) this.#recordResources(exchange);
  }

  /**
   * Runs the `requestStarted` hooks together with the `requestFinished` hooks, because whether a request matches is known only once its
   * response has arrived.
   */
  #countRequest(call: Call, connectionState: ConnectionState): void {
    const { apiKey, clientId, first, connection } = call;
    const { model, filteredCounts } = this.#scope;
    const { clients, servers, duplicateConnections } = this.#scope.matches;
    for (const hook of this.#requestHooks.requestStarted) hook(apiKey, clientId, first, connectionState, model, filteredCounts.requests);
    for (const hook of this.#requestHooks.requestFinished) hook(call, connectionState, model, filteredCounts.requests);

    clients.ensure(connectionState.ensureClient(model.clients, clientId), present);
    servers.ensure(connectionState.server, present);
    // The capture has this connection twice, before and after NAT or a proxy. The copy is stored under the endpoints of the original.
    if (connection.duplicateOf) duplicateConnections.set(`${connection.duplicateOf.client} ${connection.duplicateOf.server}`, connection);
  }

  /**
   * Records the topics and groups that the request names, or that a Produce or Fetch response names. Other responses don't count: a client
   * that lists all topics isn't using them.
   */
  #recordResources({ request: requestInfo, decoded: { request, context }, requestOutline, responseOutline }: ReadExchange): void {
    const { topics, groups } = this.#scope.matches;
    if (requestOutline !== null) {
      for (const { topic } of requestOutline.topics) topics.ensure(topic, present);
      for (const { topic } of responseOutline?.topics ?? []) topics.ensure(topic, present);
    } else if (request !== null) {
      for (const { type, name } of namedResources(request, context)) {
        if (type === TOPIC) topics.ensure(name, present);
        else if (type === GROUP) groups.ensure(requestInfo.server, name, () => name);
      }
    }
  }
}

function callOf({ request, response, ...head }: Exchange): Call {
  const { size, first, last } = request;
  return {
    ...head,
    requestBytes: SIZE_PREFIX_BYTES + size,
    first,
    last,
    response: response && { ...response, bytes: SIZE_PREFIX_BYTES + response.size },
  };
}
