import { elapsed, isAfter, isBefore, type Span, spanOf } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import type { CountedSpan } from '../../../entities/groups/memberships.ts';
import { isGone } from '../../../inference/groups/presence.ts';
import { finalRequestOf } from '../../../inference/groups/rejoin-chains.ts';
import { type Member, NO_GENERATION, POLL_INTERVAL_MILLIS } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';

/** A rolling deployment replaces at least this many members. */
const MIN_REPLACED = 2;

/** With a cooperative assignor, one rebalance revokes partitions and a second assigns them (KIP-429). */
const REBALANCES_PER_CHANGE = 2;

export interface MemberChanges {
  readonly joined: readonly Member[];
  /** The members that left or dropped out. */
  readonly gone: readonly Member[];
  readonly joinedAndStayed: readonly Member[];
}

/**
 * The joins and departures that can have caused a rebalance in this span. A rebalance follows its cause with a delay, so a request shortly
 * before the span counts too.
 */
export function changesDuring(model: Model, members: readonly Member[], rebalances: Span): MemberChanges {
  const mayBeCause = ({ sentAt }: RequestInfo, maxDelayMillis: number) => {
    const isTooEarly = elapsed(sentAt, rebalances.first) > maxDelayMillis;
    const isTooLate = isAfter(sentAt, rebalances.last);
    return !isTooEarly && !isTooLate;
  };

  // A JoinGroup waits for the other members for at most the rebalance timeout, which is their `max.poll.interval.ms`.
  const joined = members.filter(
    ({ isNew, generation, request: firstRequest }) => isNew && generation > NO_GENERATION && mayBeCause(firstRequest, POLL_INTERVAL_MILLIS),
  );
  // The coordinator notices that a member is gone at the latest one session timeout after the member's final request.
  const gone = members.filter((member) => isGone(model, member) && mayBeCause(finalRequestOf(member), member.assumedSessionTimeoutMillis));

  const goneSet = new Set(gone);
  return { joined, gone, joinedAndStayed: joined.filter((member) => !goneSet.has(member)) };
}

/** Whether the old members left in an orderly way, new processes took their places in turn, and that accounts for the rebalances. */
export function isRollingDeployment({ joined, gone, joinedAndStayed }: MemberChanges, rebalances: CountedSpan): boolean {
  if (gone.length < MIN_REPLACED || joinedAndStayed.length < MIN_REPLACED || !gone.every(hasLeftCleanly)) return false;

  // The counts may differ by one, because the capture may begin or end between a join and a leave.
  if (Math.abs(gone.length - joinedAndStayed.length) > 1) return false;

  const explainedRebalances = REBALANCES_PER_CHANGE * (joined.length + gone.length);
  if (rebalances.count > explainedRebalances) return false;

  const joins = spanOf(joinedAndStayed.map(({ request: firstRequest }) => firstRequest.sentAt));
  const leaves = spanOf(gone.map((member) => finalRequestOf(member).sentAt));
  const areInterleaved = isBefore(joins.first, leaves.last) && isBefore(leaves.first, joins.last);
  // A member that joined after the first leave is a replacement. In a deployment, the replacements stay.
  const hasReplacementLeft = gone.some(({ isNew, request: firstRequest }) => isNew && isAfter(firstRequest.sentAt, leaves.first));
  if (!areInterleaved || hasReplacementLeft) return false;

  // A new process has a new connection. A consumer that polls too late leaves and joins again on the one that it already has.
  const oldEndpoints = new Set(gone.map((member) => finalRequestOf(member).endpoint));
  return joinedAndStayed.every(({ request: firstRequest }) => !oldEndpoints.has(firstRequest.endpoint));
}

export function hasLeftCleanly({ end }: Member): boolean {
  return end?.how === 'left';
}
