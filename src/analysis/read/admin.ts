import type { Bodies } from '../../protocol/decode/views.ts';
import type { Acl } from '../../protocol/schema/acls.ts';
import { aclOperations, aclPermissionTypes, aclResourceTypes, codeName, electionTypes, patternTypes } from '../../protocol/schema/enums.ts';
import type { Action } from '../model/operations.ts';
import { type Api, type ExchangeHook, forwardedTo, type Handler } from './handler.ts';

/** The names of Kafka Streams' repartition topics, including those of a foreign-key join (`KTableImpl.doJoinOnForeignKey`). */
const REPARTITION_TOPIC = /-(repartition|subscription-(registration|response)(-\d+)?-topic)$/i;

/** `ScramMechanism` */
const scramMechanisms: ReadonlyMap<number, string> = new Map([
  [1, 'SCRAM-SHA-256'],
  [2, 'SCRAM-SHA-512'],
]);

/** `DescribeClientQuotasRequest.MATCH_TYPE_SPECIFIED`: any name, or the default. */
const MATCH_ANY = 2;

/** `DeleteRecordsRequest.HIGH_WATERMARK`: delete all records. */
const HIGH_WATERMARK = -1;

/** `ElectionType.PREFERRED`, the only type of election in version 0 of ElectLeaders. */
const PREFERRED_ELECTION = 0;

const succeeded = (result: { readonly errorCode: number } | undefined) => result?.errorCode === 0;
const anyPartitionSucceeded = ({ partitions }: { readonly partitions: readonly { readonly errorCode: number }[] }) =>
  partitions.some(succeeded);

/** Makes a hook that records the actions of an exchange, unless a message is incomplete or the request has `validateOnly`. */
function recordActions<Name extends Api>(
  actionsOf: (requestBody: Bodies[`${Name}Request`], responseBody: Bodies[`${Name}Response`]) => Action[],
): ExchangeHook<Name> {
  return ({ request, requestBody, responseBody }, { operations }) => {
    if (requestBody === null || responseBody === null || ('validateOnly' in requestBody && requestBody.validateOnly)) return;
    for (const action of actionsOf(requestBody, responseBody)) operations.recordAction(request, action);
  };
}

const deletionHooks: Handler = {
  DeleteTopics: recordActions((_, { responses }) =>
    responses.filter(succeeded).map(({ name, topicId }) => ({ kind: 'topic-deleted', topic: name ?? topicId ?? '' })),
  ),
};

/** Deletions of topics, whether a client sent them or a broker forwarded them to the controller in an Envelope. */
export const topicDeletions: Handler = { ...deletionHooks, Envelope: forwardedTo(deletionHooks) };

const aclAndQuotaHooks: Handler = {
  CreateAcls: recordActions(({ creations }, { results }) =>
    creations
      .filter((_, index) => succeeded(results[index]))
      .map((acl) => ({ kind: 'acl-created', acl: aclOf(acl, acl.resourcePatternType) })),
  ),

  DeleteAcls: recordActions((_, { filterResults }) =>
    filterResults
      .flatMap(({ matchingAcls }) => matchingAcls.filter(succeeded))
      .map((acl) => ({ kind: 'acl-deleted', acl: aclOf(acl, acl.patternType) })),
  ),

  // Results are matched by entity and not by position, since they come in the order of a hash map (`ClientQuotaControlManager`).
  AlterClientQuotas: recordActions((requestBody, responseBody) => {
    const acceptedEntities = new Set(responseBody.entries.filter(succeeded).map((entry) => JSON.stringify(entityOf(entry))));
    return requestBody.entries
      .filter((entry) => acceptedEntities.has(JSON.stringify(entityOf(entry))))
      .flatMap((entry) =>
        entry.ops.map(({ key, value, remove }) => ({ kind: 'quota', entity: entityOf(entry), key, value: remove ? null : value })),
      );
  }),

  DescribeAcls({ request, requestBody, responseBody }, { operations }) {
    if (requestBody === null || responseBody?.errorCode !== 0) return;
    const filter = {
      typeName: codeName(aclResourceTypes, requestBody.resourceTypeFilter),
      name: requestBody.resourceNameFilter,
      pattern: requestBody.patternTypeFilter === undefined ? 'LITERAL' : codeName(patternTypes, requestBody.patternTypeFilter),
      principal: requestBody.principalFilter,
      host: requestBody.hostFilter,
      operation: codeName(aclOperations, requestBody.operation),
      permission: codeName(aclPermissionTypes, requestBody.permissionType),
    };
    const acls = responseBody.resources.flatMap((resource) =>
      resource.acls.map((entry) => aclOnResource(resource, resource.patternType, entry)),
    );
    operations.aclListings.recordListing(request, filter, acls);
  },

  DescribeClientQuotas({ request, requestBody, responseBody }, { operations }) {
    if (requestBody === null || responseBody?.errorCode !== 0) return;
    const components = requestBody.components.map(({ entityType: type, matchType, match }) =>
      matchType === MATCH_ANY ? { type } : { type, name: match },
    );
    const quotas = (responseBody.entries ?? []).flatMap((entry) => {
      const entity = entityOf(entry);
      return entry.values.map(({ key, value }) => ({ entity, key, value }));
    });
    operations.quotaListings.recordListing(request, { components, isStrict: requestBody.strict }, quotas);
  },
};

