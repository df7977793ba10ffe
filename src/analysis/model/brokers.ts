import { isIP } from '../../base/platform/node.ts';
import { hostOf, portOf } from '../../contract/address.ts';
import { MAX_BROKER_ADDRESSES } from '../../limits.ts';
import { BoundedMap, type Limits, textLength } from './bounded.ts';
import type { Server } from './server.ts';

const LOCALHOST = ['127.0.0.1', '::1'];

/** A node of a cluster with all its listeners, or just an address where the capture doesn't show the node. */
export interface BrokerIdentity {
  /** Unique over all clusters. */
  readonly id: string;
  /** The node id as text, else the address. */
  readonly name: string;
  readonly nodeId: number | null;
  readonly clusterId: string | null;
}

/** A listener as Metadata, DescribeCluster or the controller advertises it. */
export interface Listener {
  /** Null in Metadata 0 and 1. */
  readonly clusterId: string | null;
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

/** Which address belongs to which broker and cluster. Host names are never resolved, except `localhost`. */
export class Brokers {
  /** Numbered from 0, in the order in which they appeared. */
  readonly clusterIds: BoundedMap<string, number>;
  #clusterCount = 0;
  /** The cluster that each server said it is of. */
  readonly #members: BoundedMap<Server, string>;
  readonly #byAddress: BoundedMap<string, BrokerIdentity>;
  /** Listeners that are advertised by host name, by `node:port`. */
  readonly #named: BoundedMap<string, BrokerIdentity>;
  /** The same by `name:port`; null where several nodes advertise that. */
  readonly #byName: BoundedMap<string, BrokerIdentity | null>;
  /** Servers that described the configs of a node. */
  readonly #describers: BoundedMap<Server, BrokerIdentity>;
  /** Hosts of the listeners that are advertised by address, by `node host`. */
  readonly #hosts: BoundedMap<string, BrokerIdentity>;
  /** The only node that is advertised on a host; null where there are several. */
  readonly #soleNodes: BoundedMap<string, BrokerIdentity | null>;
  /** Servers that accepted or served records, which controllers don't. */
  readonly recordServers: BoundedMap<Server, true>;
  /** Null for a server that served the partitions of several leaders. */
  readonly #leaders: BoundedMap<Server, BrokerIdentity | null>;

  constructor(limits: Limits) {
    const textOf = ({ clusterId }: BrokerIdentity) => textLength(clusterId);
    this.clusterIds = new BoundedMap(limits, 'clusters', MAX_BROKER_ADDRESSES);
    this.#byAddress = new BoundedMap(limits, 'listeners', MAX_BROKER_ADDRESSES, textOf);
    this.#members = new BoundedMap<Server, string>(limits, 'listeners', MAX_BROKER_ADDRESSES, textLength);
    this.#hosts = new BoundedMap(limits, 'hosts of brokers', MAX_BROKER_ADDRESSES, textOf);
    this.#soleNodes = new BoundedMap(limits, 'hosts of brokers', MAX_BROKER_ADDRESSES, (node) => textLength(node?.clusterId));
    this.recordServers = new BoundedMap(limits, 'listeners', MAX_BROKER_ADDRESSES);
    this.#leaders = new BoundedMap(limits, 'listeners', MAX_BROKER_ADDRESSES);
    this.#byName = new BoundedMap(limits, 'listeners', MAX_BROKER_ADDRESSES, (node) => textLength(node?.clusterId));
    this.#describers = new BoundedMap(limits, 'listeners', MAX_BROKER_ADDRESSES);
    this.#named = new BoundedMap(limits, 'listeners', MAX_BROKER_ADDRESSES, textOf);
  }

