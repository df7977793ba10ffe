// Two clusters that each have a topic of the same name can look like one log that was truncated at a leader change. This file rules that
// out. A "leadership" is what the old leader appended, and `proof` is the exchange with the new leader that shows the shorter log.

import { isAfter } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Model } from '../../model/model.ts';
import type { Leadership } from '../../model/replication/leadership.ts';
import { isAdvertised, isOneCluster, mayBeOneCluster } from '../brokers/brokers.ts';
import type { Partition } from '../topics/topics.ts';
import type { TruncationEvidence } from './truncation-evidence.ts';

/** Whether the old and the new leader had the same partition, and not topics of the same name in two clusters. */
export function isSameLog(model: Model, partition: Partition, leadership: Leadership, evidence: TruncationEvidence): boolean {
  const { proof } = evidence;
  const oldLeader = leadership.lastRequest.server;
  const newLeader = proof.server;
  if (!mayBeOneCluster(model, oldLeader, newLeader)) return false;
  // An unnamed topic is known by its id, which is unique over all clusters.
  if (oldLeader === newLeader || partition.topic.isUnnamed) return true;

  const oldLeaderFollowsNewOne = isFromFollower(proof) && proof.client.host === oldLeader.host;
  if (oldLeaderFollowsNewOne) return true;
  if (looksLikeParallelClusters(model, leadership.lastRequest, proof)) return false;
  if (isOneCluster(model, oldLeader, newLeader)) return true;

  // One broker's cluster is unknown, as when it is advertised by host name, or stopped before the first Metadata response.
  return showsLeaderChange(partition, leadership, evidence);
}

function isFromFollower({ client }: RequestInfo): boolean {
  return client.nodeId !== null;
}

/** Two servers that take writes side by side are treated as separate clusters, unless both are known as brokers. */
function looksLikeParallelClusters(model: Model, lastOldWrite: RequestInfo, proof: RequestInfo): boolean {
  // Metadata doesn't advertise the listener that followers use.
  const isNewLeaderKnownBroker = isAdvertised(model, proof.server) || isFromFollower(proof);
  if (isAdvertised(model, lastOldWrite.server) && isNewLeaderKnownBroker) return false;

  const oldLeaderKeptTakingWrites = isAfter(lastOldWrite.sentAt, proof.answeredAt);
  return oldLeaderKeptTakingWrites;
}

function showsLeaderChange({ topic, index }: Partition, leadership: Leadership, evidence: TruncationEvidence): boolean {
  const endedWithError = Boolean(leadership.end?.errorCode);
  if (endedWithError) return true;

  // The evidence is either a successor's records, or a leader's report of where the old epoch ended.
  const wasEpochEndReported = evidence.successor === null;
  if (wasEpochEndReported) return true;

  // A partition that is still at epoch 0 has only ever had one leader.
  const state = topic.stateOf(index);
  const mayHaveChangedLeader = state !== undefined && state.leaderEpoch !== 0;
  const clientMovedToNewLeader = evidence.proof.client.host === leadership.lastRequest.client.host;
  return mayHaveChangedLeader && clientMovedToNewLeader;
}
