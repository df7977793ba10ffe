import type { Outline, PartitionOutline, TopicOutline } from '../../protocol/decode/outline.ts';
import type { Bodies } from '../../protocol/decode/views.ts';
import { KAFKA_STORAGE_ERROR } from '../../protocol/schema/error-codes.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { ServingPeriod } from '../model/leader-signs.ts';
import type { Model } from '../model/model.ts';
import type { AnnouncementKind } from '../model/servers.ts';
import { ACKS_ALL } from '../model/traffic.ts';
import { followerIdOf, type Handler, type ReadExchange } from './handler.ts';
import { inferNodeId } from './node-ids.ts';

/**
 * The client ids with which brokers call each other about transactions (`AddPartitionsToTxnManager`, `TransactionMarkerChannelManager`).
 * The number is the sender's node id, for which these requests have no field. The API alone doesn't always prove that the sender is a
 * broker: only brokers send AddPartitionsToTxn v4 and later (KIP-890), but admin tools send WriteTxnMarkers too.
 */
const TRANSACTION_CLIENT_ID = /^AddPartitionsManager-client-(\d+)$|^broker-(\d+)-txn-marker-sender$/;

/** What brokers say to each other and to the controller, what Produce and Fetch show of leaders, and which disks have failed. */
export const replication: Handler = {
  Metadata({ request, responseBody }, model) {
    if (responseBody?.topics.length) recordLeaderUpdate(request, model);
  },

  Fetch(exchange, model) {
    const { request, decoded, responseOutline } = exchange;
    if (decoded.response?.hasErrorCode && !decoded.isOfMetadataLog) readNamedLeaders(request, exchange.responseBody, model);

    const nodeId = followerOf(exchange);
    if (nodeId === null) return;
    request.client.nodeId = nodeId;
    if (decoded.isOfMetadataLog) {
      model.servers.ensure(request.server).isController = true;
      return;
    }

    inferNodeId(request, responseOutline, model);
    recordServedPartitions(request, responseOutline, 'follower', model);
  },

  AddPartitionsToTxn: identifyBroker,
  WriteTxnMarkers: identifyBroker,

  // A broker announces a 'shutdown' until the controller confirms that its leaderships have been 'handed-over' to other brokers.
  BrokerHeartbeat({ request, requestBody, responseBody }, model) {
    if (responseBody?.errorCode === 0) model.servers.recordAcceptedHeartbeat(request);
    if (requestBody?.wantShutDown)
      recordAnnouncement(responseBody?.shouldShutDown ? 'handed-over' : 'shutdown', requestBody.brokerId, request, model);
  },

  ControlledShutdown({ request, requestBody, responseBody }, model) {
    const isDone = responseBody?.errorCode === 0 && responseBody.remainingPartitions.length === 0;
    if (requestBody !== null) recordAnnouncement(isDone ? 'handed-over' : 'shutdown', requestBody.brokerId, request, model);
  },

  BrokerRegistration({ request, requestBody, responseBody }, model) {
    if (requestBody !== null && responseBody?.errorCode === 0) recordAnnouncement('start', requestBody.brokerId, request, model);
  },

  DescribeLogDirs({ request, responseBody }, { servers }) {
    for (const { logDir, errorCode } of responseBody?.results ?? []) {
      const hasFailed = errorCode === KAFKA_STORAGE_ERROR;
      if (errorCode === 0 || hasFailed) servers.recordLogDir(request, logDir, hasFailed);
    }
  },

  AlterPartition({ request: { answeredAt, server }, responseBody }, { topics }) {
    for (const { topicName, topicId, partitions } of responseBody?.topics ?? []) {
      const topic = topicName ?? topicId ?? '';
      for (const { partitionIndex, errorCode, leaderId: leader, leaderEpoch, isr } of partitions) {
        if (errorCode !== 0) continue;

        // The response has no replicas, so the known ones are kept.
        const replicas = topics.partition(topic, partitionIndex, server)?.replicas ?? [];
        topics.recordState(topic, partitionIndex, { leader, leaderEpoch, isr, replicas, since: answeredAt, server }, 'controller');
      }
    }
  },

  ListPartitionReassignments({ request, responseBody }, { operations }) {
    for (const { name, partitions } of responseBody?.topics ?? [])
      for (const { partitionIndex, addingReplicas } of partitions)
        operations.recordAddingReplicas(request.server, name, partitionIndex, addingReplicas);
  },

  Produce(exchange, model) {
    const { request, decoded, requestOutline, responseOutline } = exchange;
    inferNodeId(request, responseOutline, model);
    recordServedPartitions(request, responseOutline, requestOutline?.acks === ACKS_ALL ? 'acks=all' : 'acks=1', model);
    if (decoded.response?.hasErrorCode) readNamedLeaders(request, exchange.responseBody, model);
  },
};

/** When each follower fetched, which shows when its broker was up. */
export const followerFetches: Handler = {
  Fetch(exchange, { servers }) {
    const nodeId = followerOf(exchange);
    if (nodeId !== null && !exchange.decoded.isOfMetadataLog) servers.recordFollowerFetch(nodeId, exchange.request);
  },
};

function identifyBroker({ request: { client } }: Pick<ReadExchange, 'request'>): void {
  if (client.nodeId !== null || client.id === null) return;

  const match = TRANSACTION_CLIENT_ID.exec(client.id);
  if (match !== null) client.nodeId = Number(match[1] ?? match[2]);
}

/** The node id of the broker that sent a Fetch; null for a consumer, and for an incomplete request. */
function followerOf({ decoded, requestOutline }: ReadExchange<'Fetch'>): number | null {
  return decoded.request?.error ? null : followerIdOf(requestOutline);
}

/**
 * Records that the server was the leader of each partition that succeeded, since only a leader accepts records and serves followers. The
 * Fetch of a consumer is no such evidence, because it may go to any replica (`FetchParams.fetchOnlyLeader`).
 */
function recordServedPartitions(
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
function readNamedLeaders(request: RequestInfo, responseBody: Bodies['ProduceResponse' | 'FetchResponse'] | null, model: Model): void {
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
    // If only one node is known on a host, the model takes a server on that host to be that node. This list has only the new leaders, so a
    // new leader on the same host as the responding server could be mistaken for that server.
    if (host === request.server.host) continue;
    brokers.recordListeners([{ clusterId: brokers.clusterOf(request.server), nodeId, host, port }]);
  }
}

/** Records that a client was just told the leaders of partitions. */
function recordLeaderUpdate({ client, server, answeredAt }: RequestInfo, { servers }: Model): void {
  servers.leaderUpdates.set(client, { server, answeredAt });
}

function recordAnnouncement(kind: AnnouncementKind, nodeId: number, { server, sentAt }: RequestInfo, { servers }: Model): void {
  servers.announcements.push({ kind, nodeId, server, at: sentAt });
}
