import { groupBy, maxOf } from '../../../../base/collections.ts';
import { elapsed } from '../../../../request/instants.ts';
import type { Client } from '../../../../request/request-info.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import { topicsOfMember } from '../../../entities/groups/assignments.ts';
import { type Topic, trafficOf } from '../../../entities/topics/topics.ts';
import { HEARTBEATS_PER_SESSION, type Member } from '../../../model/groups/members.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { secondsAt, secondsOf } from '../../../model/statistics/series.ts';
import { showsAllBrokers } from '../../capture/capture-point.ts';
import { mayHaveBeenReplaced } from '../../groups/presence.ts';
import { isCapturedAtCoordinator } from '../commit-coverage.ts';
import { ownerOf } from '../consumers.ts';
import { unassignedAt } from '../reassignments.ts';

// Times are seconds since 1970. `end` is the end of the period of interest.

/** Until when the capture shows the client that would commit the offset; 0 if it never does. */
export function committerVisibleUntil(model: Model, offset: CommittedOffset, end: number): number {
  const owner = ownerOf(model, offset) ?? possibleOwner(model, offset);

  // A gap no longer matters once the offset is seen again.
  const lastSeenAt = secondsAt(offset.committed.lastSeenAt);
  const gapStart = owner && hiddenGapStart(model, owner, lastSeenAt);
  if (gapStart !== null) return gapStart;
  if (owner?.hasLostCoordinator) return secondsOf(owner.lastRequest.answeredAt);

  if (isCapturedAtCoordinator(model, offset)) return end;
  if (owner !== null) return memberVisibleUntil(model, owner, end);
  if (offset.member !== null)
    return Math.min(unassignedAt(model, offset.member, offset.partition, lastSeenAt) ?? 0, memberVisibleUntil(model, offset.member, end));

  // A client that commits without joining the group is visible for as long as it fetches the topic.
  return offset.lastCommit === null ? 0 : lastFetchTime(model, offset.lastCommit.client, offset.topic);
}

/** The start of the first gap after `since` in which the member may have committed outside the capture; null if there is none. */
export function hiddenGapStart(model: Model, member: Member, since: number, gaps = member.coordinatorGaps): number | null {
  // If all brokers are captured, the member was waiting for a new coordinator. But a member that outlasts its session timeout may have
  // sent heartbeats that the capture lacks.
  const gap = gaps
    .filter(({ last }) => secondsOf(last) > since)
    .find(({ first, last }) => !showsAllBrokers(model) || elapsed(first, last) > member.assumedSessionTimeoutMillis);
  return gap === undefined ? null : secondsOf(gap.first);
}

/** For a partition that is in no known assignment: the member that committed it last, if that member's assignment is unknown. */
function possibleOwner(model: Model, { member }: CommittedOffset): Member | null {
  if (member === null) return null;
  const isAssignmentKnown = topicsOfMember(model, member)?.assignment !== undefined;
  return isAssignmentKnown ? null : member;
}

function memberVisibleUntil(model: Model, member: Member, end: number): number {
  const goneAt = member.fencedAt ?? member.end?.request.answeredAt;
  if (goneAt !== undefined) return secondsOf(goneAt);

  // A silent member keeps its partitions for its session timeout, so nobody else can commit them in that time. A static member that may have
  // been replaced counts as present for only one heartbeat interval.
  const sessionMillis = member.assumedSessionTimeoutMillis;
  const maxSilenceMillis = mayHaveBeenReplaced(model, member) ? sessionMillis / HEARTBEATS_PER_SESSION : sessionMillis;
  const lastRequestAt = secondsOf(member.lastRequest.answeredAt);
  const silenceSeconds = end - lastRequestAt;
  const isStillPresent = silenceSeconds <= maxSilenceMillis / 1000;
  return isStillPresent ? end : lastRequestAt;
}

function lastFetchTime(model: Model, client: Client, topic: Topic): number {
  const fetches = fetchesByConsumer(model).get(`${client.serial} ${topic.serial}`) ?? [];
  return maxOf(fetches, ({ request }) => secondsOf(request.answeredAt));
}

const fetchesByConsumer = memoized((model) => {
  const fetches = trafficOf(model).filter(({ role }) => role === 'consumer');
  return groupBy(fetches, ({ request, topic }) => `${request.client.serial} ${topic.serial}`);
});
