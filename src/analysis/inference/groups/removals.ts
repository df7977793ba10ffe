import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import { elapsed, isAfter, type Span } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Failure } from '../../entities/failures.ts';
import type { Membership } from '../../entities/groups/memberships.ts';
import type { Member } from '../../model/groups/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import { wouldShowTraffic } from '../capture/coverage.ts';
import { successorOf } from './successors.ts';
import { groupSessionTimeout, sessionTimeoutOf, shortestSessionMillis, type Timeout } from './timeouts.ts';

/** What a consumer gets for requests that it sends under a membership that has ended. */
export const formerMemberErrors = errorCodesOf('UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION', 'FENCED_MEMBER_EPOCH', 'STALE_MEMBER_EPOCH');

/** A time without requests that may have ended a member's session. */
interface Silence extends Span {
  /** Shows that the session had ended: the request that the coordinator refused, or else the join with which the consumer started over. */
  readonly request: RequestInfo;
}

/** A member that was silent for its whole session timeout, and came back after the coordinator had removed it. */
export interface Removal extends Silence {
  readonly member: Member;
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
  const timeout = sessionTimeoutOf(model, member) ?? groupSessionTimeout(model, member, first);
  const isExpired = millis >= (timeout?.millis ?? shortestSessionMillis(model, member));
  if (!isExpired || !wouldShowTraffic(model, request, first, last)) return null;

  return { member, ...silence, millis, timeout, wasAlreadyRemoved: isRemovedAt(member, first) };
}

/** The removals of a group's members, in the order in which those appeared. */
export function removalsIn(model: Model, { members }: Membership): Removal[] {
  return members.flatMap((member) => removalOf(model, member) ?? []);
}

/** Whether a member is known to have been removed by `at`: the request that revealed its removal was sent no later than that. */
export function isRemovedAt({ end }: Member, at: PacketPosition): boolean {
  return end?.how === 'removed' && !isAfter(end.request.sentAt, at);
}

function silenceOf(model: Model, member: Member): Silence | null {
  const { end, silence } = member;
  if (end?.how === 'removed' && silence !== null) return { ...silence, request: end.request };
  return silenceBeforeRejoin(model, member);
}

/** librdkafka notices by itself that its session has timed out, and joins as a new member (`rd_kafka_cgrp_session_timeout_check`). */
function silenceBeforeRejoin(model: Model, member: Member): Silence | null {
  const { end, lastRequest, generation, hasLostCoordinator } = member;
  const isInGroup = end === null && generation > 0;
  if (!isInGroup || hasLostCoordinator) return null;

  const rejoin = successorOf(model, member)?.request;
  return rejoin ? { first: lastRequest.answeredAt, last: rejoin.sentAt, request: rejoin } : null;
}

/** Where removed members came back: the packets that ended their silences, and those that began the requests that revealed the removals. */
const comebackPackets = memoized((model) => {
  const removals = [...model.groups.members()].flatMap((member) => removalOf(model, member) ?? []);
  return new Set(removals.flatMap(({ request, last: silenceEnd }) => [silenceEnd, request.sentAt]));
});

/** Whether an error told a member that it had been removed after its session timeout. */
export function isAfterSessionTimeout(model: Model, failure: Failure): boolean {
  if (failure.group === null) return false;

  const comebacks = comebackPackets(model);
  return comebacks.has(failure.request.sentAt) || comebacks.has(failure.lastRequest.sentAt);
}
