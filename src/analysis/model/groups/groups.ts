import { MAX_GROUP_MEMBERS } from '../../../limits.ts';
import type { Closing } from '../../../pipeline/kafka/exchange.ts';
import { isBefore, isOlderThanKnown } from '../../../request/instants.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import type { Brokers } from '../brokers/brokers.ts';
import { senderTextLength } from '../clients/clients.ts';
import type { Fetchers } from '../consumers/fetchers.ts';
import { PerClusterStore } from '../memory/per-cluster.ts';
import type { Limits } from '../memory/store-limits.ts';
import { STORE_NAMES } from '../memory/store-names.ts';
import type { TemporaryChanges } from '../memory/temporary-changes.ts';
import type { Topics } from '../topics/topics.ts';
import { GroupClients, type Subscription } from './group-clients.ts';
import { GroupGenerations } from './group-generations.ts';
import { recordCoordinatorGap, recordFormerConnection, recordSilence } from './member-gaps.ts';
import { type Ending, isActive, Member, NO_GENERATION, type StreamsStatus } from './members.ts';
import { type Assignment, countPartitions, Participants, type Subscribed } from './participants.ts';

/** Clients cut the reason of a LeaveGroup to this length (`JoinGroupRequest.maybeTruncateReason`). */
const REASON_LENGTH = 255;
/** The most statuses kept from a Streams heartbeat response. A coordinator sends at most one status about topics, and few others. */
const KEPT_STATUSES = 3;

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

/** A join with which a static member took its former place again, from the same process or a new one. */
export interface StaticRejoin {
  readonly member: Member;
  /** A copy of the member from before the join. */
  readonly former: Member;
  readonly join: RequestInfo;
}

/**
 * The members of groups. The cluster of a coordinator may become known only later, so entities/groups/memberships.ts assigns the
 * members to groups for each query. Committed offsets are in ../consumers/offsets.ts.
 */
export class Groups extends PerClusterStore {
  readonly participants = new Participants(this.limits, this.brokers);
  /** By the id of a Streams group. Members send the topology only when they join. */
  readonly topologies = this.perCluster<string, readonly Subtopology[]>('Streams topologies', MAX_GROUP_MEMBERS, jsonLength);
  /** The changes of subscription that a member has sent since its epoch began. They take effect in its next epoch. */
  readonly pendingSubscriptionChanges = this.map<Member, Subscribed>(STORE_NAMES.subscriptions, MAX_GROUP_MEMBERS, jsonLength);
  readonly staticRejoins = this.list<StaticRejoin>('rejoins of static members', MAX_GROUP_MEMBERS, ({ former }) =>
    memberTextLength(former),
  );
  readonly #fetchers: Fetchers;
  readonly #members = this.list<Member>(STORE_NAMES.members, MAX_GROUP_MEMBERS, memberTextLength).keepWhile(isActive);
  readonly #byMemberId = this.perCluster<string, Member>('member ids', MAX_GROUP_MEMBERS).keepWhile(isActive);
  /** By the client's end of the connection of each member's latest request. */
  readonly #byEndpoint = this.map<string, Member>('connections of group members', MAX_GROUP_MEMBERS);
  readonly #generations = new GroupGenerations(this.limits);
  /** By coordinator, group and `group.instance.id`. */
  readonly #staticMembers = this.map<string, Member>('static members', MAX_GROUP_MEMBERS);
  readonly #clients: GroupClients;

  constructor(limits: Limits, brokers: Brokers, topics: Topics, fetchers: Fetchers) {
    super(limits, brokers);
    this.#fetchers = fetchers;
    this.#clients = new GroupClients(limits, brokers, topics);
  }

  /**
   * Records a request of a member, and returns that member. `generation` is {@link NO_GENERATION} if the exchange shows none. `isNew` says
   * that the member joins the group with this request.
   */
  recordRequest(request: RequestInfo, groupId: string, memberId: string, generation: number, isNew = false): Member {
    const existingMember = isNew ? undefined : this.member(groupId, memberId, request.server);
    const member = existingMember ?? this.#add(request, groupId, memberId, isNew);

    // A request without a response is reported late, and must not replace a newer one.
    const isOutOfOrder = isOlderThanKnown(request.answeredAt, member.lastRequest.answeredAt);
    if (isOutOfOrder) return member;

    const hasReconnected = isReconnection(member, request);
    const hasNewGeneration = generation > member.generation;
    if (hasNewGeneration) member.generationSince = request.answeredAt;
    if (hasReconnected || hasNewGeneration) {
      // Generations are stored per coordinator, and a new connection may lead to another coordinator.
      this.#generations.record(request, groupId, generation, isNew);
    }

    if (existingMember === undefined) this.#byEndpoint.set(request.endpoint, member);
    if (hasReconnected) this.#recordReconnection(member, request);

    recordSilence(member, request);
    member.generation = Math.max(member.generation, generation);
    member.lastRequest = request;
    return member;
  }

  /** Like {@link recordRequest}, for a pending request. The caller may assign to further fields of the member. */
  previewRequest(request: RequestInfo, groupId: string, memberId: string, changes: TemporaryChanges): Member {
    const member = this.member(groupId, memberId, request.server);
    if (member === undefined) {
      const unseenMember = new Member(request, groupId, memberId, false);
      changes.push(this.#members, unseenMember);
      this.#byMemberId.setTemporarily(request.server, memberKey(groupId, memberId), unseenMember, changes);
      return unseenMember;
    }

    changes.saveFields(member);
    if (isBefore(request.sentAt, member.lastRequest.answeredAt)) return member;

    if (isReconnection(member, request)) markReconnected(member, request);
    recordSilence(member, request);
    member.lastRequest = request;
    return member;
  }

  #recordReconnection(member: Member, request: RequestInfo): void {
    this.#byEndpoint.delete(member.lastRequest.endpoint);
    this.#byEndpoint.set(request.endpoint, member);
    markReconnected(member, request);
  }

