import type { Filter } from '../../filters/filter.ts';
import { namedResources } from '../../filters/named-resources.ts';
import type { Call, Exchange } from '../../pipeline/kafka/exchange.ts';
import { GROUP, TOPIC } from '../../protocol/schema/enums.ts';
import { SIZE_PREFIX_BYTES } from '../../protocol/schema/headers.ts';
import type { Scope } from '../scope/scope.ts';
import type { ConnectionState } from './connection-state.ts';
import type { Handler, ReadExchange } from './handler.ts';
import { Hooks } from './hooks.ts';

/** `scope.matches` uses maps as sets: `map.ensure(key, present)` adds a key. */
const present = () => true as const;

/**
 * Counts the requests that match a filter, and records their clients, servers and resources in `scope.matches`.
 *
 * Each request arrives twice: as a call, which has only the headers, and then as a decoded exchange. It is counted once: as a call if the
 * filter tests only headers (`isHeadOnly`), and otherwise as an exchange.
 */
export class RequestCounter {
  readonly #scope: Scope;
  readonly #filter: Filter;
  readonly #hooks: Hooks;

  constructor(scope: Scope, filter: Filter, handlers: readonly Handler[]) {
    this.#scope = scope;
    this.#filter = filter;
    this.#hooks = new Hooks(handlers, scope.model, scope.filteredCounts.requests);
  }

  /** Takes a call whose headers match the filter. */
  countCall(call: Call, connectionState: ConnectionState): void {
    if (this.#filter.isHeadOnly) this.#countRequest(call, connectionState);
  }

  /** Takes an exchange for which only the filter's resource and config options remain to be tested. */
  countExchange(exchange: ReadExchange): void {
    const { decoded, connectionState } = exchange;
    const filter = this.#filter;
    const isAboutOtherResources = filter.hasResourceOrConfigOptions && filter.apply(decoded) === null;
    if (isAboutOtherResources) return;

    const isCountedAsCall = filter.isHeadOnly;
    if (!isCountedAsCall) this.#countRequest(callOf(decoded.exchange), connectionState);
    this.#hooks.exchange(exchange);

    if (filter.hasResourceOrConfigOptions && !exchange.isProduceOrFetch) this.#markAsNamingResource(exchange);
    if (!filter.isTimeOnly) this.#recordResources(exchange);
  }

  /**
   * Runs the `requestStarted` hooks together with the `requestFinished` hooks, because whether a request matches is known only once its
   * response has arrived.
   */
  #countRequest(call: Call, connectionState: ConnectionState): void {
    const { apiKey, clientId, first, connection, duplicateOf } = call;
    const { model, filteredCounts } = this.#scope;
    const { clients, servers, duplicateConnections } = this.#scope.matches;
    for (const hook of this.#hooks.requestStarted) hook(apiKey, clientId, first, connectionState, model, filteredCounts.requests);
    for (const hook of this.#hooks.requestFinished) hook(call, connectionState, model, filteredCounts.requests);

    clients.ensure(connectionState.ensureClient(model.clients, clientId), present);
    servers.ensure(connectionState.server, present);
    // The capture has this connection twice, before and after NAT or a proxy. The copy is stored under the endpoints of the original.
    if (duplicateOf)
      duplicateConnections.set(`${duplicateOf.client} ${duplicateOf.server}`, { duplicate: connection, original: duplicateOf });
  }

  /** Marks the packets of an exchange that names one of the filter's resources or config keys. */
  #markAsNamingResource({ request, decoded }: ReadExchange): void {
    const { namingPackets } = this.#scope.matches;
    namingPackets.add(request.sentAt);
    if (decoded.exchange.response !== null) namingPackets.add(decoded.exchange.response.first);
  }

  /**
   * Records the topics and groups that the request names, or that a Produce or Fetch response names. Other responses don't count: a client
   * that lists all topics isn't using them.
   */
  #recordResources({ request, decoded, requestOutline, responseOutline }: ReadExchange): void {
    const { topics, groups } = this.#scope.matches;
    const isProduceOrFetch = requestOutline !== null;
    if (isProduceOrFetch) {
      for (const { topic } of requestOutline.topics) topics.ensure(topic, present);
      for (const { topic } of responseOutline?.topics ?? []) topics.ensure(topic, present);
    } else if (decoded.request !== null) {
      for (const { type, name } of namedResources(decoded.request, decoded.context)) {
        if (type === TOPIC) topics.ensure(name, present);
        else if (type === GROUP) groups.ensure(request.server, name, () => name);
      }
    }
  }
}

function callOf({ request, response, ...head }: Exchange): Call {
  return {
    ...head,
    requestBytes: request === null ? 0 : SIZE_PREFIX_BYTES + request.size,
    last: request?.last ?? null,
    response: response && { ...response, bytes: SIZE_PREFIX_BYTES + response.size },
  };
}
