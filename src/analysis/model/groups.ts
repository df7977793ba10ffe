import { MAX_GROUP_MEMBERS } from '../../limits.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Closing } from '../../pipeline/kafka/exchange.ts';
import { elapsed, isAfter } from '../../request/instants.ts';
import type { Client, RequestInfo } from '../../request/request-info.ts';
import type { Server } from '../../request/server.ts';
import { isConnected } from './bounded-map.ts';
import type { Brokers } from './brokers.ts';
import { senderTextLength } from './clients.ts';
import type { Fetchers } from './fetchers.ts';
import { AUTO_COMMIT_MILLIS, type Ending, isActive, Member, NO_GENERATION, type StreamsStatus } from './members.ts';
import { type Assignment, countPartitions, Participants, type Subscribed } from './participants.ts';
import { PerClusterStore } from './per-cluster.ts';
import type { Limits } from './store-limits.ts';
import { STORE_NAMES } from './store-names.ts';
import type { Topics } from './topics.ts';

/** Clients cut the reason of a LeaveGroup to this length (`JoinGroupRequest.maybeTruncateReason`). */
const REASON_LENGTH = 255;
/** The most statuses kept from a Streams heartbeat response. A coordinator sends at most one status about topics, and few others. */
const KEPT_STATUSES = 3;
/**
 * A "coordinator gap" is a time in which a member had lost its coordinator, and may have committed at one outside the capture. Its lag in
 * that time is unknown. Beyond this many gaps, the oldest two are joined, so the time between them counts as unknown too.
 */
const KEPT_GAPS = 4;

/** The part of a Streams topology from which tasks are made: task 2 reads partition 2 of each of its sources (KIP-1071). */
export interface Subtopology {
  readonly id: string;
  /** The source and repartition topics that it reads. */
  readonly sources: readonly string[];
  /** Patterns for further source topics. */
  readonly patterns: readonly string[];
  /** Its repartition and changelog topics, which the coordinator creates. */
  readonly internalTopics: readonly string[];
}

/** The highest generation or member epoch that a coordinator showed for a group. */
interface Generation {
  readonly generation: number;
  readonly since: PacketPosition;
  /** The generation was first seen in the response to a new member's join. */
  readonly isByJoin: boolean;
}

/** A topic, by name or id, that a client reads as a member of a group. */
export interface Subscription {
  readonly client: Client;
  readonly topic: string;
  /** Null where processes with one client id read the topic in several groups. */
  groupId: string | null;
  /** The coordinator. */
  readonly server: Server;
}

/**
 * The members of groups. The cluster of a coordinator may become known only later, so entities/memberships.ts assigns the members to groups
 * for each query. Committed offsets are in offsets.ts.
 */
