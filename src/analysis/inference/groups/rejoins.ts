import { groupByFields } from '../../../base/collections.ts';
import { elapsed } from '../../../request/instants.ts';
import { type Membership, memberships } from '../../entities/groups/memberships.ts';
import { type Model, memoized } from '../../model/model.ts';
import { finalRequestOf, type Rejoin, rejoinChainsOf } from './rejoin-chains.ts';
import { committedAllByRejoin } from './rejoin-commits.ts';

// Finds consumers that leave and rejoin their group again and again. Each time, the consumer becomes a new member. A chain lists the
// successive rejoins of one consumer, and a "stay" is its time as one member. A `Membership` has all the members of a group.

/** The number of consecutive stays that make a loop. Two are just one restart. */
const MIN_STAYS = 3;
/** A supervisor restarts a process within this time. */
const RESPAWN_MILLIS = 10_000;

/** One consumer that left and rejoined repeatedly. */
export interface RejoinLoop {
  readonly rejoins: readonly Rejoin[];
  /**
   * During its last complete stay, no long-lived member shared the group, and the consumer committed all available records. Null if
   * the offsets are unknown.
   */
  readonly commitsAllRecords: boolean | null;
  /** The consumer finishes its work and then stays away for a while, like a scheduled job. */
  readonly isJob: boolean;
}

/** The rejoin loops of each group that rebalanced more than once, the longest loop first. */
export const rejoinLoops = memoized((model) => {
  const unstable = [...memberships(model).values()].filter(({ rebalances }) => (rebalances?.count ?? 0) > 1);
  return new Map(unstable.map((membership) => [membership, loopsOf(model, membership)]));
});

/** Whether a test holds for at least half of the rejoins. */
export function mostly(rejoins: readonly Rejoin[], holds: (rejoin: Rejoin) => boolean): boolean {
  return rejoins.filter(holds).length * 2 >= rejoins.length;
}

function loopsOf(model: Model, membership: Membership): RejoinLoop[] {
  const chains = groupByFields(membership.members, ({ request: firstRequest }) => firstRequest.client.host)
    .flatMap((hostMembers) => rejoinChainsOf(model, hostMembers))
    .filter((chain) => countStays(chain) >= MIN_STAYS)
    .sort((one, other) => other.length - one.length);
  if (chains.length === 0) return [];

  // The last rejoin of a chain follows the consumer's last complete stay.
  const verdictByLastRejoin = committedAllByRejoin(model, membership, chains.map(lastRejoinOf));
  return chains.map((rejoins) => {
    const commitsAllRecords = verdictByLastRejoin.get(lastRejoinOf(rejoins)) ?? null;
    const isJob = mostly(rejoins, (rejoin) => isNextRunOfJob(rejoin, commitsAllRecords));
    return { rejoins, commitsAllRecords, isJob };
  });
}

/**
 * Each rejoin starts a stay. The stay before the first rejoin counts too if the capture shows its join, or if the same process
 * rejoined. Otherwise it may have been a long-running consumer that was simply replaced.
 */
function countStays(chain: readonly Rejoin[]): number {
  const [firstRejoin] = chain;
  const includesInitialStay = firstRejoin?.oldMember.isNew || firstRejoin?.isSameProcess;
  return includesInitialStay ? chain.length + 1 : chain.length;
}

function lastRejoinOf(chain: readonly Rejoin[]): Rejoin {
  return chain.at(-1) as Rejoin;
}

/** Whether a consumer finished its work, and then stayed away for longer than a restart takes. */
function isNextRunOfJob({ oldMember, newMember, isSameProcess }: Rejoin, commitsAllRecords: boolean | null): boolean {
  if (isSameProcess) return false;

  const endedAt = finalRequestOf(oldMember).answeredAt;
  const presentMillis = elapsed(oldMember.request.sentAt, endedAt);
  const awayMillis = elapsed(endedAt, newMember.request.sentAt);

  // If the offsets are unknown, a clean leave and a long absence suggest that the work was done.
  const seemsFinished = oldMember.end?.how === 'left' && awayMillis > presentMillis;
  const hasFinished = commitsAllRecords ?? seemsFinished;
  return hasFinished && awayMillis > RESPAWN_MILLIS;
}
