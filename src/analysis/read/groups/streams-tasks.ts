// The members of a Streams group are assigned tasks, not partitions (KIP-1071). Task 2 of a subtopology reads partition 2 of each of that
// subtopology's source topics.

import type { Bodies } from '../../../protocol/decode/views.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Subtopology } from '../../model/groups/groups.ts';
import type { Assignment } from '../../model/groups/participants.ts';
import type { Model } from '../../model/model.ts';

/**
 * A few bytes of tasks can stand for many partitions. Beyond these sizes of a topology or of an assignment, the assignment is unknown,
 * which bounds the work for each heartbeat.
 */
const MAX_EXPANDED_SUBTOPOLOGIES = 1000;
const MAX_EXPANDED_PARTITIONS = 10_000;

type SentSubtopology = NonNullable<Bodies['StreamsGroupHeartbeatRequest']['topology']>['subtopologies'][number];

/**
 * Converts a subtopology of a StreamsGroupHeartbeat request or a StreamsGroupDescribe response. The latter has no `sourceTopicRegex`: its
 * `sourceTopics` already include the topics that match the patterns.
 */
export function subtopologyOf(
  sent: Omit<SentSubtopology, 'sourceTopicRegex' | 'copartitionGroups'> & { sourceTopicRegex?: string[] },
): Subtopology {
  const repartitionTopics = sent.repartitionSourceTopics.map(({ name }) => name);
  return {
    id: sent.subtopologyId,
    sources: [...sent.sourceTopics, ...repartitionTopics],
    patterns: sent.sourceTopicRegex ?? [],
    internalTopics: [...repartitionTopics, ...sent.stateChangelogTopics.map(({ name }) => name)],
  };
}

/** The partitions that tasks read; undefined if the capture doesn't show all their topics. */
export function partitionsOfTasks(
  { groups, topics }: Model,
  { server }: RequestInfo,
  groupId: string,
  tasks: readonly { subtopologyId: string; partitions: number[] }[],
): Assignment | undefined {
  const topology = groups.topologies.get(server, groupId) ?? [];
  if (topology.length > MAX_EXPANDED_SUBTOPOLOGIES) return undefined;

  const subtopologiesById = new Map(topology.map((each) => [each.id, each]));
  const assignment: Assignment[number][] = [];
  let expandedPartitions = 0;

  for (const { subtopologyId, partitions } of tasks) {
    if (partitions.length === 0) continue;

    const subtopology = subtopologiesById.get(subtopologyId);
    if (subtopology === undefined || subtopology.patterns.length > 0) return undefined;

    expandedPartitions += subtopology.sources.length * partitions.length;
    if (expandedPartitions > MAX_EXPANDED_PARTITIONS) return undefined;

    // A subtopology has as many tasks as its largest source topic has partitions. With sources of 6 and 4 partitions there are 6 tasks, and
    // tasks 4 and 5 read nothing from the smaller topic.
    const hasSeveralSources = subtopology.sources.length > 1;
    for (const topic of subtopology.sources) {
      const partitionCount = hasSeveralSources ? topics.partitionCount(topic, server) : null;
      const existingPartitions = partitionCount ? partitions.filter((index) => index < partitionCount) : partitions.slice();
      assignment.push({ topic, partitions: existingPartitions });
    }
  }
  return assignment;
}
