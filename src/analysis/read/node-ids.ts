// In Apache Kafka, only a partition's leader accepts records and serves followers. So the partitions that a server serves show its node id,
// provided that their known leaders are up to date. A "check" is one such comparison of a served partition with its known leader.

import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Outline } from '../../protocol/decode/outline.ts';
import { elapsed, isAfter } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { LeaderSign } from '../model/leader-signs.ts';
import type { Model } from '../model/model.ts';
import type { ReplicationState } from '../model/partition-states.ts';

/** The checks of a server, at first and after each long silence. They are enough to notice that it serves several leaders' partitions. */
const LEADER_CHECKS = 32;
/** How long a leader that a client was told is trusted. The client may learn of a newer one from a broker that isn't in the capture. */
const TRUSTED_LEADER_MILLIS = 30_000;

/** Infers a server's node id from a Produce response, or from a Fetch response to a follower. */
export function inferNodeId(request: RequestInfo, response: Outline | null, model: Model): void {
  const { brokers, topics, servers } = model;
  const { server } = request;
  const serverState = servers.ensure(server);
  const checksSinceSilence = serverState.leaderChecks - serverState.leaderChecksAtSilence;
  if (response === null || checksSinceSilence >= LEADER_CHECKS) return;

  brokers.markAsServingRecords(server);
  const isClusterKnown = brokers.clusterIds.size === 1 || brokers.clusterOf(server) !== null;
  if (!isClusterKnown) return;

  // All known leaders are trusted in the first checks, as long as no partition has changed and no server has redirected a client.
  const areAllLeadersTrusted = serverState.leaderChecks < LEADER_CHECKS && topics.changes.size === 0 && servers.redirects.size === 0;

  // If a message has stated the node id, later responses need no checks.
  const hasStatedNodeId = brokers.statedIdentityOf(server).nodeId !== null;
  if (hasStatedNodeId) serverState.leaderChecks += LEADER_CHECKS;

  if (areAllLeadersTrusted) {
    serverState.leaderChecks += checkPartitions(request, response, null, model);
  } else if (!hasStatedNodeId) {
    // Only the leaders that this client was just told are trusted.
    const toldAt = recentLeaderUpdate(request, model);
    if (toldAt !== null) serverState.leaderChecks += checkPartitions(request, response, toldAt, model);
  }
}

/**
 * Records that the server acted as the leader of each partition in a response, up to the first one that failed or is unknown. With
 * `toldAt`, only the leaders that were known by then count. Returns the number of checks.
 */
function checkPartitions({ server }: RequestInfo, response: Outline, toldAt: PacketPosition | null, { topics, brokers }: Model): number {
  let checks = 0;
  for (const { topic, partitions } of response.topics) {
    for (const { partition, errorCode } of partitions) {
      const state = errorCode === 0 ? topics.partition(topic, partition, server) : undefined;
      if (state === undefined) return checks;

      checks++;
      const leader = toldAt === null ? state.leader : leaderAsOf(toldAt, state, topics.signsOf(topics.name(topic), partition, server));
      if (leader !== null) brokers.recordServedAsLeader(server, leader);
    }
  }
  return checks;
}

/** When the sender of a request was last told the leaders of partitions; null unless that was shortly before. */
function recentLeaderUpdate({ client, server, sentAt }: RequestInfo, { servers, brokers }: Model): PacketPosition | null {
  const update = servers.leaderUpdates.get(client);
  if (update === undefined) return null;

  // If the capture was taken on this server's host, it lacks what other brokers told the client afterwards.
  const mayLackLaterUpdate = update.server.host === server.host && brokers.hasSeveralNodes;
  if (mayLackLaterUpdate) return null;

  const millis = elapsed(update.answeredAt, sentAt);
  return millis >= 0 && millis < TRUSTED_LEADER_MILLIS ? update.answeredAt : null;
}

/** A partition's latest known leader; null if it has none, or if that leader was first seen after `at`. */
function leaderAsOf(at: PacketPosition, state: ReplicationState, signs: readonly LeaderSign[]): number | null {
  // A message may have named a newer leader without listing the whole state, as some errors do (KIP-951).
  const namedLeader = signs.findLast((sign) => sign.kind === 'named');
  const isNewer = namedLeader !== undefined && namedLeader.leaderEpoch > state.leaderEpoch;

  const leader = isNewer ? namedLeader.leader : state.leader;
  const seenAt = isNewer ? namedLeader.firstRequest.answeredAt : state.since;
  return leader < 0 || isAfter(seenAt, at) ? null : leader;
}
