import type { Closing } from '../../pipeline/kafka/exchange.ts';
import { apiKeysOf, FETCH } from '../../protocol/schema/api-keys.ts';
import { elapsed, isAfter } from '../instants.ts';
import type { Origin } from './clients.ts';

/** Requests that every new connection may begin with. */
const handshakeApis = apiKeysOf('ApiVersions', 'SaslHandshake', 'SaslAuthenticate');
/** A process that has just started knows no broker, and must ask for them first. */
const discoveryApis = apiKeysOf('Metadata', 'FindCoordinator');
/**
 * A client that has sent only these has not yet begun its actual work. librdkafka closes its bootstrap connection after them, and opens
 * others.
 */
export const preparingApis: ReadonlySet<number> = new Set([
  ...[...handshakeApis, ...discoveryApis],
  ...apiKeysOf('InitProducerId', 'GetTelemetrySubscriptions', 'PushTelemetry'),
]);
/**
 * Libraries close connections that were idle for longer than this (franz-go after 20 s, the Java client after 9 min). Such a close doesn't
 * mean that the process exited.
 */
const IDLE_CLOSE_MILLIS = 15_000;
/** A close after waiting this long for a response counts as a timeout, unless the request was a Fetch, which is a long poll. */
const TIMEOUT_MILLIS = 1000;

/**
 * Infers when a client process started and exited, which no request states. A start is assumed when a client without connections opens one
 * and asks for the brokers. It counts as a restart only if the client had begun its work, and had then closed all its connections itself,
 * neither after a timeout nor because they were idle.
 */
export class ClientRuns {
  /** Its earliest and its latest exchange. */
  first: Origin;
  latest: Origin;
  /** The number of starts during the capture. */
  starts = 0;
  /** The client started before the capture: a connection was already open, or it used a broker without first asking for it. */
  wasRunning = false;
  connections = 0;
  /** The latest close of a connection. */
  lastClosing: Closing | null = null;
  #openConnections = 0;
  /** The next request after the handshakes shows whether this is a start. */
  #mayBeStarting = false;
  #isPastBootstrap = false;

  constructor(first: Origin) {
    this.first = this.latest = first;
  }

  /** How the client's last connection ended; null while it has an open connection. */
  get end(): Closing | null {
    return this.#openConnections === 0 ? this.lastClosing : null;
  }

  connected(isFromStart: boolean): void {
    this.wasRunning ||= !isFromStart;
    // The first response on an older connection may come after the first request on a new one.
    if (!isFromStart && this.lastClosing === null) this.starts = 0;
    if (!isFromStart) this.#mayBeStarting = false;
    else if (this.connections === 0 || this.#hasExited()) this.#mayBeStarting = true;
    this.connections++;
    this.#openConnections++;
  }

  requested(origin: Origin): void {
    const { apiKey } = origin;
    if (isAfter(origin.last, this.latest.last)) this.latest = origin;
    else if (isAfter(this.first.first, origin.first)) this.first = origin;
    if (this.#isPastBootstrap && !this.#mayBeStarting) return;
    if (handshakeApis.has(apiKey)) return;
    if (this.#mayBeStarting && discoveryApis.has(apiKey)) {
      this.starts++;
      this.#isPastBootstrap = false;
    } else if (this.starts === 0) this.wasRunning = true;
    this.#mayBeStarting = false;
    this.#isPastBootstrap ||= !preparingApis.has(apiKey);
  }

  closed(closing: Closing): void {
    this.#openConnections--;
    if (this.lastClosing === null || isAfter(closing.at, this.lastClosing.at)) this.lastClosing = closing;
  }

  #hasExited(): boolean {
    const { end, latest } = this;
    if (end?.by !== 'client' || !this.#isPastBootstrap) return false;
    const wasWaiting = latest.last === latest.first && latest.apiKey !== FETCH;
    return !(elapsed(latest.last, end.at) > (wasWaiting ? TIMEOUT_MILLIS : IDLE_CLOSE_MILLIS));
  }
}
