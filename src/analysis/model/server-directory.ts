import { MAX_BROKER_ADDRESSES, MAX_CONNECTIONS, MAX_WATCHED_CONNECTIONS } from '../../limits.ts';
import { Server } from '../../request/server.ts';
import { BoundedMap, Store } from './bounded.ts';

/**
 * Creates exactly one object for each server. While an address has only one TLS server name, it is one server, also for connections whose
 * handshake the capture lacks. Once it has several names, those connections can't be assigned to any of them, and belong to a separate
 * server without a name.
 */
export class ServerDirectory extends Store {
  readonly #servers = this.map<string, Server>('servers', MAX_BROKER_ADDRESSES);
  /** Servers with requests of connections that gave no name. */
  readonly #usedWithoutName = new WeakSet<Server>();
  /**
   * The servers of the connections that gave a name, by stream. Evictions aren't reported here, because TCP analysis reports the same
   * limit.
   */
  readonly #byStream = new BoundedMap<number, Server>(this.limits.separate(), '', MAX_CONNECTIONS + MAX_WATCHED_CONNECTIONS);

  /** Records a connection that has Kafka requests, and returns its server. */
  connected(address: string, stream: number, name: string | null): Server {
    const server = this.seen(address, stream, name);
    if (name === null) this.#usedWithoutName.add(server);
    return server;
  }

  /** Records any connection, and returns its server. */
  seen(address: string, stream: number, name: string | null): Server {
    const first = this.#servers.ensure(address, () => new Server(address));
    if (name === null) return this.#withoutName(first);
    const server = this.#withName(first, name.toLowerCase());
    this.#byStream.set(stream, server);
    return server;
  }

  /** The server of a connection, or of an address as a whole. Undefined if no handler has seen it. */
  find(address: string, stream?: number): Server | undefined {
    const named = stream === undefined ? undefined : this.#byStream.get(stream);
    if (named?.address === address) return named;
    const first = this.#servers.get(address);
    return first && this.#withoutName(first);
  }

  /** The server name in a connection's own ClientHello; null if none is known. */
  nameOf(stream: number): string | null {
    return this.#byStream.get(stream)?.name ?? null;
  }

  all(): Iterable<Server> {
    return this.#servers.values();
  }

  #withoutName(first: Server): Server {
    return first.isShared ? (this.#servers.get(`${first.address} `) ?? first) : first;
  }

  #withName(first: Server, name: string): Server {
    if (!first.isShared) first.name ??= name;
    if (first.name === name) return first;
    if (!first.isShared) {
      first.isShared = true;
      // The earlier requests without a name may have gone to any of the names, so they stay with a server without a name.
      if (this.#usedWithoutName.has(first)) first.name = null;
      else this.#sharing(first, null);
    }
    return this.#sharing(first, name);
  }

  /** Finds or creates another server at the same address. */
  #sharing({ address }: Server, name: string | null): Server {
    return this.#servers.ensure(`${address} ${name ?? ''}`, (key) => Object.assign(new Server(address, key), { name, isShared: true }));
  }
}
