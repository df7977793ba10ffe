import { KAFKA_STORAGE_ERROR } from '../../../protocol/schema/error-codes.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { AnnouncementKind } from '../../model/brokers/servers.ts';
import type { Model } from '../../model/model.ts';
import { ACKS_ALL } from '../../model/traffic/traffic.ts';
import { inferNodeId } from '../brokers/node-ids.ts';
import { followerIdOf, type Handler, type ReadExchange } from '../handler.ts';
import { readNamedLeaders, recordLeaderUpdate, recordServedPartitions } from './leader-evidence.ts';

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
    if (decoded.isOfMetadataLog) {
      model.servers.ensure(request.server).isController = true;
      return;
    }

    inferNodeId(request, responseOutline, model);
    recordServedPartitions(request, responseOutline, 'follower', model);
  },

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

/** Marks the clients that are part of a broker. */
export const brokerClients: Handler = {
  Fetch(exchange) {
    const nodeId = followerOf(exchange);
    if (nodeId !== null) exchange.request.client.nodeId = nodeId;
  },
  AddPartitionsToTxn: identifyBroker,
  WriteTxnMarkers: identifyBroker,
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

function recordAnnouncement(kind: AnnouncementKind, nodeId: number, { server, sentAt }: RequestInfo, { servers }: Model): void {
  servers.announcements.push({ kind, nodeId, server, at: sentAt });
}
