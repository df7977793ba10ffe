import { groupBy } from '../../../base/collections.ts';
import { brokerAt } from '../../entities/brokers.ts';
import { membersOf } from '../../entities/memberships.ts';
import type { Member } from '../../model/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import { wouldShowTraffic } from '../coverage.ts';
import { type Expiry, fellSilentBefore, possibleExpiries } from './possible-expiries.ts';
import { type Rebalance, rebalancesOf } from './rebalances.ts';

/**
 * The members that the coordinator removed after their session timeout, by the rebalance that followed. No message reports such a removal,
 * so it is inferred. Members that expired while a rebalance was already waiting for them are in {@link Rebalance.absentMembers} instead.
 */
export const expiriesOf = memoized((model): ReadonlyMap<Rebalance, readonly Expiry[]> => {
  const awaitedMembers = new Set(rebalancesOf(model).flatMap((rebalance) => rebalance.absentMembers));
  const rebalancesByGroup = groupBy(completedRebalances(model), ({ group }) => group);

  const candidates = [...rebalancesByGroup].flatMap(([group, rebalances]) => {
    const silentMembers = membersOf(model, group).filter(
      (member) => fellSilentBefore(member, rebalances.at(-1)) && !awaitedMembers.has(member),
    );
    return possibleExpiries(model, silentMembers, rebalances);
  });

  const byRebalance = groupBy(candidates, ({ rebalance }) => rebalance);
  return new Map(Array.from(byRebalance, ([rebalance, expiries]) => [rebalance, certainExpiries(model, rebalance, expiries)]));
});

/** For each member that was gone without leaving, the rebalance in which its group went on without it. */
export const removalsOf = memoized((model): ReadonlyMap<Member, Rebalance> => {
  const removals = new Map<Member, Rebalance>();
  for (const rebalance of completedRebalances(model)) {
    for (const member of rebalance.absentMembers) removals.set(member, rebalance);
    for (const { member } of expiriesOf(model).get(rebalance) ?? []) removals.set(member, rebalance);
  }
  return removals;
});

function completedRebalances(model: Model): Rebalance[] {
  return rebalancesOf(model).filter(({ generation }) => generation !== null);
}

/** Leaves out the members that may have gone on sending heartbeats that the capture lacks. */
function certainExpiries(model: Model, rebalance: Rebalance, expiries: readonly Expiry[]): Expiry[] {
  // If all participants may be new, the group may have been empty for long, and the rebalance says nothing about when a session expired.
  const hasKnownOldMember = rebalance.participants.some(({ isNew }) => isNew === false);
  if (!hasKnownOldMember) return [];

  const remainingIds = new Set(rebalance.participants.map(({ memberId }) => memberId));
  return expiries.filter(({ member: { id, lastRequest, hasLostCoordinator } }) => {
    const hasSameCoordinator = !hasLostCoordinator && brokerAt(model, lastRequest.server) === brokerAt(model, rebalance.server);
    return hasSameCoordinator && !remainingIds.has(id) && wouldShowTraffic(model, lastRequest, lastRequest.answeredAt, rebalance.first);
  });
}
