import { hostOf } from '../../base/text/endpoint.ts';
import { MAX_CONNECTIONS, MAX_LISTED_PER_CLIENT, MAX_PATHS, MAX_STORE_TEXT, MAX_WATCHED_CONNECTIONS } from '../../limits.ts';
import type { PacketTime } from '../../pipeline/capture/packet.ts';
import type { ByteMeter } from '../../pipeline/tcp/connection-facts.ts';
import type { Client, RequestInfo } from '../../request/request-info.ts';
import type { Server } from '../../request/server.ts';
import { Store, textLength, UNREPORTED } from './memory/bounded.ts';
import { BoundedMap } from './memory/bounded-map.ts';
import { Limits } from './memory/store-limits.ts';
import type { TemporaryChanges } from './memory/temporary-changes.ts';
import { Counter } from './statistics/counter.ts';
import { PRECISION_SECONDS, Resolution } from './statistics/resolution.ts';
import { secondsOf } from './statistics/series.ts';

/**
 * How many of a path's slowest Produce requests are kept, to show the effect of packet loss. The number is a heuristic: one of them is
 * likely to fall into the period of loss, unless something else delayed requests even more.
 */
const SLOWEST_KEPT = 8;
/** A "stream" is a TCP connection, identified by its number. The TCP analysis keeps at most this many. */
export const MAX_STREAMS = MAX_CONNECTIONS + MAX_WATCHED_CONNECTIONS;
const BYTES_PER_CHARACTER = 1;

/** The bytes over time in one direction of a network path, which is a pair of a client host and a server. */
export class PathMeter implements ByteMeter {
  readonly #resolution: Resolution;
  /** Null while all bytes are in one bucket, as on a path with a single short connection. */
  #counter: Counter | null = null;
  /** Bytes are summed here for a short time bucket, so that the counter needn't be updated for each segment. */
  #bucketStart = 0;
  #bucketEnd = 0;
  #pendingBytes = 0;

  constructor(resolution: Resolution) {
    this.#resolution = resolution;
  }

  get counter(): Counter {
    if (this.#counter === null) return this.withPendingBytes(new Counter(this.#resolution));

    this.flush();
    return this.#counter;
  }

  add(at: PacketTime, bytes: number): void {
    const time = secondsOf(at);
    if (time < this.#bucketStart || time >= this.#bucketEnd) {
      this.flush();
      // However coarse its resolution, the counter needs times to PRECISION_SECONDS to record when it was active.
      const seconds = Math.min((this.#counter?.resolution ?? this.#resolution).bucketSeconds, PRECISION_SECONDS);
      this.#bucketStart = Math.floor(time / seconds) * seconds;
      this.#bucketEnd = this.#bucketStart + seconds;
    }
    this.#pendingBytes += bytes;
  }

  private flush(): void {
    if (this.#pendingBytes > 0) this.#counter = this.withPendingBytes(this.#counter ?? new Counter(this.#resolution));
    this.#pendingBytes = 0;
  }

  private withPendingBytes(counter: Counter): Counter {
    const records = 0;
    if (this.#pendingBytes > 0) counter.add(this.#bucketStart, records, this.#pendingBytes);
    return counter;
  }
}

/** The Kafka clients and requests on a network path (a client host and a server). */
export class PathUse {
  clients: readonly Client[] = [];
  /** The slowest first, from the request's first byte to the response's last. */
  slowestProduces: readonly { readonly request: RequestInfo; readonly millis: number }[] = [];

  isAmongSlowest(millis: number): boolean {
    return this.slowestProduces.length < SLOWEST_KEPT || millis > (this.slowestProduces[SLOWEST_KEPT - 1]?.millis ?? 0);
  }

  addSlowProduce(request: RequestInfo, millis: number): void {
    const insertIndex = this.slowestProduces.findLastIndex((each) => each.millis >= millis) + 1;
    this.slowestProduces = this.slowestProduces.toSpliced(insertIndex, 0, { request, millis }).slice(0, SLOWEST_KEPT);
  }
}

/** The Kafka client and requests on a connection. */
export interface ConnectionUse {
  readonly client: Client;
  readonly path: PathUse;
  produces: number;
}

/**
 * Links the connections and paths that TCP analysis knows by address to their Kafka clients. Evictions aren't reported here, because TCP
 * analysis reports the same limits. A client whose entry was evicted is named by its host.
 */
export class Network extends Store {
  readonly resolution = new Resolution();
  /** This map has its own `Limits` (heap budget), because its entries should last until {@link forget} removes them. */
  readonly byStream = new BoundedMap<number, ConnectionUse>(new Limits(), UNREPORTED, MAX_STREAMS, ({ client }) => textLength(client.id));
  /** Streams whose ClientHello has no server name. */
  readonly withoutServerName = this.map<number, true>(UNREPORTED, MAX_STREAMS);
  /** Streams with a TLS alert that could be read. */
  readonly alerted = this.map<number, true>(UNREPORTED, MAX_STREAMS);
  /** Streams on which a proxy forwards the requests of another stream. */
  readonly forwarded = this.map<number, true>(UNREPORTED, MAX_STREAMS);
  /** Clients with a connection that the TCP analysis has dropped, so that their lists of connections are incomplete. */
  readonly withDroppedConnections = new WeakSet<Client>();
  readonly #paths = this.map<string, PathUse>(UNREPORTED, MAX_PATHS);
  /** Limits the total length of the client ids in the `clients` of all paths. */
  readonly #listedText = this.budget(UNREPORTED, MAX_STORE_TEXT, BYTES_PER_CHARACTER);

  /** Removes a connection that the TCP analysis has dropped. */
  forget(stream: number): void {
    const client = this.byStream.get(stream)?.client;
    if (client !== undefined) this.withDroppedConnections.add(client);
    for (const map of [this.byStream, this.withoutServerName, this.alerted, this.forwarded]) map.delete(stream);
  }

  recordConnection(stream: number, { client, endpoint, server }: RequestInfo): ConnectionUse {
    const path = this.#paths.ensure(`${hostOf(endpoint)} ${server.address}`, () => new PathUse());
    const shouldList = path.clients.length < MAX_LISTED_PER_CLIENT && !path.clients.includes(client);
    if (shouldList && this.#listedText.take(textLength(client.id))) path.clients = path.clients.concat(client);

    return this.byStream.ensure(stream, () => ({ client, path, produces: 0 }));
  }

  /** Like {@link recordConnection}, for a pending request. */
  previewConnection(stream: number, { client, endpoint, server }: RequestInfo, changes: TemporaryChanges): void {
    changes.ensure(this.byStream, stream, () => ({ client, path: this.useOf(hostOf(endpoint), server) ?? new PathUse(), produces: 0 }));
  }

  /** `host` is the TCP peer, which may be a proxy. */
  useOf(host: string, server: Server): PathUse | undefined {
    return this.#paths.get(`${host} ${server.address}`);
  }
}
