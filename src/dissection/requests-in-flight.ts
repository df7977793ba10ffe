import { interned } from '../base/collections.ts';
import { hostOf } from '../contract/address.ts';
import type { KafkaConnection } from '../pipeline/kafka/exchange.ts';

/** The most requests that are remembered. Few are enough, since a proxy forwards a request within milliseconds. */
const MAX_IN_FLIGHT = 256;

/** Istio's sidecar sends from these addresses when it forwards a connection to its own pod (`InboundPassthroughBindIpv4` and `Ipv6`). */
const INBOUND_SIDECAR_HOSTS = ['127.0.0.6', '::6'];

interface SentRequest {
  readonly connection: KafkaConnection;
  /** It went to a loopback address, or was redirected to one. Docker's proxy and sidecars listen there. */
  readonly endsOnCapturedHost: boolean;
}

/** The latest requests without a response, indexed by the addresses from which a proxy could forward them. */
export class RequestsInFlight<Request extends SentRequest> {
  /** The requests that end on the captured host, oldest first. */
  readonly toCapturedHost = new Set<Request>();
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
    if (request.endsOnCapturedHost) this.toCapturedHost.add(request);
    if (this.#proxyHosts.size > MAX_IN_FLIGHT) this.delete(this.#proxyHosts.keys().next().value as Request);
  }

  delete(request: Request): void {
    const proxyHost = this.#proxyHosts.get(request);
    this.#proxyHosts.delete(request);
    removeFrom(this.#byClient, request.connection.client, request);
    if (proxyHost) removeFrom(this.#byProxyHost, proxyHost, request);
    this.toCapturedHost.delete(request);
  }

  /** The requests from an address and port, oldest first. */
  sentFrom(client: string): readonly Request[] {
    return this.#byClient.get(client) ?? [];
  }

  /**
   * The requests of which `request` may be a proxy's copy. A PROXY protocol header names their client. Without one, they went to the
   * address that the copy comes from, or they end on the captured host while the copy leaves it.
   */
  forwardableAs({ connection, endsOnCapturedHost }: SentRequest): readonly Request[] {
    const { client, server, proxiedFor } = connection;
    if (proxiedFor !== undefined) return this.sentFrom(proxiedFor);
    const host = hostOf(client);
    const toSender = this.#byProxyHost.get(INBOUND_SIDECAR_HOSTS.includes(host) ? hostOf(server) : host) ?? [];
    return endsOnCapturedHost || this.toCapturedHost.size === 0 ? toSender : [...toSender, ...this.toCapturedHost];
  }
}

function removeFrom<Item>(index: Map<string, Item[]>, key: string, item: Item): void {
  const items = index.get(key) ?? [];
  items.splice(items.indexOf(item), 1);
  if (items.length === 0) index.delete(key);
}
