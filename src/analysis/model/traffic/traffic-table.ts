import { MAX_CLIENT_TOPICS, MAX_TRAFFIC_PARTITIONS } from '../../../limits.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { isLongLived, oldestEndedQuarter, senderTextLength } from '../clients/clients.ts';
import { costInEntries, Store } from '../memory/bounded.ts';
import type { Budget } from '../memory/budget.ts';
import { buildIndex, candidates, itemsOf, NO_ITEMS, type SmallIndex, withItem } from '../memory/small-index.ts';
import type { Limits, PrioritizedEntry } from '../memory/store-limits.ts';
import { STORE_NAMES } from '../memory/store-names.ts';
import { Gauge } from '../statistics/gauge.ts';
import { Resolution } from '../statistics/resolution.ts';
import type { Topics } from '../topics/topics.ts';
import { newLog, newTraffic, type StoredPartitionLog, type StoredTraffic } from './traffic-entries.ts';
import type { PartitionEvent, TrafficRole } from './traffic-events.ts';

/** The estimated heap sizes of a `StoredTraffic` and of a `StoredPartitionLog`. */
const TRAFFIC_BYTES = 1200;
const LOG_BYTES = 700;
/** What writes with acks=1 add to that: their series, and the copy of the log that a query makes. */
const WRITTEN_END_BYTES = 400;
/** What each distinct error code in a client's traffic takes of the budget for that traffic. */
const ERROR_CODE_COST = 1;

/** The traffic under one name or id of a topic. */
interface TopicTraffic {
  readonly topic: string;
  /** Whether `topic` is an id, and not a name. */
  isId: boolean;
  /** By the serial number of the client. */
  clients: SmallIndex<StoredTraffic>;
  /** By partition, one for each server. */
  logs: SmallIndex<StoredPartitionLog>;
  /** The latest request that added a client or a partition. */
  request: RequestInfo;
}

/**
 * Stores the totals of Produce and Fetch in two kinds of entries:
 *
 * - A `StoredTraffic` has the totals of one client and one topic, in one role: producer, consumer or follower.
 * - A "log" has the totals and offsets of one partition at one server.
 *
 * Traffic for a topic id is stored under the topic's name if that is already known, and otherwise under the id. The name of a topic id and
 * the cluster of a server may become known only later, so entities/topics/topics.ts merges the entries for each query.
 *
 * Each kind has a memory budget. When it is used up, the entries of disconnected clients and of their topics are dropped. If there are
 * none, new entries are refused, so that the totals of running clients are complete.
 *
 * An entry costs one unit of its budget, and more if its text, such as the topic's name, is long.
 */
export class TrafficTable extends Store {
  readonly resolution = new Resolution();
  readonly #topics = new Map<string, TopicTraffic>();
  readonly #trafficBudget = this.budget(STORE_NAMES.clientTraffic, MAX_CLIENT_TOPICS, TRAFFIC_BYTES, () => this.#dropEndedTraffic());
  readonly #logBudget = this.budget(STORE_NAMES.partitionTraffic, MAX_TRAFFIC_PARTITIONS, LOG_BYTES, () => this.#dropUnusedTopics());
  protected readonly topicMetadata: Topics;
  #cachedKey = '';
  #cachedTraffic: TopicTraffic | undefined;

  constructor(limits: Limits, topicMetadata: Topics) {
    super(limits);
    this.topicMetadata = topicMetadata;
  }

  topics(): Iterable<TopicTraffic> {
    return this.#topics.values();
  }

  /** The entries of all partitions. One whose leader changed has an entry for each leader. */
  logs(): StoredPartitionLog[] {
    return [...this.topics()].flatMap(({ logs }) => itemsOf(logs));
  }