  /** Records that a connection, which may be a member's, was closed. */
  recordClose(endpoint: string, server: Server, { by, at }: Closing): void {
    const member = this.#byEndpoint.get(endpoint);
    if (member?.lastRequest.server !== server) return;

    this.#byEndpoint.delete(endpoint);
    if (by === 'server') member.disconnectedAt = at;
  }

  /** Records that a member sent its `group.instance.id` and was not fenced. */
  recordInstanceId(member: Member, instanceId: string): void {
    const key = staticMemberKey(member.lastRequest.server, member.groupId, instanceId);
    // A member that merely repeats its instance id must not overwrite a newer member with that id.
    const isFirstUse = member.instanceId === null;
    if (isFirstUse || !this.#staticMembers.has(key)) this.#staticMembers.set(key, member);
    member.instanceId = instanceId;
  }

  /** The latest member with this `group.instance.id` at the coordinator of a request. */
  staticMember({ server }: RequestInfo, groupId: string, instanceId: string): Member | undefined {
    return this.#staticMembers.get(staticMemberKey(server, groupId, instanceId));
  }

  /** Records that a new process replaced a static member, under a new member id. */
  recordRestart(member: Member, request: RequestInfo, memberId: string): void {
    const { groupId } = member;
    const { server } = request;

    // The former process may go on sending requests, which are fenced. They update a copy, which is not one of the members.
    const formerProcess = { ...member };
    this.staticRejoins.push({ member, former: formerProcess, join: request });
    this.#byMemberId.set(server, memberKey(groupId, member.id), formerProcess);
    this.#byMemberId.set(server, memberKey(groupId, memberId), member);
    this.#clients.recordMembership(request, groupId);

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

  /** Call this when the coordinator accepts a request. It clears the member's silence, and notes when its client last got records. */
  recordAcceptedRequest(member: Member): void {
    if (member.end !== null) return;
    member.silence = null;
    member.fetchedAt = this.#fetchers.lastRecordsAt(member.lastRequest.client);
  }

  /**
   * Call this when a coordinator accepts the member's latest request. A broker that resumes after a pause may expire sessions before it
   * learns that it is no longer the coordinator. If its successor still knows the member, that removal never took effect.
   */
  undoRemovalByFormerCoordinator(member: Member): void {
    const { end, lastRequest } = member;
    if (end?.how === 'removed' && end.request.server !== lastRequest.server) member.end = null;
  }

  endMembership(member: Member, how: Ending, reason?: string | null): void {
    // Leaving counts as the member's last accepted request. It must be recorded before `end` is set.
    if (how === 'left') this.recordAcceptedRequest(member);
    member.end ??= { how, request: member.lastRequest, reason: reason ? shortened(reason) : null };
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

  /** Whether the group had this generation before a request was sent; null if its coordinator showed no generation so far. */
  hadGeneration(request: RequestInfo, groupId: string, generation: number): boolean | null {
    return this.#generations.hadGeneration(request, groupId, generation);
  }

  /** Whether a join got an epoch (the generation of KIP-848) that the group already had. */
  isExistingEpoch(join: RequestInfo, groupId: string, epoch: number): boolean {
    return this.#generations.existedBeforeJoin(join, groupId, epoch);
  }

  /** `topic` is null if the group isn't a consumer group. */
  recordSubscription(member: Member, topic: string | null): void {
    this.#clients.recordSubscription(member, topic);
  }

  subscriptions(): Iterable<Readonly<Subscription>> {
    return this.#clients.subscriptions();
  }

  /** The id of the group in which a client reads a topic; null where none or several are seen. */
  groupOf(client: Client, topic: string, server: Server): string | null {
    return this.#clients.groupOf(client, topic, server);
  }

  isMember(client: Client, groupId: string, server: Server): boolean {
    return this.#clients.isMember(client, groupId, server);
  }

  #add(request: RequestInfo, groupId: string, memberId: string, isNew: boolean): Member {
    const member = new Member(request, groupId, memberId, isNew);
    this.#members.push(member);
    this.#byMemberId.set(request.server, memberKey(groupId, memberId), member);
    this.#clients.recordMembership(request, groupId);
    return member;
  }
}

function isReconnection(member: Member, { endpoint }: RequestInfo): boolean {
  return member.hasLostCoordinator || endpoint !== member.lastRequest.endpoint;
}

function markReconnected(member: Member, request: RequestInfo): void {
  recordFormerConnection(member, request);
  member.connectedSince = request.answeredAt;
  recordCoordinatorGap(member, request);
  member.hasLostCoordinator = false;
}

/** The length keeps the keys of ("ab", "c") and ("a", "bc") apart. A separator would not, because ids may contain any character. */
function memberKey(groupId: string, memberId: string): string {
  return `${groupId.length} ${groupId}${memberId}`;
}

function staticMemberKey(coordinator: Server, groupId: string, instanceId: string): string {
  return `${coordinator} ${memberKey(groupId, instanceId)}`;
}

/** Cuts a text to {@link REASON_LENGTH}. The characters are copied, because in V8 a slice keeps the whole original string in memory. */
function shortened(text: string): string {
  return [...text.slice(0, REASON_LENGTH)].join('');
}

function memberTextLength({ groupId, firstId, request }: Member): number {
  return groupId.length + firstId.length + senderTextLength(request);
}

function jsonLength(value: object): number {
  return JSON.stringify(value).length;
}
