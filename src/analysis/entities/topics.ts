import { indexed, interned, unique } from '../../base/collections.ts';
import type { Server } from '../../origin/server.ts';
import { CREATE_TOPICS } from '../../protocol/schema/api-keys.ts';
import { type Cluster, derived } from '../model/cluster.ts';
import { candidates, itemsOf, NO_ITEMS, type SmallIndex, withItem } from '../model/small-index.ts';
import type { ListedState } from '../model/topics.ts';
import type { Flow as StoredFlow, PartitionLog as StoredLog } from '../model/traffic.ts';
import type { PartitionEvent } from '../model/traffic-events.ts';
import { type Broker, brokerAt, brokerWithId, clusterIdOf, hasSeveralClusters, isOneCluster } from './brokers.ts';
import { type Group, groupAt, groupOfReader } from './groups.ts';
import { joinFlows, joinLogs, merged } from './traffic.ts';

/** A topic of one cluster, whether messages gave its name or its id. One object for each. */
export class Topic {
  /** Unique in a query, for keys of maps. */
  readonly serial: number;
  /** The topic's name, or its id if {@link isUnnamed}. */
  readonly name: string;
  /** Null unless the capture has several clusters. */
  readonly clusterId: string | null;
  readonly #cluster: Cluster;
  readonly #seenAt: Server;
  #partitions: SmallIndex<Partition> = NO_ITEMS;

  constructor(cluster: Cluster, serial: number, name: string, seenAt: Server) {
    this.serial = serial;
    this.name = name;
    this.clusterId = clusterIdOf(cluster, seenAt);
    this.#cluster = cluster;
    this.#seenAt = seenAt;
  }

  /** The capture has only its id. */
  get isUnnamed(): boolean {
    return this.#cluster.traffic.isId(this.name);
  }

  /** Its latest id. If that is null, a topic that the capture has only by its id may be this one. */
  get id(): string | null {
    return this.isUnnamed ? this.name : this.#cluster.topics.id(this.name, this.#seenAt);
  }