  /** The entries of a partition, one for each server, under one name or id of its topic. */
  logsOf(topic: string, partition: number): readonly StoredPartitionLog[] {
    return candidates(this.#findTopic(topic)?.logs, partition).filter((log) => log.index === partition);
  }

  /** The entry of an event's partition for the server of that event. */
  logOf({ request, topic, partition }: PartitionEvent): StoredPartitionLog | undefined {
    const logs = candidates(this.#findTopic(topic)?.logs, partition);
    for (let i = 0; i < logs.length; i++) {
      const log = logs[i] as StoredPartitionLog;
      if (log.index === partition && log.server === request.server) return log;
    }
    return undefined;
  }

  isId(topic: string): boolean {
    return this.#topics.get(topic)?.isId ?? false;
  }

  /** Finds the traffic of a request's client in one role, in the cluster of the request's server. */
  protected findTraffic({ client, server }: RequestInfo, role: TrafficRole, topic: string): StoredTraffic | undefined {
    const traffic = candidates(this.#findTopic(topic)?.clients, client.serial);
    for (let i = 0; i < traffic.length; i++) {
      const clientTraffic = traffic[i] as StoredTraffic;
      if (clientTraffic.role === role && clientTraffic.clientSerial === client.serial && this.#isInClusterOf(clientTraffic, server))
        return clientTraffic;
    }
    return undefined;
  }

  #isInClusterOf({ request, nameOrId }: StoredTraffic, server: Server): boolean {
    if (!this.topicMetadata.hasSeveralClusters || request.server === server) return true;
    return this.topicMetadata.key(nameOrId, request.server) === this.topicMetadata.key(nameOrId, server);
  }

  protected addTraffic(request: RequestInfo, role: TrafficRole, topic: string, isId: boolean): StoredTraffic | null {
    if (!this.#reserve(this.#trafficBudget, trafficCost(request, topic), { request, topic })) return null;

    const topicTraffic = this.#ensureTopic(topic, request);
    const clientTraffic = newTraffic(request, role, topicTraffic.topic, this.resolution);
    const wasResolvedToName = topicTraffic.topic !== topic;
    topicTraffic.isId = isId && !wasResolvedToName;
    topicTraffic.clients = withItem(topicTraffic.clients, clientTraffic, ({ clientSerial }) => clientSerial);
    return clientTraffic;
  }

  recordError(clientTraffic: StoredTraffic, errorCode: number): void {
    const { request, nameOrId: topic, errors } = clientTraffic;
    const isNewCode = !errors?.has(errorCode);
    if (isNewCode && !this.#reserve(this.#trafficBudget, ERROR_CODE_COST, { request, topic })) return;

    clientTraffic.errors ??= new Map();
    clientTraffic.errors.set(errorCode, (clientTraffic.errors.get(errorCode) ?? 0) + 1);
  }

  /** Like {@link logOf}, but adds the entry if there is none. Null if the limit has been reached. */
  ensureLog(event: PartitionEvent): StoredPartitionLog | null {
    return this.logOf(event) ?? this.#addLog(event);
  }

  protected ensureWrittenEnd(log: StoredPartitionLog): Gauge {
    if (log.writtenEnd === null) this.limits.heap.take(WRITTEN_END_BYTES);
    log.writtenEnd ??= new Gauge(this.resolution);
    return log.writtenEnd;
  }

  #addLog({ request, topic, partition }: PartitionEvent): StoredPartitionLog | null {
    // Hundreds of servers for one partition would make `logOf` slow, so each log to search costs as much as a character of text.
    const searchPenalty = candidates(this.#findTopic(topic)?.logs, partition).length;
    const cost = costInEntries(topic.length + searchPenalty);
    if (!this.#reserve(this.#logBudget, cost, { request, topic })) return null;

    const topicTraffic = this.#ensureTopic(topic, request);
    const log = newLog(topicTraffic.topic, partition, request.server, this.resolution);
    topicTraffic.logs = withItem(topicTraffic.logs, log, ({ index }) => index);
    return log;
  }

  /** If a topic's name was known before its id was first used, the id shares the name's entry. */
  #findTopic(nameOrId: string): TopicTraffic | undefined {
    // The last result is cached, because this is called several times for each partition.
    if (nameOrId !== this.#cachedKey || this.#cachedTraffic === undefined) {
      this.#cachedKey = nameOrId;
      this.#cachedTraffic = this.#topics.get(nameOrId) ?? this.#topics.get(this.topicMetadata.name(nameOrId));
    }
    return this.#cachedTraffic;
  }

  #ensureTopic(nameOrId: string, request: RequestInfo): TopicTraffic {
    let topicTraffic = this.#findTopic(nameOrId);
    if (topicTraffic === undefined) {
      const topic = this.topicMetadata.name(nameOrId);
      topicTraffic = { topic, isId: false, clients: NO_ITEMS, logs: NO_ITEMS, request };
      this.#topics.set(topic, topicTraffic);
    }
    topicTraffic.request = request;
    return topicTraffic;
  }

  /** Takes room for an entry, and returns false if there is none. Entries that match the user's filter have priority. */
  #reserve(budget: Budget, cost: number, entry: PrioritizedEntry): boolean {
    return budget.take(cost, this.limits.priorityOf(entry));
  }

  /** Drops the oldest quarter of the entries whose clients have disconnected. */
  #dropEndedTraffic(): void {
    const allTraffic = [...this.topics()].flatMap(({ clients }) => itemsOf(clients));
    const droppedTraffic = oldestEndedQuarter(this.limits, allTraffic, ({ request, nameOrId }) => ({ request, topic: nameOrId }));
    if (droppedTraffic.size === 0) return;

    for (const clientTraffic of droppedTraffic) this.#releaseTraffic(clientTraffic);
    for (const topicTraffic of this.topics()) {
      const keptTraffic = itemsOf(topicTraffic.clients).filter((each) => !droppedTraffic.has(each));
      topicTraffic.clients = buildIndex(keptTraffic, ({ clientSerial }) => clientSerial);
      const isEmpty = keptTraffic.length === 0 && topicTraffic.logs === NO_ITEMS;
      if (isEmpty) this.#dropTopic(topicTraffic);
    }
  }

  #dropUnusedTopics(): void {
    const unusedTopics = [...this.topics()].filter((each) => !hasLongLivedClient(each));
    const droppedTopics = oldestEndedQuarter(this.limits, unusedTopics, (topicTraffic) => topicTraffic);
    for (const topicTraffic of droppedTopics) this.#dropTopic(topicTraffic);
  }

  #dropTopic(topicTraffic: TopicTraffic): void {
    for (const clientTraffic of itemsOf(topicTraffic.clients)) this.#releaseTraffic(clientTraffic);
    this.#releaseLogs(topicTraffic);
    this.#topics.delete(topicTraffic.topic);
    this.#cachedTraffic = undefined;
  }

