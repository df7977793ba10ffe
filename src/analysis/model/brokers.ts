import { portOf } from '../../contract/address.ts';
import { MAX_BROKER_ADDRESSES } from '../../limits.ts';
import { Server } from '../../request/server.ts';
import type { BrokerIdentity, Topology } from '../../request/topology.ts';
import {
  AdvertisedListeners,
  type BrokerListener,
  endpointOf,
  ipAddressesOf,
  isSameListener,
  LOCALHOST,
  mayBeSameClusterId,
  nodeOf,
  nodeTextLength,
} from './advertised-listeners.ts';
import { Store, textLength } from './bounded.ts';
import { LocalProxies } from './local-proxies.ts';

/**
 * Which address belongs to which broker and cluster. Host names are never resolved, except `localhost`.
 *
 * A server is an address that clients connected to, and a node is a broker or controller with an id. The node of a server is either:
 *
 * - stated: a message advertises the node at that address or TLS name, or the server described that node's configs; or
 * - inferred: the server is on the host of a single node, or it served the partitions that the node leads.
 *
 * In the maps below, a missing key means that there is no evidence yet, and null usually means that the evidence is ambiguous.
 */
export class Brokers extends Store implements Topology {
  /** In the order in which they appeared. */
  readonly clusterIds = this.map<string, true>('clusters', MAX_BROKER_ADDRESSES);
  readonly proxies = new LocalProxies(this.limits);
  /** The cluster id that each server reported. */
  readonly #clusterIdByServer = this.map<Server, string>('listeners', MAX_BROKER_ADDRESSES, textLength);
  /** By `server clusterId`, a stand-in for a server at the time when it reported another cluster id: see {@link ensureServerInCluster}. */
  readonly #formerServers = this.map<string, Server>('listeners', MAX_BROKER_ADDRESSES);

  // What messages state.

  readonly #advertised = new AdvertisedListeners(this.limits);
  /** The listeners of controllers, by address and by `node:port`. They don't count as advertised: no client is sent to them. */
  readonly #controllers = this.map<string, BrokerIdentity>('listeners', MAX_BROKER_ADDRESSES, nodeTextLength);
  /** Servers that returned the configs of a node in DescribeConfigs, and so are that node. */
  readonly #byDescribedConfigs = this.map<Server, BrokerIdentity>('listeners', MAX_BROKER_ADDRESSES);
  // What Produce and Fetch requests imply.

  /**
   * The servers that accepted or served records, and so are not controllers. The value is the first node that was advertised at the
   * server's address while the server handled records; null as long as there is none.
   */
  readonly #recordServers = this.map<Server, BrokerIdentity | null>('listeners', MAX_BROKER_ADDRESSES, nodeTextLength);
  /** The node id of the leader of the partitions that each server served; null if they had several leaders. */
  readonly #leaderIdByServer = this.map<Server, number | null>('listeners', MAX_BROKER_ADDRESSES);
  /** The servers that were identified as leaders, by `node host`. */
  readonly #leaderServers = this.map<string, Server>('hosts of brokers', MAX_BROKER_ADDRESSES);
  /** Like `#leaderIdByServer`, but also null if that leader advertises neither the server's port nor its host. */
  readonly #leaderByServer = this.map<Server, BrokerIdentity | null>('listeners', MAX_BROKER_ADDRESSES);

  #lastAdvertised: readonly BrokerListener[] = [];
  #firstNodeId: number | undefined;
  /** Whether more than one node id was advertised. */
  hasSeveralNodes = false;

  /** Records the listeners of one message. Most messages repeat those of the one before. */
  recordListeners(listeners: readonly BrokerListener[]): void {
    const last = this.#lastAdvertised;
    if (listeners.length === last.length && listeners.every((each, index) => isSameListener(each, last[index] as BrokerListener))) return;

    this.#lastAdvertised = listeners;
    for (const listener of listeners) this.#addListener(listener);
  }

