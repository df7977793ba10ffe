import { elapsed, type Span } from '../../../origin/instants.ts';
import type { Origin } from '../../../origin/origin.ts';
import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import type { Failure } from '../../entities/failures.ts';
import type { Member } from '../../model/members.ts';
import { derived, type Model } from '../../model/model.ts';
import { wouldShow } from '../coverage.ts';
import { sessionTimeoutOf, shortestSessionMillis, successorOf, type Timeout } from './timeouts.ts';

/** What a consumer gets for requests that it sends under a membership that has ended. */
export const formerMemberErrors = errorCodesOf('UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION', 'FENCED_MEMBER_EPOCH', 'STALE_MEMBER_EPOCH');

/** A member that was silent for its whole session timeout, and came back after the coordinator had removed it. The span is the silence. */
export interface Removal extends Span {
  readonly member: Member;
  /** The request that the coordinator refused, or else the join with which the consumer started over. */
  readonly origin: Origin;
  readonly millis: number;
  /** Null if the capture doesn't show the session timeout. */
  readonly timeout: Timeout | null;
}

/** Null if the member was not removed, or the capture doesn't show such a silence. expiries.ts has the members that never came back. */
export function removalOf(model: Model, member: Member): Removal | null {
  const silence = silenceOf(model, member);
  if (silence === null) return null;
  const { origin, first, last } = silence;
  const millis = elapsed(first, last);
  const timeout = sessionTimeoutOf(model, member);
  const isExpired = millis >= (timeout?.millis ?? shortestSessionMillis(member));
  return isExpired && wouldShow(model, origin, first, last) ? { member, ...silence, millis, timeout } : null;
}

function silenceOf(model: Model, member: Member): (Span & Pick<Removal, 'origin'>) | null {
  const { end, silence, latest, generation, hasLostCoordinator } = member;
  if (end !== null) return end.how === 'removed' && silence !== null ? { ...silence, origin: end.origin } : null;
  // librdkafka notices by itself that its session has timed out, and joins as a new member (`rd_kafka_cgrp_session_timeout_check`).
  const origin = generation > 0 && !hasLostCoordinator ? successorOf(model, member)?.origin : undefined;
  return origin ? { first: latest.last, last: origin.first, origin } : null;
}

/** The first packet of each request that was refused because of a removal, or that ended its silence. */
const refusedRequests = derived((model) => {
  const removals = Array.from(model.groups.members(), (member) => removalOf(model, member) ?? []).flat();
  return new Set(removals.flatMap(({ origin, last }) => [origin.first, last]));
});

/** Whether an error told a member that it had been removed after its session timeout. */
export function isAfterSessionTimeout(model: Model, { group, origin, latest }: Failure): boolean {
  return group !== null && (refusedRequests(model).has(origin.first) || refusedRequests(model).has(latest.first));
}
