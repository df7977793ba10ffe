import type { Outline, PartitionOutline, TopicOutline } from '../../protocol/decode/outline.ts';
import type { Bodies } from '../../protocol/decode/views.ts';
import { KAFKA_STORAGE_ERROR } from '../../protocol/schema/error-codes.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { Service } from '../model/leader-signs.ts';
import type { Model } from '../model/model.ts';
import type { AnnouncementKind } from '../model/servers.ts';
import type { Handler, ReadExchange } from './handler.ts';

/** How many served partitions are checked for each server: enough to notice a server that serves the partitions of several leaders. */
const LEADER_CHECKS = 32;

/** What brokers say to each other and to the controller, what Produce and Fetch show of leaders, and which disks have failed. */
export const replication: Handler = {
  Fetch(exchange, model) {
    const { request, decoded, responseOutline } = exchange;
    if (decoded.response?.hasErrorCode && !decoded.isOfMetadataLog) readNamedLeaders(request, exchange.responseBody, model);
    const nodeId = followerOf(exchange);
    if (nodeId < 0) return;
    request.client.nodeId = nodeId;
    if (decoded.isOfMetadataLog) {
      model.servers.ensure(request.server).isController = true;
      return;
    }
    checkLeader(request, responseOutline, model);
    readServed(request, responseOutline, 'follower', model);
  },
  BrokerHeartbeat({ request, requestBody, responseBody }, model) {
    if (responseBody?.errorCode === 0) model.servers.acceptedHeartbeat(request);
    if (requestBody?.wantShutDown)
      announce(responseBody?.shouldShutDown ? 'handed-over' : 'shutdown', requestBody.brokerId, request, model);
  },
  ControlledShutdown({ request, requestBody, responseBody }, model) {
    const isDone = responseBody?.errorCode === 0 && responseBody.remainingPartitions.length === 0;
    if (requestBody !== null) announce(isDone ? 'handed-over' : 'shutdown', requestBody.brokerId, request, model);
  },
  BrokerRegistration({ request, requestBody, responseBody }, model) {
    if (requestBody !== null && responseBody?.errorCode === 0) announce('start', requestBody.brokerId, request, model);
  },
  DescribeLogDirs({ request, responseBody }, { servers }) {
    for (const { logDir, errorCode } of responseBody?.results ?? [])
      if (errorCode === 0 || errorCode === KAFKA_STORAGE_ERROR) servers.logDirDescribed(request, logDir, errorCode !== 0);
  },
  AlterPartition({ request: { answeredAt, server }, responseBody }, { topics }) {
    for (const { topicName, topicId, partitions } of responseBody?.topics ?? []) {
      const topic = topicName ?? topicId ?? '';
      for (const { partitionIndex, errorCode, leaderId: leader, leaderEpoch, isr } of partitions) {
        const replicas = topics.partition(topic, partitionIndex, server)?.replicas ?? [];
        if (errorCode === 0)
          topics.noteState(topic, partitionIndex, { leader, leaderEpoch, isr, replicas, since: answeredAt, server }, 'controller');
      }
    }
  },
  ListPartitionReassignments({ request, responseBody }, { operations }) {
    for (const { name, partitions } of responseBody?.topics ?? [])
      for (const { partitionIndex, addingReplicas } of partitions)
        operations.noteAdding(request.server, name, partitionIndex, addingReplicas);
  },
  Produce(exchange, model) {
    const { request, decoded, requestOutline, responseOutline } = exchange;
    checkLeader(request, responseOutline, model);
    readServed(request, responseOutline, requestOutline?.acks === -1 ? 'acks=all' : 'acks=1', model);
    if (decoded.response?.hasErrorCode) readNamedLeaders(request, exchange.responseBody, model);
  },
};

