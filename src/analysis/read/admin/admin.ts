import type { Bodies } from '../../../protocol/decode/views.ts';
import { codeName, electionTypes } from '../../../protocol/schema/enums.ts';
import type { Action } from '../../model/operations.ts';
import { aclAndQuotaHooks } from '../access/acls-and-quotas.ts';
import { forwardedTo, type Handler } from '../handler.ts';
import { recordActions, succeeded } from './admin-actions.ts';

/** The names of Kafka Streams' repartition topics, including those of a foreign-key join (`KTableImpl.doJoinOnForeignKey`). */
const REPARTITION_TOPIC = /-(repartition|subscription-(registration|response)(-\d+)?-topic)$/i;

/** `ScramMechanism` */
const scramMechanisms: ReadonlyMap<number, string> = new Map([
  [1, 'SCRAM-SHA-256'],
  [2, 'SCRAM-SHA-512'],
]);

/** `DeleteRecordsRequest.HIGH_WATERMARK`: delete all records. */
const HIGH_WATERMARK = -1;

/** `ElectionType.PREFERRED`, the only type of election in version 0 of ElectLeaders. */
const PREFERRED_ELECTION = 0;

const anyPartitionSucceeded = ({ partitions }: { readonly partitions: readonly { readonly errorCode: number }[] }) =>
  partitions.some(succeeded);

const partitionKey = (topic: string, index: number) => `${index} ${topic}`;

const deletionHooks: Handler = {
  DeleteTopics: recordActions((_, { responses }) =>
    responses.filter(succeeded).map(({ name, topicId }) => ({ kind: 'topic-deleted', topic: name ?? topicId ?? '' })),
  ),
};

/** Deletions of topics, whether a client sent them or a broker forwarded them to the controller in an Envelope. */
export const topicDeletions: Handler = { ...deletionHooks, Envelope: forwardedTo(deletionHooks) };

/**
 * Whether a DeleteRecords may have deleted anything in a topic. The request also succeeds for an offset at or before the log start, and
 * then deletes nothing (`UnifiedLog.maybeIncrementLogStartOffset`).
 */
function mayHaveMovedLogStart(
  { topics }: Bodies['DeleteRecordsRequest'],
  result: Bodies['DeleteRecordsResponse']['topics'][number],
): boolean {
  const requested = topics.find(({ name }) => name === result.name)?.partitions ?? [];
  const offsets = new Map(requested.map(({ partitionIndex, offset }) => [partitionIndex, offset]));
  return result.partitions.filter(succeeded).some(({ partitionIndex, lowWatermark: newLogStart }) => {
    const isLogComplete = newLogStart === 0;
    if (isLogComplete) return false;

    const requestedOffset = offsets.get(partitionIndex);
    if (requestedOffset === undefined || requestedOffset === HIGH_WATERMARK) return true;
    return requestedOffset >= newLogStart;
  });
}

const adminHooks: Handler = {
  CreateTopics: recordActions((_, { topics }) => topics.filter(succeeded).map(({ name }) => ({ kind: 'topic-created', topic: name }))),
  ...deletionHooks,

  DeleteRecords: recordActions((requestBody, { topics }) =>
    // Kafka Streams purges what it has read from its repartition topics (`TaskManager.maybePurgeCommittedRecords`).
    // Those deletions are routine, so they aren't recorded as admin operations.
    topics
      .filter((topic) => mayHaveMovedLogStart(requestBody, topic) && !REPARTITION_TOPIC.test(topic.name))
      .map(({ name }) => ({ kind: 'records-deleted', topic: name })),
  ),

  CreatePartitions: recordActions(({ topics }, { results }) => {
    const acceptedTopics = new Set(results.filter(succeeded).map(({ name }) => name));
    return topics
      .filter(({ name }) => acceptedTopics.has(name))
      .map(({ name, count }) => ({ kind: 'partitions-added', topic: name, count }));
  }),

  ElectLeaders: recordActions(({ electionType = PREFERRED_ELECTION }, { replicaElectionResults }) => {
    const kind = electionTypes.get(electionType) === 'UNCLEAN' ? 'unclean-election' : 'preferred-election';
    return replicaElectionResults.filter(({ partitionResult }) => partitionResult.some(succeeded)).map(({ topic }) => ({ kind, topic }));
  }),

  AlterPartitionReassignments: recordActions(({ topics }, { responses }) => {
    const acceptedPartitions = new Set(
      responses.flatMap(({ name, partitions }) => partitions.filter(succeeded).map((each) => partitionKey(name, each.partitionIndex))),
    );
    return topics.flatMap(({ name: topic, partitions }) => {
      const accepted = partitions.filter(({ partitionIndex }) => acceptedPartitions.has(partitionKey(topic, partitionIndex)));
      const kinds = accepted.map(({ replicas }) => (replicas === null ? 'reassignment-cancelled' : 'reassigned'));
      return [...new Set(kinds)].map((kind) => ({ kind, topic }));
    });
  }),

  DeleteGroups: recordActions((_, { results }) =>
    results.filter(succeeded).map(({ groupId }) => ({ kind: 'group-deleted', group: groupId })),
  ),

  OffsetCommit: recordActions(({ groupId, generationIdOrMemberEpoch }, responseBody) => {
    // Admin clients commit with generation -1. Version 0 has no generation, and counts as a member's commit.
    const isFromAdmin = generationIdOrMemberEpoch !== undefined && generationIdOrMemberEpoch < 0;
    return isFromAdmin ? offsetActions('offsets-set', groupId, responseBody.topics.filter(anyPartitionSucceeded)) : [];
  }),
  OffsetDelete: recordActions(({ groupId }, { topics }) => offsetActions('offsets-deleted', groupId, topics.filter(anyPartitionSucceeded))),
  AlterShareGroupOffsets: recordActions(({ groupId }, { responses }) =>
    offsetActions('offsets-set', groupId, responses.filter(anyPartitionSucceeded)),
  ),
  DeleteShareGroupOffsets: recordActions(({ groupId }, { responses }) =>
    offsetActions('offsets-deleted', groupId, responses.filter(succeeded)),
  ),

  ...aclAndQuotaHooks,

  AlterUserScramCredentials: recordActions(({ deletions, upsertions }, { results }) => {
    const acceptedUsers = new Set(results.filter(succeeded).map(({ user }) => user));
    const actionsOf = (kind: 'credential-set' | 'credential-deleted', credentials: typeof deletions) =>
      credentials
        .filter(({ name }) => acceptedUsers.has(name))
        .map(({ name, mechanism }) => ({ kind, user: name, mechanism: codeName(scramMechanisms, mechanism) }));
    return [...actionsOf('credential-deleted', deletions), ...actionsOf('credential-set', upsertions)];
  }),
};

/** Admin operations other than changes of configs. */
export const admin: Handler = { ...adminHooks, Envelope: forwardedTo(adminHooks) };

function offsetActions(
  kind: 'offsets-set' | 'offsets-deleted',
  group: string,
  acceptedTopics: readonly { name?: string; topicName?: string; topicId?: string }[],
): Action[] {
  if (acceptedTopics.length === 0) return [];

  // The field that identifies a topic depends on the API and its version.
  const topics = acceptedTopics.map(({ name, topicName, topicId }) => name ?? topicName ?? topicId ?? '');
  return [{ kind, group, topics }];
}
