import type { Outline, PartitionOutline, TopicOutline } from '../../../protocol/decode/outline.ts';
import type { Bodies } from '../../../protocol/decode/views.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Model } from '../../model/model.ts';
import type { ServingPeriod } from '../../model/replication/leader-signs.ts';

/**
 * Records that the server was the leader of each partition that succeeded, since only a leader accepts records and serves followers. The
 * Fetch of a consumer is no such evidence, because it may go to any replica (`FetchParams.fetchOnlyLeader`).
 */
export function recordServedPartitions(
  request: RequestInfo,
  responseOutline: Outline | null,
  kind: ServingPeriod['kind'],
  { topics }: Model,
): void {
  if (responseOutline === null) return;

  for (let i = 0; i < responseOutline.topics.length; i++) {
    const { topic, isId, partitions } = responseOutline.topics[i] as TopicOutline;
    // Looking up the topic adds it to the model, so that waits until one of its partitions has succeeded.
    let topicSerial: number | null = null;
    for (let k = 0; k < partitions.length; k++) {
      const { partition, errorCode } = partitions[k] as PartitionOutline;
      if (errorCode !== 0) continue;

      topicSerial ??= topics.ensureSerial(isId ? topics.name(topic) : topic, request.server);
      topics.recordServedRequest(topicSerial, partition, request, kind);
    }
  }
}

/** What the partitions of Produce and Fetch responses have in common. */
interface PartitionResult {
  readonly errorCode: number;
  readonly currentLeader?: { readonly leaderId: number; readonly leaderEpoch: number };
}

/** An error may name the current leader and its address (KIP-951). */
export function readNamedLeaders(
  request: RequestInfo,
  responseBody: Bodies['ProduceResponse' | 'FetchResponse'] | null,
  model: Model,
): void {
  if (responseBody === null) return;

  const { topics, brokers } = model;
  const recordLeader = (topic: string | undefined, partition: number, { errorCode, currentLeader }: PartitionResult) => {
    if (errorCode === 0 || currentLeader === undefined) return;
    // A leader of -1 is unknown (`KafkaApis.getCurrentLeader`).
    const { leaderId, leaderEpoch } = currentLeader;
    if (leaderId < 0 || leaderEpoch < 0) return;

    topics.recordNamedLeader(topic ?? '', partition, request, leaderId, leaderEpoch);
    recordLeaderUpdate(request, model);
  };

  for (const topic of responseBody.responses) {
    const isFetch = 'partitions' in topic;
    if (isFetch) {
      for (const result of topic.partitions) recordLeader(topic.topic ?? topic.topicId, result.partitionIndex, result);
    } else {
      for (const result of topic.partitionResponses) recordLeader(topic.name ?? topic.topicId, result.index, result);
    }
  }

  for (const { nodeId, host, port } of responseBody.nodeEndpoints ?? []) {
    // Skip nodes on the responding server's host. This list may omit that server itself, and if the model knew only one node on the host,
    // it would wrongly conclude that the server is that node.
    const couldBeMistakenForServer = host === request.server.host;
    if (couldBeMistakenForServer) continue;
    brokers.recordListeners([{ clusterId: brokers.clusterOf(request.server), nodeId, host, port }]);
  }
}

/** Records that a client was just told the leaders of partitions. */
export function recordLeaderUpdate({ client, server, answeredAt }: RequestInfo, { servers }: Model): void {
  servers.leaderUpdates.set(client, { server, answeredAt });
}
