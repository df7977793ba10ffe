import { getOrCreate, groupBy, lastWhere } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { isAfter } from '../../../../request/instants.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import { assignedPartitions } from '../../../entities/groups/assignments.ts';
import type { Partition } from '../../../entities/topics/topics.ts';
import type { CommitPause } from '../../../model/consumers/group-offset.ts';
import type { Member } from '../../../model/groups/members.ts';
import type { Participant } from '../../../model/groups/participants.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { instantAt, secondsAt, secondsOf } from '../../../model/statistics/series.ts';
import { type ServerOrConnection, wouldShowTraffic } from '../../capture/coverage.ts';

// A partition's "owner" is the group member that is assigned it.

/** The number of points in time that are searched to find when packets first went missing. */
const SEARCH_STEPS = 32;

/**
 * The time, in seconds since 1970, until which a committed offset is known to be unchanged: it was fetched or committed again with the same
 * value, or the partition's owner was fully captured and sent no commit.
 */
export function confirmedUntil(model: Model, offset: CommittedOffset, owner: Member | null): number {
  const lastSeenAt = offset.committed.lastSeenAt;
  if (owner === null || lastSeenAt === null || !hasOwnedSince(model, offset, owner, lastSeenAt)) return secondsAt(lastSeenAt);

  return completeUntil(model, commitConnections(offset, owner), lastSeenAt, owner.lastRequest.answeredAt);
}

/** Until when the capture proves that the offset stood still. At `lastConfirmedAt`, an OffsetFetch or a commit last showed it unchanged. */
export function pauseConfirmedUntil(model: Model, { lastConfirmedAt, endedBy, hadOneOwner }: CommitPause): number {
  if (!hadOneOwner) return secondsOf(lastConfirmedAt);

  // A sole owner sends all its commits on one connection, that of `endedBy`. So the pause is proven while that connection lacks no bytes.
  return completeUntil(model, [endedBy], lastConfirmedAt, endedBy.answeredAt);
}

/** The connections on which the owner could have committed. Each is identified by one of its requests. */
function commitConnections({ member: lastCommitter, lastCommit }: CommittedOffset, owner: Member): ServerOrConnection[] {
  // With transactions, a producer commits in the owner's name, on a connection of its own.
  if (lastCommitter === owner && lastCommit !== null) return [owner.lastRequest, lastCommit];
  return [owner.lastRequest];
}

/**
 * The latest time between `first` and `last`, in seconds since 1970, up to which the capture has all bytes of these connections. The result
 * is rounded down to one of SEARCH_STEPS times. From second 0 to 64, those are 2, 4, … 64, so a loss at second 9 gives 8.
 */
function completeUntil(model: Model, connections: readonly ServerOrConnection[], first: PacketPosition, last: PacketPosition): number {
  const from = secondsOf(first);
  const to = Math.max(from, secondsOf(last));
  const stepSeconds = (to - from) / SEARCH_STEPS;
  const evenlySpacedTimes = Array.from({ length: SEARCH_STEPS }, (_, stepsBack) => to - stepsBack * stepSeconds).reverse();

  const isCompleteUntil = (time: number) => connections.every((connection) => wouldShowTraffic(model, connection, first, instantAt(time)));
  return lastWhere(evenlySpacedTimes, isCompleteUntil) ?? from;
}

/** Whether a member has had a partition since a time, on one connection. */
function hasOwnedSince(model: Model, offset: CommittedOffset, owner: Member, since: PacketPosition): boolean {
  const hasSameGenerationAndConnection = secondsOf(owner.steadySince) <= secondsOf(since);
  if (hasSameGenerationAndConnection) return true;

  const hasReconnected = secondsOf(owner.connectedSince) > secondsOf(since);
  if (hasReconnected) return false;

  // Only the generation has changed, and an incremental rebalance leaves a member most of its partitions. The member kept this one if it
  // made the last commit, and every assignment since then included the partition.
  const isLastCommitter = offset.member === owner;
  if (!isLastCommitter) return false;

  const participations = participationsByMember(model).get(owner) ?? [];
  return participations
    .filter(({ request }) => isAfter(request.answeredAt, since))
    .every((each) => assignmentOf(model, each).has(offset.partition));
}

/** A member has one entry for each rebalance in which it took part. */
const participationsByMember = memoized((model) => groupBy(model.groups.participants.all(), ({ member }) => member));

const assignmentCache = memoized(() => new Map<Participant, ReadonlySet<Partition>>());

function assignmentOf(model: Model, participant: Participant): ReadonlySet<Partition> {
  return getOrCreate(assignmentCache(model), participant, () => new Set(assignedPartitions(model, participant)));
}
