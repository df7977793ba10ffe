import { MAX_GROUP_MEMBERS } from '../../../limits.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import type { Brokers } from '../brokers/brokers.ts';
import { isConnected } from '../memory/bounded-map.ts';
import { PerClusterStore } from '../memory/per-cluster.ts';
import type { Limits } from '../memory/store-limits.ts';
import { STORE_NAMES } from '../memory/store-names.ts';
import type { Topics } from '../topics/topics.ts';
import type { Member } from './members.ts';

/** Replaces a client's fallback group for good, once the client is seen in a second group or with a subscription. */
const NO_FALLBACK = null;

/** A topic, by name or id, that a client reads as a member of a group. */
export interface Subscription {
  readonly client: Client;
  readonly topic: string;
  /** Null where processes with one client id read the topic in several groups. */
  groupId: string | null;
  /** The coordinator. */
  readonly server: Server;
}

/** Which groups each client is in, and in which of them it reads each topic. A Fetch itself names no group. */
export class GroupClients extends PerClusterStore {
  readonly #topics: Topics;
  /** Has an entry for each client and each group of which it was a member. */
  readonly #groupClients = this.perCluster<string, Client>(STORE_NAMES.groupClients, MAX_GROUP_MEMBERS).keepWhile(isConnected);
  /** By client and topic. */
  readonly #subscriptions = this.perCluster<string, Subscription>(STORE_NAMES.subscriptions, MAX_GROUP_MEMBERS).keepWhile(({ client }) =>
    isConnected(client),
  );
  /** The only group of a client whose subscriptions are unknown. {@link groupOf} assumes that the client reads all its topics there. */
  readonly #fallbackGroup = this.perCluster<Client, string | null>(STORE_NAMES.groupClients, MAX_GROUP_MEMBERS).keepWhile((_, client) =>
    isConnected(client),
  );

  constructor(limits: Limits, brokers: Brokers, topics: Topics) {
    super(limits, brokers);
    this.#topics = topics;
  }

  recordMembership({ client, server }: RequestInfo, groupId: string): void {
    const fallbackGroupId = this.#fallbackGroup.ensure(server, client, () => groupId);
    if (fallbackGroupId !== groupId) this.#fallbackGroup.set(server, client, NO_FALLBACK);
    this.#groupClients.set(server, `${client.serial} ${groupId}`, client);
  }

  /**
   * Records that a member subscribes to a topic, is assigned partitions of it or commits offsets for it. `topic` is null if the group isn't
   * a consumer group.
   */
  recordSubscription({ groupId, lastRequest: { client, server } }: Member, topic: string | null): void {
    if (this.#fallbackGroup.get(server, client) !== NO_FALLBACK) this.#fallbackGroup.set(server, client, NO_FALLBACK);
    if (topic === null) return;

    const subscription = this.#subscriptions.ensure(server, `${client.serial} ${topic}`, () => ({ client, topic, groupId, server }));
    if (subscription.groupId !== groupId) subscription.groupId = null;
  }

  subscriptions(): Iterable<Readonly<Subscription>> {
    return this.#subscriptions.values();
  }

  /** The id of the group in which a client reads a topic, given by name or id; null where none or several are seen. */
  groupOf(client: Client, topic: string, server: Server): string | null {
    const name = this.#topics.name(topic);
    const id = this.#topics.id(name, server) ?? topic;
    const byName = this.#subscriptions.get(server, `${client.serial} ${name}`);
    const byId = this.#subscriptions.get(server, `${client.serial} ${id}`);
    if (byName && byId && byName.groupId !== byId.groupId) return null;

    // A client with a subscription has no fallback, so a topic that it reads in several groups gives null.
    const subscription = byName ?? byId;
    return subscription?.groupId ?? this.#fallbackGroup.get(server, client) ?? null;
  }

  /** Whether the client was a member of the group so far. After reading, `isMemberOf` in entities/groups/memberships.ts answers that. */
  isMember(client: Client, groupId: string, server: Server): boolean {
    return this.#groupClients.get(server, `${client.serial} ${groupId}`) !== undefined;
  }
}