export class Groups extends PerClusterStore {
  readonly participants = new Participants(this.limits, this.brokers);
  /** By the id of a Streams group. Members send the topology only when they join. */
  readonly topologies = this.perCluster<string, readonly Subtopology[]>('Streams topologies', MAX_GROUP_MEMBERS, jsonLength);
  /** The changes of subscription that a member has sent since its epoch began. They take effect in its next epoch. */
  readonly resubscriptions = this.map<Member, Subscribed>(STORE_NAMES.subscriptions, MAX_GROUP_MEMBERS, jsonLength);
  readonly #topics: Topics;
  readonly #fetchers: Fetchers;
  readonly #members = this.list<Member>(
    STORE_NAMES.members,
    MAX_GROUP_MEMBERS,
    ({ groupId, firstId, firstRequest: request }) => groupId.length + firstId.length + senderTextLength(request),
  ).keepWhile(isActive);
  readonly #byMemberId = this.perCluster<string, Member>('member ids', MAX_GROUP_MEMBERS).keepWhile(isActive);
  /** By the client's end of the connection of each member's latest request. */
  readonly #byEndpoint = this.map<string, Member>('connections of group members', MAX_GROUP_MEMBERS);
  /** By coordinator and group. */
  readonly #generations = this.map<string, Generation>('groups', MAX_GROUP_MEMBERS);
  /** By coordinator, group and `group.instance.id`. */
  readonly #staticMembers = this.map<string, Member>('static members', MAX_GROUP_MEMBERS);
  /** Has an entry for each client and each group of which it was a member. */
  readonly #groupClients = this.perCluster<string, Client>(STORE_NAMES.groupClients, MAX_GROUP_MEMBERS).keepWhile(isConnected);
  /** By client and topic. */
  readonly #subscriptions = this.perCluster<string, Subscription>(STORE_NAMES.subscriptions, MAX_GROUP_MEMBERS).keepWhile(({ client }) =>
    isConnected(client),
  );
  /**
   * The fallback of {@link groupOf}: a client that is seen in just one group, but with no topic, is assumed to read all its topics in that
   * group. The entry becomes null for good once the client shows a second group or a subscription.
   */
  readonly #onlyGroup = this.perCluster<Client, string | null>(STORE_NAMES.groupClients, MAX_GROUP_MEMBERS).keepWhile((_, client) =>
    isConnected(client),
  );

  constructor(limits: Limits, brokers: Brokers, topics: Topics, fetchers: Fetchers) {
    super(limits, brokers);
    this.#fetchers = fetchers;
    this.#topics = topics;
  }

  /**
   * Records a request of a member, and returns that member. `generation` is {@link NO_GENERATION} if the exchange shows none. `isNew` says
   * that the member joins the group with this request.
   */
  recordRequest(request: RequestInfo, groupId: string, memberId: string, generation: number, isNew = false): Member {
    const existingMember = isNew ? undefined : this.member(groupId, memberId, request.server);
    const member = existingMember ?? this.#add(request, groupId, memberId, isNew);

    // A request without a response is reported late, and must not replace a newer one.
    if (isAfter(member.lastRequest.answeredAt, request.answeredAt)) return member;

    const hasReconnected = member.hasLostCoordinator || request.endpoint !== member.lastRequest.endpoint;
    if (hasReconnected || generation > member.generation) {
      member.steadySince = request.answeredAt;
      this.#recordGeneration(request, groupId, generation, isNew);
    }

    if (existingMember === undefined) this.#byEndpoint.set(request.endpoint, member);
    if (hasReconnected) this.#recordReconnection(member, request);

    recordSilence(member, request);
    member.generation = Math.max(member.generation, generation);
    member.lastRequest = request;
    return member;
  }

  #recordReconnection(member: Member, request: RequestInfo): void {
    member.connectedSince = request.answeredAt;
    this.#byEndpoint.delete(member.lastRequest.endpoint);
    this.#byEndpoint.set(request.endpoint, member);

    if (member.hasLostCoordinator) recordCoordinatorGap(member, request);
    member.hasLostCoordinator = false;
  }

  /** Records that a connection, which may be a member's, was closed. */
  recordClose(endpoint: string, server: Server, { by, at }: Closing): void {
    const member = this.#byEndpoint.get(endpoint);
    if (member?.lastRequest.server !== server) return;

    this.#byEndpoint.delete(endpoint);
    if (by === 'server') member.disconnectedAt = at;
  }

  /** Whether the group had this generation before a request was sent; null if its coordinator showed no generation so far. */
  hadGeneration({ server, sentAt }: RequestInfo, groupId: string, generation: number): boolean | null {
    const highest = this.#generations.get(`${server} ${groupId}`);
    if (highest === undefined) return null;
    return highest.generation === generation && isAfter(sentAt, highest.since);
  }

  /** Whether a join got an epoch that the group already had, instead of beginning a new one. */
  isExistingEpoch(join: RequestInfo, groupId: string, epoch: number): boolean {
    const highest = this.#generations.get(`${join.server} ${groupId}`);
    if (highest?.generation !== epoch) return false;

    // The epoch existed if another member's join began it, or if it was seen before this join was sent. Otherwise this join may have begun
    // the epoch, and another member's heartbeat was merely answered first.
    return highest.isByJoin || isAfter(join.sentAt, highest.since);
  }

  /** Records that a member sent its `group.instance.id` and was not fenced. */
  recordInstanceId(member: Member, instanceId: string): void {
    const key = `${member.lastRequest.server} ${memberKey(member.groupId, instanceId)}`;
    // A member that shows the instance id for the first time takes it over. A member that showed it before may have been replaced by a
    // newer one since, so it must not overwrite an entry. It still gets an entry at a coordinator that has none.
    if (member.instanceId === null || !this.#staticMembers.has(key)) this.#staticMembers.set(key, member);
    member.instanceId = instanceId;
  }

  /** The latest member with this `group.instance.id` at the coordinator of a request. */
  staticMember({ server }: RequestInfo, groupId: string, instanceId: string): Member | undefined {
    return this.#staticMembers.get(`${server} ${memberKey(groupId, instanceId)}`);
  }

  /** Records that a new process replaced a static member, under a new member id. */
  recordRestart(member: Member, request: RequestInfo, memberId: string): void {
    const { groupId } = member;
    const { server } = request;

    // The former process may go on sending requests, which are fenced. They update a copy that no query sees.
    this.#byMemberId.set(server, memberKey(groupId, member.id), { ...member });
    this.#byMemberId.set(server, memberKey(groupId, memberId), member);
    this.#addClient(request, groupId);

    member.id = memberId;
    member.end = null;
    member.fencedAt = null;
  }

  /** For a Streams group `partitions` counts the tasks, whose topics may be unknown. */
  recordAssignment(member: Member, assignment: Assignment, partitions = countPartitions(assignment)): void {
    for (const { topic } of assignment) this.recordSubscription(member, topic);
    if (member.assignment?.partitions !== partitions) member.assignment = { partitions, since: member.lastRequest.answeredAt };
    member.hadPartitions ||= partitions > 0;
  }

  /** Records the statuses in a Streams heartbeat response. One that the previous response had too keeps its `since`. */
  recordStatuses(member: Member, statuses: readonly Omit<StreamsStatus, 'since'>[]): void {
    member.statuses = statuses.slice(0, KEPT_STATUSES).map(({ name, detail }) => {
      const previousStatus = member.statuses.find((each) => each.name === name);
      return { name, detail: shortened(detail), since: previousStatus?.since ?? member.lastRequest };
    });
  }

  /** Records that the coordinator accepted the latest request of a member. */
  recordAcceptedRequest(member: Member): void {
    if (member.end !== null) return;
    member.silence = null;
    member.fetchedAt = this.#fetchers.lastRecordsAt(member.lastRequest.client);
  }

  endMembership(member: Member, how: Ending, reason?: string | null): void {
    // Leaving counts as the member's last accepted request. It must be recorded before `end` is set.
    if (how === 'left') this.recordAcceptedRequest(member);
    member.end ??= { how, request: member.lastRequest, reason: reason ? shortened(reason) : null };
  }

  /**
   * Records that a member subscribes to a topic, is assigned partitions of it or commits offsets for it. `topic` is null if the group isn't
   * a consumer group.
   */
  recordSubscription({ groupId, lastRequest: { client, server } }: Member, topic: string | null): void {
    // The client's subscriptions are known from now on, so `groupOf` must no longer fall back on its only group.
    if (this.#onlyGroup.get(server, client) !== null) this.#onlyGroup.set(server, client, null);
    if (topic === null) return;

    const subscription = this.#subscriptions.ensure(server, `${client.serial} ${topic}`, () => ({ client, topic, groupId, server }));
    if (subscription.groupId !== groupId) subscription.groupId = null;
  }

  member(groupId: string, memberId: string, server: Server): Member | undefined {
    return this.#byMemberId.get(server, memberKey(groupId, memberId));
  }

  /** The member of a generation whose latest request was on the same connection as this one. */
  memberOnConnection({ endpoint, server }: RequestInfo, groupId: string, generation: number): Member | undefined {
    const member = this.#byEndpoint.get(endpoint);
    if (member?.lastRequest.server !== server) return undefined;
    return member.groupId === groupId && member.generation === generation ? member : undefined;
  }

  /** The past and present members of all groups, in the order in which they appeared. */
  members(): Iterable<Member> {
    return this.#members.values();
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

    const subscription = byName ?? byId;
    return subscription?.groupId ?? this.#onlyGroup.get(server, client) ?? null;
  }

  /** Whether the client was a member of the group so far. After reading, `isMemberOf` in entities/memberships.ts answers that. */
  isMember(client: Client, groupId: string, server: Server): boolean {
    return this.#groupClients.get(server, `${client.serial} ${groupId}`) !== undefined;
  }

  #add(request: RequestInfo, groupId: string, memberId: string, isNew: boolean): Member {
    const member = new Member(request, groupId, memberId, isNew);
    this.#members.push(member);
    this.#byMemberId.set(request.server, memberKey(groupId, memberId), member);
    this.#addClient(request, groupId);
    return member;
  }

  #addClient({ client, server }: RequestInfo, groupId: string): void {
    const onlyGroupId = this.#onlyGroup.ensure(server, client, () => groupId);
    if (onlyGroupId !== groupId) this.#onlyGroup.set(server, client, null);
    this.#groupClients.set(server, `${client.serial} ${groupId}`, client);
  }

  #recordGeneration({ server, answeredAt }: RequestInfo, groupId: string, generation: number, isByJoin: boolean): void {
    const key = `${server} ${groupId}`;
    const highestGeneration = this.#generations.get(key)?.generation ?? NO_GENERATION;
    if (generation > highestGeneration) this.#generations.set(key, { generation, since: answeredAt, isByJoin });
  }
}

