import { groupByFields, lastWhere } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { compareTimes, elapsed, isAfter, spanOf } from '../../../request/instants.ts';
import { type Membership, memberships } from '../../entities/memberships.ts';
import { type CommittedOffset, knownSince, offsetsByGroup } from '../../entities/offsets.ts';
import type { Member } from '../../model/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import { secondsOf } from '../../model/series.ts';
import { MAX_UNSEEN_MARKERS } from '../consumers/consumers.ts';
import { finalRequestOf, type Rejoin, rejoinChainsOf } from './rejoin-chains.ts';

// Finds consumers that leave and rejoin their group again and again. Each time, the consumer becomes a new member: a `Rejoin` links the
// member `before` to the member `after`, and a chain lists the successive rejoins of one consumer.

/** The number of consecutive memberships that make a loop. Two are just one restart. */
const MIN_MEMBERSHIPS = 3;
/** A supervisor restarts a process within this time. */
const RESPAWN_MILLIS = 10_000;

/** One consumer that left and rejoined repeatedly. */
export interface RejoinLoop {
  readonly rejoins: readonly Rejoin[];
  /**
   * During its last complete membership, no long-lived member shared the group, and the consumer committed all available records. Null if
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
  const chains = groupByFields(membership.members, ({ firstRequest }) => firstRequest.client.host)
    .flatMap((hostMembers) => rejoinChainsOf(model, hostMembers))
    .filter((chain) => countMemberships(chain) >= MIN_MEMBERSHIPS)
    .sort((one, other) => other.length - one.length);
  if (chains.length === 0) return [];

  const verdicts = commitVerdictsOf(model, membership, chains.map(lastRejoinOf));
  return chains.map((rejoins) => {
    const commitsAllRecords = verdicts.get(lastRejoinOf(rejoins)) ?? null;
    return { rejoins, commitsAllRecords, isJob: mostly(rejoins, (rejoin) => isNextRunOfJob(rejoin, commitsAllRecords)) };
  });
}

/**
 * Each rejoin starts a membership. The membership before the first rejoin counts too if the capture shows its join, or if the same process
 * rejoined. Otherwise it may have been a long-running consumer that was simply replaced.
 */
function countMemberships(chain: readonly Rejoin[]): number {
  const [firstRejoin] = chain;
  return firstRejoin?.before.isNew || firstRejoin?.isSameProcess ? chain.length + 1 : chain.length;
}

function lastRejoinOf(chain: readonly Rejoin[]): Rejoin {
  return chain.at(-1) as Rejoin;
}

/** Decides {@link RejoinLoop.commitsAllRecords} for the last rejoin of each loop. */
function commitVerdictsOf(model: Model, { group, members }: Membership, rejoins: readonly Rejoin[]): Map<Rejoin, boolean | null> {
  const verdicts = new Map<Rejoin, boolean | null>();

  // If another member stays in the group, that member takes over the partitions. The group's commits then don't show that the rejoining
  // consumer did its work, and each rejoin interrupts the staying member.
  const joins = indexJoins(members);
  for (const rejoin of rejoins) {
    if (hasStayingMember(joins, rejoin)) verdicts.set(rejoin, false);
  }

  // Consumers of the same generations share the partitions, so they are judged together.
  const undecidedRejoins = rejoins.filter((rejoin) => !verdicts.has(rejoin));
  const offsets = (offsetsByGroup(model).get(group) ?? []).filter((offset) => knownSince(offset) !== null);
  for (const simultaneousRejoins of groupByFields(undecidedRejoins, ({ before, after }) => [before.generation, after.generation])) {
    const verdict = offsets.length === 0 ? null : hasCommittedAllRecords(offsets, simultaneousRejoins);
    for (const rejoin of simultaneousRejoins) verdicts.set(rejoin, verdict);
  }
  return verdicts;
}

interface IndexedJoin {
  readonly joinedAt: PacketPosition;
  /** The last packet of any member that had joined by then. */
  readonly activeUntil: PacketPosition;
}

/** The joins in order of time, for a binary search. */
function indexJoins(members: readonly Member[]): IndexedJoin[] {
  const joins: IndexedJoin[] = [];
  let activeUntil: PacketPosition | null = null;
  const membersByJoinTime = members.toSorted((one, other) => compareTimes(one.firstRequest.sentAt, other.firstRequest.sentAt));
  for (const { firstRequest, lastRequest } of membersByJoinTime) {
    if (activeUntil === null || !isAfter(activeUntil, lastRequest.answeredAt)) activeUntil = lastRequest.answeredAt;
    joins.push({ joinedAt: firstRequest.sentAt, activeUntil });
  }
  return joins;
}

/** Whether some member joined earlier than the old member of a rejoin, and was still active when the new one joined. */
function hasStayingMember(joins: readonly IndexedJoin[], { before, after }: Rejoin): boolean {
  const previousJoin = lastWhere(joins, ({ joinedAt }) => isAfter(before.firstRequest.sentAt, joinedAt));
  return previousJoin !== undefined && isAfter(previousJoin.activeUntil, after.firstRequest.sentAt);
}

/** Whether the consumers committed all records that existed when they joined. */
function hasCommittedAllRecords(offsets: readonly CommittedOffset[], rejoins: readonly Rejoin[]): boolean {
  // The period includes the next member, whose OffsetFetch reveals a commit that the capture missed.
  const period = spanOf(rejoins.map(({ before, after }) => ({ first: before.firstRequest.sentAt, last: after.lastRequest.answeredAt })));

  return offsets.every(({ log, committed }) => {
    const initialLogEnd = log?.highWatermark.at(secondsOf(period.first)) ?? 0;
    const finalOffset = committed.at(secondsOf(period.last));
    // The last few offsets of a log may be transaction markers, which a consumer need not commit.
    return finalOffset === null || finalOffset >= initialLogEnd - MAX_UNSEEN_MARKERS;
  });
}

/** Whether a consumer finished its work, and then stayed away for longer than a restart takes. */
function isNextRunOfJob({ before, after, isSameProcess }: Rejoin, commitsAllRecords: boolean | null): boolean {
  if (isSameProcess) return false;

  const endedAt = finalRequestOf(before).answeredAt;
  const presentMillis = elapsed(before.firstRequest.sentAt, endedAt);
  const awayMillis = elapsed(endedAt, after.firstRequest.sentAt);

  // If the offsets are unknown, a clean leave and a long absence suggest that the work was done.
  const seemsFinished = before.end?.how === 'left' && awayMillis > presentMillis;
  const hasFinished = commitsAllRecords ?? seemsFinished;
  return hasFinished && awayMillis > RESPAWN_MILLIS;
}