  /**
   * The topic itself or, if the capture has only its id, a guess at the same topic by name: a consumer that fetches one topic by id and
   * commits or subscribes to one by name means the same topic. Use it to relate facts, and print it only as an inference.
   */
  get likely(): Topic {
    return likelyTopics(this.#cluster).get(this) ?? this;
  }

  /** Whether {@link likely} is a guess. */
  get hasGuessedName(): boolean {
    return this.likely !== this;
  }

  get partitionCount(): number | null {
    return this.#cluster.topics.partitionCount(this.name, this.#seenAt);
  }

  /** The node ids that hold a replica of any partition; none where that isn't known. */
  get replicas(): number[] {
    return this.replicaLists.flat();
  }

  /** The replicas of each partition; empty for those where that isn't known. */
  get replicaLists(): (readonly number[])[] {
    return this.#cluster.topics.replicasOf(this.name, this.#seenAt);
  }

  /** What each client wrote to the topic, or read from it. */
  get flows(): readonly Flow[] {
    return flowsByTopic(this.#cluster).get(this) ?? [];
  }

  partition(index: number): Partition {
    for (const known of candidates(this.#partitions, index)) if (known.index === index) return known;
    const partition = new Partition(this.#cluster, this, index);
    this.#partitions = withItem(this.#partitions, partition, (each) => each.index);
    return partition;
  }

  /** The latest leader and ISR of a partition. */
  stateOf(partition: number): ListedState | undefined {
    return this.#cluster.topics.partition(this.name, partition, this.#seenAt);
  }

  /** For `grouped`. */
  toJSON(): number {
    return this.serial;
  }
}

/** A partition of a topic. One object for each. */
export class Partition {
  readonly topic: Topic;
  readonly index: number;
  readonly #cluster: Cluster;

  constructor(cluster: Cluster, topic: Topic, index: number) {
    this.topic = topic;
    this.index = index;
    this.#cluster = cluster;
  }

  /** The same partition of {@link Topic.likely}. */
  get likely(): Partition {
    return this.topic.likely.partition(this.index);
  }

  /** Null if it has none, or if the capture doesn't show it. */
  get leader(): Broker | null {
    const state = this.topic.stateOf(this.index);
    return state === undefined || state.leader < 0 ? null : brokerWithId(this.#cluster, state.leader, state.server);
  }

  /** Its traffic at all brokers; undefined if it had none. */
  get log(): PartitionLog | undefined {
    return logsOf(this.#cluster).get(this);
  }

  /** Its high watermark as each server showed it, under any name or id that the topic may have. */
  get logsByServer(): Pick<PartitionLog, 'server' | 'highWatermark'>[] {
    const keys = new Set([this.topic, this.topic.likely].flatMap(({ name, id }) => [name, id ?? name]));
    return [...keys].flatMap((key) => this.#cluster.traffic.logsOf(key, this.index));
  }
}

const topics = derived(() => ({ count: 0, byCluster: new Map<string | null, Map<string, Topic>>() }));

/** The topic that a message to or from a server gave by its name or its id. */
export function topicAt(cluster: Cluster, nameOrId: string, server: Server): Topic {
  const all = topics(cluster);
  const name = cluster.topics.name(nameOrId);
  const byName = interned(all.byCluster, clusterIdOf(cluster, server), () => new Map<string, Topic>());
  return interned(byName, name, () => new Topic(cluster, all.count++, name, server));
}

/** The topics that got a new id. */
export function idChangesOf(cluster: Cluster) {
  return [...cluster.topics.idChanges.values()].flatMap(({ topic, from, to, isRefuted }) => {
    const [one, other] = [brokerAt(cluster, from.server), brokerAt(cluster, to.server)];
    // Two clusters may have the same cluster id, such as the default of a container image. Their node ids then repeat on other hosts.
    const mayBeTwoClusters = one === other ? from.server.host !== to.server.host : !isOneCluster(cluster, from.server, to.server);
    // Behind a load balancer for several clusters, an address doesn't tell which of them responded.
    const isAddressShared = [from, to].some(({ server }) => (cluster.bootstraps.clustersAt.get(server)?.ids.length ?? 0) > 1);
    // With `validateOnly`, CreateTopics returns the id of a topic that it doesn't create.
    if (isRefuted || mayBeTwoClusters || isAddressShared || from.apiKey === CREATE_TOPICS) return [];
    return { topic: topicAt(cluster, topic, to.server), from, to };
  });
}

/** A fact of the model, with entities in place of its topic's name and its partition's index. */
export type InPartition<Fact> = Readonly<Omit<Fact, 'topic' | 'partition'>> & { readonly topic: Topic; readonly partition: Partition };

export function inPartition<Event extends PartitionEvent>(cluster: Cluster, event: Event): InPartition<Event> {
  const topic = topicAt(cluster, event.topic, event.origin.server);
  return { ...event, topic, partition: topic.partition(event.partition) };
}

/** Like {@link inPartition}, but sets the members of the stored object, because copies would nearly double the memory of a large model. */
export function withPartition<Stored extends Pick<StoredLog, 'nameOrId' | 'index'>>(cluster: Cluster, stored: Stored, server: Server) {
  const topic = topicAt(cluster, stored.nameOrId, server);
  return Object.assign(stored, { topic, partition: topic.partition(stored.index) });
}

/** What one client wrote to one topic, or read from it. */
export interface Flow extends Readonly<Omit<StoredFlow, 'topic' | 'group' | 'clientSerial'>> {
  readonly topic: Topic;
  /** Null for producers and followers, and where the capture shows no group or several. */
  readonly group: Group | null;
}

/** One flow for each client, topic and role. `traffic` may be the counts of only those exchanges that match a filter. */
export function flowsOf(cluster: Cluster, traffic = cluster.traffic): readonly Flow[] {
  if (traffic === cluster.traffic) return allFlows(cluster);
  // A share group may be named only in exchanges that the filter left out.
  const groups = new Map(allFlows(cluster).map((flow) => [keyOfFlow(flow), flow.group]));
  return resolvedFlows(cluster, traffic).map((flow) => Object.assign(flow, { group: groups.get(keyOfFlow(flow)) ?? flow.group }));
}

const allFlows = derived((cluster) => resolvedFlows(cluster, cluster.traffic));
const flowsByTopic = derived((cluster) => indexed(allFlows(cluster), ({ topic }) => topic));

/** What each client wrote and read. */
export const flowsByClient = derived((cluster) => indexed(allFlows(cluster), ({ origin }) => origin.client));

function resolvedFlows(cluster: Cluster, traffic: Cluster['traffic']): Flow[] {
  const stored = [...traffic.topics()].flatMap(({ flows }) => itemsOf(flows));
  const resolved = stored.map((flow) => resolvedFlow(cluster, flow));
  const mayRepeat = hasSeveralClusters(cluster) || resolved.some(({ topic, nameOrId }) => topic.name !== nameOrId);
  return mayRepeat ? [...merged(resolved, keyOfFlow, joinFlows).values()] : resolved;
}

function resolvedFlow(cluster: Cluster, flow: StoredFlow): Flow {
  const { origin, role, shareGroup, nameOrId: topic } = flow;
  let group = shareGroup === null ? null : groupAt(cluster, shareGroup, origin.server);
  if (role === 'consumer') group ??= groupOfReader(cluster, { origin, topic });
  return Object.assign(flow, { topic: topicAt(cluster, topic, origin.server), group });
}

function keyOfFlow({ origin, role, topic }: Flow): string {
  return `${origin.client.serial} ${role} ${topic.serial}`;
}

/** What went into a partition and out of it, at all brokers of its cluster. */
export type PartitionLog = InPartition<StoredLog>;

/** The partitions that had traffic. `traffic` may be the counts of only those exchanges that match a filter. */
export function logsOf(cluster: Cluster, traffic = cluster.traffic): ReadonlyMap<Partition, PartitionLog> {
  return interned(knownLogs(cluster), traffic, () => {
    const stored = [...traffic.topics()].flatMap(({ logs }) => itemsOf(logs));
    const logs = stored.map((log): PartitionLog => withPartition(cluster, log, log.server));
    const isAtLeader = ({ partition: { topic, index }, server }: PartitionLog) =>
      cluster.brokers.nodeAt(server) === topic.stateOf(index)?.leader;
    return merged(
      logs,
      ({ partition }) => partition,
      (one, other) => joinLogs(one, other, isAtLeader),
    );
  });
}

const knownLogs = derived(() => new Map<Cluster['traffic'], Map<Partition, PartitionLog>>());

const likelyTopics = derived((cluster) => {
  const likely = new Map<Topic, Topic>();
  const unnamed = allFlows(cluster).filter(({ role, topic }) => role === 'consumer' && topic.isUnnamed);
  if (unnamed.length === 0) return likely;
  const commits = indexed(cluster.offsets.all(), ({ committer }) => committer?.client);
  const members = indexed(cluster.groups.members(), ({ latest }) => latest.client);
  for (const [client, [flow, ...otherFlows]] of indexed(unnamed, ({ origin }) => origin.client)) {
    const committed = unique(commits.get(client) ?? [], ({ nameOrId, server }) => topicAt(cluster, nameOrId, server));
    const subscribed = (members.get(client) ?? []).flatMap(
      (member) => cluster.groups.participants.of(member)?.topics?.map((name) => topicAt(cluster, name, member.latest.server)) ?? [],
    );
    const [topic, ...others] = [...new Set(committed.length > 0 ? committed : subscribed)].filter(({ id }) => id === null);
    if (topic !== undefined && others.length + otherFlows.length === 0) likely.set(flow.topic, topic);
  }
  return likely;
});

/**
 * Guesses which candidate belongs to `topic`, where one of the two has the topic's name and the other only its id. The caller passes only
 * candidates that match in everything else that is known, such as broker, partition and offset. Undefined unless exactly one fits.
 */
export function guessByTopic<Item extends { readonly topic: Topic }>(topic: Topic, items: readonly Item[]): Item | undefined {
  const [item, ...others] = items.filter((each) => each.topic.isUnnamed !== topic.isUnnamed);
  return others.length === 0 ? item : undefined;
}
