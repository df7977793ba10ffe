// In Apache Kafka, only a partition's leader accepts records and serves followers. So the partitions that a server serves show its node id,
// provided that their known leaders are up to date. A "check" is one such comparison of a served partition with its known leader.

import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Outline } from '../../protocol/decode/outline.ts';
import { elapsed, isAfter } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { LeaderSign } from '../model/leader-signs.ts';
import type { Model } from '../model/model.ts';
import type { ReplicationState } from '../model/partition-states.ts';

/**
 * A server is no longer checked after this many checks, which are enough to notice if it serves the partitions of several leaders. The
 * count starts again after a long silence of the server, during which another broker may have taken over its address.
 */
const MAX_CHECKS = 32;
/**
 * For this long after a response has told a client the leaders, they count as up to date. The time is limited because the client may learn
 * of a newer leader from a broker that isn't in the capture.
 */
const TRUSTED_LEADER_MILLIS = 30_000;

/** Infers a server's node id from a Produce response, or from a Fetch response to a follower. */
export function inferNodeId(request: RequestInfo, response: Outline | null, model: Model): void {
  const { brokers, topics, servers } = model;
  const { server } = request;
  const serverState = servers.ensure(server);
  const checksSinceSilence = serverState.leaderChecks - serverState.leaderChecksAtSilence;
  if (response === null || checksSinceSilence >= MAX_CHECKS) return;

  brokers.markAsServingRecords(server);
  // Several clusters may have a topic of the same name, so leaders can be looked up only if the server's cluster is known.
  const isClusterKnown = brokers.clusterIds.size === 1 || brokers.clusterOf(server) !== null;
  if (!isClusterKnown) return;

  const isInFirstChecks = serverState.leaderChecks < MAX_CHECKS;
  // A redirect is an error such as NOT_LEADER_OR_FOLLOWER.
  const mayLeadersHaveMoved = topics.changes.size > 0 || servers.redirects.size > 0;
  // The node id is "stated" if a message gives it directly, as Metadata does when it lists the server's address.
  const hasStatedNodeId = brokers.statedIdentityOf(server).nodeId !== null;

  if (isInFirstChecks && !mayLeadersHaveMoved) {
    // Nothing suggests that any known leader is out of date.
    serverState.leaderChecks += checkPartitions(request, response, 'any-time', model);
  } else if (!hasStatedNodeId) {
    // Known leaders may be out of date, so the server is checked only if this client has just been told the leaders.
    const toldAt = recentLeaderUpdate(request, model);
    if (toldAt !== null) serverState.leaderChecks += checkPartitions(request, response, toldAt, model);
  }

  // A stated node id needs no further evidence, so the server's remaining checks are written off.
  if (hasStatedNodeId) serverState.leaderChecks += MAX_CHECKS;
}

/**
 * Records the known leader of each partition in a response as evidence of the server's node id. Stops at the first partition that failed
 * or is unknown, and ignores a leader that became known after `knownBy`. Returns the number of checks.
 */
function checkPartitions(
  { server }: RequestInfo,
  response: Outline,
  knownBy: PacketPosition | 'any-time',
  { topics, brokers }: Model,
): number {
  let checks = 0;
  for (const { topic, partitions } of response.topics) {
    for (const { partition, errorCode } of partitions) {
      const state = errorCode === 0 ? topics.partition(topic, partition, server) : undefined;
      if (state === undefined) return checks;

      checks++;
      const leader =
        knownBy === 'any-time' ? state.leader : leaderAsOf(knownBy, state, topics.signsOf(topics.name(topic), partition, server));
      if (leader !== null) brokers.recordServedAsLeader(server, leader);
    }
  }
  return checks;
}

/** When the sender of a request was last told the leaders of partitions; null unless that was shortly before. */
function recentLeaderUpdate({ client, server, sentAt }: RequestInfo, { servers, brokers }: Model): PacketPosition | null {
  const update = servers.leaderUpdates.get(client);
  if (update === undefined) return null;

  // If the update came from this server's own host, the capture may have been taken on that host. Such a capture lacks whatever the other
  // brokers told the client afterwards.
  const mayLackLaterUpdate = update.server.host === server.host && brokers.hasSeveralNodes;
  if (mayLackLaterUpdate) return null;

  const millis = elapsed(update.answeredAt, sentAt);
  return millis >= 0 && millis < TRUSTED_LEADER_MILLIS ? update.answeredAt : null;
}

/**
 * A partition's latest known leader; null if it has none, or if that leader was first seen after `at`. `signs` are the evidence about the
 * leader from messages that don't list the partition's whole state.
 */
function leaderAsOf(at: PacketPosition, state: ReplicationState, signs: readonly LeaderSign[]): number | null {
  // An error response may have named a newer leader than the one in `state` (KIP-951).
  const namedLeader = signs.findLast((sign) => sign.kind === 'named');
  const isNewer = namedLeader !== undefined && namedLeader.leaderEpoch > state.leaderEpoch;

  const leader = isNewer ? namedLeader.leader : state.leader;
  const seenAt = isNewer ? namedLeader.firstRequest.answeredAt : state.since;
  return leader < 0 || isAfter(seenAt, at) ? null : leader;
}
