import { groupBy } from '../../../base/collections.ts';
import { endpointOf } from '../../../contract/advertised-address.ts';
import { NO_TOPIC_ID } from '../../../protocol/decode/topic-names.ts';
import { UNKNOWN_TOPIC } from '../../../protocol/schema/error-codes.ts';
import type { Model } from '../../model/model.ts';
import type { ReplicationState } from '../../model/replication/partition-states.ts';
import { sightingOf } from '../../model/topics/topic-ids.ts';
import { succeeded } from '../admin/admin-actions.ts';
import type { Handler, ReadExchange } from '../handler.ts';
import { provenState } from './listed-partitions.ts';
import type { PartitionListing } from './partition-listing.ts';

/** `LeaderAndIsr.LeaderDuringDelete` */
const BEING_DELETED = -2;

/** Leaders, ISRs and replicas, and the addresses that can't identify a leader because several brokers share them. */
export const partitionStates: Handler = {
  Metadata(exchange, model) {
    const { request, responseBody } = exchange;
    const brokers = responseBody?.brokers ?? [];
    const byAddress = groupBy(brokers, ({ host, port }) => endpointOf(host, port));

    for (const [address, brokersAtAddress] of byAddress) {
      if (brokersAtAddress.length === 1) continue;
      const newEntry = () => ({ address, nodeIds: brokersAtAddress.map(({ nodeId }) => nodeId), request });
      model.bootstraps.sharedAddresses.ensure(request.server, address, newEntry);
    }

    // Metadata lists only the running brokers that have the client's listener. `nodesWithListener` also has those of earlier responses.
    const nodeIds = brokers.map(({ nodeId }) => nodeId);
    const nodesWithListener = brokers.length === 0 ? null : model.brokers.recordListedTogether([...byAddress.keys()], nodeIds);
    readTopics(exchange, nodesWithListener, model);
    model.topics.hasListedAll ||= responseBody !== null && asksForAllTopics(exchange);
  },

  DescribeTopicPartitions(exchange, model) {
    // This response lists no brokers.
    const nodesWithListener = null;
    readTopics(exchange, nodesWithListener, model, exchange.responseBody?.nextCursor?.topicName);
  },

  DeleteTopics({ request, responseBody }, { topics }) {
    for (const { name, topicId } of responseBody?.responses.filter(succeeded) ?? [])
      topics.recordDeletion(name ?? topicId ?? '', sightingOf(request));
  },

  CreateTopics({ request, requestBody, responseBody }, { topics }) {
    if (requestBody === null || requestBody.validateOnly) return;
    for (const { name } of responseBody?.topics.filter(succeeded) ?? []) topics.recordCreation(name, request.server);
  },

  LeaderAndIsr: readControllerRequest,
  UpdateMetadata: readControllerRequest,
};

/** In version 0, an empty list asks for all topics. */
export function asksForAllTopics({ requestBody, decoded }: ReadExchange<'Metadata'>): boolean {
  return requestBody?.topics === null || (decoded.exchange.apiVersion === 0 && requestBody?.topics?.length === 0);
}

/** With ZooKeeper, the controller sends each change to the brokers. They reject the requests of a former controller. */
function readControllerRequest(exchange: ReadExchange<'LeaderAndIsr' | 'UpdateMetadata'>, { topics }: Model): void {
  const { requestBody, responseBody, request } = exchange;
  if (requestBody === null || responseBody?.errorCode) return;
  const { sentAt: since, server } = request;

  // Old versions have one flat list of partitions, each with the name of its topic.
  const topicStates = requestBody.topicStates ?? [
    { topicName: '', topicId: undefined, partitionStates: requestBody.ungroupedPartitionStates ?? [] },
  ];
  for (const topic of topicStates) {
    topics.recordName(topic.topicId, topic.topicName, sightingOf(request));
    for (const state of topic.partitionStates) {
      const { partitionIndex, leader, leaderEpoch, isr, replicas } = state;
      const topicName = state.topicName ?? topic.topicName;
      if (leader === BEING_DELETED) {
        topics.deletePartition(topicName, partitionIndex, server);
        continue;
      }

      // Only UpdateMetadata has this field.
      const { offlineReplicas } = state as Pick<ReplicationState, 'offlineReplicas'>;
      topics.recordState(topicName, partitionIndex, { leader, leaderEpoch, isr, replicas, offlineReplicas, since, server }, 'controller');
    }
  }
}

/**
 * Reads the partitions that a broker lists. `nodesWithListener` are known to have the listener to which the client is connected.
 * `continuedTopic` is the topic whose further partitions follow in the next response (KIP-966).
 */
function readTopics(
  exchange: ReadExchange<'Metadata' | 'DescribeTopicPartitions'>,
  nodesWithListener: PartitionListing['nodesWithListener'],
  { topics }: Model,
  continuedTopic?: string,
): void {
  const sighting = sightingOf(exchange.request);
  const { server } = sighting;
  const listing = { ...sighting, apiVersion: exchange.decoded.exchange.apiVersion, nodesWithListener };

  for (const { name, topicId = NO_TOPIC_ID, errorCode, partitions } of exchange.responseBody?.topics ?? []) {
    // A lagging broker may still list a topic under the id that it had before it was deleted and created again.
    if (name === null || topics.isFormerId(name, topicId, sighting)) continue;
    if (errorCode === UNKNOWN_TOPIC) topics.recordUnknownTopic(name, server);
    if (partitions.length > 0) topics.recordListing(name, topicId === NO_TOPIC_ID ? null : topicId, sighting);

    const previousStateOf = (partition: number) => topics.partition(name, partition, server);
    let partitionCount = 0;
    // Every topic has a partition 0. Its leader epoch helps the model to compare two responses with different partition counts.
    let epochOfPartition0 = -1;
    for (const partition of partitions) {
      const { partitionIndex, leaderEpoch = -1 } = partition;
      const state = provenState(partition, listing, previousStateOf);
      if (state !== null) topics.recordState(name, partitionIndex, state, 'broker');
      partitionCount = Math.max(partitionCount, partitionIndex + 1);
      if (partitionIndex === 0) epochOfPartition0 = leaderEpoch;
    }

    if (partitionCount === 0) continue;
    if (name === continuedTopic) {
      topics.recordMinPartitionCount(name, partitionCount, server);
    } else {
      const knownId = topicId === NO_TOPIC_ID ? null : topicId;
      topics.recordPartitionCount(name, { count: partitionCount, topicId: knownId, leaderEpoch: epochOfPartition0, request: sighting });
    }
  }
}
