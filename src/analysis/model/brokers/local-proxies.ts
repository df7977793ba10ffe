import { MAX_BROKER_ADDRESSES } from '../../../limits.ts';
import type { Server } from '../../../request/server.ts';
import { Store } from '../memory/bounded.ts';

/** Which server a proxy on a loopback address, such as Docker's, forwards to. Its listeners and that server are one broker. */
export class LocalProxies extends Store {
  /** By the proxy's listener; null if it forwards to several servers. */
  readonly #targets = this.map<Server, Server | null>('listeners', MAX_BROKER_ADDRESSES);
  /** The reverse of `#targets`. A listener stays under its first target even if it later forwards elsewhere, so check `#targets` too. */
  readonly #listeners = this.map<Server, Server[]>('listeners', MAX_BROKER_ADDRESSES);

  recordForwarding(listener: Server, target: Server): void {
    if (!listener.isLoopback || target.isLoopback) return;

    const previousTarget = this.#targets.get(listener);
    if (previousTarget === undefined) {
      this.#targets.set(listener, target);
      this.#listeners.ensure(target, () => []).push(listener);
    } else if (previousTarget !== null && previousTarget !== target) {
      this.#targets.set(listener, null);
    }
  }

  /** The addresses that lead to the same server as this one: first the real one, then the proxy's listeners. */
  addressesOf(server: Server): readonly [Server, ...Server[]] {
    const target = this.#targets.get(server) ?? server;
    const listeners = this.#listeners.get(target) ?? [];
    return [target, ...listeners.filter((listener) => this.#targets.get(listener) === target)];
  }
}
