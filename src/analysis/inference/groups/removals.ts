import { elapsed, type Span } from '../../../origin/instants.ts';
import type { Origin } from '../../../origin/origin.ts';
import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import type { Failure } from '../../entities/failures.ts';
import { type Cluster, derived } from '../../model/cluster.ts';
import type { Member } from '../../model/members.ts';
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
export function removalOf(cluster: Cluster, member: Member): Removal | null {
  const silence = silenceOf(cluster, member);
  if (silence === null) return null;
  const { origin, first, last } = silence;
  const millis = elapsed(first, last);
  const timeout = sessionTimeoutOf(cluster, member);
  const isExpired = millis >= (timeout?.millis ?? shortestSessionMillis(member));
  return isExpired && wouldShow(cluster, origin, first, last) ? { member, ...silence, millis, timeout } : null;
}

function silenceOf(cluster: Cluster, member: Member): (Span & Pick<Removal, 'origin'>) | null {
  const { end, silence, latest, generation, hasLostCoordinator } = member;
  if (end !== null) return end.how === 'removed' && silence !== null ? { ...silence, origin: end.origin } : null;
  // librdkafka notices by itself that its session has timed out, and joins as a new member (`rd_kafka_cgrp_session_timeout_check`).
  const origin = generation > 0 && !hasLostCoordinator ? successorOf(cluster, member)?.origin : undefined;
  return origin ? { first: latest.last, last: origin.first, origin } : null;
}

/** The first packet of each request that was refused because of a removal, or that ended its silence. */
const refusedRequests = derived((cluster) => {
  const removals = Array.from(cluster.groups.members(), (member) => removalOf(cluster, member) ?? []).flat();
  return new Set(removals.flatMap(({ origin, last }) => [origin.first, last]));
});

/** Whether an error told a member that it had been removed after its session timeout. */
export function isAfterSessionTimeout(cluster: Cluster, { group, origin, latest }: Failure): boolean {
  return group !== null && (refusedRequests(cluster).has(origin.first) || refusedRequests(cluster).has(latest.first));
}
