import type { Server } from './server.ts';

/** A node of a cluster with all its listeners, or just an address where the capture doesn't show the node. */
export interface BrokerIdentity {
  /** Unique over all clusters. */
  readonly id: string;
  /** The node id as text, else the address. */
  readonly name: string;
  readonly nodeId: number | null;
  readonly clusterId: string | null;
}

/** Which server belongs to which broker and cluster, as far as the capture shows it. */
export interface Topology {
  readonly clusterIds: { keys(): Iterable<string> };
  identify(server: Server): BrokerIdentity;
  clusterOf(server: Server): string | null;
  /** False only if the servers are known to be of two clusters. */
  mayBeOneCluster(one: Server, other: Server): boolean;
  /** True only if the servers are known to belong to the same cluster. */
  isOneCluster(one: Server, other: Server): boolean;
}
