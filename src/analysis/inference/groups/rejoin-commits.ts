import { groupByFields, lastWhere } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { compareTimes, isAfter, isBefore, spanOf } from '../../../request/instants.ts';
import { type CommittedOffset, knownSince, offsetsByGroup } from '../../entities/consumers/offsets.ts';
import type { Membership } from '../../entities/groups/memberships.ts';
import type { Member } from '../../model/groups/members.ts';
import type { Model } from '../../model/model.ts';
import { secondsOf } from '../../model/statistics/series.ts';
import { MAX_UNSEEN_MARKERS } from '../consumers/consumers.ts';
import type { Rejoin } from './rejoin-chains.ts';

/**
 * For each rejoin (a consumer coming back as a new member), whether the consumer had committed all available records as its old member.
 * False if another member may have made the commits. Otherwise null if the offsets are unknown.
 */
export function committedAllByRejoin(
  model: Model,
  { group, members }: Membership,
  rejoins: readonly Rejoin[],
): Map<Rejoin, boolean | null> {
  const verdicts = new Map<Rejoin, boolean | null>();

  // A member that stays in the group takes over the partitions, so the group's commits say nothing about the rejoining consumer.
  const joins = indexJoins(members);
  for (const rejoin of rejoins) {
    if (hasStayingMember(joins, rejoin)) verdicts.set(rejoin, false);
  }

  const undecidedRejoins = rejoins.filter((rejoin) => !verdicts.has(rejoin));
  const offsets = (offsetsByGroup(model).get(group) ?? []).filter((offset) => knownSince(offset) !== null);

  // Consumers of the same generations share the partitions, so they are judged together.
  const byGenerations = groupByFields(undecidedRejoins, ({ oldMember, newMember }) => [oldMember.generation, newMember.generation]);
  for (const simultaneousRejoins of byGenerations) {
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
  const membersByJoinTime = members.toSorted((one, other) => compareTimes(one.request.sentAt, other.request.sentAt));
  for (const { request: firstRequest, lastRequest } of membersByJoinTime) {
    const previous = joins.at(-1);
    const isOutlasted = previous !== undefined && isBefore(lastRequest.answeredAt, previous.activeUntil);
    const activeUntil = isOutlasted ? previous.activeUntil : lastRequest.answeredAt;
    joins.push({ joinedAt: firstRequest.sentAt, activeUntil });
  }
  return joins;
}

/** Whether some member joined earlier than the old member of a rejoin, and was still active when the new one joined. */
function hasStayingMember(joins: readonly IndexedJoin[], { oldMember, newMember }: Rejoin): boolean {
  const previousJoin = lastWhere(joins, ({ joinedAt }) => isBefore(joinedAt, oldMember.request.sentAt));
  return previousJoin !== undefined && isAfter(previousJoin.activeUntil, newMember.request.sentAt);
}

/** Whether the consumers committed all records that existed when they joined. */
function hasCommittedAllRecords(offsets: readonly CommittedOffset[], rejoins: readonly Rejoin[]): boolean {
  // The period includes the next member, whose OffsetFetch reveals a commit that the capture missed.
  const period = spanOf(
    rejoins.map(({ oldMember, newMember }) => ({ first: oldMember.request.sentAt, last: newMember.lastRequest.answeredAt })),
  );

  return offsets.every(({ log, committed }) => {
    const initialLogEnd = log?.highWatermark.at(secondsOf(period.first)) ?? 0;
    const finalOffset = committed.at(secondsOf(period.last));
    // The last few offsets of a log may be transaction markers, which a consumer need not commit.
    return finalOffset === null || finalOffset >= initialLogEnd - MAX_UNSEEN_MARKERS;
  });
}
