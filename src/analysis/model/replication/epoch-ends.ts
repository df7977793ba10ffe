// A leader tells followers and consumers at which offset an earlier leader epoch ends in its log. What a former leader appended beyond
// that offset is lost. A "leadership" has the offsets `[from, to)` that one broker appended while it led the partition.

import { isAfter } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import type { Brokers } from '../brokers/brokers.ts';
import type { EpochEnd, Leadership } from './leadership.ts';

/** Whether the end of an epoch applies to a leadership that has records beyond it. */
export function isTruncatedBy(leadership: Leadership, end: EpochEnd, brokers: Brokers): boolean {
  const { server } = leadership.firstRequest;
  // Exchanges after a gap in a TCP stream are reported late. If the server that reported the end has appended more since it was asked,
  // the records beyond that end are simply newer.
  const isOutdated = server === end.request.server && isAfter(leadership.lastRequest.sentAt, end.request.sentAt);
  if (isOutdated) return false;

  // A follower cuts its own log at the end that it is told. That affects this leadership if the follower is its former leader.
  const isAskedByFollower = end.replicaId >= 0;
  if (isAskedByFollower) return isAskingFollower(server, end, brokers) && isInFollowersLog(leadership, end);

  // A consumer asked, so a Fetch must have shown that records beyond the end were of that epoch or an earlier one.
  const isOfEndedEpoch = leadership.epoch >= 0 && leadership.epoch <= end.epoch;
  const wasFetchedBeyondEnd = leadership.fetchedTo > end.endOffset;
  return isOfEndedEpoch && wasFetchedBeyondEnd;
}

/** Whether a former leader is the follower that asked for the end of the epoch. */
function isAskingFollower(formerLeader: Server, { request, replicaId }: EpochEnd, brokers: Brokers): boolean {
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
