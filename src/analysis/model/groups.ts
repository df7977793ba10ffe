import { MAX_GROUP_MEMBERS } from '../../limits.ts';
import { indexed } from '../../printed/grouped.ts';
import { isAfter } from '../instants.ts';
import { BoundedList, BoundedMap, type Limits } from './bounded.ts';
import { type Client, type Origin, originText } from './clients.ts';
import type { Group, Member } from './members.ts';
import { Participants } from './participants.ts';
import type { Topics } from './topics.ts';

/** The default of `session.timeout.ms` and of `group.consumer.session.timeout.ms`. */
const SESSION_TIMEOUT_MILLIS = 45_000;
/** The default of `max.poll.interval.ms`. */
export const POLL_INTERVAL_MILLIS = 300_000;
/** Clients cut the reason of a LeaveGroup to this length (`JoinGroupRequest.maybeTruncateReason`). */
const REASON_LENGTH = 255;

/** Groups and their members. Committed offsets are part of the traffic. */
export class Groups {
  readonly participants: Participants;
  readonly #topics: Topics;
  readonly #groups: BoundedMap<string, Group>;
  readonly #members: BoundedList<Member>;
  readonly #byMemberId: BoundedMap<string, Member>;
  readonly #byInstanceId: BoundedMap<string, Member>;
  readonly #memberships: BoundedMap<string, true>;
  /** By client and topic. The group is null where processes with one client id read the topic in several groups. */
  readonly #subscriptions: BoundedMap<string, { readonly topic: string; group: Group | null }>;
  /** The only group of a client, while none of its topics is known. */
  readonly #onlyGroup = new WeakMap<Client, Group | null>();
  #byGroup: Map<string, Member[]> | null = null;

