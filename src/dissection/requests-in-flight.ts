import type { KafkaConnection } from '../pipeline/kafka/exchange.ts';

/** The most requests that are remembered. Few are enough, since a proxy forwards a request within milliseconds. */
const MAX_IN_FLIGHT = 256;

/** Istio's sidecar sends from these addresses when it forwards a connection to its own pod (`InboundPassthroughBindIpv4` and `Ipv6`). */
const INBOUND_SIDECAR_HOSTS = ['127.0.0.6', '[::6]'];

const NONE = [] as const;

/** Where a connection's requests come from and go to. An IPv6 host keeps its brackets. */
export interface Route {
  /** The host that they come from. For Istio's inbound sidecar, that is the pod's address. */
  readonly sender: string;
  /** The host that they go to; null if they come from it too. */
  readonly receiver: string | null;
  /** They go to a loopback address, or are redirected to one. Docker's proxy and sidecars listen there. */
  readonly endsOnCapturedHost: boolean;
}

/** This runs for the first requests of every connection, so it uses no regular expression (`npm run bench -- --only crowd`). */
export function routeOf({ client, server, redirected }: KafkaConnection): Route {
  const clientHost = client.slice(0, client.lastIndexOf(':'));
  const serverHost = server.slice(0, server.lastIndexOf(':'));
  const destination = redirected?.[0] ?? server;
  return {
    sender: INBOUND_SIDECAR_HOSTS.includes(clientHost) ? serverHost : clientHost,
    receiver: serverHost === clientHost ? null : serverHost,
    endsOnCapturedHost: destination.startsWith('127.') || destination.startsWith('[::1]'),
  };
}

interface SentRequest {
  readonly connection: KafkaConnection;
  readonly correlationId: number;
  readonly route: Route;
}

/** The latest requests without a response. They are searched only if the addresses allow a proxy, which is seldom. */
export class RequestsInFlight<Request extends SentRequest> {
  /** A ring buffer. */
  readonly #requests: (Request | null)[] = new Array(MAX_IN_FLIGHT).fill(null);
  /** The connection of each request, for a search with `indexOf`. */
  readonly #connections: (KafkaConnection | null)[] = new Array(MAX_IN_FLIGHT).fill(null);
  #next = 0;
  readonly #countsByReceiver = new Map<string, number>();
  #toCapturedHost = 0;

  add(request: Request): void {
    const at = this.#next;
    this.#next = (at + 1) % MAX_IN_FLIGHT;
    this.#clear(at);
    this.#requests[at] = request;
    this.#connections[at] = request.connection;
    this.#count(request.route, 1);
  }

  /** Removes and returns a request; null if it is not remembered. */
  take(connection: KafkaConnection, correlationId: number): Request | null {
    for (let at = this.#connections.indexOf(connection); at >= 0; at = this.#connections.indexOf(connection, at + 1)) {
      if (this.#requests[at]?.correlationId === correlationId) return this.#clear(at);
    }
    return null;
  }

  /**
   * The requests of which `copy` may be a proxy's copy, oldest first. A PROXY protocol header names their client. Without one, they went to
   * the address that the copy comes from, or they end on the captured host while the copy leaves it.
   */
  forwardableAs(copy: SentRequest): readonly Request[] {
    const { proxiedFor } = copy.connection;
    if (proxiedFor !== undefined) return this.filter(({ connection }) => connection.client === proxiedFor);
    const { sender, endsOnCapturedHost } = copy.route;
    const mayLeaveCapturedHost = !endsOnCapturedHost && this.#toCapturedHost > 0;
    if (!mayLeaveCapturedHost && !this.#countsByReceiver.has(sender)) return NONE;
    return this.filter(({ route }) => route.receiver === sender || (mayLeaveCapturedHost && route.endsOnCapturedHost));
  }

  /** Oldest first. */
  filter(matches: (request: Request) => boolean): Request[] {
    const found: Request[] = [];
    for (let i = 0; i < MAX_IN_FLIGHT; i++) {
      const request = this.#requests[(this.#next + i) % MAX_IN_FLIGHT];
      if (request && matches(request)) found.push(request);
    }
    return found;
  }

  #clear(at: number): Request | null {
    const request = this.#requests[at] ?? null;
    if (request !== null) this.#count(request.route, -1);
    this.#requests[at] = null;
    this.#connections[at] = null;
    return request;
  }

  #count({ receiver, endsOnCapturedHost }: Route, change: 1 | -1): void {
    if (endsOnCapturedHost) this.#toCapturedHost += change;
    if (receiver === null) return;
    const count = (this.#countsByReceiver.get(receiver) ?? 0) + change;
    if (count === 0) this.#countsByReceiver.delete(receiver);
    else this.#countsByReceiver.set(receiver, count);
  }
}
