// A leader tells followers and consumers at which offset an earlier leader epoch ends in its log. What a former leader appended beyond
// that offset is lost. A "leadership" has the offsets `[from, to)` that one broker appended while it led the partition.

import { isAfter } from '../../request/instants.ts';
import type { Server } from '../../request/server.ts';
import type { Brokers } from './brokers.ts';
import type { EpochEnd, Leadership } from './leadership.ts';

/** Whether a leadership lost its records beyond `end.endOffset`. The caller has checked that it has such records. */
export function isTruncatedBy(leadership: Leadership, end: EpochEnd, brokers: Brokers): boolean {
  const leader = leadership.firstRequest.server;
  // Records that a leader appended after its own report of the end are new, not lost. They can be read before that report, because a gap
  // in a TCP stream delays the exchanges behind it.
  const hasAppendedSinceReport = leader === end.request.server && isAfter(leadership.lastRequest.sentAt, end.request.sentAt);
  if (hasAppendedSinceReport) return false;

  const isReportToConsumer = end.replicaId < 0;
  if (isReportToConsumer) return fetchesProveTruncation(leadership, end);

  // A follower truncates its own log at the reported end. So the records are lost if that follower is the broker that appended them.
  return isReportTo(leader, end, brokers) && isInFollowersLog(leadership, end);
}

/** Whether records beyond the end were fetched, although they belong to the ended epoch or an earlier one. */
function fetchesProveTruncation({ epoch, fetchedTo }: Leadership, end: EpochEnd): boolean {
  const isEpochKnown = epoch >= 0;
  return isEpochKnown && epoch <= end.epoch && fetchedTo > end.endOffset;
}

/** Whether a former leader is the follower that asked for the end of the epoch. */
function isReportTo(formerLeader: Server, { request, replicaId }: EpochEnd, brokers: Brokers): boolean {
  const nodeId = brokers.nodeAt(formerLeader);
  if (nodeId !== null) return nodeId === replicaId;
  // Without a node id, the request must come from the former leader's host. That proves nothing if the new leader is on that host too.
  return formerLeader.host === request.client.host && formerLeader.host !== request.server.host;
}

/**
 * Whether the follower already had the records of a leadership when it asked where to truncate. Offsets and epochs are compared instead
 * of times, because the clocks of two captures may disagree.
 */
function isInFollowersLog({ epoch, to }: Leadership, { currentEpoch, followerEnd }: EpochEnd): boolean {
  const hadAllOffsets = followerEnd >= to;
  const isCurrentEpochUnknown = currentEpoch < 0;
  const mayPrecedeCurrentLeader = isCurrentEpochUnknown || epoch < currentEpoch;
  return hadAllOffsets && mayPrecedeCurrentLeader;
}
