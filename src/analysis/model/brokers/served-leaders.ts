import { MAX_BROKER_ADDRESSES } from '../../../limits.ts';
import type { Server } from '../../../request/server.ts';
import type { BrokerIdentity } from '../../../request/topology.ts';
import { Store } from '../memory/bounded.ts';

const SEVERAL_LEADERS = null;
/** The server acted for several leaders, or for one that advertises neither the server's port nor its host. */
const UNIDENTIFIABLE = null;

/** Identifies servers (addresses that clients connected to) by the leaders of the partitions that they served. */
export class ServedLeaders extends Store {
  /** The leader whose partitions a server served, whatever address that leader advertises. This alone doesn't identify the server. */
  readonly #leaderIdByServer = this.map<Server, number | typeof SEVERAL_LEADERS>('listeners', MAX_BROKER_ADDRESSES);
  /** The same leader, but only if it advertises the server's port or host. A server that is once UNIDENTIFIABLE stays so. */
  readonly #nodeByServer = this.map<Server, BrokerIdentity | typeof UNIDENTIFIABLE>('listeners', MAX_BROKER_ADDRESSES);
  readonly #serverByNodeAndHost = this.map<string, Server>('hosts of brokers', MAX_BROKER_ADDRESSES);

  /** `advertisedNode` is the leader's identity, if the leader advertises the server's port or host. */
  record(server: Server, leaderId: number, advertisedNode: BrokerIdentity | null): void {
    const isFirstRequest = !this.hasServedAsLeader(server);
    const isIdentified = advertisedNode !== null && (isFirstRequest || this.nodeOf(server)?.nodeId === leaderId);
    this.#nodeByServer.set(server, isIdentified ? advertisedNode : UNIDENTIFIABLE);

    if (advertisedNode !== null) this.#serverByNodeAndHost.set(`${leaderId} ${server.host}`, server);

    const firstLeaderId = this.#leaderIdByServer.ensure(server, () => leaderId);
    if (firstLeaderId !== leaderId) this.#leaderIdByServer.set(server, SEVERAL_LEADERS);
  }

  hasServedAsLeader(server: Server): boolean {
    return this.#nodeByServer.has(server);
  }

  hasServedForSeveralLeaders(server: Server): boolean {
    return this.#leaderIdByServer.get(server) === SEVERAL_LEADERS;
  }

  hasUnidentifiableLeader(server: Server): boolean {
    return this.#nodeByServer.get(server) === UNIDENTIFIABLE;
  }

  nodeOf(server: Server): BrokerIdentity | null {
    return this.#nodeByServer.get(server) ?? null;
  }

  /** The node that was identified at another port of the server's host, if both ports served partitions of the same leader. */
  nodeAtOtherPortOf(server: Server): BrokerIdentity | null {
    const leaderId = this.#leaderIdByServer.get(server);
    if (leaderId === undefined || leaderId === SEVERAL_LEADERS) return null;

    const otherServer = this.#serverByNodeAndHost.get(`${leaderId} ${server.host}`);
    return otherServer === undefined ? null : this.nodeOf(otherServer);
  }
}
