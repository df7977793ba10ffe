import { scaledToHeap } from '../../base/platform/heap.ts';
import { MAX_REMEMBERED_BYTES } from '../../limits.ts';
import type { KafkaConnection } from '../../pipeline/kafka/exchange.ts';

/** How many open connections of a client are compared with a new one. The limit only bounds the work. */
const MAX_ROUTES_PER_CLIENT = 64;
/** The estimated memory of a route, without the characters of its client's name. */
const ROUTE_BYTES = 300;

/** Where a connection leads. */
export interface Route extends Pick<KafkaConnection, 'stream' | 'server'> {
  readonly serverName?: string | undefined;
  /** The cluster id in a response on this connection. */
  readonly reportedId: string | null;
}

/**
 * The routes of each client's open connections. A connection may never be seen to close, for example if it is evicted and then forgotten.
 * So this doesn't refer to the connections, which would keep all their state in memory, and it starts over when it is full.
 */
export class ClientRoutes {
  readonly #byClient = new Map<string, readonly Route[]>();
  readonly #maxBytes = scaledToHeap(MAX_REMEMBERED_BYTES) / 4;
  #bytes = 0;

  /** Adds a route, or replaces that of the same connection. Returns all routes of the client. */
  add(client: string, route: Route): readonly Route[] {
    if (this.#bytes > this.#maxBytes) {
      this.#byClient.clear();
      this.#bytes = 0;
    }

    const routes = this.#routesWithout(client, route.stream).concat(route).slice(0, MAX_ROUTES_PER_CLIENT);
    this.#replace(client, routes);
    return routes;
  }

  remove(client: string, stream: number): void {
    this.#replace(client, this.#routesWithout(client, stream));
  }

  #routesWithout(client: string, stream: number): Route[] {
    return this.#byClient.get(client)?.filter((route) => route.stream !== stream) ?? [];
  }

  #replace(client: string, routes: readonly Route[]): void {
    const addedCount = routes.length - (this.#byClient.get(client)?.length ?? 0);
    this.#bytes += addedCount * (ROUTE_BYTES + client.length);
    if (routes.length === 0) this.#byClient.delete(client);
    else this.#byClient.set(client, routes);
  }
}
