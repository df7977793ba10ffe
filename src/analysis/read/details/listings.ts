import type { RequestInfo } from '../../../request/request-info.ts';
import type { Details } from '../../model/details/details.ts';
import type { Scope } from '../../scope/scope.ts';
import type { Handler, ReadExchange } from '../handler.ts';
import { GROUP_KEY } from '../requests/error-details.ts';
import { isAfterWindow } from './time-window.ts';

const UNKNOWN_PARTITION_COUNT = null;

/** Reads the topics that responses other than Metadata list. */
export function listedTopics(details: Details, scope: Scope): Handler {
  return {
    // A response that is one of several pages has only some partitions of its first and its last topic (KIP-966).
    DescribeTopicPartitions({ request, requestBody, responseBody }) {
      for (const { name, errorCode, partitions } of responseBody?.topics ?? []) {
        const isWhole = name !== requestBody?.cursor?.topicName && name !== responseBody?.nextCursor?.topicName;
        if (name !== null && errorCode === 0)
          recordTopic(details, scope, request, name, isWhole ? partitions.length : UNKNOWN_PARTITION_COUNT);
      }
    },

    DescribeLogDirs({ request, responseBody }) {
      const topics = responseBody?.results.flatMap((directory) => directory.topics) ?? [];
      for (const { name } of topics) recordTopic(details, scope, request, name, UNKNOWN_PARTITION_COUNT);
    },

    AlterReplicaLogDirs({ request, responseBody }) {
      for (const { topicName, partitions } of responseBody?.results ?? [])
        if (partitions.some(({ errorCode }) => errorCode === 0)) recordTopic(details, scope, request, topicName, UNKNOWN_PARTITION_COUNT);
    },
  };
}

/** Records that a topic exists. `partitionCount` is null unless the response lists all its partitions. */
export function recordTopic({ topics }: Details, scope: Scope, request: RequestInfo, name: string, partitionCount: number | null): void {
  const { server, answeredAt } = request;
  const topic = topics.ensure(server, name, () => ({ name, server, partitions: null }));
  if (!partitionCount) return;
  // A count from after the time window is used only if there is no other.
  if (topic.partitions !== null && isAfterWindow(scope, answeredAt)) return;

  // The model's count is preferred, because it ignores stale responses.
  topic.partitions = { count: scope.model.topics.partitionCount(name, server) ?? partitionCount, at: answeredAt };
}

export function readCoordinators(
  { request: { server }, requestBody, responseBody }: ReadExchange<'FindCoordinator'>,
  { coordinators }: Details,
): void {
  if (requestBody === null || responseBody === null) return;
  const isForGroups = (requestBody.keyType ?? GROUP_KEY) === GROUP_KEY;
  if (!isForGroups) return;

  // Before version 4 a request is for one key, and the response has no list.
  const results = responseBody.coordinators ?? [{ key: requestBody.key, nodeId: responseBody.nodeId, errorCode: responseBody.errorCode }];
  for (const { key: group, nodeId, errorCode } of results) {
    if (errorCode !== 0 || group === undefined || nodeId === undefined) continue;
    coordinators.set(server, `${nodeId} ${group}`, { group, nodeId, server });
  }
}
