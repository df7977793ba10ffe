import { isIP } from '../../base/platform/node.ts';
import { hostOf, portOf } from '../../contract/address.ts';
import { MAX_BROKER_ADDRESSES } from '../../limits.ts';
import { Server } from '../../request/server.ts';
import type { BrokerIdentity, Topology } from '../../request/topology.ts';
import { BoundedMap, Limits, Store, textLength } from './bounded.ts';
import { LocalProxies } from './local-proxies.ts';

const LOCALHOST = ['127.0.0.1', '::1'];

/** A listener as Metadata, DescribeCluster or the controller advertises it. */
export interface Listener {
  /** Null in Metadata 0 and 1. */
  readonly clusterId: string | null;
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

/** Which address belongs to which broker and cluster. Host names are never resolved, except `localhost`. */
export class Brokers extends Store implements Topology {
  /** In the order in which they appeared. */
  readonly clusterIds = this.map<string, true>('clusters', MAX_BROKER_ADDRESSES);
  readonly proxies = new LocalProxies(this.limits);
  /** The cluster id that each server reported. */
  readonly #clusterIdByServer = this.map<Server, string>('listeners', MAX_BROKER_ADDRESSES, textLength);
  readonly #formerServers = this.map<string, Server>('listeners', MAX_BROKER_ADDRESSES);
  readonly #byAddress = this.map<string, BrokerIdentity>('listeners', MAX_BROKER_ADDRESSES, textOf);
  /** Listeners that are advertised by host name, by `node:port`. */
  readonly #byNodeAndPort = this.map<string, BrokerIdentity>('listeners', MAX_BROKER_ADDRESSES, textOf);
  /** Listeners that are advertised by host name, by `name:port`; null if several nodes advertise the same name and port. */
  readonly #byName = this.map<string, BrokerIdentity | null>('listeners', MAX_BROKER_ADDRESSES, textOf);
  /** The listeners of controllers, by address and by `node:port`. They don't count as advertised: no client is sent to them. */
  readonly #controllers = this.map<string, BrokerIdentity>('listeners', MAX_BROKER_ADDRESSES, textOf);
  /** Servers that returned the configs of a node in DescribeConfigs, and so are that node. */
  readonly #byDescribedConfigs = this.map<Server, BrokerIdentity>('listeners', MAX_BROKER_ADDRESSES);
  /** Hosts of the listeners that are advertised by address, by `node host`. */
  readonly #hosts = this.map<string, BrokerIdentity>('hosts of brokers', MAX_BROKER_ADDRESSES, textOf);
  /** By host, the only node that is advertised on it; null if there are several. */
  readonly #soleNodes = this.map<string, BrokerIdentity | null>('hosts of brokers', MAX_BROKER_ADDRESSES, textOf);
  /** By a node's identity and a port, the IP address that it advertised last. Evictions are reported by {@link #byAddress}. */
  readonly #latestAddresses = new BoundedMap<string, string>(new Limits(), '', MAX_BROKER_ADDRESSES);
  /** Servers that accepted or served records, which controllers don't, each with the first node that advertised its address meanwhile. */
  readonly #recordServers = this.map<Server, BrokerIdentity | null>('listeners', MAX_BROKER_ADDRESSES, textOf);
  /** The leader of the partitions that each server served, whatever that node advertises; null if there were several. */
  readonly #servedAs = this.map<Server, number | null>('listeners', MAX_BROKER_ADDRESSES);
  /** Hosts of the servers that were identified as leaders, by `node host`. */
  readonly #leaderHosts = this.map<string, Server>('hosts of brokers', MAX_BROKER_ADDRESSES);
  /** The node whose partitions each server served as their leader; null if it served the partitions of several leaders. */
  readonly #leaders = this.map<Server, BrokerIdentity | null>('listeners', MAX_BROKER_ADDRESSES);
  /** By address, the nodes that Metadata responses have listed together with it, and that therefore have a listener of the same name. */
  readonly #listedWith = this.map<string, Set<number>>('listeners', MAX_BROKER_ADDRESSES);
  readonly #listedBudget = this.budget('listeners', MAX_BROKER_ADDRESSES);
  #lastAdvertised: readonly Listener[] = [];
  #firstNodeId: number | undefined;
  /** Whether more than one node id was advertised. */
  hasSeveralNodes = false;

