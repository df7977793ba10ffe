import { elapsed, type Span } from '../../../origin/instants.ts';
import type { Origin } from '../../../origin/origin.ts';
import type { Failure } from '../../entities/failures.ts';
import { type Cluster, derived } from '../../model/cluster.ts';
import type { Member } from '../../model/members.ts';
import { wouldShow } from '../coverage.ts';

/** A member that was silent for its whole session timeout, and then learned that the coordinator had removed it. The span is the silence. */
export interface Removal extends Span {
  readonly member: Member;
  /** The request that the coordinator refused. */
  readonly origin: Origin;
  readonly millis: number;
}

/** Null if the member was not removed, or the capture doesn't show such a silence. expiries.ts has the members that never came back. */
export function removalOf(cluster: Cluster, member: Member): Removal | null {
  const { end, silentSince: first, sessionTimeoutMillis } = member;
  if (end?.how !== 'removed') return null;
  const { origin } = end;
  const millis = elapsed(first, origin.first);
  return millis >= sessionTimeoutMillis && wouldShow(cluster, origin, first, origin.first)
    ? { member, origin, first, last: origin.first, millis }
    : null;
}

const refusedRequests = derived((cluster) => new Set(Array.from(cluster.groups.members(), (member) => removalOf(cluster, member)?.origin)));

/** Whether an error told a member that it had been removed after its session timeout. */
export function isAfterSessionTimeout(cluster: Cluster, { group, origin, latest }: Failure): boolean {
  return group !== null && (refusedRequests(cluster).has(origin) || refusedRequests(cluster).has(latest));
}
