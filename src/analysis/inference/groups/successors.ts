import { groupBy, lastWhere } from '../../../base/collections.ts';
import { isAfter } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Member } from '../../model/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import { finalRequestOf } from './rejoin-chains.ts';

/** The members that joined on each connection, the latest first. */
const joinsByConnection = memoized((model) => {
  const joined = [...model.groups.members()].filter(({ isNew }) => isNew);
  return groupBy(joined.reverse(), ({ groupId, request: firstRequest }) => connectionKey(groupId, firstRequest));
});

/** The next membership on the same connection, which shows that the process kept running. */
export function successorOf(model: Model, member: Member): Member | undefined {
  const request = finalRequestOf(member);
  const latestFirst = joinsByConnection(model).get(connectionKey(member.groupId, request)) ?? [];
  // This is a binary search. The list is reversed, so its last match is the earliest in time.
  return lastWhere(latestFirst, (each) => isAfter(each.request.sentAt, request.sentAt));
}

function connectionKey(groupId: string, request: RequestInfo): string {
  return `${request.endpoint} ${request.server} ${groupId}`;
}
