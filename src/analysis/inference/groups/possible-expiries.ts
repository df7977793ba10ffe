import { getOrCreate, isNonEmpty, lastWhere } from '../../../base/collections.ts';
import { elapsed, isBefore } from '../../../request/instants.ts';
import { assignedPartitions } from '../../entities/assignments.ts';
import type { Partition } from '../../entities/topics.ts';
import { type Member, NO_GENERATION } from '../../model/members.ts';
import type { Model } from '../../model/model.ts';
import type { Rebalance } from './rebalances.ts';
import { sessionTimeoutOf, shortestSessionMillis } from './timeouts.ts';

/** The capture sees a heartbeat a little before or after the coordinator does. */
const TOLERANCE_MILLIS = 1000;

/** A member that stopped sending heartbeats without leaving, and the rebalance in which the others went on without it. */
export interface Expiry {
  readonly member: Member;
  readonly rebalance: Rebalance;
  /** The partitions that it kept until then; empty if the capture doesn't show them. */
  readonly partitions: readonly Partition[];
}

/** A member that stopped sending requests, with the partitions that it is known to own. */
type SilentOwner = Pick<Expiry, 'member' | 'partitions'>;

/** Finds the rebalance that removed each silent member. A member with an empty assignment is skipped, since it left nothing unread. */
export function possibleExpiries(model: Model, silentMembers: readonly Member[], rebalances: readonly Rebalance[]): Expiry[] {
  const owners = silentMembers.map((member) => ({ member, partitions: exclusivePartitionsOf(model, member) }));

  // Only classic members send their session timeout. The others are traced by their partitions, if those are known.
  const isTracedByPartitions = ({ member, partitions }: SilentOwner) => member.protocol !== 'classic' && partitions.length > 0;
  const tracedByPartitions = owners.filter(isTracedByPartitions);
  const tracedByTimeout = owners.filter((owner) => !isTracedByPartitions(owner));
  return [...expiriesByTimeout(model, tracedByTimeout, rebalances), ...expiriesByReassignment(model, tracedByPartitions, rebalances)];
}

/** The partitions that only this member reads. In a share group there are none, because several members may read one partition. */
function exclusivePartitionsOf(model: Model, member: Member): readonly Partition[] {
  if (member.protocol === 'share') return [];

  const participant = model.groups.participants.of(member);
  return participant ? assignedPartitions(model, participant) : [];
}

function expiriesByTimeout(model: Model, owners: readonly SilentOwner[], rebalances: readonly Rebalance[]): Expiry[] {
  const latestFirst = rebalances.toReversed();
  return owners.flatMap(({ member, partitions }) => {
    const hasEmptyAssignment = member.assignment?.partitions === 0;
    if (hasEmptyAssignment) return [];

    const rebalance = firstRebalanceAfterTimeout(model, member, latestFirst);
    return rebalance !== undefined && mayHaveRemoved(rebalance, member) ? [{ member, rebalance, partitions }] : [];
  });
}

function firstRebalanceAfterTimeout(model: Model, member: Member, latestFirst: readonly Rebalance[]): Rebalance | undefined {
  const statedTimeout = sessionTimeoutOf(model, member);
  if (statedTimeout !== null) return firstRebalanceAfterSilence(member, statedTimeout.millis, latestFirst);

  // Outside the classic protocol, the broker sets the timeout, perhaps below the default. So a rebalance before the default timeout counts
  // too, unless another member's join or leave explains that rebalance.
  if (member.protocol !== 'classic') {
    const earliestPossible = firstRebalanceAfterSilence(member, shortestSessionMillis(model, member), latestFirst);
    if (earliestPossible !== undefined && !hasJoinOrLeave(earliestPossible)) return earliestPossible;
  }

  const defaultTimeoutMillis = member.assumedSessionTimeoutMillis;
  return firstRebalanceAfterSilence(member, defaultTimeoutMillis, latestFirst);
}

/** The earliest rebalance that began after the member had been silent for `millis`. In `latestFirst`, that is the last match. */
function firstRebalanceAfterSilence(member: Member, millis: number, latestFirst: readonly Rebalance[]): Rebalance | undefined {
  const silentSince = member.lastRequest.answeredAt;
  return lastWhere(latestFirst, ({ first: beganAt }) => elapsed(silentSince, beganAt) >= millis - TOLERANCE_MILLIS);
}

function hasJoinOrLeave({ left, participants }: Rebalance): boolean {
  return left.length > 0 || participants.some(({ isNew }) => isNew);
}

function mayHaveRemoved(rebalance: Rebalance, member: Member): boolean {
  // A classic rebalance waits for all members, so the very next generation is the first without this one.
  if (rebalance.isClassic && rebalance.generation !== member.generation + 1) return false;
  return fellSilentBefore(member, rebalance);
}

/** Pairs each silent owner with the first later rebalance that assigned one of its partitions. */
function expiriesByReassignment(model: Model, owners: readonly SilentOwner[], rebalances: readonly Rebalance[]): Expiry[] {
  if (owners.length === 0) return [];

  // A partition may have had several such owners in turn. They queue in the order in which they appeared.
  const queues = new Map<Partition, SilentOwner[]>();
  for (const owner of owners) {
    for (const partition of owner.partitions) getOrCreate(queues, partition, () => []).push(owner);
  }

  const expiries = new Map<Member, Expiry>();
  for (const rebalance of rebalances) {
    const partitions = rebalance.participants.flatMap((participant) => assignedPartitions(model, participant));
    const replacedOwners = partitions.flatMap((partition) => dequeueSilentBefore(queues.get(partition) ?? [], rebalance));
    for (const owner of replacedOwners) {
      if (!expiries.has(owner.member)) expiries.set(owner.member, { ...owner, rebalance });
    }
  }
  return [...expiries.values()];
}

function dequeueSilentBefore(queue: SilentOwner[], rebalance: Rebalance): SilentOwner[] {
  const dequeued: SilentOwner[] = [];
  while (isNonEmpty(queue) && fellSilentBefore(queue[0].member, rebalance)) {
    dequeued.push(queue[0]);
    queue.shift();
  }
  return dequeued;
}

/** Whether a member sent its last request before a rebalance began, without leaving the group. */
export function fellSilentBefore({ end, generation, lastRequest }: Member, rebalance: Rebalance | undefined): boolean {
  const hasJoined = generation > NO_GENERATION;
  const hasLeft = end !== null;
  if (!hasJoined || hasLeft || !rebalance?.generation) return false;
  return generation < rebalance.generation && isBefore(lastRequest.answeredAt, rebalance.first);
}
