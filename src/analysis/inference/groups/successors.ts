import { groupBy, lastWhere } from '../../../base/collections.ts';
import { inOrder, isAfter } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { connectionOf } from '../../entities/connections/connections.ts';
import type { Group } from '../../entities/groups/groups.ts';
import { type Membership, memberships } from '../../entities/groups/memberships.ts';
import type { StaticRejoin } from '../../model/groups/groups.ts';
import type { Member } from '../../model/groups/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import { finalRequestOf } from './rejoin-chains.ts';

/** The members that joined on each connection, the latest first. */
const joinsByConnection = memoized((model) => {
  const oldestFirst = [...model.groups.members()].filter(({ isNew: joinedInCapture }) => joinedInCapture);
  return groupBy(oldestFirst.reverse(), ({ groupId, request: joinRequest }) => connectionKey(groupId, joinRequest));
});

/** The next membership on the same connection, which shows that the process kept running. */
export function successorOf(model: Model, member: Member): Member | undefined {
  const finalRequest = finalRequestOf(member);
  const latestFirst = joinsByConnection(model).get(connectionKey(member.groupId, finalRequest)) ?? [];
  const joinedAfterwards = ({ request: joinRequest }: Member) => isAfter(joinRequest.sentAt, finalRequest.sentAt);
  // A binary search for the earliest of the members that joined afterwards.
  return lastWhere(latestFirst, joinedAfterwards);
}

function connectionKey(groupId: string, request: RequestInfo): string {
  return `${request.endpoint} ${request.server} ${groupId}`;
}

const latestJoins = memoized((model) => {
  const joinsOfGroup = ({ members }: Membership) => {
    const joins = members.filter(({ isNew }) => isNew).map(({ request }) => request);
    const staticJoins = members.flatMap((member) => staticRejoinsOf(model, member)).map(({ join }) => join);
    // If the capture lacks a client's JoinGroup, its first request with a new member id stands in for it.
    const firstRequests = members.map(({ request }) => request);
    const byClient = new Map(inOrder([...firstRequests, ...staticJoins]).map((join) => [join.client, join]));
    return { ofGroup: inOrder([...joins, ...staticJoins]).at(-1), byClient };
  };
  return new Map(Array.from(memberships(model), ([group, membership]) => [group, joinsOfGroup(membership)]));
});

/**
 * The latest join of the sender of a request, if it came after that request. A consumer that has exited may return with another address or
 * client id, so any later join of its group then stands in for it.
 */
export function laterJoinOf(model: Model, group: Group, request: RequestInfo): RequestInfo | undefined {
  const joins = latestJoins(model).get(group);
  const hasExited = connectionOf(model, request)?.outcome === 'closed-by-client';
  const candidates = [joins?.byClient.get(request.client), hasExited ? joins?.ofGroup : undefined];
  return candidates.find((join) => join !== undefined && isAfter(join.sentAt, request.sentAt));
}

const staticRejoinsByMember = memoized((model) => groupBy(model.groups.staticRejoins.values(), ({ member }) => member));

/** The times at which a static member took its place again, the oldest first. */
export function staticRejoinsOf(model: Model, member: Member): readonly StaticRejoin[] {
  return staticRejoinsByMember(model).get(member) ?? [];
}
