// In Apache Kafka, only a partition's leader accepts records and serves followers. So the partitions that a server serves show its node id,
// provided that their known leaders are up to date.

import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Outline } from '../../../protocol/decode/outline.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Model } from '../../model/model.ts';
import { leaderAsOf, recentLeaderUpdate } from './recent-leaders.ts';

/**
 * This many leader lookups are enough to notice if a server serves the partitions of several leaders. The same number is allowed again
 * after each long silence of the server, during which another broker may have taken over its address.
 */
const MAX_LOOKUPS = 32;

/** Infers a server's node id from a Produce response, or from a Fetch response to a follower. */
export function inferNodeId(request: RequestInfo, response: Outline | null, model: Model): void {
  const { brokers, servers } = model;
  const { server } = request;
  const serverState = servers.ensure(server);
  const lookupsSinceSilence = serverState.leaderLookups - serverState.leaderLookupsAtLastSilence;
  if (response === null || lookupsSinceSilence >= MAX_LOOKUPS) return;

  brokers.markAsServingRecords(server);
  // Several clusters may have a topic of the same name, so leaders can be looked up only if the server's cluster is known.
  const isClusterKnown = brokers.clusterIds.size === 1 || brokers.clusterOf(server) !== null;
  if (!isClusterKnown) return;

  // The node id is "stated" if a message gives it directly, as Metadata does when it lists the server's address.
  const hasStatedNodeId = brokers.statedIdentityOf(server).nodeId !== null;
  const trustsAllLeaders = serverState.leaderLookups < MAX_LOOKUPS && !mayLeadersHaveMoved(model);
  if (trustsAllLeaders) serverState.leaderLookups += lookUpLeaders(request, response, model);

  if (hasStatedNodeId) {
    // Nothing is left to infer. Use up the server's lookups, so that its next responses are skipped.
    serverState.leaderLookups += MAX_LOOKUPS;
  } else if (!trustsAllLeaders) {
    // The known leaders may be out of date, unless this client has just refreshed them.
    const refreshedAt = recentLeaderUpdate(request, model);
    if (refreshedAt !== null) serverState.leaderLookups += lookUpLeaders(request, response, model, refreshedAt);
  }
}

function mayLeadersHaveMoved({ topics, servers }: Model): boolean {
  // A redirect is an error such as NOT_LEADER_OR_FOLLOWER.
  return topics.changes.size > 0 || servers.redirects.size > 0;
}

/**
 * Records the leader of each partition in a response as evidence of the server's node id. Stops at the first partition that failed or is
 * unknown. If `asOf` is given, leaders that were first seen after that packet are ignored. Returns the number of lookups.
 */
function lookUpLeaders({ server }: RequestInfo, response: Outline, { topics, brokers }: Model, asOf?: PacketPosition): number {
  let lookups = 0;
  for (const { topic, partitions } of response.topics) {
    for (const { partition, errorCode } of partitions) {
      if (errorCode !== 0) return lookups;
      const state = topics.partition(topic, partition, server);
      if (state === undefined) return lookups;

      lookups++;
      if (asOf === undefined) {
        brokers.recordServedAsLeader(server, state.leader);
      } else {
        const otherLeaderEvidence = topics.signsOf(topics.name(topic), partition, server);
        const leader = leaderAsOf(asOf, state, otherLeaderEvidence);
        if (leader !== null) brokers.recordServedAsLeader(server, leader);
      }
    }
  }
  return lookups;
}
