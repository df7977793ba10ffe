import type { Decoded } from '../../../protocol/decode/decoded.ts';
import { type Bodies, viewOf } from '../../../protocol/decode/views.ts';
import { UNKNOWN_EPOCH } from '../../../protocol/schema/special-values.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Model } from '../../model/model.ts';
import type { ReplicationState } from '../../model/replication/partition-states.ts';
import { sightingOf } from '../../model/topics/topic-ids.ts';
import type { Handler } from '../handler.ts';
import { batchesOf } from '../traffic/partitions.ts';

/** Only records this recent are applied: a starting broker fetches old records, which say nothing about the present. */
const FRESH_MILLIS = 5000;
/** `BrokerRegistrationInControlledShutdownChange` */
const IN_CONTROLLED_SHUTDOWN = 1;

/** What KRaft's metadata log says about brokers and partitions. */
export const metadataLog: Handler = {
  metadataLog({ request, requestBody, responseOutline, decoded }, model) {
    if (responseOutline === null || decoded.response === null || decoded.response.error !== null) return;

    // A controller refuses the id of another cluster (`KafkaRaftClient.hasValidClusterId`), so an accepted id is its own.
    const clusterId = requestBody?.clusterId ?? null;
    if (clusterId !== null && responseOutline.errorCode === 0) model.brokers.recordClusterId(request.server, clusterId);

    // The metadata log is one partition of one topic.
    const partition = responseOutline.topics[0]?.partitions[0];
    if (partition === undefined) return;

    // Every broker fetches every record, so most responses have nothing beyond the latest offset that was applied for the cluster.
    const appliedOffsets = model.topics.metadataLogOffsets;
    const isNew = (offset: number) => offset > (appliedOffsets.get(request.server, 'latest') ?? -1);
    const lastOffset = batchesOf(decoded, 'response', partition).nextOffset - 1;
    if (!isNew(lastOffset)) return;

    for (const { record, meaning } of decoded.context?.internalRecords(decoded.response, partition.records) ?? []) {
      const offset = Number(record.offset);
      const decodedValue = meaning.value?.data;
      if (!isFresh(Number(record.timestamp), request, model) || !isNew(offset) || !decodedValue) continue;

      appliedOffsets.set(request.server, 'latest', offset);
      readRecord(decodedValue, request, model);
    }
  },
};

/**
 * The record's time is from the controller's clock, which is not aligned with those of the captures, and may be ahead of them. Any
 * capture's clock may be the one that agrees with it, whichever capture has the fetch.
 */
function isFresh(writtenAtMillis: number, fetch: RequestInfo, { capture }: Model): boolean {
  const ageMillis = fetch.answeredAt.seconds * 1000 - writtenAtMillis;
  const isFreshAfter = (shiftNanos: number) => Math.abs(ageMillis + shiftNanos / 1e6) < FRESH_MILLIS;
  return isFreshAfter(0) || capture.shiftsNanos.some(isFreshAfter);
}

function readRecord(record: Decoded, request: RequestInfo, model: Model): void {
  const { topics, servers, brokers } = model;
  const { server, answeredAt: at } = request;

  const registration = recordOfType(record, 'RegisterBrokerRecord');
  if (registration !== null) {
    const { brokerId: nodeId, endPoints } = registration;
    servers.announcements.push({ kind: 'start', nodeId, server, at });
    brokers.recordListeners(endPoints.map(({ host, port }) => ({ clusterId: brokers.clusterOf(server), nodeId, host, port })));
  }

  const brokerChange = recordOfType(record, 'BrokerRegistrationChangeRecord');
  if (brokerChange?.inControlledShutdown === IN_CONTROLLED_SHUTDOWN)
    servers.announcements.push({ kind: 'shutdown', nodeId: brokerChange.brokerId, server, at });

  const newTopic = recordOfType(record, 'TopicRecord');
  if (newTopic !== null) topics.recordName(newTopic.topicId, newTopic.name, sightingOf(request));

  readPartitionRecord(record, request, model);
}

function readPartitionRecord(record: Decoded, request: RequestInfo, { topics }: Model): void {
  const newPartition = recordOfType(record, 'PartitionRecord');
  const change = newPartition ?? recordOfType(record, 'PartitionChangeRecord');
  if (change === null) return;

  // A PartitionChangeRecord has only the fields that changed, so the others come from the previous state.
  const { topicId, partitionId } = change;
  const { server, answeredAt } = request;
  const previous = topics.partition(topicId, partitionId, server);
  const leader = change.leader ?? previous?.leader;
  if (leader === undefined) return;

  const leaderEpoch = newPartition?.leaderEpoch ?? epochAfterChange(previous, leader);
  const isr = change.isr ?? previous?.isr;
  const replicas = change.replicas ?? previous?.replicas ?? [];
  const isOnlyLeaderKnown = isr === undefined;
  if (isOnlyLeaderKnown) topics.recordNamedLeader(topicId, partitionId, request, leader, leaderEpoch);
  else topics.recordState(topicId, partitionId, { leader, leaderEpoch, isr, replicas, since: answeredAt, server }, 'controller');
}

/** A PartitionChangeRecord has no leader epoch. That grows with each new leader (`PartitionRegistration.merge`). */
function epochAfterChange(previous: ReplicationState | undefined, leader: number): number {
  if (previous === undefined || previous.leaderEpoch < 0) return UNKNOWN_EPOCH;
  return leader === previous.leader ? previous.leaderEpoch : previous.leaderEpoch + 1;
}

/** The fields of a record; null if it has another type. */
function recordOfType<Name extends keyof Bodies>(record: Decoded, type: Name): Bodies[Name] | null {
  return record.plan.name === type ? viewOf<Name>(record) : null;
}
