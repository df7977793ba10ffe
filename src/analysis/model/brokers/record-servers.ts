import { MAX_BROKER_ADDRESSES } from '../../../limits.ts';
import type { Server } from '../../../request/server.ts';
import type { BrokerIdentity } from '../../../request/topology.ts';
import { Store } from '../memory/bounded.ts';
import type { Limits } from '../memory/store-limits.ts';
import { type AdvertisedListeners, nodeTextLength } from './advertised-listeners.ts';

/** The servers that accepted or returned records, and so are not controllers. */
export class RecordServers extends Store {
  /** The first node that was advertised at a server's address while it handled records; null as long as there is none. */
  readonly #firstNodeByServer = this.map<Server, BrokerIdentity | null>('listeners', MAX_BROKER_ADDRESSES, nodeTextLength);
  readonly #advertised: AdvertisedListeners;

  constructor(limits: Limits, advertised: AdvertisedListeners) {
    super(limits);
    this.#advertised = advertised;
  }

  add(server: Server): void {
    const firstNode = this.#firstNodeByServer.get(server);
    const isNewServer = firstNode === undefined;
    const lacksNode = firstNode === null;

    if (isNewServer) {
      this.#firstNodeByServer.set(server, this.#nodeAdvertisedAt(server));
    } else if (lacksNode) {
      const node = this.#nodeAdvertisedAt(server);
      if (node !== null) this.#firstNodeByServer.set(server, node);
    }
  }

  has(server: Server): boolean {
    return this.#firstNodeByServer.has(server);
  }

  /** Whether a server served records for one node, which then moved and left the address to another node of its cluster. */
  wasTakenOver(server: Server): boolean {
    const firstNode = this.#firstNodeByServer.get(server);
    if (!firstNode) return false;

    const latestNode = this.#nodeAdvertisedAt(server);
    if (latestNode === null) return false;
    if (latestNode.nodeId === firstNode.nodeId || latestNode.clusterId !== firstNode.clusterId) return false;

    // Unlike `nodeId`, `id` is unique across clusters.
    const listenerKey = `${firstNode.id}:${server.port}`;
    const addressOfFirstNode = this.#advertised.latestAddresses.get(listenerKey);
    return addressOfFirstNode !== undefined && addressOfFirstNode !== server.address;
  }

  #nodeAdvertisedAt({ address }: Server): BrokerIdentity | null {
    return this.#advertised.byAddress.get(address) ?? null;
  }
}