  constructor(limits: Limits, topics: Topics) {
    this.participants = new Participants(limits);
    this.#topics = topics;
    this.#groups = new BoundedMap(limits, 'groups', MAX_GROUP_MEMBERS);
    this.#members = new BoundedList(
      limits,
      'group members',
      MAX_GROUP_MEMBERS,
      ({ group, firstId, origin }) => group.id.length + firstId.length + originText(origin),
    );
    this.#byMemberId = new BoundedMap(limits, 'member ids', MAX_GROUP_MEMBERS);
    this.#byInstanceId = new BoundedMap(limits, 'static members', MAX_GROUP_MEMBERS);
    this.#memberships = new BoundedMap(limits, 'clients of groups', MAX_GROUP_MEMBERS);
    this.#subscriptions = new BoundedMap(limits, 'subscriptions', MAX_GROUP_MEMBERS);
  }

  /** A request of a member; `isNew` if it joins by it. */
  seen(origin: Origin, groupId: string, memberId: string, generation: number, isNew = false): Member {
    const known = isNew ? undefined : this.member(groupId, memberId);
    const member = known ?? this.#add(origin, groupId, memberId, isNew);
    // A request without a response is reported late.
    if (isAfter(member.latest.last, origin.last)) return member;
    const hasMoved = member.hasLostCoordinator || origin.endpoint !== member.latest.endpoint;
    if (hasMoved || generation > member.generation) member.steadySince = origin.last;
    member.hasLostCoordinator = false;
    member.generation = Math.max(member.generation, generation);
    member.latest = origin;
    const { group } = member;
    if (isAfter(origin.last, group.latest.last)) group.latest = origin;
    if (generation > (group.current?.generation ?? 0)) group.current = { generation, since: origin.last };
    return member;
  }

  /** Whether the group had this generation before a request was sent; null if the capture showed none of its generations. */
  hadGeneration({ first }: Origin, groupId: string, generation: number): boolean | null {
    const current = this.#groups.get(groupId)?.current;
    return current ? current.generation === generation && isAfter(first, current.since) : null;
  }

  /** A member gave its `group.instance.id`, and was not fenced. */
  identified(member: Member, instanceId: string): void {
    if (member.instanceId !== null) return;
    member.instanceId = instanceId;
    this.#byInstanceId.set(memberKey(member.group.id, instanceId), member);
  }

  /** The latest member with this `group.instance.id`. */
  staticMember(groupId: string, instanceId: string): Member | undefined {
    return this.#byInstanceId.get(memberKey(groupId, instanceId));
  }

  /** A process took the place of a static member, under a new member id. */
  replaced(member: Member, { client }: Origin, memberId: string): void {
    const { group } = member;
    // The former process may go on sending requests, which are fenced. They update a copy that no query sees.
    this.#byMemberId.set(memberKey(group.id, member.id), { ...member });
    this.#byMemberId.set(memberKey(group.id, memberId), member);
    this.#addClient(client, group);
    member.id = memberId;
    member.end = null;
  }

  #add(origin: Origin, id: string, memberId: string, isNew: boolean): Member {
    const group = this.#groups.ensure(id, () => ({ id, isNew, generation: 0, current: null, rebalances: null, latest: origin }));
    const member = {
      group,
      id: memberId,
      firstId: memberId,
      instanceId: null,
      origin,
      isNew,
      latest: origin,
      generation: 0,
      sessionTimeoutMillis: SESSION_TIMEOUT_MILLIS,
      pollIntervalMillis: POLL_INTERVAL_MILLIS,
      steadySince: origin.last,
      hasLostCoordinator: false,
      revocation: null,
      assignment: null,
      end: null,
    };
    this.#members.push(member);
    this.#byMemberId.set(memberKey(id, memberId), member);
    this.#addClient(origin.client, group);
    this.#byGroup = null;
    return member;
  }

  #addClient(client: Client, group: Group): void {
    if (!this.isMember(client, group.id)) this.#onlyGroup.set(client, this.#onlyGroup.has(client) ? null : group);
    this.#memberships.set(`${client.serial} ${group.id}`, true);
  }

  /** The coordinator moved a member to its present generation. */
  rebalanced({ group, generation, latest: { last } }: Member): void {
    if (generation <= group.generation) return;
    group.generation = generation;
    group.rebalances = { count: (group.rebalances?.count ?? 0) + 1, first: group.rebalances?.first ?? last, last };
  }

  assigned(member: Member, partitions: number): void {
    if (member.assignment?.partitions !== partitions) member.assignment = { partitions, since: member.latest.last };
  }

  ended(member: Member, how: 'left' | 'removed', reason?: string | null): void {
    member.end ??= { how, origin: member.latest, reason: reason ? [...reason.slice(0, REASON_LENGTH)].join('') : null };
  }

  /** A member subscribes to a topic, is assigned a part of it or commits there. Null: its group isn't one of consumers. */
  consumes({ group, latest: { client } }: Member, topic: string | null): void {
    this.#onlyGroup.set(client, null);
    if (topic === null) return;
    const subscription = this.#subscriptions.ensure(`${client.serial} ${topic}`, () => ({ topic, group }));
    if (subscription.group !== group) subscription.group = null;
  }

  member(groupId: string, memberId: string): Member | undefined {
    return this.#byMemberId.get(memberKey(groupId, memberId));
  }

  all(): Iterable<Group> {
    return this.#groups.values();
  }

  subscriptions(): Iterable<{ readonly topic: string; readonly group: Group | null }> {
    return this.#subscriptions.values();
  }

  /** The group in which a client reads a topic, given by name or id; null where none or several are seen. */
  groupOf(client: Client, topic: string): string | null {
    const name = this.#topics.name(topic);
    const [byName, byId] = [name, this.#topics.id(name) ?? topic].map((key) => this.#subscriptions.get(`${client.serial} ${key}`));
    if (byName && byId && byName.group !== byId.group) return null;
    return ((byName ?? byId)?.group ?? this.#onlyGroup.get(client))?.id ?? null;
  }

  /** At any time in the capture. */
  isMember(client: Client, groupId: string): boolean {
    return this.#memberships.has(`${client.serial} ${groupId}`);
  }

  /** At any time in the capture. */
  hasMembers(groupId: string): boolean {
    return this.#groups.has(groupId);
  }

  /** Past and present ones. Ask in queries, not while reading. */
  membersOf(groupId: string): readonly Member[] {
    this.#byGroup ??= indexed(this.#members.values(), ({ group }) => group.id);
    return this.#byGroup.get(groupId) ?? [];
  }

  rebalancesOf(groupId: string): number {
    return this.#groups.get(groupId)?.rebalances?.count ?? 0;
  }
}

function memberKey(groupId: string, memberId: string): string {
  return `${groupId.length} ${groupId}${memberId}`;
}