/** When each follower fetched, which shows when its broker was up. */
export const followerFetches: Handler = {
  Fetch(exchange, { servers }) {
    const nodeId = followerOf(exchange);
    if (nodeId >= 0 && !exchange.decoded.isOfMetadataLog) servers.followerFetched(nodeId, exchange.request);
  },
};

/** The node id of the broker that sent a Fetch; negative for a consumer, and for an incomplete request. */
function followerOf({ decoded, requestOutline }: ReadExchange<'Fetch'>): number {
  return decoded.request?.error ? -1 : (requestOutline?.replicaId ?? -1);
}

/** Only a leader accepts records and serves followers. Consumers may fetch from any replica (`FetchParams.fetchOnlyLeader`). */
function readServed(request: RequestInfo, responseOutline: Outline | null, kind: Service['kind'], { topics }: Model): void {
  for (let i = 0; responseOutline !== null && i < responseOutline.topics.length; i++) {
    const { topic, isId, partitions } = responseOutline.topics[i] as TopicOutline;
    let serial = -1;
    for (let k = 0; k < partitions.length; k++) {
      const { partition, errorCode } = partitions[k] as PartitionOutline;
      if (errorCode !== 0) continue;
      if (serial < 0) serial = topics.serialOf(isId ? topics.name(topic) : topic, request.server);
      topics.noteServed(serial, partition, request, kind);
    }
  }
}

/** An error may name the current leader and its address (KIP-951). A leader of -1 is unknown (`KafkaApis.getCurrentLeader`). */
function readNamedLeaders(
  request: RequestInfo,
  responseBody: Bodies['ProduceResponse' | 'FetchResponse'] | null,
  { topics, brokers }: Model,
): void {
  const note = (topic = '', partition = -1, { leaderId, leaderEpoch } = { leaderId: -1, leaderEpoch: -1 }) => {
    if (leaderId >= 0 && leaderEpoch >= 0) topics.noteLeader(topic, partition, request, leaderId, leaderEpoch);
  };
  for (const topic of responseBody?.responses ?? []) {
    if ('partitions' in topic)
      for (const each of topic.partitions) each.errorCode && note(topic.topic ?? topic.topicId, each.partitionIndex, each.currentLeader);
    else for (const each of topic.partitionResponses) each.errorCode && note(topic.name ?? topic.topicId, each.index, each.currentLeader);
  }
  // The list is incomplete, so a node on the server's own host would seem to be the only one there.
  for (const { nodeId, host, port } of responseBody?.nodeEndpoints ?? [])
    if (host !== request.server.host) brokers.advertised([{ clusterId: brokers.clusterOf(request.server), nodeId, host, port }]);
}

/**
 * Infers a server's node id from the partitions that it serves: in Apache Kafka only a leader accepts records and serves followers. The
 * known leaders are trusted only as long as no partition has changed and no server has redirected a client.
 */
function checkLeader({ server }: RequestInfo, responseOutline: Outline | null, { brokers, topics, servers }: Model): void {
  const checked = servers.ensure(server);
  if (responseOutline === null || checked.leaderChecks >= LEADER_CHECKS) return;
  if (!brokers.recordServers.has(server)) brokers.recordServers.set(server, true);
  const isClusterKnown = brokers.clusterIds.size === 1 || brokers.clusterOf(server) !== null;
  if (topics.changes.size + servers.redirects.size > 0 || !isClusterKnown) return;
  if (brokers.of(server).nodeId !== null) checked.leaderChecks = LEADER_CHECKS;
  for (const { topic, partitions } of responseOutline.topics) {
    for (const { partition, errorCode } of partitions) {
      const state = errorCode === 0 ? topics.partition(topic, partition, server) : undefined;
      if (state === undefined) return;
      checked.leaderChecks++;
      brokers.noteServedAsLeader(server, state.leader);
    }
  }
}

function announce(kind: AnnouncementKind, nodeId: number, { server, sentAt }: RequestInfo, { servers }: Model): void {
  servers.announcements.push({ kind, nodeId, server, at: sentAt });
}