/** Keeps the time between the member's previous request and this one, if it is the longest so far. */
function recordSilence(member: Member, { sentAt }: RequestInfo): void {
  const { end, silence, lastRequest } = member;
  // The silence is kept to explain why a membership ended, so requests after the end don't count. The exception is a membership that ended
  // with its first request in the capture: there, only the later requests can show how far apart the member's requests are.
  if (end !== null && end.request !== member.firstRequest) return;

  const longestMillis = silence === null ? 0 : elapsed(silence.first, silence.last);
  if (elapsed(lastRequest.answeredAt, sentAt) > longestMillis) member.silence = { first: lastRequest.answeredAt, last: sentAt };
}

/** Keeps the time from the loss of the coordinator to this request, if the member may have committed elsewhere in it. */
function recordCoordinatorGap(member: Member, { sentAt: last }: RequestInfo): void {
  const first = member.lastRequest.answeredAt;
  const hadTimeToCommit = elapsed(first, last) > AUTO_COMMIT_MILLIS;
  if (!hadTimeToCommit) return;

  const gaps = [...member.coordinatorGaps, { first, last }];
  const [oldest, next] = gaps;
  if (oldest && next && gaps.length > KEPT_GAPS) gaps.splice(0, 2, { first: oldest.first, last: next.last });
  member.coordinatorGaps = gaps;
}

/** The length keeps the keys of ("ab", "c") and ("a", "bc") apart. A separator would not, because ids may contain any character. */
function memberKey(groupId: string, memberId: string): string {
  return `${groupId.length} ${groupId}${memberId}`;
}

/** Cuts a text to {@link REASON_LENGTH}. The characters are copied, because in V8 a slice keeps the whole original string in memory. */
function shortened(text: string): string {
  return [...text.slice(0, REASON_LENGTH)].join('');
}

function jsonLength(value: object): number {
  return JSON.stringify(value).length;
}