  /** Frees what was reserved for the logs, except for the search penalty. Each log is reported to the user as a dropped result. */
  #releaseLogs(topicTraffic: TopicTraffic): void {
    const logs = itemsOf(topicTraffic.logs);
    const cost = logs.length * costInEntries(topicTraffic.topic.length);
    this.#logBudget.releaseDropped(cost, logs.length, this.limits.priorityOf(topicTraffic));
    this.limits.heap.take(-WRITTEN_END_BYTES * logs.filter(({ writtenEnd }) => writtenEnd !== null).length);
  }

  /** Frees what `addTraffic` and `recordError` reserved. Each of the entry's requests is reported to the user as a dropped result. */
  #releaseTraffic({ request, nameOrId: topic, requests, errors }: StoredTraffic): void {
    const cost = trafficCost(request, topic) + ERROR_CODE_COST * (errors?.size ?? 0);
    this.#trafficBudget.releaseDropped(cost, requests, this.limits.priorityOf({ request, topic }));
  }
}

function trafficCost(request: RequestInfo, topic: string): number {
  return costInEntries(topic.length + senderTextLength(request));
}

/** Whether one of a topic's clients is connected, or keeps reconnecting. */
function hasLongLivedClient({ clients }: TopicTraffic): boolean {
  return itemsOf(clients).some(({ request }) => isLongLived(request.client));
}
