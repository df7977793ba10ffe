import { groupBy, lastWhere } from '../../../base/collections.ts';
import { isAfter } from '../../../request/instants.ts';
import { groupOfMember, memberships } from '../../entities/memberships.ts';
import type { Member } from '../../model/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import { endOf } from './rejoins.ts';

// The timeouts of a member. Only a join states them, so for a member that joined before the capture they come from a later join.

/** The default of `group.min.session.timeout.ms`. */
const MIN_SESSION_MILLIS = 6000;
/** The longest default heartbeat interval, that of `group.consumer.heartbeat.interval.ms`. */
const HEARTBEAT_INTERVAL_MILLIS = 5000;

export interface Timeout {
  readonly millis: number;
  /** False if only another client of the group stated it. */
  readonly isOwn: boolean;
}

const statingMembers = memoized((model) => {
  const all = Array.from(memberships(model).values(), ({ group, members }) => {
    const stating = members.filter(({ hasStatedTimeouts }) => hasStatedTimeouts);
    return [group, { first: stating[0], byClient: groupBy(stating, ({ request }) => request.client) }] as const;
  });
  return new Map(all);
});

/** The member whose join states the timeouts of this one: itself, another membership of its client, or else any member of its group. */
export function timeoutSourceOf(model: Model, member: Member): Member | undefined {
  if (member.hasStatedTimeouts) return member;
  const stating = statingMembers(model).get(groupOfMember(model, member));
  return successorOf(model, member) ?? stating?.byClient.get(member.lastRequest.client)?.[0] ?? stating?.first;
}

/** Null if the capture doesn't show it. Only classic members state it; for the others the broker sets it (KIP-848). */
export function sessionTimeoutOf(model: Model, member: Member): Timeout | null {
  const source = timeoutSourceOf(model, member);
  if (source?.protocol !== 'classic' || (member.protocol ?? 'classic') !== 'classic') return null;
  return { millis: source.sessionTimeoutMillis, isOwn: source.lastRequest.client === member.lastRequest.client };
}

/** The shortest silence that can end a session whose timeout is unknown. */
export function shortestSessionMillis({ heartbeatIntervalMillis }: Member): number {
  return Math.max(MIN_SESSION_MILLIS, 2 * (heartbeatIntervalMillis ?? HEARTBEAT_INTERVAL_MILLIS));
}

const joinsByConnection = memoized((model) => {
  const joined = [...model.groups.members()].filter(({ isNew }) => isNew);
  return groupBy(joined.reverse(), connectionKey);
});

/** The next membership on the same connection, which shows that the process kept running. */
export function successorOf(model: Model, member: Member): Member | undefined {
  const request = endOf(member);
  const latestFirst = joinsByConnection(model).get(connectionKey({ groupId: member.groupId, request })) ?? [];
  return lastWhere(latestFirst, (each) => isAfter(each.request.sentAt, request.sentAt));
}

function connectionKey({ groupId, request }: Pick<Member, 'groupId' | 'request'>): string {
  return `${request.endpoint} ${request.server} ${groupId}`;
}
