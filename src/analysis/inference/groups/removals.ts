import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import { elapsed, isAfter, type Span } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Failure } from '../../entities/failures.ts';
import type { Member } from '../../model/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import { wouldShowTraffic } from '../coverage.ts';
import { successorOf } from './successors.ts';
import { sessionTimeoutOf, shortestSessionMillis, type Timeout } from './timeouts.ts';

/** What a consumer gets for requests that it sends under a membership that has ended. */
export const formerMemberErrors = errorCodesOf('UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION', 'FENCED_MEMBER_EPOCH', 'STALE_MEMBER_EPOCH');

/** A member that was silent for its whole session timeout, and came back after the coordinator had removed it. The span is the silence. */
export interface Removal extends Span {
  readonly member: Member;
  /** The request that the coordinator refused, or else the join with which the consumer started over. */
  readonly request: RequestInfo;
  readonly millis: number;
  /** Null if the capture doesn't show the session timeout. */
  readonly timeout: Timeout | null;
  /** The coordinator had already refused the member before this silence. So an earlier, unknown silence ended the session. */
  readonly wasAlreadyRemoved: boolean;
}

/** Null if the member was not removed, or the capture doesn't show such a silence. expiries.ts has the members that never came back. */
export function removalOf(model: Model, member: Member): Removal | null {
  const silence = silenceOf(model, member);
  if (silence === null) return null;

  const { request, first, last } = silence;
  const millis = elapsed(first, last);
  const timeout = sessionTimeoutOf(model, member);
  const isExpired = millis >= (timeout?.millis ?? shortestSessionMillis(model, member));
  if (!isExpired || !wouldShowTraffic(model, request, first, last)) return null;

  return { member, ...silence, millis, timeout, wasAlreadyRemoved: isRemovedAt(member, first) };
}

/** Whether a member is known to have been removed by `at`: the request that revealed its removal was sent no later than that. */
export function isRemovedAt({ end }: Member, at: PacketPosition): boolean {
  return end?.how === 'removed' && !isAfter(end.request.sentAt, at);
}

/** The time without requests that may have ended a member's session, and the request that shows that the session had ended. */
function silenceOf(model: Model, member: Member): (Span & Pick<Removal, 'request'>) | null {
  const { end, silence, lastRequest, generation, hasLostCoordinator } = member;
  if (end?.how === 'removed' && silence !== null) return { ...silence, request: end.request };

  const isInGroup = end === null && generation > 0;
  if (!isInGroup || hasLostCoordinator) return null;

  // librdkafka notices by itself that its session has timed out, and joins as a new member (`rd_kafka_cgrp_session_timeout_check`).
  const rejoin = successorOf(model, member)?.request;
  return rejoin ? { first: lastRequest.answeredAt, last: rejoin.sentAt, request: rejoin } : null;
}

/**
 * Identifies, by their first packets, the requests with which removed members came back. Each removal has up to two: the request that ended
 * the silence (`last`), and the one that revealed the removal.
 */
const refusedRequests = memoized((model) => {
  const removals = [...model.groups.members()].flatMap((member) => removalOf(model, member) ?? []);
  return new Set(removals.flatMap(({ request, last }) => [request.sentAt, last]));
});

/** Whether an error told a member that it had been removed after its session timeout. */
export function isAfterSessionTimeout(model: Model, { group, request, lastRequest }: Failure): boolean {
  return group !== null && (refusedRequests(model).has(request.sentAt) || refusedRequests(model).has(lastRequest.sentAt));
}
