import { MAX_CLUSTER_ADDRESSES } from '../../limits.ts';

/**
 * Numbers the groups of servers whose configs the terminal view compares. As long as the capture has shown at most one cluster, all
 * servers are in group 0. After that, each cluster is a group, and so is each server whose cluster is unknown.
 */
export class ClusterNumbers {
  readonly #byClusterId = new Map<string, number>();
  readonly #byAddress = new Map<string, number>();
  /** The servers that were counted in group 0 although their cluster was unknown. */
  readonly #presumedAddresses = new Set<string>();
  readonly #clusterIdAt: (address: string) => string | null;
  #next = 0;

  constructor(clusterIdAt: (address: string) => string | null) {
    this.#clusterIdAt = clusterIdAt;
  }

  /** Returns false at the limit. */
  add(clusterId: string): boolean {
    if (this.#byClusterId.has(clusterId)) return true;
    if (this.#byClusterId.size === MAX_CLUSTER_ADDRESSES) return false;

    this.#byClusterId.set(clusterId, this.#next++);
    if (this.#byClusterId.size === 2) this.#leaveMixedGroup();
    return true;
  }

  /** Null if the cluster is unknown and the server has no group of its own. The view then counts it in group 0. */
  of(clusterId: string | null, address: string): number | null {
    if (clusterId !== null) return this.#byClusterId.get(clusterId) ?? null;

    if (this.#byClusterId.size < 2) {
      if (this.#presumedAddresses.size < MAX_CLUSTER_ADDRESSES) this.#presumedAddresses.add(address);
      return null;
    }

    if (!this.#byAddress.has(address) && this.#byAddress.size < MAX_CLUSTER_ADDRESSES) this.#byAddress.set(address, this.#next++);
    return this.#byAddress.get(address) ?? null;
  }

  /** Gives the first cluster a new number, if group 0 may hold the values and writes of another one. */
  #leaveMixedGroup(): void {
    const [firstId = ''] = this.#byClusterId.keys();
    const isMixed = [...this.#presumedAddresses].some((address) => this.#clusterIdAt(address) !== firstId);
    if (isMixed) this.#byClusterId.set(firstId, this.#next++);
  }
}
