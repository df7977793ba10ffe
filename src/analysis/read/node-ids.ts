// In Apache Kafka, only a partition's leader accepts records and serves followers. So the partitions that a server serves show its node id,
// provided that their known leaders are up to date. A "check" is one such comparison of a served partition with its known leader.
// A server's `leaderLookups` counts its checks over the whole capture.

import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Outline } from '../../protocol/decode/outline.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { Model } from '../model/model.ts';
import { leaderAsOf, recentLeaderUpdate } from './recent-leaders.ts';

/**
 * A server is no longer checked after this many checks, which are enough to notice if it serves the partitions of several leaders. The
 * count starts again after a long silence of the server, during which another broker may have taken over its address.
 */
const MAX_CHECKS = 32;

/** Which known leaders count as up to date: all, or those that were known at a certain packet. */
type TrustedLeaders = 'all' | PacketPosition;

/** Infers a server's node id from a Produce response, or from a Fetch response to a follower. */
export function inferNodeId(request: RequestInfo, response: Outline | null, model: Model): void {
  const { brokers, servers } = model;
  const { server } = request;
  const serverState = servers.ensure(server);
  const checksSinceSilence = serverState.leaderLookups - serverState.leaderLookupsAtLastSilence;
  if (response === null || checksSinceSilence >= MAX_CHECKS) return;

  brokers.markAsServingRecords(server);
  // Several clusters may have a topic of the same name, so leaders can be looked up only if the server's cluster is known.
  const isClusterKnown = brokers.clusterIds.size === 1 || brokers.clusterOf(server) !== null;
  if (!isClusterKnown) return;

  // The node id is "stated" if a message gives it directly, as Metadata does when it lists the server's address.
  const hasStatedNodeId = brokers.statedIdentityOf(server).nodeId !== null;
  // All known leaders are trusted only in a server's first round of checks, and not in the further rounds that a silence allows.
  const isFirstRound = serverState.leaderLookups < MAX_CHECKS;
  if (isFirstRound && !mayLeadersHaveMoved(model)) {
    serverState.leaderLookups += checkPartitions(request, response, 'all', model);
  } else if (!hasStatedNodeId) {
    // Known leaders may be out of date, so only those that this client has just been told are trusted.
    const toldAt = recentLeaderUpdate(request, model);
    if (toldAt !== null) serverState.leaderLookups += checkPartitions(request, response, toldAt, model);
  }

  // A server with a stated node id is checked in one response at most. Using up its checks skips the following ones.
  if (hasStatedNodeId) serverState.leaderLookups += MAX_CHECKS;
}

function mayLeadersHaveMoved({ topics, servers }: Model): boolean {
  // A redirect is an error such as NOT_LEADER_OR_FOLLOWER.
  return topics.changes.size > 0 || servers.redirects.size > 0;
}

/**
 * Records the leader of each partition in a response as evidence of the server's node id. Stops at the first partition that failed or is
 * unknown. Returns the number of checks.
 */
function checkPartitions({ server }: RequestInfo, response: Outline, trusted: TrustedLeaders, { topics, brokers }: Model): number {
  let checks = 0;
  for (const { topic, partitions } of response.topics) {
    for (const { partition, errorCode } of partitions) {
      if (errorCode !== 0) return checks;
      const state = topics.partition(topic, partition, server);
      if (state === undefined) return checks;

      checks++;
      if (trusted === 'all') {
        brokers.recordServedAsLeader(server, state.leader);
      } else {
        const signs = topics.signsOf(topics.name(topic), partition, server);
        const leader = leaderAsOf(trusted, state, signs);
        if (leader !== null) brokers.recordServedAsLeader(server, leader);
      }
    }
  }
  return checks;
}