/** Changes and listings of ACLs and quotas. */
export const aclsAndQuotas: Handler = { ...aclAndQuotaHooks, Envelope: forwardedTo(aclAndQuotaHooks) };

/**
 * Whether a DeleteRecords may have deleted anything in a topic. The request also succeeds for an offset at or before the log start, and
 * then deletes nothing (`UnifiedLog.maybeIncrementLogStartOffset`). `lowWatermark` is the log start after the request, so nothing was
 * deleted if it is still 0, or if it is beyond the requested offset.
 */
function mayHaveMovedLogStart(
  { topics }: Bodies['DeleteRecordsRequest'],
  result: Bodies['DeleteRecordsResponse']['topics'][number],
): boolean {
  const requested = topics.find(({ name }) => name === result.name)?.partitions ?? [];
  const offsets = new Map(requested.map(({ partitionIndex, offset }) => [partitionIndex, offset]));
  return result.partitions.filter(succeeded).some(({ partitionIndex, lowWatermark }) => {
    const offset = offsets.get(partitionIndex) ?? HIGH_WATERMARK;
    const wasAlreadyDeleted = offset !== HIGH_WATERMARK && offset < lowWatermark;
    return lowWatermark !== 0 && !wasAlreadyDeleted;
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
      responses.flatMap(({ name, partitions }) => partitions.filter(succeeded).map((each) => `${each.partitionIndex} ${name}`)),
    );
    return topics.flatMap(({ name: topic, partitions }) => {
      const accepted = partitions.filter(({ partitionIndex }) => acceptedPartitions.has(`${partitionIndex} ${topic}`));
      const kinds = accepted.map(({ replicas }) => (replicas === null ? 'reassignment-cancelled' : 'reassigned'));
      return [...new Set(kinds)].map((kind) => ({ kind, topic }));
    });
  }),

  DeleteGroups: recordActions((_, { results }) =>
    results.filter(succeeded).map(({ groupId }) => ({ kind: 'group-deleted', group: groupId })),
  ),

  OffsetCommit: recordActions(({ groupId, generationIdOrMemberEpoch }, responseBody) => {
    // Members commit with their generation, admin clients with -1. Version 0 has no such field, and counts as a member's commit.
    const isFromMember = (generationIdOrMemberEpoch ?? 0) >= 0;
    return isFromMember ? [] : offsetActions('offsets-set', groupId, responseBody.topics.filter(anyPartitionSucceeded));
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

type DescribedResource = Bodies['DescribeAclsResponse']['resources'][number];
type AclResource = Omit<DescribedResource, 'acls'>;
type AclEntry = DescribedResource['acls'][number];

/** CreateAcls and DeleteAcls have the fields of the resource and of the entry in one struct. */
function aclOf(binding: AclResource & AclEntry, pattern: number | undefined): Acl {
  return aclOnResource(binding, pattern, binding);
}

function aclOnResource(resource: AclResource, pattern: number | undefined, entry: AclEntry): Acl {
  return {
    typeName: codeName(aclResourceTypes, resource.resourceType),
    name: resource.resourceName,
    isPrefixed: pattern !== undefined && patternTypes.get(pattern) === 'PREFIXED',
    principal: entry.principal,
    host: entry.host,
    operation: codeName(aclOperations, entry.operation),
    permission: codeName(aclPermissionTypes, entry.permissionType),
  };
}

/** The parts of a quota's entity in a fixed order, which puts `user` before `client-id`. */
function entityOf({ entity }: Pick<Bodies['AlterClientQuotasRequest']['entries'][number], 'entity'>) {
  return entity.map(({ entityType: type, entityName: name }) => ({ type, name })).sort((one, other) => (one.type < other.type ? 1 : -1));
}
