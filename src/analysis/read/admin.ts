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

const isDone = (result: { readonly errorCode: number } | undefined) => result?.errorCode === 0;
const isAnyDone = ({ partitions }: { readonly partitions: readonly { readonly errorCode: number }[] }) => partitions.some(isDone);

/** Makes a hook that records the actions of an exchange, unless a message is incomplete or the request has `validateOnly`. */
function actions<Name extends Api>(
  of: (requestBody: Bodies[`${Name}Request`], responseBody: Bodies[`${Name}Response`]) => Action[],
): ExchangeHook<Name> {
  return ({ request, requestBody, responseBody }, { operations }) => {
    if (requestBody === null || responseBody === null || ('validateOnly' in requestBody && requestBody.validateOnly)) return;
    for (const action of of(requestBody, responseBody)) operations.done(request, action);
  };
}

const deletions: Handler = {
  DeleteTopics: actions((_, { responses }) =>
    responses.filter(isDone).map(({ name, topicId }) => ({ kind: 'topic-deleted', topic: name ?? topicId ?? '' })),
  ),
};

export const topicDeletions: Handler = { ...deletions, Envelope: forwardedTo(deletions) };

const access: Handler = {
  CreateAcls: actions(({ creations }, { results }) =>
    creations
      .filter((_, index) => isDone(results[index]))
      .map((acl) => ({ kind: 'acl-created', acl: aclOf(acl, acl.resourcePatternType, acl) })),
  ),
  DeleteAcls: actions((_, { filterResults }) =>
    filterResults
      .flatMap(({ matchingAcls }) => matchingAcls.filter(isDone))
      .map((acl) => ({ kind: 'acl-deleted', acl: aclOf(acl, acl.patternType, acl) })),
  ),
  // The response has its entries in the order of a hash map (`ClientQuotaControlManager`).
  AlterClientQuotas: actions((requestBody, responseBody) => {
    const done = new Set(responseBody.entries.filter(isDone).map((entry) => JSON.stringify(entityOf(entry))));
    return requestBody.entries
      .filter((entry) => done.has(JSON.stringify(entityOf(entry))))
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
    const acls = responseBody.resources.flatMap((resource) => resource.acls.map((entry) => aclOf(resource, resource.patternType, entry)));
    operations.aclListings.listed(request, filter, acls);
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
    operations.quotaListings.listed(request, { components, isStrict: requestBody.strict }, quotas);
  },
};

/** Changes and listings of ACLs and quotas. */
export const aclsAndQuotas: Handler = { ...access, Envelope: forwardedTo(access) };

/** DeleteRecords also succeeds for an offset at or before the log start, and then deletes nothing (`UnifiedLog.maybeIncrementLogStartOffset`). */
function mayHaveMovedLogStart(
  { topics }: Bodies['DeleteRecordsRequest'],
  result: Bodies['DeleteRecordsResponse']['topics'][number],
): boolean {
  const requested = topics.find(({ name }) => name === result.name)?.partitions ?? [];
  const offsets = new Map(requested.map(({ partitionIndex, offset }) => [partitionIndex, offset]));
  return result.partitions.filter(isDone).some(({ partitionIndex, lowWatermark }) => {
    const offset = offsets.get(partitionIndex) ?? HIGH_WATERMARK;
    return lowWatermark !== 0 && (offset === HIGH_WATERMARK || offset >= lowWatermark);
  });
}

const direct: Handler = {
  CreateTopics: actions((_, { topics }) => topics.filter(isDone).map(({ name }) => ({ kind: 'topic-created', topic: name }))),
  ...deletions,
  DeleteRecords: actions((requestBody, { topics }) =>
    // Kafka Streams purges what it has read from its repartition topics (`TaskManager.maybePurgeCommittedRecords`).
    topics
      .filter((topic) => mayHaveMovedLogStart(requestBody, topic) && !REPARTITION_TOPIC.test(topic.name))
      .map(({ name }) => ({ kind: 'records-deleted', topic: name })),
  ),
  CreatePartitions: actions(({ topics }, { results }) => {
    const done = new Set(results.filter(isDone).map(({ name }) => name));
    return topics.filter(({ name }) => done.has(name)).map(({ name, count }) => ({ kind: 'partitions-added', topic: name, count }));
  }),
  ElectLeaders: actions(({ electionType = 0 }, { replicaElectionResults }) => {
    const kind = electionTypes.get(electionType) === 'UNCLEAN' ? 'unclean-election' : 'preferred-election';
    return replicaElectionResults.filter(({ partitionResult }) => partitionResult.some(isDone)).map(({ topic }) => ({ kind, topic }));
  }),
  AlterPartitionReassignments: actions(({ topics }, { responses }) => {
    const done = new Set(
      responses.flatMap(({ name, partitions }) => partitions.filter(isDone).map((each) => `${each.partitionIndex} ${name}`)),
    );
    return topics.flatMap(({ name: topic, partitions }) => {
      const accepted = partitions.filter(({ partitionIndex }) => done.has(`${partitionIndex} ${topic}`));
      const kinds = accepted.map(({ replicas }) => (replicas === null ? 'reassignment-cancelled' : 'reassigned'));
      return [...new Set(kinds)].map((kind) => ({ kind, topic }));
    });
  }),
  DeleteGroups: actions((_, { results }) => results.filter(isDone).map(({ groupId }) => ({ kind: 'group-deleted', group: groupId }))),
  // Members commit with their generation, admin clients with -1.
  OffsetCommit: actions((requestBody, responseBody) =>
    (requestBody.generationIdOrMemberEpoch ?? 0) >= 0
      ? []
      : offsets('offsets-set', requestBody.groupId, responseBody.topics.filter(isAnyDone)),
  ),
  OffsetDelete: actions(({ groupId }, { topics }) => offsets('offsets-deleted', groupId, topics.filter(isAnyDone))),
  AlterShareGroupOffsets: actions(({ groupId }, { responses }) => offsets('offsets-set', groupId, responses.filter(isAnyDone))),
  DeleteShareGroupOffsets: actions(({ groupId }, { responses }) => offsets('offsets-deleted', groupId, responses.filter(isDone))),
  ...access,
  AlterUserScramCredentials: actions(({ deletions, upsertions }, { results }) => {
    const done = new Set(results.filter(isDone).map(({ user }) => user));
    const of = (kind: 'credential-set' | 'credential-deleted', credentials: typeof deletions) =>
      credentials
        .filter(({ name }) => done.has(name))
        .map(({ name, mechanism }) => ({ kind, user: name, mechanism: codeName(scramMechanisms, mechanism) }));
    return [...of('credential-deleted', deletions), ...of('credential-set', upsertions)];
  }),
};

/** Admin operations other than changes of configs. */
export const admin: Handler = { ...direct, Envelope: forwardedTo(direct) };

function offsets(
  kind: 'offsets-set' | 'offsets-deleted',
  group: string,
  done: readonly { name?: string; topicName?: string; topicId?: string }[],
): Action[] {
  return done.length === 0 ? [] : [{ kind, group, topics: done.map(({ name, topicName, topicId }) => name ?? topicName ?? topicId ?? '') }];
}

type AclResource = Bodies['DescribeAclsResponse']['resources'][number];

function aclOf(resource: Omit<AclResource, 'acls'>, pattern: number | undefined, entry: AclResource['acls'][number]): Acl {
  return {
    typeName: codeName(aclResourceTypes, resource.resourceType),
    name: resource.resourceName,
    isPrefixed: patternTypes.get(pattern ?? 0) === 'PREFIXED',
    principal: entry.principal,
    host: entry.host,
    operation: codeName(aclOperations, entry.operation),
    permission: codeName(aclPermissionTypes, entry.permissionType),
  };
}

function entityOf({ entity }: Pick<Bodies['AlterClientQuotasRequest']['entries'][number], 'entity'>) {
  return entity.map(({ entityType: type, entityName: name }) => ({ type, name })).sort((one, other) => (one.type < other.type ? 1 : -1));
}
