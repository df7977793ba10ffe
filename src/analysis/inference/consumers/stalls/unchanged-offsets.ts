import type { PacketPosition, PacketTime } from '../../../../pipeline/capture/packet.ts';
import { elapsed, isAfter, isBefore } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import type { CommitPause, MemberConnections } from '../../../model/consumers/group-offset.ts';
import type { Member } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import { secondsAt, secondsOf } from '../../../model/statistics/series.ts';
import { showsAllWrites } from '../../capture/capture-point.ts';
import { trafficHiddenSince } from '../../capture/coverage.ts';
import { interruptionAfter } from '../../capture/uncaptured-periods.ts';
import { isGone } from '../../groups/presence.ts';
import { hiddenGapStart } from '../lag/committer-visibility.ts';
import { unassignedAt } from '../reassignments.ts';

// Decides until when a finding may say that a committed offset was unchanged. Times are seconds since 1970.
//
// That is so until a commit or OffsetFetch last showed the offset, and then for as long as the capture has every request of the partition's
// owner, at any coordinator. `commitsHiddenSince` uses the same gaps and assignments, but allows lost packets and needs no owner.

/** A period in which a member sent no captured commit of a partition. */
interface PeriodWithoutCommit {
  readonly member: Member;
  readonly connections: MemberConnections;
  /** A commit before or after it. With transactions, a producer commits in the member's name, on a connection of its own. */
  readonly commit: RequestInfo | null;
  readonly first: PacketPosition;
  readonly last: PacketTime;
}

/** For the latest offset. `owner` is the member that has the partition at the end of the capture. */
export function confirmedUntil(model: Model, offset: CommittedOffset, owner: Member | null): number {
  const first = offset.committed.lastSeenAt;
  const member = owner ?? offset.member;
  if (member === null || first === null) return secondsAt(first);

  const commit = member === offset.member ? offset.lastCommit : null;
  const period = { member, connections: member, commit, first, last: member.lastRequest.answeredAt };
  const hasOwnedThroughout = member === owner && !isAfter(member.generationSince, first);
  return hasOwnedThroughout ? capturedUntil(model, period) : capturedAsOwnerUntil(model, offset, period);
}

/** For an earlier offset. */
export function pauseConfirmedUntil(model: Model, offset: CommittedOffset, pause: CommitPause): number {
  const { lastConfirmedAt: first, endedBy, owner, before } = pause;
  if (owner === null) return secondsOf(first);

  const period = { member: owner.member, connections: owner, first };
  if (owner.hasEndedPause) return capturedUntil(model, { ...period, commit: endedBy, last: endedBy.answeredAt });

  const last = interruptionBeforeTakeover(model, owner.member, pause) ?? owner.lastRequest.answeredAt;
  return capturedAsOwnerUntil(model, offset, { ...period, commit: before.lastCommit, last });
}

/** A capture of all clients and brokers would have shown the successor of a member that is gone, until capturing was interrupted. */
function interruptionBeforeTakeover(model: Model, member: Member, { server, lastConfirmedAt, endedBy }: CommitPause): PacketTime | null {
  const interruptedAt = interruptionAfter(model, server, lastConfirmedAt);
  if (interruptedAt === null || secondsOf(interruptedAt) > secondsOf(endedBy.sentAt)) return null;
  return showsAllWrites(model) && isGone(model, member, secondsOf(interruptedAt)) ? interruptedAt : null;
}

/** For a member that may have lost the partition in the period. */
function capturedAsOwnerUntil(model: Model, { partition }: CommittedOffset, period: PeriodWithoutCommit): number {
  const { member } = period;
  const from = secondsOf(period.first);
  // A member learns of its removal only after the silence that caused it.
  const removedAt = member.end !== null && member.silence !== null ? secondsOf(member.silence.first) : null;
  const ends = [capturedUntil(model, period), unassignedAt(model, member, partition, from), removedAt];
  return Math.max(from, Math.min(...ends.filter((end) => end !== null)));
}

/** Until when the capture has all of the member's requests in the period. */
function capturedUntil(model: Model, period: PeriodWithoutCommit): number {
  const { member, connections, first, last } = period;
  const from = secondsOf(first);
  if (isAfter(member.request.answeredAt, first)) return from;

  const losses = connectionsIn(period).map((connection) => trafficHiddenSince(model, connection, connection.first, connection.last));
  const ends = [secondsOf(last), hiddenGapStart(model, member, from, connections.coordinatorGaps), ...losses];
  return Math.max(from, Math.min(...ends.filter((end) => end !== null)));
}

/** The connections on which the member could have committed, each with the part of the period in which it was used. */
function connectionsIn({ connections, commit, first, last }: PeriodWithoutCommit) {
  const { formerConnections, connectedSince, lastRequest } = connections;
  const used = [...formerConnections, { server: lastRequest.server, endpoint: lastRequest.endpoint, first: connectedSince, last }];
  if (commit !== null && !used.some(({ endpoint }) => endpoint === commit.endpoint))
    used.push({ server: commit.server, endpoint: commit.endpoint, first, last });

  return used.filter((each) => elapsed(first, each.last) > 0).map((each) => (isBefore(each.first, first) ? { ...each, first } : each));
}
