import { MAX_BROKER_ADDRESSES } from '../../../limits.ts';
import { Server } from '../../../request/server.ts';
import { Store, UNREPORTED } from '../memory/bounded.ts';
import { BoundedMap } from '../memory/bounded-map.ts';
import { MAX_STREAMS } from '../network.ts';

/**
 * Creates exactly one object for each server. A proxy may serve several brokers at one address, and tell them apart by the TLS server name
 * (SNI). A connection has no name if, for example, the capture lacks its handshake.
 *
 * - While an address has at most one name, all its connections belong to one server.
 * - With several names, the address is "shared". Each name is a server, and the connections without a name belong to one more server.
 */
export class ServerDirectory extends Store {
  /** The first server at an address has that address as its key. Further ones have a {@link sharedKey}. */
  readonly #servers = this.map<string, Server>('servers', MAX_BROKER_ADDRESSES);
  /** Servers with requests of connections that gave no name. */
  readonly #usedWithoutName = new WeakSet<Server>();
  /** The server of each connection that gave a name. Evictions are unreported, because TCP analysis reports the same limit. */
  readonly #byStream = new BoundedMap<number, Server>(this.limits.separate(), UNREPORTED, MAX_STREAMS);

  /** Records a connection that has Kafka requests, and returns its server. */
  recordKafkaConnection(address: string, stream: number, name: string | null): Server {
    const server = this.recordConnection(address, stream, name);
    if (name === null) this.#usedWithoutName.add(server);
    return server;
  }

  /** Records any connection, and returns its server. */
  recordConnection(address: string, stream: number, name: string | null): Server {
    const firstServer = this.#servers.ensure(address, () => new Server(address));
    if (name === null) return this.#serverWithoutName(firstServer);

    const server = this.#ensureServerWithName(firstServer, name.toLowerCase());
    this.#byStream.set(stream, server);
    return server;
  }

  /** The server of a connection, or of an address as a whole. Undefined if no handler has seen it. */
  find(address: string, stream?: number): Server | undefined {
    const namedServer = stream === undefined ? undefined : this.#byStream.get(stream);
    if (namedServer?.address === address) return namedServer;

    const firstServer = this.#servers.get(address);
    return firstServer && this.#serverWithoutName(firstServer);
  }

  /** The server name in a connection's own ClientHello; null if none is known. */
  nameOf(stream: number): string | null {
    return this.#byStream.get(stream)?.name ?? null;
  }

  all(): Iterable<Server> {
    return this.#servers.values();
  }

  #serverWithoutName(firstServer: Server): Server {
    if (!firstServer.isShared) return firstServer;
    // If there is no separate nameless server, the first server has taken that role.
    return this.#servers.get(sharedKey(firstServer.address, null)) ?? firstServer;
  }

  #ensureServerWithName(firstServer: Server, name: string): Server {
    if (firstServer.name === name) return firstServer;
    if (firstServer.isShared) return this.#ensureFurtherServer(firstServer.address, name);

    const isFirstName = firstServer.name === null;
    if (isFirstName) {
      firstServer.name = name;
      return firstServer;
    }

    this.#markAsShared(firstServer);
    return this.#ensureFurtherServer(firstServer.address, name);
  }

  /** Called when an address gets its second name. From then on, it needs a separate server for the connections without a name. */
  #markAsShared(firstServer: Server): void {
    firstServer.isShared = true;
    // Earlier requests without a name may have gone to any of the names. If they were counted for the first server, that object gives up
    // its name and becomes the nameless server. Its former name gets a new object with the next connection that uses the name.
    if (this.#usedWithoutName.has(firstServer)) firstServer.name = null;
    else this.#ensureFurtherServer(firstServer.address, null);
  }

  #ensureFurtherServer(address: string, name: string | null): Server {
    return this.#servers.ensure(sharedKey(address, name), (key) => {
      const server = new Server(address, key);
      server.name = name;
      server.isShared = true;
      return server;
    });
  }
}

function sharedKey(address: string, name: string | null): string {
  return `${address} ${name ?? ''}`;
}
