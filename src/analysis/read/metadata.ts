import { groupBy } from '../../base/collections.ts';
import { partialViewOf } from '../../protocol/decode/views.ts';
import { BROKER } from '../../protocol/schema/enums.ts';
import { UNKNOWN_TOPIC } from '../../protocol/schema/error-codes.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import { endpointOf, type Listener } from '../model/brokers.ts';
import type { Model } from '../model/model.ts';
import { sightingOf } from '../model/topic-ids.ts';
import { NO_ID, type PartitionState, type Topics } from '../model/topics.ts';
import type { Handler, ReadExchange } from './handler.ts';
import { type Listing, provenState } from './listed-partitions.ts';

/** `EndpointType.BROKER`; the other type lists controllers (KIP-919). */
const BROKER_ENDPOINTS = 1;
/** `LeaderAndIsr.LeaderDuringDelete` */
const BEING_DELETED = -2;

/** Which address is which broker, and which id is which topic. */
export const names: Handler = {
  // A short snapshot length truncates the topics but leaves the brokers, so partial responses are read too.
  Metadata({ request, decoded }, { brokers, topics }) {
    if (decoded.response === null) return;
    const responseBody = partialViewOf<'MetadataResponse'>(decoded.response);
    const { clusterId = null } = responseBody;
    if (clusterId !== null) brokers.noteClusterOf(request.server, clusterId);
    const listeners: Listener[] = [];
    for (const { nodeId = -1, host = '', port } of responseBody.brokers ?? [])
      if (port !== undefined) listeners.push({ clusterId, nodeId, host, port });
    brokers.advertised(listeners);
    nameTopics(responseBody.topics, request, topics);
  },
  DescribeCluster({ request, responseBody }, { brokers }) {
    if (responseBody?.errorCode !== 0) return;
    const { clusterId, endpointType = BROKER_ENDPOINTS } = responseBody;
    brokers.noteClusterOf(request.server, clusterId);
    const listeners = responseBody.brokers.map(({ brokerId: nodeId, host, port }) => ({ clusterId, nodeId, host, port }));
    if (endpointType === BROKER_ENDPOINTS) brokers.advertised(listeners);
    else for (const listener of listeners) brokers.noteController(listener);
  },
  // Unlike Metadata, these two have all listeners of a broker.
  UpdateMetadata({ request, requestBody }, { brokers }) {
    const clusterId = brokers.clusterOf(request.server);
    for (const { id: nodeId, endpoints = [] } of requestBody?.liveBrokers ?? [])
      brokers.advertised(endpoints.map(({ host, port }) => ({ clusterId, nodeId, host, port })));
  },
  BrokerRegistration({ request, requestBody, responseBody }, { brokers }) {
    if (requestBody === null || responseBody?.errorCode !== 0) return;
    const { clusterId, brokerId: nodeId } = requestBody;
    brokers.noteClusterOf(request.server, clusterId);
    brokers.advertised(requestBody.listeners.map(({ host, port }) => ({ clusterId, nodeId, host, port })));
  },
  DescribeConfigs({ request, responseBody }, { brokers }) {
    for (const result of responseBody?.results ?? [])
      if (result.resourceType === BROKER && result.errorCode === 0) brokers.noteDescribedConfigs(request.server, result.resourceName);
  },
  DescribeTopicPartitions({ request, responseBody }, { topics }) {
    nameTopics(responseBody?.topics, request, topics);
  },
  CreateTopics({ request, responseBody }, { topics }) {
    nameTopics(responseBody?.topics, request, topics);
  },
};

function nameTopics(listed: Iterable<{ topicId?: string; name?: string | null }> | undefined, request: RequestInfo, topics: Topics): void {
  const seen = sightingOf(request);
  for (const { topicId, name = null } of listed ?? []) topics.named(topicId, name, seen);
}

