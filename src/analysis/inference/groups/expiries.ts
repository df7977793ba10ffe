import { groupBy } from '../../../base/collections.ts';
import { brokerAt } from '../../entities/brokers/brokers.ts';
import { membersOf } from '../../entities/groups/memberships.ts';
import type { Member } from '../../model/groups/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import { wouldShowTraffic } from '../capture/coverage.ts';
import { type Expiry, fellSilentBefore, possibleExpiries } from './possible-expiries.ts';
import { type Rebalance, rebalancesOf } from './rebalances.ts';

/**
 * The members that the coordinator removed after their session timeout, by the rebalance that followed. No message reports such a removal,
 * so it is inferred. Members that expired while a rebalance was already waiting for them are in {@link Rebalance.absentMembers} instead.
 */
export const expiriesOf = memoized((model): ReadonlyMap<Rebalance, readonly Expiry[]> => {
  const expiries = new Map<Rebalance, Expiry[]>();
  for (const [rebalance, candidates] of groupBy(candidateExpiries(model), (each) => each.rebalance)) {
    expiries.set(rebalance, certainExpiries(model, rebalance, candidates));
  }
  return expiries;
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

function candidateExpiries(model: Model): Expiry[] {
  const absentMembers = new Set(rebalancesOf(model).flatMap((rebalance) => rebalance.absentMembers));
  const rebalancesByGroup = groupBy(completedRebalances(model), ({ group }) => group);

  return [...rebalancesByGroup].flatMap(([group, rebalances]) => {
    const lastRebalance = rebalances.at(-1);
    const isCandidate = (member: Member) => fellSilentBefore(member, lastRebalance) && !absentMembers.has(member);
    return possibleExpiries(model, membersOf(model, group).filter(isCandidate), rebalances);
  });
}

function certainExpiries(model: Model, rebalance: Rebalance, candidates: readonly Expiry[]): Expiry[] {
  // A rebalance dates an expiry only if an old member took part. Otherwise the group may have been empty for a long time.
  const hasKnownOldMember = rebalance.participants.some(({ isNew }) => isNew === false);
  if (!hasKnownOldMember) return [];

  const participantIds = new Set(rebalance.participants.map(({ memberId }) => memberId));
  return candidates.filter(({ member }) => !participantIds.has(member.id) && wouldShowHeartbeats(model, member, rebalance));
}

/** Whether the capture would show any heartbeat that the member sent before the rebalance. */
function wouldShowHeartbeats(model: Model, { lastRequest, hasLostCoordinator }: Member, rebalance: Rebalance): boolean {
  if (hasLostCoordinator) return false;

  const hasSameCoordinator = brokerAt(model, lastRequest.server) === brokerAt(model, rebalance.server);
  return hasSameCoordinator && wouldShowTraffic(model, lastRequest, lastRequest.answeredAt, rebalance.first);
}
