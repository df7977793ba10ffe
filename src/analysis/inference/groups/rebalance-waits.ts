import { isNonEmpty, maxBy, maxOf } from '../../../base/collections.ts';
import type { Instant } from '../../../contract/time.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { wasLeftWaiting } from '../../../pipeline/kafka/exchange.ts';
import { elapsed, isAfter, isBefore, spanOf } from '../../../request/instants.ts';
import { connectionOf } from '../../entities/connections/connections.ts';
import { assignedPartitions } from '../../entities/groups/assignments.ts';
import { type Membership, memberships } from '../../entities/groups/memberships.ts';
import type { Partition } from '../../entities/topics/topics.ts';
import type { Member } from '../../model/groups/members.ts';
import type { Model } from '../../model/model.ts';
import { isCapturedAtServer } from '../capture/capture-point.ts';
import { wouldShowTraffic } from '../capture/coverage.ts';
import { expiriesOf } from './expiries.ts';
import type { Expiry } from './possible-expiries.ts';
import { type Rebalance, rebalancesOf } from './rebalances.ts';

// Finds out what each slow rebalance waited for.

/** A wait of this length is slow. Members normally learn of a rebalance by their next heartbeat, within 3 to 5 s by default. */
const SLOW_MILLIS = 10_000;

/** What a rebalance waited for. */
type WaitReason =
  // The SyncGroup phase.
  | 'leader-never-synced'
  | 'leader-slow'
  | 'sync-unanswered'
  | 'sync-answered-late'
  // Before the rebalance, the session of a member had to expire.
  | 'member-disconnected'
  | 'member-silent'
  // The JoinGroup phase, or the revocation of the consumer protocol.
  | 'revoked-late'
  | 'rejoined-late'
  | 'alive-without-rejoin'
  | 'gone-without-leave'
  | 'static-member-gone'
  // The JoinGroup phase, if no member in the capture explains it.
  | 'coordinator'
  | 'unseen-member'
  | 'only-new-members';

export interface RebalanceWait {
  readonly rebalance: Rebalance;
  readonly reason: WaitReason;
  readonly millis: number;
  /** The members that the rebalance waited for. */
  readonly awaitedMembers: readonly Member[];
  /** When the wait began, if that was before the rebalance. */
  readonly membersGoneAt?: PacketPosition;
  /** The partitions of those members, which nobody reads meanwhile. */
  readonly partitions?: readonly Partition[];
}

/** The longest wait of each slow rebalance. */
export function slowRebalanceWaits(model: Model): RebalanceWait[] {
  return rebalancesOf(model).flatMap((rebalance) => {
    const slowWaits = waitsOf(model, rebalance).filter(({ millis }) => millis >= SLOW_MILLIS);
    return isNonEmpty(slowWaits) ? [maxBy(slowWaits, ({ millis }) => millis)] : [];
  });
}

function waitsOf(model: Model, rebalance: Rebalance): RebalanceWait[] {
  const joinWait = rebalance.isClassic ? waitForJoins(model, rebalance) : waitForRevocation(rebalance);
  const expiries = expiriesOf(model).get(rebalance) ?? [];
  const expiryWaits = expiries.map((expiry) => waitForExpiry(model, expiry));
  return [joinWait, waitForSync(model, rebalance), ...expiryWaits].filter((wait) => wait !== null);
}

function waitForJoins(model: Model, rebalance: Rebalance): RebalanceWait | null {
  const { first: beganAt, joinPhaseEnd, participants, lateMembers, absentMembers, absentStatic } = rebalance;
  const wait = { rebalance, millis: elapsed(beganAt, joinPhaseEnd) };

  if (absentStatic.length > 0) {
    const ids = new Set(absentStatic.map(({ id }) => id));
    const partitions = participants.filter(({ memberId }) => ids.has(memberId)).flatMap((each) => assignedPartitions(model, each));
    return { ...wait, reason: 'static-member-gone', awaitedMembers: absentStatic, partitions };
  }
  if (lateMembers.length > 0) return { ...wait, reason: 'rejoined-late', awaitedMembers: lateMembers };

  const aliveMembers = absentMembers.filter(({ lastRequest }) => isAfter(lastRequest.sentAt, beganAt));
  if (aliveMembers.length > 0) return { ...wait, reason: 'alive-without-rejoin', awaitedMembers: aliveMembers };
  if (absentMembers.length > 0) return { ...wait, reason: 'gone-without-leave', awaitedMembers: absentMembers };
  return waitForCoordinator(model, rebalance);
}

