import { interned } from '../base/collections.ts';
import { hostOf } from '../contract/address.ts';
import type { KafkaConnection } from '../pipeline/kafka/exchange.ts';

/** The most requests that are remembered. Few are enough, since a proxy forwards a request within milliseconds. */
const MAX_IN_FLIGHT = 256;

/** The latest requests without a response, indexed by the addresses from which a proxy could forward them. */
export class RequestsInFlight<Request extends { readonly connection: KafkaConnection }> {
  /** The requests, oldest first, each with the host that a proxy for it would send from; null if that is its own client's host. */
  readonly #proxyHosts = new Map<Request, string | null>();
  readonly #byProxyHost = new Map<string, Request[]>();
  /** By the client's address and port. */
  readonly #byClient = new Map<string, Request[]>();

  add(request: Request): void {
    const { client, server } = request.connection;
    const serverHost = hostOf(server);
    const proxyHost = serverHost === hostOf(client) ? null : serverHost;
    this.#proxyHosts.set(request, proxyHost);
    interned(this.#byClient, client, () => []).push(request);
    if (proxyHost !== null) interned(this.#byProxyHost, proxyHost, () => []).push(request);
    if (this.#proxyHosts.size > MAX_IN_FLIGHT) this.delete(this.#proxyHosts.keys().next().value as Request);
  }

  delete(request: Request): void {
    const proxyHost = this.#proxyHosts.get(request);
    this.#proxyHosts.delete(request);
    removeFrom(this.#byClient, request.connection.client, request);
    if (proxyHost) removeFrom(this.#byProxyHost, proxyHost, request);
  }

  /** The requests from an address and port, oldest first. */
  sentFrom(client: string): readonly Request[] {
    return this.#byClient.get(client) ?? [];
  }

  /**
   * The requests that a proxy may be forwarding on a connection, oldest first. A PROXY protocol header names their client. Without one, the
   * proxy must send from the address that the client connected to, and be on another host than the client.
   */
  forwardableOn({ client, proxiedFor }: KafkaConnection): readonly Request[] {
    return proxiedFor === undefined ? (this.#byProxyHost.get(hostOf(client)) ?? []) : this.sentFrom(proxiedFor);
  }
}

function removeFrom<Item>(index: Map<string, Item[]>, key: string, item: Item): void {
  const items = index.get(key) ?? [];
  items.splice(items.indexOf(item), 1);
  if (items.length === 0) index.delete(key);
}
