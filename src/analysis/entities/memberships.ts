import { groupBy, type NonEmpty } from '../../base/collections.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { compareTimes, elapsed, isAfter, type Span, spanOf } from '../../request/instants.ts';
import type { Client, RequestInfo } from '../../request/request-info.ts';
import type { Member } from '../model/members.ts';
import { type Model, memoized } from '../model/model.ts';
import { type Participant, PENDING } from '../model/participants.ts';
import { type Group, groupAt } from './groups.ts';

export interface CountedSpan extends Span {
  readonly count: number;
}

/** What the capture shows of the members of one group, at all its coordinators. */
export interface Membership {
  readonly group: Group;
  /** The past and present members, in the order in which they appeared. */
  readonly members: NonEmpty<Member>;
  /** The last request of a member. */
  readonly lastRequest: RequestInfo;
  /** Each member in each rebalance. */
  readonly participants: readonly Participant[];
  /** When each rebalance was completed, in order of time. */
  readonly rebalancedAt: readonly PacketPosition[];
  /** Their number and span; null if there was none. */
  readonly rebalances: CountedSpan | null;
}

/** The membership of each group of which the capture shows a member. */
export const memberships = memoized((model): ReadonlyMap<Group, Membership> => {
  const inRebalances = [...model.groups.participants.all()].filter((each) => !each.isWithoutRebalance && !each.isDeferred);
  const byGroup = groupBy(inRebalances, ({ groupId, request }) => groupAt(model, groupId, request.server));
  const all = new Map<Group, Membership>();
  for (const [group, members] of groupBy(model.groups.members(), (member) => groupOfMember(model, member))) {
    const { lastRequest } = members.reduce((one, other) =>
      isAfter(other.lastRequest.answeredAt, one.lastRequest.answeredAt) ? other : one,
    );
    const participants = byGroup.get(group) ?? [];
    const rebalancedAt = completedRebalances(participants);
    all.set(group, { group, members, lastRequest, participants, rebalancedAt, rebalances: countedSpan(rebalancedAt) });
  }
  return all;
});

export function groupOfMember(model: Model, { groupId, lastRequest }: Member): Group {
  return groupAt(model, groupId, lastRequest.server);
}

/** The past and present members of a group, in the order in which they appeared. */
export function membersOf(model: Model, group: Group): readonly Member[] {
  return memberships(model).get(group)?.members ?? [];
}

/** Each pair of a client and a group of which it was a member. A static member may have moved to another host. */
const clientsInGroups = memoized((model) => {
  const pairs = new Set<string>();
  for (const { group, members } of memberships(model).values())
    for (const { request, lastRequest } of members)
      for (const { client } of [request, lastRequest]) pairs.add(`${client.serial} ${group.serial}`);
  return pairs;
});

/** Whether the client was a member of the group at any time in the capture. */
export function isMemberOf(model: Model, client: Client, group: Group): boolean {
  return clientsInGroups(model).has(`${client.serial} ${group.serial}`);
}

/** Whether a member left, was removed, or was silent for longer than its session timeout while the group went on. */
export function isGone(model: Model, member: Member): boolean {
  const { lastRequest = member.lastRequest } = memberships(model).get(groupOfMember(model, member)) ?? {};
  return member.end !== null || elapsed(member.lastRequest.answeredAt, lastRequest.answeredAt) > member.sessionTimeoutMillis;
}

/**
 * The rebalances that concerned a member. A coordinator that computes the assignment also raises the group's epoch when a topic's
 * partitions or racks change (KIP-848, KIP-1101). If nobody joins and no assignment changes, the members go on without a pause.
 */
export function effectiveRebalances({ participants }: Membership): PacketPosition[] {
  const assignments = new Map<string, string>();
  const effective = new Set<number>();
  for (const { generation, memberId, member, isNew, revocationMillis, assignment } of participants) {
    const given = assignment
      ?.flatMap(({ topic, partitions }) => partitions.map((index) => `${topic} ${index}`))
      .sort()
      .join();
    const isReassigned = revocationMillis !== undefined || (given !== undefined && given !== assignments.get(memberId));
    if (isNew || isReassigned || (member?.protocol ?? 'classic') === 'classic') effective.add(generation);
    if (given !== undefined) assignments.set(memberId, given);
  }
  return completedRebalances(participants.filter(({ generation }) => effective.has(generation)));
}

/** A rebalance is complete with the first response that has its generation. */
function completedRebalances(participants: readonly Participant[]): PacketPosition[] {
  const joined = participants.filter(({ join, generation }) => join !== undefined && generation !== PENDING);
  return Array.from(groupBy(joined, ({ generation }) => generation).values(), ([{ request }]) => request.answeredAt).sort(compareTimes);
}

export function countedSpan(times: readonly PacketPosition[]): CountedSpan | null {
  return times.length === 0 ? null : { count: times.length, ...spanOf(times) };
}