  #addListener(listener: BrokerListener): void {
    const { clusterId, nodeId } = listener;
    if (clusterId !== null) this.clusterIds.set(clusterId, true);
    this.#firstNodeId ??= nodeId;
    this.hasSeveralNodes ||= nodeId !== this.#firstNodeId;
    this.#advertised.add(listener);
  }

  /** Records the brokers of a Metadata response, and returns all nodes that are known to have the listener on which it was sent. */
  recordListedTogether(addresses: readonly string[], nodeIds: readonly number[]): ReadonlySet<number> {
    return this.#advertised.recordListedTogether(addresses, nodeIds);
  }

  /** Records a controller that DescribeCluster lists (KIP-919). */
  recordController({ clusterId, nodeId, host, port }: BrokerListener): void {
    const addresses = ipAddressesOf(host).map((ip) => endpointOf(ip, port));
    for (const key of [...addresses, `${nodeId}:${port}`]) this.#controllers.set(key, nodeOf(clusterId, nodeId));
  }

  isListedAsController({ address }: Server): boolean {
    return this.#controllers.get(address) !== undefined;
  }

  /** Records that a server reported this cluster id, or accepted a request that contains it. */
  recordClusterId(server: Server, clusterId: string): void {
    this.clusterIds.set(clusterId, true);
    this.#clusterIdByServer.set(server, clusterId);
  }

  /** The cluster id that a server has reported last; null if it has reported none. */
  reportedClusterOf(server: Server): string | null {
    return this.#clusterIdByServer.get(server) ?? null;
  }

  /**
   * A forwarded port may lead to one cluster, and later to another. Returns the server itself if `clusterId` is its latest cluster or is
   * unknown. Otherwise finds or creates a stand-in with the same address, which belongs to the earlier cluster.
   */
  ensureServerInCluster(server: Server, clusterId: string | null): Server {
    if (clusterId === null || clusterId === this.reportedClusterOf(server)) return server;

    const formerServer = this.#formerServers.ensure(`${server} ${clusterId}`, (key) => new Server(server.address, key));
    this.#clusterIdByServer.set(formerServer, clusterId);
    return formerServer;
  }

  /** The cluster id of a server; null if the capture doesn't show it. */
  clusterOf(server: Server): string | null {
    const directClusterId = this.#clusterWithoutProxy(server);
    if (directClusterId !== null) return directClusterId;

    const clusterIds = this.proxies.addressesOf(server).map((each) => this.#clusterWithoutProxy(each));
    return clusterIds.find((clusterId) => clusterId !== null) ?? null;
  }

  #clusterWithoutProxy(server: Server): string | null {
    return this.#clusterIdByServer.get(server) ?? this.#statedNode(server)?.clusterId ?? this.#inferredNode(server)?.clusterId ?? null;
  }

  /** Records that a server returned the configs of a broker. A broker describes only its own configs (`ConfigHelper`). */
  recordDescribedConfigs(server: Server, nodeId: string): void {
    const node = this.#advertised.byNodeAndPort.get(`${nodeId}:${server.port}`) ?? this.#controllers.get(`${nodeId}:${server.port}`);
    if (node !== undefined && !this.#byDescribedConfigs.has(server)) this.#byDescribedConfigs.set(server, node);
  }

  /** The stated node of a server. Later messages may change the answer, so call this only after the capture has been read. */
  statedIdentityOf(server: Server): BrokerIdentity {
    const node = this.#statedNode(server);
    if (node === undefined) return unidentified(server);
    if (node.clusterId !== null) return node;

    // UpdateMetadata has no cluster id, but another listener of the node may have been advertised with one.
    return this.#advertised.byNodeAndHost.get(`${node.nodeId} ${server.host}`) ?? node;
  }

  markAsServingRecords(server: Server): void {
    const recordedNode = this.#recordServers.get(server);
    const node = recordedNode ?? this.#advertised.byAddress.get(server.address) ?? null;
    // For a new server, `recordedNode` is undefined, so even a null is stored.
    if (node !== recordedNode) this.#recordServers.set(server, node);
  }

  /** If the node that advertised an IP address has moved, its new address; otherwise the given address. Null if no node advertised it. */
  latestAddressOf(server: Server): string | null {
    return this.#advertised.latestAddressOf(server);
  }

  /** Whether a server served records for several nodes, as a proxy does, or an address that passed from one broker to another. */
  isOfSeveralNodes(server: Server): boolean {
    return this.#leaderIdByServer.get(server) === null || this.#wasTakenOver(server);
  }

  /**
   * Records that a server handled a request that only a partition's leader handles. This identifies a listener that is advertised by host
   * name, or an additional listener on a node's host. A proxy or a WarpStream agent handles such requests for any leader, and so isn't
   * identified as a node.
   */
  recordServedAsLeader(server: Server, nodeId: number): void {
    const leader = this.#nodeAdvertisingPortOrHost(server, nodeId);
    const previousLeader = this.#leaderByServer.get(server);
    const isConsistent = previousLeader === undefined || previousLeader?.nodeId === nodeId;
    this.#leaderByServer.set(server, isConsistent ? leader : null);
    if (leader !== null) this.#leaderServers.set(`${nodeId} ${server.host}`, server);

    const firstLeaderId = this.#leaderIdByServer.ensure(server, () => nodeId);
    if (firstLeaderId !== nodeId) this.#leaderIdByServer.set(server, null);
  }

  /** The node with this id, if it advertises the server's port under a host name, or any port on the server's host. */
  #nodeAdvertisingPortOrHost(server: Server, nodeId: number): BrokerIdentity | null {
    const node =
      this.#advertised.byNodeAndPort.get(`${nodeId}:${server.port}`) ?? this.#advertised.byNodeAndHost.get(`${nodeId} ${server.host}`);
    if (node === undefined) return null;
    // Several clusters may advertise the same node id and port, so the cluster id that the server itself reported takes precedence.
    return nodeOf(this.#clusterIdByServer.get(server) ?? node.clusterId, nodeId);
  }

  /** Like {@link statedIdentityOf}, but also uses the inferred node, and the node behind a local proxy. */
  identify(server: Server): BrokerIdentity {
    const identity = this.#identifyWithoutProxy(server);
    if (identity.nodeId !== null) return identity;

    // The first address is that of the real server, and any others are those of local proxies that forward to it.
    const addresses = this.proxies.addressesOf(server);
    const hasProxy = addresses.length > 1;
    if (!hasProxy) return identity;
    return addresses.map((each) => this.#identifyWithoutProxy(each)).find(({ nodeId }) => nodeId !== null) ?? unidentified(addresses[0]);
  }

  #identifyWithoutProxy(server: Server): BrokerIdentity {
    if (this.#wasTakenOver(server)) return unidentified(server);
    if (this.#statedNode(server) !== undefined) return this.statedIdentityOf(server);
    return this.#inferredNode(server) ?? unidentified(server);
  }

  nodeAt(server: Server): number | null {
    return this.identify(server).nodeId;
  }

  /** The listeners that are advertised by address. */
  addresses(): Iterable<string> {
    return this.#advertised.byAddress.keys();
  }

  /** The ports of all advertised listeners. */
  ports(): string[] {
    return [...this.#advertised.byAddress.keys(), ...this.#advertised.byNodeAndPort.keys()].map(portOf);
  }

  /** The ids of the nodes that were advertised, in any cluster. */
  nodeIds(): Set<number | null> {
    return new Set([...this.#advertised.byAddress.values(), ...this.#advertised.byNodeAndPort.values()].map(({ nodeId }) => nodeId));
  }

  /** False only if the servers are known to be of two clusters. */
  mayBeOneCluster(one: Server, other: Server): boolean {
    return mayBeSameClusterId(this.clusterOf(one), this.clusterOf(other));
  }

  /** True only if the servers are known to belong to the same cluster. */
  isOneCluster(one: Server, other: Server): boolean {
    const clusterId = this.clusterOf(one);
    return one === other || (Boolean(clusterId) && clusterId === this.clusterOf(other));
  }

  /** The node that is advertised at a server's address or under its TLS name, or whose configs it described. */
  #statedNode(server: Server): BrokerIdentity | undefined {
    return (
      this.#advertised.byAddress.get(server.address) ??
      this.#nodeByTlsName(server) ??
      this.#controllers.get(server.address) ??
      this.#byDescribedConfigs.get(server)
    );
  }

  #nodeByTlsName(server: Server): BrokerIdentity | null {
    if (server.name === null) return null;

    // A load balancer may route one address to several brokers by TLS name. If the capture shows several names, each gets a `Server` of its
    // own (`isShared`). Otherwise this server also has the connections whose handshake the capture lacks, which may have gone to other
    // brokers. So the name is not trusted if the partitions that the server served don't point to a single node.
    const mayServeOtherBrokers = !server.isShared && this.#leaderByServer.get(server) === null;
    if (mayServeOtherBrokers) return null;
    return this.#advertised.byName.get(`${server.name}:${server.port}`) ?? null;
  }

  /** Whether a server served records for one node, which then moved and left the address to another node of its cluster. */
  #wasTakenOver(server: Server): boolean {
    const firstNode = this.#recordServers.get(server);
    if (!firstNode) return false;

    const latestNode = this.#advertised.byAddress.get(server.address);
    if (latestNode === undefined) return false;
    if (latestNode.nodeId === firstNode.nodeId || latestNode.clusterId !== firstNode.clusterId) return false;

    const addressOfFirstNode = this.#advertised.latestAddresses.get(`${firstNode.id}:${server.port}`);
    return addressOfFirstNode !== undefined && addressOfFirstNode !== server.address;
  }

  /**
   * Infers the node of a server: it is an additional listener of the only broker on its host, or else the leader of the partitions it
   * served.
   */
  #inferredNode(server: Server): BrokerIdentity | null {
    const leader = this.#leaderByServer.get(server);
    // A server without records may be a controller beside the broker, and a port of localhost may be forwarded to any host.
    const canInferFromHost = this.#recordServers.has(server) && !LOCALHOST.includes(server.host);
    if (!canInferFromHost) return leader ?? null;

    const soleNode = this.#advertised.soleNodeByHost.get(server.host);
    if (soleNode && this.#mayBeInClusterOf(server, soleNode)) return soleNode;

    const hasServedAsLeader = leader !== undefined;
    if (!hasServedAsLeader) return null;
    return leader ?? this.#leaderAtOtherPort(server);
  }

  /**
   * Identifies a server whose port its node doesn't advertise, such as the port behind a Kubernetes NodePort. If another port of the same
   * host served partitions of the same leader and has been identified, this server is the same node.
   */
  #leaderAtOtherPort(server: Server): BrokerIdentity | null {
    const otherServer = this.#leaderServers.get(`${this.#leaderIdByServer.get(server)} ${server.host}`);
    if (otherServer === undefined) return null;

    const node = this.#leaderByServer.get(otherServer);
    return node && this.#mayBeInClusterOf(server, node) ? node : null;
  }

  #mayBeInClusterOf(server: Server, node: BrokerIdentity): boolean {
    return mayBeSameClusterId(node.clusterId, this.reportedClusterOf(server));
  }
}

function unidentified(server: Server): BrokerIdentity {
  return { id: String(server), name: server.address, nodeId: null, clusterId: null };
}
