import { type Cluster, derived } from '../model/cluster.ts';
import type { Server } from '../model/server.ts';
import { clusterIdOf } from './brokers.ts';
import { interned } from './interned.ts';

/** A consumer, share or Streams group of one cluster. One object for each. */
export class Group {
  readonly id: string;
  /** Null unless the capture has several clusters. */
  readonly clusterId: string | null;

  constructor(id: string, clusterId: string | null) {
    this.id = id;
    this.clusterId = clusterId;
  }
}

const groups = derived(() => new Map<string, Group>());

/** The group that a message to or from a server named. */
export function groupAt(cluster: Cluster, id: string, server: Server): Group {
  const clusterId = clusterIdOf(cluster, server);
  return interned(groups(cluster), JSON.stringify([id, clusterId]), () => new Group(id, clusterId));
}
