import { MAX_SUMMARY_ROWS } from '../../limits.ts';
import type { Acl, AclFilter } from '../../protocol/schema/acls.ts';
import type { Quota, QuotaEntity, QuotaFilter } from '../../protocol/schema/quotas.ts';
import { compareTimes, elapsed } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { Server } from '../../request/server.ts';
import { Listings } from './access/listings.ts';
import type { OffsetMove } from './consumers/non-member-client.ts';
import { textLength } from './memory/bounded.ts';
import { PerClusterStore } from './memory/per-cluster.ts';

/** An admin action that a broker accepted. */
export type Action =
  | { readonly kind: 'topic-created' | 'topic-deleted' | 'records-deleted' | 'unclean-election'; readonly topic: string }
  | { readonly kind: 'preferred-election' | 'reassigned' | 'reassignment-cancelled'; readonly topic: string }
  | { readonly kind: 'partitions-added'; readonly topic: string; readonly count: number; readonly countBefore?: number | null }
  | { readonly kind: 'group-deleted'; readonly group: string }
  | {
      readonly kind: 'offsets-set' | 'offsets-deleted';
      readonly group: string;
      readonly topics: readonly string[];
      readonly moved?: OffsetMove | null;
    }
  | { readonly kind: 'acl-created' | 'acl-deleted'; readonly acl: Acl }
  /** A null value removes the quota. */
  | { readonly kind: 'quota'; readonly entity: QuotaEntity; readonly key: string; readonly value: number | null }
  | { readonly kind: 'credential-set' | 'credential-deleted'; readonly user: string; readonly mechanism: string };

export type StoredOperation = Action & { readonly request: RequestInfo };

/** Admin operations other than changes of configs. */
export class Operations extends PerClusterStore {
  readonly aclListings = new Listings<AclFilter, Acl>(this.limits, 'lists of ACLs');
  readonly quotaListings = new Listings<QuotaFilter, Quota>(this.limits, 'lists of quotas');
  readonly #operations = this.list<{ readonly action: Action; request: RequestInfo }>(
    'admin operations',
    MAX_SUMMARY_ROWS,
    ({ action, request }) => textLength(JSON.stringify(action), request.client.id),
  );
  /** The latest entry of `#operations` for each client id and action. Both collections hold the same object. */
  readonly #latestByAction = this.perCluster<string, { request: RequestInfo }>('admin operations', MAX_SUMMARY_ROWS);
  /** The periodic actions that have been recorded, by client and action. */
  readonly #periodicActions = this.perCluster<string, true>('admin operations', MAX_SUMMARY_ROWS);
  /** By partition and topic, the replicas that a listed reassignment was adding. */
  readonly #addingReplicas = this.perCluster<string, readonly number[]>('reassignments', MAX_SUMMARY_ROWS, (nodeIds) => nodeIds.length);
  #recordedCount = 0;

  /** False once the oldest operations have been dropped. */
  get hasAllChanges(): boolean {
    return this.#recordedCount === this.#operations.size;
  }

  recordAction(request: RequestInfo, action: Action): void {
    // Only the first occurrence of a periodic action is recorded.
    if (isPeriodic(action)) {
      const periodicKey = JSON.stringify([request.client.serial, action]);
      if (this.#periodicActions.get(request.server, periodicKey)) return;
      this.#periodicActions.set(request.server, periodicKey, true);
    }

    const key = JSON.stringify([request.client.id, action]);
    const stored = this.#latestByAction.get(request.server, key);
    if (stored !== undefined && isForwardedCopy(stored.request, request)) {
      // Credit the stored operation to the original request, which has the client's host and not the forwarder's.
      stored.request = { ...request, principal: request.principal ?? stored.request.principal };
      return;
    }

    const operation = { action, request };
    if ('acl' in action) this.aclListings.recordChange();
    if (action.kind === 'quota') this.quotaListings.recordChange();
    this.#recordedCount++;
    this.#operations.push(operation);
    this.#latestByAction.set(request.server, key, operation);
  }

  recordAddingReplicas(server: Server, topic: string, partition: number, nodeIds: readonly number[]): void {
    if (nodeIds.length > 0) this.#addingReplicas.set(server, `${partition} ${topic}`, [...nodeIds]);
  }

  isAdding(server: Server, topic: string, partition: number, nodeId: number): boolean {
    return this.#addingReplicas.get(server, `${partition} ${topic}`)?.includes(nodeId) === true;
  }

  /** In order of time. */
  all(): StoredOperation[] {
    return this.#operations
      .all()
      .map(({ action, request }) => ({ ...action, request }))
      .sort((one, other) => compareTimes(one.request.sentAt, other.request.sentAt));
  }
}

/** Consumers that assign their own partitions commit offsets every few seconds, and Kafka Streams deletes records as often. */
function isPeriodic({ kind }: Action): boolean {
  return kind === 'offsets-set' || kind === 'records-deleted';
}

/**
 * Whether `stored` is a copy of `current` that a broker or a proxy forwarded. A copy is sent no earlier than its original, but is answered
 * first, and so is stored first.
 */
function isForwardedCopy(stored: RequestInfo, current: RequestInfo): boolean {
  const forwardingMillis = elapsed(current.sentAt, stored.sentAt);
  return forwardingMillis >= 0;
}
