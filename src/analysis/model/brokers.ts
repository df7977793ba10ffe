import { MAX_BROKER_ADDRESSES } from '../../limits.ts';
import { isIP } from '../../platform/node.ts';
import { portOf } from '../../printed/address.ts';
import { BoundedMap, type Limits, textLength } from './bounded.ts';

/** A node of a cluster with all its listeners, or just an address where the capture doesn't show the node. */
export interface Broker {
  /** Unique over all clusters. */
  readonly id: string;
  /** The node id as text, else the address. */
  readonly name: string;
  readonly nodeId: number | null;
  readonly clusterId: string | null;
}

/** A listener as Metadata advertises it. */
export interface Listener {
  /** Null in Metadata 0 and 1. */
  readonly clusterId: string | null;
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

/** Which address belongs to which broker. Host names are never resolved, except `localhost`. */
export class Brokers {
  readonly clusterIds: BoundedMap<string, true>;
  readonly #byAddress: BoundedMap<string, Broker>;
  /** Listeners that are advertised by host name, by `node:port`. */
  readonly #named: BoundedMap<string, Broker>;
  readonly #leaders: BoundedMap<string, number>;

  constructor(limits: Limits) {
    const textOf = ({ clusterId }: Broker) => textLength(clusterId);
    this.clusterIds = new BoundedMap(limits, 'clusters', MAX_BROKER_ADDRESSES);
    this.#byAddress = new BoundedMap(limits, 'listeners', MAX_BROKER_ADDRESSES, textOf);
    this.#leaders = new BoundedMap(limits, 'listeners', MAX_BROKER_ADDRESSES);
    this.#named = new BoundedMap(limits, 'listeners', MAX_BROKER_ADDRESSES, textOf);
  }

  advertised({ clusterId, nodeId, host, port }: Listener): void {
    if (clusterId !== null) this.clusterIds.set(clusterId, true);
    const note = (brokers: Map<string, Broker>, key: string) => {
      if (clusterId !== null || !brokers.has(key)) brokers.set(key, nodeOf(clusterId, nodeId));
    };
    if (isIP(host) === 0) note(this.#named, `${nodeId}:${port}`);
    for (const ip of host === 'localhost' ? ['127.0.0.1', '::1'] : [host]) if (isIP(ip) !== 0) note(this.#byAddress, endpointOf(ip, port));
  }

  /** A server described the configs of a broker, which only that broker does (`ConfigHelper`). */
  answersFor(server: string, nodeId: string): void {
    const named = this.#named.get(`${nodeId}:${portOf(server)}`);
    if (named !== undefined && !this.#byAddress.has(server)) this.#byAddress.set(server, named);
  }

  /** The broker at an address, by what is known so far: ask in queries, not while reading. */
  of(server: string): Broker {
    return this.#byAddress.get(server) ?? { id: server, name: server, nodeId: null, clusterId: null };
  }

  /** A server acted as the leader of a partition that this node leads. */
  leadsAt(server: string, nodeId: number): void {
    if (this.#named.has(`${nodeId}:${portOf(server)}`)) this.#leaders.set(server, nodeId);
  }

  /** The node at an address, also where only its work as a leader shows it. */
  nodeAt(server: string): number | null {
    return this.#byAddress.get(server)?.nodeId ?? this.#leaders.get(server) ?? null;
  }

  /** An address of a node, if the capture shows only one cluster. */
  addressOf(nodeId: number): string | undefined {
    return this.clusterIds.size > 1 ? undefined : [...this.#byAddress.keys()].find((server) => this.nodeAt(server) === nodeId);
  }

  /** Of all advertised listeners. */
  ports(): string[] {
    return [...this.#byAddress.keys(), ...this.#named.keys()].map(portOf);
  }

  /** Nodes that were advertised. */
  get count(): number {
    return new Set([...this.#byAddress.values(), ...this.#named.values()].map(({ nodeId }) => nodeId)).size;
  }

  /** False only if the servers are known to be of two clusters. */
  mayBeOneCluster(one: string, other: string): boolean {
    const [oneId, otherId] = [this.of(one).clusterId, this.of(other).clusterId];
    return oneId === null || otherId === null || oneId === otherId;
  }
}

function nodeOf(clusterId: string | null, nodeId: number): Broker {
  return { id: `${clusterId ?? ''} ${nodeId}`, name: String(nodeId), nodeId, clusterId };
}

/** A host and port as connections are written: IPv6 in its shortest form, in brackets, without a zone. */
export function endpointOf(host: string, port: number): string {
  return `${isIP(host) === 6 ? new URL(`http://[${host.split('%')[0]}]`).hostname : host}:${port}`;
}