  advertised({ clusterId, nodeId, host, port }: Listener): void {
    if (clusterId !== null) this.#noteCluster(clusterId);
    const note = (brokers: Map<string, BrokerIdentity>, key: string) => {
      if (clusterId !== null || !brokers.has(key)) brokers.set(key, nodeOf(clusterId, nodeId));
    };
    const noteSole = (brokers: BoundedMap<string, BrokerIdentity | null>, key: string) => {
      const sole = brokers.ensure(key, () => nodeOf(clusterId, nodeId));
      if (sole?.nodeId !== nodeId || !mayBeSame(sole.clusterId, clusterId)) brokers.set(key, null);
    };
    if (isIP(host) === 0) {
      note(this.#named, `${nodeId}:${port}`);
      noteSole(this.#byName, `${host.toLowerCase()}:${port}`);
    }
    for (const ip of host === 'localhost' ? LOCALHOST : [host]) {
      if (isIP(ip) === 0) continue;
      note(this.#byAddress, endpointOf(ip, port));
      const address = hostOf(endpointOf(ip, port));
      note(this.#hosts, `${nodeId} ${address}`);
      noteSole(this.#soleNodes, address);
    }
  }

  /** A server named its cluster, or accepted a request that does. */
  memberOf(server: Server, clusterId: string): void {
    this.#noteCluster(clusterId);
    this.#members.set(server, clusterId);
  }

  /** Null where the capture doesn't show it. */
  clusterOf(server: Server): string | null {
    return this.#members.get(server) ?? this.#stated(server)?.clusterId ?? this.#inferred(server)?.clusterId ?? null;
  }

  /** A server described the configs of a broker, which only that broker does (`ConfigHelper`). */
  answersFor(server: Server, nodeId: string): void {
    const named = this.#named.get(`${nodeId}:${server.port}`);
    if (named !== undefined && !this.#describers.has(server)) this.#describers.set(server, named);
  }

  /** The broker at an address, by what is known so far: ask in queries, not while reading. */
  of(server: Server): BrokerIdentity {
    const node = this.#stated(server);
    if (node === undefined) return { id: String(server), name: server.address, nodeId: null, clusterId: null };
    // UpdateMetadata has no cluster id, but another listener of the node may.
    return node.clusterId === null ? (this.#hosts.get(`${node.nodeId} ${server.host}`) ?? node) : node;
  }

  /**
   * A server did what only the leader of a partition does. That identifies a listener that is advertised by host name, and a further one on
   * a node's host. A proxy or a WarpStream agent does it for any leader, and so is no node.
   */
  leadsAt(server: Server, nodeId: number): void {
    const known = this.#leaders.get(server);
    const node = this.#named.get(`${nodeId}:${server.port}`) ?? this.#hosts.get(`${nodeId} ${server.host}`) ?? null;
    // Several clusters may advertise the same node id and port.
    const own = node && nodeOf(this.#members.get(server) ?? node.clusterId, nodeId);
    this.#leaders.set(server, known === undefined || known?.nodeId === nodeId ? own : null);
  }

  /** The broker at an address, also where only its work shows it. */
  identify(server: Server): BrokerIdentity {
    return (this.#stated(server) === undefined && this.#inferred(server)) || this.of(server);
  }

  nodeAt(server: Server): number | null {
    return this.identify(server).nodeId;
  }

  /** The listeners that are advertised by address. */
  addresses(): Iterable<string> {
    return this.#byAddress.keys();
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
  mayBeOneCluster(one: Server, other: Server): boolean {
    return mayBeSame(this.clusterOf(one), this.clusterOf(other));
  }

  /** Whether the capture shows, rather than suggests, that two servers are of one cluster. */
  isOneCluster(one: Server, other: Server): boolean {
    const clusterId = this.clusterOf(one);
    return one === other || (Boolean(clusterId) && clusterId === this.clusterOf(other));
  }

  /** The node that is advertised at a server's address or under its TLS name, or whose configs it described. */
  #stated(server: Server): BrokerIdentity | undefined {
    // Connections whose handshake the capture lacks may have gone to other brokers behind the same address.
    const servesOthers = !server.isShared && this.#leaders.get(server) === null;
    const byName = server.name === null || servesOthers ? undefined : this.#byName.get(`${server.name}:${server.port}`);
    return this.#byAddress.get(server.address) ?? byName ?? this.#describers.get(server);
  }

  /** As a further listener of the only broker on its host, or else by the partitions that it leads. */
  #inferred(server: Server): BrokerIdentity | null | undefined {
    // Ports of localhost are forwarded to anywhere.
    const node = !this.recordServers.has(server) || LOCALHOST.includes(server.host) ? null : this.#soleNodes.get(server.host);
    return node && mayBeSame(node.clusterId, this.#members.get(server) ?? null) ? node : this.#leaders.get(server);
  }

  #noteCluster(clusterId: string): void {
    this.clusterIds.ensure(clusterId, () => this.#clusterCount++);
  }
}

function mayBeSame(oneId: string | null, otherId: string | null): boolean {
  return oneId === null || otherId === null || oneId === otherId;
}

function nodeOf(clusterId: string | null, nodeId: number): BrokerIdentity {
  return { id: `${clusterId ?? ''} ${nodeId}`, name: String(nodeId), nodeId, clusterId };
}

/** A host and port as connections are written: IPv6 in its shortest form, in brackets, without a zone. */
export function endpointOf(host: string, port: number): string {
  return `${isIP(host) === 6 ? new URL(`http://[${host.split('%')[0]}]`).hostname : host}:${port}`;
}
