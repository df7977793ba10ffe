import { groupBy, type NonEmpty } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { compareTimes, isAfter, type Span, spanOf } from '../../../request/instants.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import type { Member } from '../../model/groups/members.ts';
import { type Assignment, type Participant, PENDING_GENERATION } from '../../model/groups/participants.ts';
import { type Model, memoized } from '../../model/model.ts';
import { type Group, groupAt } from './groups.ts';

export interface CountedSpan extends Span {
  readonly count: number;
}

/** What the capture shows of the members of one group, at all its coordinators. */
export interface Membership {
  readonly group: Group;
  /** The past and present members, in the order in which they appeared. */
  readonly members: NonEmpty<Member>;
  /** The latest request of any member. */
  readonly lastRequest: RequestInfo;
  /** One entry for each member in each rebalance. */
  readonly participants: readonly Participant[];
  /** When each rebalance was completed, in order of time. */
  readonly rebalancedAt: readonly PacketPosition[];
  /** The number of rebalances, and the times of the first and the last; null if there was none. */
  readonly rebalances: CountedSpan | null;
}

/** The membership of each group of which the capture shows a member. */
export const memberships = memoized((model): ReadonlyMap<Group, Membership> => {
  const inRebalances = [...model.groups.participants.all()].filter(isInRebalance);
  const participantsByGroup = groupBy(inRebalances, ({ groupId, request }) => groupAt(model, groupId, request.server));

  const membershipByGroup = new Map<Group, Membership>();
  for (const [group, members] of groupBy(model.groups.members(), (member) => groupOfMember(model, member))) {
    const lastRequests = members.map((member) => member.lastRequest);
    const lastRequest = lastRequests.reduce((one, other) => (isAfter(other.answeredAt, one.answeredAt) ? other : one));
    const participants = participantsByGroup.get(group) ?? [];
    const rebalancedAt = completedRebalances(participants);
    membershipByGroup.set(group, { group, members, lastRequest, participants, rebalancedAt, rebalances: countedSpan(rebalancedAt) });
  }
  return membershipByGroup;
});

function isInRebalance({ isWithoutRebalance, isDeferred }: Participant): boolean {
  // A static member can return to the current generation.
  if (isWithoutRebalance) return false;
  // A join whose first assignment is deferred belongs to the rebalance of the next epoch.
  return !isDeferred;
}

export function groupOfMember(model: Model, { groupId, lastRequest }: Member): Group {
  return groupAt(model, groupId, lastRequest.server);
}

/** The past and present members of a group, in the order in which they appeared. */
export function membersOf(model: Model, group: Group): readonly Member[] {
  return memberships(model).get(group)?.members ?? [];
}

/**
 * Each pair of a client and a group of which it was a member. A static member may have moved to another host, which makes it another
 * client, so both its first and its last request count.
 */
const clientsInGroups = memoized((model) => {
  const pairs = new Set<string>();
  for (const { group, members } of memberships(model).values())
    for (const { request: firstRequest, lastRequest } of members)
      for (const { client } of [firstRequest, lastRequest]) pairs.add(`${client.serial} ${group.serial}`);
  return pairs;
});

/** Whether the client was a member of the group at any time in the capture. */
export function isMemberOf(model: Model, client: Client, group: Group): boolean {
  return clientsInGroups(model).has(`${client.serial} ${group.serial}`);
}

/**
 * When the rebalances that affected at least one member were completed. In the classic protocol all do, since every member must rejoin. In
 * the newer protocols (KIP-848, KIP-1101), the coordinator also raises the group's epoch when a topic's partitions or racks change. If
 * nobody joins and no assignment changes, that interrupts no member, and is left out.
 */
export function effectiveRebalances({ participants }: Membership): PacketPosition[] {
  const assignmentByMember = new Map<string, string | undefined>();
  const effectiveGenerations = new Set<number>();

  for (const { generation, memberId, member, isNew, revocationMillis, assignment } of participants) {
    const previousAssignment = assignmentByMember.get(memberId);
    const currentAssignment = assignment === undefined ? previousAssignment : comparableText(assignment);
    assignmentByMember.set(memberId, currentAssignment);

    const hasRevokedPartitions = revocationMillis !== undefined;
    const isReassigned = hasRevokedPartitions || currentAssignment !== previousAssignment;
    const protocol = member?.protocol ?? 'classic';
    if (protocol === 'classic' || isNew || isReassigned) effectiveGenerations.add(generation);
  }
  return completedRebalances(participants.filter(({ generation }) => effectiveGenerations.has(generation)));
}

/** Assignments with the same partitions have the same text, in whatever order they list them. */
function comparableText(assignment: Assignment): string {
  const partitionNames = assignment.flatMap(({ topic, partitions }) => partitions.map((index) => `${topic} ${index}`));
  return partitionNames.sort().join();
}

/** A rebalance is complete with the first response that has its generation. A join that never got a response has PENDING_GENERATION. */
function completedRebalances(participants: readonly Participant[]): PacketPosition[] {
  const joiners = participants.filter(({ join, generation }) => join !== undefined && generation !== PENDING_GENERATION);
  const joinersByGeneration = groupBy(joiners, ({ generation }) => generation);
  return Array.from(joinersByGeneration.values(), ([firstJoiner]) => firstJoiner.request.answeredAt).sort(compareTimes);
}

export function countedSpan(times: readonly PacketPosition[]): CountedSpan | null {
  return times.length === 0 ? null : { count: times.length, ...spanOf(times) };
}