/** The wait for the JoinGroup responses, if no member in the capture explains it. */
function waitForCoordinator(model: Model, rebalance: Rebalance): RebalanceWait | null {
  const { server, first, joinPhaseEnd, participants } = rebalance;
  const joins = participants.flatMap(({ join }) => join ?? []);
  const wouldShowResponses = joins.every((join) => wouldShowTraffic(model, join, join.sentAt, joinPhaseEnd));
  if (joins.length === 0 || !wouldShowResponses) return null;

  // Each member that joins an empty group extends the initial delay, so only the time after the last join counts.
  const lastJoinAt = spanOf(joins.map(({ sentAt }) => sentAt)).last;
  const wait = { rebalance, awaitedMembers: [], millis: elapsed(lastJoinAt, joinPhaseEnd) };
  const hasOldMember = participants.some(({ isNew }) => isNew === false);
  if (!hasOldMember) return { ...wait, reason: 'only-new-members' };
  if (!isCapturedAtServer(model, server)) return { ...wait, reason: 'unseen-member' };

  // A member that fell silent before the capture began stays in the group, unseen, for up to one session timeout.
  const sessionMillis = maxOf(participants, ({ member }) => member?.assumedSessionTimeoutMillis ?? 0);
  const mayHaveSilentMember = elapsed(model.capture.start, first) < sessionMillis;
  return { ...wait, reason: mayHaveSilentMember ? 'unseen-member' : 'coordinator' };
}

/** In the consumer protocol (KIP-848), a partition is reassigned only after its old owner confirms that it has given the partition up. */
function waitForRevocation(rebalance: Rebalance): RebalanceWait | null {
  const millis = maxOf(rebalance.participants, ({ revocationMillis }) => revocationMillis ?? 0);
  const slowestParticipants = rebalance.participants.filter(({ revocationMillis }) => revocationMillis === millis);
  const members = slowestParticipants.flatMap(({ member }) => member ?? []);
  return members.length > 0 ? { rebalance, reason: 'revoked-late', awaitedMembers: members, millis } : null;
}

/** The wait for the leader's SyncGroup or for the response to it, whichever was longer. */
function waitForSync(model: Model, rebalance: Rebalance): RebalanceWait | null {
  const { joinPhaseEnd, syncPhaseEnd, leader, unsynced } = rebalance;
  if (!leader?.member) return null;

  const { member, join, sync } = leader;
  const wait = { rebalance, awaitedMembers: [member] };
  if (unsynced.includes(member))
    return { ...wait, reason: 'leader-never-synced', millis: elapsed(joinPhaseEnd, followersWaitedUntil(model, rebalance)) };
  if (join === undefined || sync === undefined) return null;

  const assignmentMillis = elapsed(join.answeredAt, sync.sentAt);
  const responseMillis = elapsed(sync.sentAt, syncPhaseEnd);
  if (responseMillis > assignmentMillis) {
    const reason = wasLeftWaiting(sync.responseState) ? 'sync-unanswered' : 'sync-answered-late';
    return { ...wait, reason, millis: responseMillis };
  }
  return { ...wait, reason: 'leader-slow', millis: assignmentMillis };
}

/**
 * Until when the other members waited for a leader that never sent its SyncGroup. If one of their SyncGroups is unanswered and no later
 * generation was formed, they were still waiting at the group's last request.
 */
function followersWaitedUntil(model: Model, { group, generation, participants, last }: Rebalance): Instant {
  const { members, lastRequest } = memberships(model).get(group) as Membership;
  const hasUnansweredSync = participants.some(({ sync }) => sync !== undefined && wasLeftWaiting(sync.responseState));
  if (!hasUnansweredSync) return last;

  const isLatestGeneration = members.every((member) => member.generation <= (generation ?? 0));
  return isLatestGeneration ? lastRequest.answeredAt : last;
}

/** The time from a member's last activity until the others went on without it. */
function waitForExpiry(model: Model, { member, rebalance, partitions }: Expiry): RebalanceWait {
  const connection = connectionOf(model, member.lastRequest);
  const closedAt = connection?.outcome === 'closed-by-client' ? connection.ended : null;
  const hasDisconnected = closedAt !== null && isBefore(closedAt, rebalance.first);

  const since = hasDisconnected ? closedAt : member.lastRequest.answeredAt;
  const reason = hasDisconnected ? 'member-disconnected' : 'member-silent';
  return { rebalance, reason, awaitedMembers: [member], millis: elapsed(since, rebalance.first), membersGoneAt: since, partitions };
}
