import { MAX_SUMMARY_ROWS } from '../../limits.ts';
import { compareTimes, elapsed } from '../instants.ts';
import { BoundedList, BoundedMap, type Limits } from './bounded.ts';
import type { Brokers } from './brokers.ts';
import type { Origin } from './clients.ts';
import type { NamedResource } from './errors.ts';
import type { Move } from './offsets.ts';
import type { Server } from './server.ts';

/** Codes have the names that kafka-acls prints. */
export interface Acl extends NamedResource {
  readonly isPrefixed: boolean;
  readonly principal: string;
  readonly host: string;
  readonly operation: string;
  readonly permission: string;
}

/** A null name is the default for all of its type. */
export type QuotaEntity = readonly { readonly type: string; readonly name: string | null }[];

/** What a broker accepted to do. */
export type Action =
  | { readonly kind: 'topic-created' | 'topic-deleted' | 'records-deleted' | 'unclean-election'; readonly topic: string }
  | { readonly kind: 'preferred-election' | 'reassigned' | 'reassignment-cancelled'; readonly topic: string }
  | { readonly kind: 'partitions-added'; readonly topic: string; readonly count: number }
  | { readonly kind: 'group-deleted'; readonly group: string }
  | {
      readonly kind: 'offsets-set' | 'offsets-deleted';
      readonly group: string;
      readonly topics: readonly string[];
      readonly moved?: Move | null;
    }
  | { readonly kind: 'acl-created' | 'acl-deleted'; readonly acl: Acl }
  /** A null value removes the quota. */
  | { readonly kind: 'quota'; readonly entity: QuotaEntity; readonly key: string; readonly value: number | null }
  | { readonly kind: 'credential-set' | 'credential-deleted'; readonly user: string; readonly mechanism: string };

export type Operation = Action & { readonly origin: Origin };

/** Admin operations other than changes of configs. */
export class Operations {
  /** As DescribeAcls listed them. */
  readonly describedAcls: BoundedMap<string, { readonly acl: Acl; readonly server: Server }>;
  readonly #operations: BoundedList<{ readonly action: Action; origin: Origin }>;
  /** By client id and action. */
  readonly #latest: BoundedMap<string, { origin: Origin }>;
  /** The periodic actions that have been recorded, by client, cluster and action. */
  readonly #periodic: BoundedMap<string, true>;
  readonly #brokers: Brokers;

  constructor(limits: Limits, brokers: Brokers) {
    this.#brokers = brokers;
    this.describedAcls = new BoundedMap(limits, 'ACLs', MAX_SUMMARY_ROWS);
    this.#operations = new BoundedList(
      limits,
      'admin operations',
      MAX_SUMMARY_ROWS,
      ({ action, origin }) => JSON.stringify(action).length + (origin.client.id?.length ?? 0),
    );
    this.#latest = new BoundedMap(limits, 'admin operations', MAX_SUMMARY_ROWS);
    this.#periodic = new BoundedMap(limits, 'admin operations', MAX_SUMMARY_ROWS);
  }

  described(acl: Acl, server: Server): void {
    this.describedAcls.set(JSON.stringify([acl, this.#brokers.clusterOf(server)]), { acl, server });
  }

  done(origin: Origin, action: Action): void {
    if (this.#isRepetition(origin, action)) return;
    const key = JSON.stringify([origin.client.id, action]);
    const earlier = this.#latest.get(key);
    // A request begins before, and completes after, the copy that a broker or a proxy forwards. That copy may come from another host.
    if (
      earlier &&
      elapsed(origin.first, earlier.origin.first) >= 0 &&
      this.#brokers.mayBeOneCluster(origin.server, earlier.origin.server)
    ) {
      earlier.origin = { ...origin, principal: origin.principal ?? earlier.origin.principal };
      return;
    }
    const operation = { action, origin };
    this.#operations.push(operation);
    this.#latest.set(key, operation);
  }

  /** Consumers that assign their own partitions commit, and Kafka Streams purges, every few seconds. Only the first time is recorded. */
  #isRepetition({ client, server }: Origin, action: Action): boolean {
    if (action.kind !== 'offsets-set' && action.kind !== 'records-deleted') return false;
    const key = JSON.stringify([client.serial, this.#brokers.clusterOf(server), action]);
    if (this.#periodic.has(key)) return true;
    this.#periodic.set(key, true);
    return false;
  }

  /** In order of time. */
  all(): Operation[] {
    return this.#operations
      .all()
      .map(({ action, origin }) => ({ ...action, origin }))
      .sort((one, other) => compareTimes(one.origin.first, other.origin.first));
  }
}