  /** Records the listeners of one message. Most messages repeat those of the one before. */
  advertised(listeners: readonly Listener[]): void {
    const last = this.#lastAdvertised;
    if (listeners.length === last.length && listeners.every((each, index) => isSameListener(each, last[index] as Listener))) return;
    this.#lastAdvertised = listeners;
    for (const listener of listeners) this.#add(listener);
  }

  #add({ clusterId, nodeId, host, port }: Listener): void {
    if (clusterId !== null) this.clusterIds.set(clusterId, true);
    this.#firstNodeId ??= nodeId;
    this.hasSeveralNodes ||= nodeId !== this.#firstNodeId;
    if (isIP(host) !== 0) this.#latestAddresses.set(`${nodeOf(clusterId, nodeId).id}:${port}`, endpointOf(host, port));
    const note = (brokers: Map<string, BrokerIdentity>, key: string) => {
      if (clusterId !== null || !brokers.has(key)) brokers.set(key, nodeOf(clusterId, nodeId));
    };
    const noteSole = (brokers: BoundedMap<string, BrokerIdentity | null>, key: string) => {
      const sole = brokers.ensure(key, () => nodeOf(clusterId, nodeId));
      if (sole?.nodeId !== nodeId || !mayBeSame(sole.clusterId, clusterId)) brokers.set(key, null);
    };
    if (isIP(host) === 0) {
      note(this.#byNodeAndPort, `${nodeId}:${port}`);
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

  /** Records the brokers of a Metadata response, and returns all nodes that are known to have the listener on which it was sent. */
  listedTogether(addresses: readonly string[], nodeIds: readonly number[]): ReadonlySet<number> {
    const all = addresses.map((address) => this.#listedWith.get(address)).find(Boolean) ?? new Set<number>();
    for (const address of addresses) if (this.#listedWith.get(address) !== all) this.#listedWith.set(address, all);
    for (const nodeId of nodeIds) if (!all.has(nodeId) && this.#listedBudget.take()) all.add(nodeId);
    return all;
  }

  /** Records a controller that DescribeCluster lists (KIP-919). */
  noteController({ clusterId, nodeId, host, port }: Listener): void {
    const addresses = (host === 'localhost' ? LOCALHOST : [host]).filter((ip) => isIP(ip) !== 0).map((ip) => endpointOf(ip, port));
    for (const key of [...addresses, `${nodeId}:${port}`]) this.#controllers.set(key, nodeOf(clusterId, nodeId));
  }

  isListedAsController({ address }: Server): boolean {
    return this.#controllers.get(address) !== undefined;
  }

  /** Records that a server reported this cluster id, or accepted a request that contains it. */
  noteClusterOf(server: Server, clusterId: string): void {
    this.clusterIds.set(clusterId, true);
    this.#clusterIdByServer.set(server, clusterId);
  }

  /** The cluster id that a server has reported last; null if it has reported none. */
  reportedClusterOf(server: Server): string | null {
    return this.#clusterIdByServer.get(server) ?? null;
  }

  /** A server as it was while it reported a cluster id. A forwarded port may lead to one cluster, and later to another. */
  inCluster(server: Server, clusterId: string | null): Server {
    if (clusterId === null || clusterId === this.reportedClusterOf(server)) return server;
    const former = this.#formerServers.ensure(`${server} ${clusterId}`, (key) => new Server(server.address, key));
    this.#clusterIdByServer.set(former, clusterId);
    return former;
  }

  /** The cluster id of a server; null if the capture doesn't show it. */
  clusterOf(server: Server): string | null {
    const own = this.#ownClusterOf(server);
    if (own !== null) return own;
    const clusterIds = this.proxies.addressesOf(server).map((each) => this.#ownClusterOf(each));
    return clusterIds.find((clusterId) => clusterId !== null) ?? null;
  }

  #ownClusterOf(server: Server): string | null {
    return this.#clusterIdByServer.get(server) ?? this.#stated(server)?.clusterId ?? this.#inferred(server)?.clusterId ?? null;
  }

  /** Records that a server returned the configs of a broker. A broker describes only its own configs (`ConfigHelper`). */
  noteDescribedConfigs(server: Server, nodeId: string): void {
    const named = this.#byNodeAndPort.get(`${nodeId}:${server.port}`) ?? this.#controllers.get(`${nodeId}:${server.port}`);
    if (named !== undefined && !this.#byDescribedConfigs.has(server)) this.#byDescribedConfigs.set(server, named);
  }

  /** The broker at an address. Later messages may change the answer, so call this in queries, not while reading. */
  of(server: Server): BrokerIdentity {
    const node = this.#stated(server);
    if (node === undefined) return unidentified(server);
    // UpdateMetadata has no cluster id, but another listener of the node may.
    return node.clusterId === null ? (this.#hosts.get(`${node.nodeId} ${server.host}`) ?? node) : node;
  }

  noteServedRecords(server: Server): void {
    const known = this.#recordServers.get(server);
    const node = known ?? this.#byAddress.get(server.address) ?? null;
    if (node !== known) this.#recordServers.set(server, node);
  }

  /** The address that has replaced an advertised IP address, or else that address itself. Null if it was never advertised. */
  latestAddressOf({ address, port }: Server): string | null {
    const node = this.#byAddress.get(address);
    if (node === undefined) return null;
    const latest = this.#latestAddresses.get(`${node.id}:${port}`) ?? address;
    // An internal and an external listener may have the same port, but their addresses are never listed with the same other brokers.
    const listed = this.#listedWith.get(address);
    return listed !== undefined && listed === this.#listedWith.get(latest) ? latest : address;
  }

  /** Whether a server served records for several nodes, as a proxy does, or an address that passed from one broker to another. */
  isOfSeveralNodes(server: Server): boolean {
    return this.#servedAs.get(server) === null || this.#wasTakenOver(server);
  }

  /**
   * Records that a server handled a request that only a partition's leader handles. This identifies a listener that is advertised by host
   * name, or an additional listener on a node's host. A proxy or a WarpStream agent handles such requests for any leader, and so isn't
   * identified as a node.
   */
  noteServedAsLeader(server: Server, nodeId: number): void {
    const known = this.#leaders.get(server);
    const node = this.#byNodeAndPort.get(`${nodeId}:${server.port}`) ?? this.#hosts.get(`${nodeId} ${server.host}`) ?? null;
    // Several clusters may advertise the same node id and port.
    const own = node && nodeOf(this.#clusterIdByServer.get(server) ?? node.clusterId, nodeId);
    this.#leaders.set(server, known === undefined || known?.nodeId === nodeId ? own : null);
    if (own !== null) this.#leaderHosts.set(`${nodeId} ${server.host}`, server);
    if (this.#servedAs.ensure(server, () => nodeId) !== nodeId) this.#servedAs.set(server, null);
  }

  /** Like {@link of}, but also infers the broker from the Produce and Fetch requests that the server handled, and through a local proxy. */
  identify(server: Server): BrokerIdentity {
    const own = this.#identifyAlone(server);
    if (own.nodeId !== null) return own;
    const addresses = this.proxies.addressesOf(server);
    if (addresses.length === 1) return own;
    return addresses.map((each) => this.#identifyAlone(each)).find(({ nodeId }) => nodeId !== null) ?? unidentified(addresses[0]);
  }

  #identifyAlone(server: Server): BrokerIdentity {
    if (this.#wasTakenOver(server)) return unidentified(server);
    return (this.#stated(server) === undefined && this.#inferred(server)) || this.of(server);
  }

  nodeAt(server: Server): number | null {
    return this.identify(server).nodeId;
  }

  /** The listeners that are advertised by address. */
  addresses(): Iterable<string> {
    return this.#byAddress.keys();
  }

  /** The ports of all advertised listeners. */
  ports(): string[] {
    return [...this.#byAddress.keys(), ...this.#byNodeAndPort.keys()].map(portOf);
  }

  /** The ids of the nodes that were advertised, in any cluster. */
  nodeIds(): Set<number | null> {
    return new Set([...this.#byAddress.values(), ...this.#byNodeAndPort.values()].map(({ nodeId }) => nodeId));
  }

  /** False only if the servers are known to be of two clusters. */
  mayBeOneCluster(one: Server, other: Server): boolean {
    return mayBeSame(this.clusterOf(one), this.clusterOf(other));
  }

  /** True only if the servers are known to belong to the same cluster. */
  isOneCluster(one: Server, other: Server): boolean {
    const clusterId = this.clusterOf(one);
    return one === other || (Boolean(clusterId) && clusterId === this.clusterOf(other));
  }

  /** The node that is advertised at a server's address or under its TLS name, or whose configs it described. */
  #stated(server: Server): BrokerIdentity | undefined {
    // Connections whose handshake the capture lacks may have gone to other brokers behind the same address.
    const servesOthers = !server.isShared && this.#leaders.get(server) === null;
    const byName = server.name === null || servesOthers ? undefined : this.#byName.get(`${server.name}:${server.port}`);
    return this.#byAddress.get(server.address) ?? byName ?? this.#controllers.get(server.address) ?? this.#byDescribedConfigs.get(server);
  }

  /** Whether a server served records for one node, which then moved and left the address to another node of its cluster. */
  #wasTakenOver(server: Server): boolean {
    const former = this.#recordServers.get(server);
    const latest = former && this.#byAddress.get(server.address);
    if (!former || !latest || latest.nodeId === former.nodeId || latest.clusterId !== former.clusterId) return false;
    const formerAddress = this.#latestAddresses.get(`${former.id}:${server.port}`) ?? server.address;
    return formerAddress !== server.address;
  }

  /**
   * Infers the node of a server: it is an additional listener of the only broker on its host, or else the leader of the partitions it
   * served.
   */
  #inferred(server: Server): BrokerIdentity | null | undefined {
    // A port of localhost may be forwarded to any host.
    if (!this.#recordServers.has(server) || LOCALHOST.includes(server.host)) return this.#leaders.get(server);
    const isInCluster = (node: BrokerIdentity) => mayBeSame(node.clusterId, this.#clusterIdByServer.get(server) ?? null);
    const sole = this.#soleNodes.get(server.host);
    if (sole && isInCluster(sole)) return sole;
    const leader = this.#leaders.get(server);
    if (leader !== null) return leader;
    // No node advertises the port behind a NodePort, but another listener of the host may have been identified as the same leader.
    const other = this.#leaderHosts.get(`${this.#servedAs.get(server)} ${server.host}`);
    const node = other && this.#leaders.get(other);
    return node && isInCluster(node) ? node : null;
  }
}

function unidentified(server: Server): BrokerIdentity {
  return { id: String(server), name: server.address, nodeId: null, clusterId: null };
}

function textOf(node: BrokerIdentity | null): number {
  return textLength(node?.clusterId);
}

function isSameListener(one: Listener, other: Listener): boolean {
  return one.nodeId === other.nodeId && one.host === other.host && one.port === other.port && one.clusterId === other.clusterId;
}

export function mayBeSame(oneId: string | null, otherId: string | null): boolean {
  return oneId === null || otherId === null || oneId === otherId;
}

function nodeOf(clusterId: string | null, nodeId: number): BrokerIdentity {
  return { id: `${clusterId ?? ''} ${nodeId}`, name: String(nodeId), nodeId, clusterId };
}

/** A host and port as connections are written: IPv6 in its shortest form, in brackets, without a zone. */
export function endpointOf(host: string, port: number): string {
  return `${isIP(host) === 6 ? new URL(`http://[${host.split('%')[0]}]`).hostname : host}:${port}`;
}
