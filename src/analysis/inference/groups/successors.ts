import { groupBy, lastWhere } from '../../../base/collections.ts';
import { isAfter } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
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