/** Leaders, ISRs and replicas, and the addresses that can't identify a leader because several brokers share them. */
export const partitionStates: Handler = {
  Metadata(exchange, model) {
    const { request, responseBody } = exchange;
    const listed = responseBody?.brokers ?? [];
    const byAddress = groupBy(listed, ({ host, port }) => endpointOf(host, port));
    const { sharedAddresses } = model.bootstraps;
    for (const [address, same] of byAddress)
      if (same.length > 1)
        sharedAddresses.ensure(request.server, address, () => ({ address, nodeIds: same.map(({ nodeId }) => nodeId), request }));
    const nodeIds = listed.map(({ nodeId }) => nodeId);
    const withListener = listed.length === 0 ? null : model.brokers.listedTogether([...byAddress.keys()], nodeIds);
    readTopics(exchange, withListener, model);
    model.topics.hasListedAll ||= responseBody !== null && asksForAllTopics(exchange);
  },
  DescribeTopicPartitions(exchange, model) {
    readTopics(exchange, null, model, exchange.responseBody?.nextCursor?.topicName);
  },
  LeaderAndIsr: readDecisions,
  UpdateMetadata: readDecisions,
};

/** In version 0, an empty list asks for all topics. */
export function asksForAllTopics({ requestBody, decoded }: ReadExchange<'Metadata'>): boolean {
  return requestBody?.topics === null || (decoded.exchange.apiVersion === 0 && requestBody?.topics?.length === 0);
}

/** With ZooKeeper, the controller sends each change to the brokers. They reject the requests of a former controller. */
function readDecisions(exchange: ReadExchange<'LeaderAndIsr' | 'UpdateMetadata'>, { topics }: Model): void {
  const { requestBody, responseBody, request } = exchange;
  if (requestBody === null || responseBody?.errorCode) return;
  const { sentAt: since, server } = request;
  const ungrouped = { topicName: '', topicId: undefined, partitionStates: requestBody.ungroupedPartitionStates ?? [] };
  for (const topic of requestBody.topicStates ?? [ungrouped]) {
    topics.named(topic.topicId, topic.topicName, sightingOf(request));
    for (const state of topic.partitionStates) {
      const { topicName = topic.topicName, partitionIndex, leader, leaderEpoch, isr, replicas } = state;
      const { offlineReplicas } = state as Pick<PartitionState, 'offlineReplicas'>;
      if (leader === BEING_DELETED) topics.deleted(topicName, partitionIndex, server);
      else
        topics.noteState(topicName, partitionIndex, { leader, leaderEpoch, isr, replicas, offlineReplicas, since, server }, 'controller');
    }
  }
}

/** `continued` is the topic whose further partitions follow in the next response (KIP-966). */
function readTopics(
  exchange: ReadExchange<'Metadata' | 'DescribeTopicPartitions'>,
  withListener: Listing['withListener'],
  { topics }: Model,
  continued?: string,
): void {
  const request = sightingOf(exchange.request);
  const { server } = request;
  const listing = { ...request, apiVersion: exchange.decoded.exchange.apiVersion, withListener };
  for (const { name, topicId = NO_ID, errorCode, partitions } of exchange.responseBody?.topics ?? []) {
    if (name === null || topics.isFormerId(topicId, request)) continue;
    if (errorCode === UNKNOWN_TOPIC) topics.noteUnknown(name, server);
    const known = (partition: number) => topics.partition(name, partition, server);
    let count = 0;
    let firstEpoch = -1;
    for (const partition of partitions) {
      const { partitionIndex, leaderEpoch = -1 } = partition;
      const state = provenState(partition, listing, known);
      if (state !== null) topics.noteState(name, partitionIndex, state, 'broker');
      count = Math.max(count, partitionIndex + 1);
      if (partitionIndex === 0) firstEpoch = leaderEpoch;
    }
    if (count === 0) continue;
    if (name === continued) topics.noteSomePartitions(name, count, server);
    else topics.notePartitionCount(name, { count, topicId: topicId === NO_ID ? null : topicId, leaderEpoch: firstEpoch, request });
  }
}
