import { groupBy, sumOf } from '../../base/collections.ts';
import { pluralize, sizeText } from '../../base/text/quantities.ts';
import { type Bodies, viewOf } from '../../protocol/decode/views.ts';
import { ANY_PRINCIPAL, WILDCARD } from '../../protocol/schema/acls.ts';
import { aclOperations, aclPermissionTypes, aclResourceTypes, codeName, patternTypes, TOPIC } from '../../protocol/schema/enums.ts';
import { MATCH_ANY } from '../../protocol/schema/special-values.ts';
import { accessMessage, quotaEntityMessage } from '../access.ts';
import { messageText } from '../message.ts';
import { writtenText } from './configs.ts';
import type { Context, Phrases } from './description.ts';
import { fieldsText, subjectText } from './fields.ts';
import { clauses, joined, type NameFormatter, shortList, term } from './words.ts';

type Grant = Pick<Bodies['CreateAclsRequest']['creations'][number], 'operation' | 'permissionType'> & {
  principal: string | null;
  host: string | null;
};

/** Phrases for the APIs that manage topics, ACLs and quotas. */
export const adminPhrases: Phrases = {
  CreateTopicsRequest({ topics }, context) {
    const texts = topics.map(({ name, numPartitions, replicationFactor, assignments, configs }) => {
      const shape = shapeText(assignments.length || numPartitions, assignments[0]?.brokerIds.length ?? replicationFactor);
      return joined(': ', `topic ${context.say.topic(name)}`, clauses(shape, writtenText(TOPIC, configs, context)));
    });
    return shortList(texts, String, '; ');
  },
  CreateTopicsResponse({ topics: [first, second] }, context) {
    const asked = viewOf<'CreateTopicsRequest'>(requestOf(context))?.topics[0];
    const isByDefault = second === undefined && (asked?.numPartitions === -1 || asked?.replicationFactor === -1);
    return { text: done('created', context), detail: isByDefault ? shapeText(first?.numPartitions, first?.replicationFactor) : '' };
  },
  CreatePartitionsRequest: ({ topics }, { say }) =>
    shortList(topics, ({ name, count }) => `topic ${say.topic(name)} to ${pluralize(count, 'partition')}`),
  CreatePartitionsResponse: (_, context) => done('done', context),
  ListPartitionReassignmentsResponse: ({ topics }, context) => (topics.length === 0 ? 'none in progress' : fieldsText(context)),
  DescribeLogDirsResponse({ results }, { say }) {
    const byName = groupBy(
      results.flatMap(({ topics }) => topics),
      ({ name }) => name,
    );
    const topics = Array.from(byName, ([name, same]) => {
      const partitions = same.flatMap((topic) => topic.partitions);
      return { name, size: sumOf(partitions, ({ partitionSize }) => partitionSize), partitions: partitions.length };
    });
    const detail = shortList(
      topics.sort((one, other) => other.size - one.size),
      ({ name, size, partitions }) => `${say.topic(name)} ${sizeText(size)} in ${pluralize(partitions, 'partition')}`,
    );
    return { text: `${sizeText(sumOf(topics, ({ size }) => size))} in ${pluralize(results.length, 'log dir')}`, detail };
  },
  DeleteTopicsRequest: (_, context) => subjectText(context),
  DeleteTopicsResponse: () => 'deleted',
  AlterConfigsResponse: (_, context) => done('done', context),
  IncrementalAlterConfigsResponse: (_, context) => done('done', context),

  CreateAclsRequest: ({ creations }, { say }) =>
    shortList(creations, (acl) => aclText(acl, acl.resourceType, acl.resourceName, acl.resourcePatternType, say), '; '),
  CreateAclsResponse: () => 'created',
  DeleteAclsRequest: ({ filters }, context) => shortList(filters, (filter) => aclFilterText(filter, context), '; '),
  DeleteAclsResponse({ filterResults }, { say }) {
    const acls = filterResults.flatMap(({ matchingAcls }) => matchingAcls);
    const detail = shortList(acls, (acl) => aclText(acl, acl.resourceType, acl.resourceName, acl.patternType, say), '; ');
    return { text: `deleted ${pluralize(acls.length, 'ACL')}`, detail };
  },
  DescribeAclsRequest: aclFilterText,
  DescribeAclsResponse({ resources }, { say }) {
    const acls = resources.flatMap((on) => on.acls.map((acl) => ({ acl, on })));
    const detail = shortList(acls, ({ acl, on }) => aclText(acl, on.resourceType, on.resourceName, on.patternType, say), '; ');
    return { text: pluralize(acls.length, 'ACL'), detail };
  },

  AlterClientQuotasRequest: ({ entries }, { say }) => shortList(entries, ({ entity, ops }) => quotaText(entity, ops, say), '; '),
  AlterClientQuotasResponse: (_, context) => done('done', context),
  DescribeClientQuotasRequest: ({ components }, { say }) =>
    shortList(components, ({ entityType, matchType, match }) =>
      matchType === MATCH_ANY ? `any ${term(entityType)}` : entityText(entityType, match, say),
    ) || 'all quotas',
  DescribeClientQuotasResponse: ({ entries }, { say }) =>
    shortList(entries ?? [], ({ entity, values }) => quotaText(entity, values, say), '; ') || 'no quotas',
};

function requestOf({ decoded }: Context) {
  return decoded.forwarded?.request ?? decoded.request;
}

function done(verb: string, context: Context): string {
  const request = viewOf<'CreateTopicsRequest'>(requestOf(context));
  if (request === null) return 'no error';
  return request.validateOnly ? 'valid, not applied (validateOnly)' : verb;
}

/** -1 leaves the choice to the broker (KIP-464). */
function shapeText(partitions = -1, replicas = -1): string {
  return clauses(partitions !== -1 && pluralize(partitions, 'partition'), replicas !== -1 && pluralize(replicas, 'replica'));
}

function aclFilterText(filter: Bodies['DescribeAclsRequest'], { say }: Context): string {
  const { principalFilter: principal, hostFilter: host, operation, permissionType } = filter;
  return aclText(
    { principal, host, operation, permissionType },
    filter.resourceTypeFilter,
    filter.resourceNameFilter,
    filter.patternTypeFilter,
    say,
    true,
  );
}

/** `ALLOW User:bob READ on topic orders`. In a filter, null and ANY match everything. */
function aclText(
  { principal, host, operation, permissionType }: Grant,
  type: number,
  name: string | null,
  pattern: number | undefined,
  say: NameFormatter,
  isFilter = false,
): string {
  const typeName = codeName(aclResourceTypes, type);
  const permission = codeName(aclPermissionTypes, permissionType);
  const isPrefixed = patternTypes.get(pattern ?? 0) === 'PREFIXED';

  // In a filter, a wildcard matches only the ACLs that have that wildcard, so it is shown as it is.
  const isAnyResource = !isFilter && name === WILDCARD && !isPrefixed;
  const isAnyPrincipal = !isFilter && principal === ANY_PRINCIPAL;
  const access = accessMessage({
    resourceTypeName: typeName,
    resourceName: isAnyResource ? null : name,
    patternTypeName: isPrefixed ? 'PREFIXED' : 'LITERAL',
    principal: isAnyPrincipal ? null : principal,
    address: host && host !== WILDCARD ? host : null,
    operationName: codeName(aclOperations, operation),
    permissionTypeName: permission,
  });

  const text = messageText(access, ({ kind, value }) =>
    kind === 'resource' ? say.name({ typeName, name: value }) : say.value(kind, value),
  );
  return joined(' ', permission !== 'ANY' && permission, text);
}

function quotaText(
  entity: readonly { entityType: string; entityName: string | null }[],
  values: readonly { key: string; value: number; remove?: boolean }[],
  say: NameFormatter,
): string {
  const who = shortList(entity, ({ entityType, entityName }) => entityText(entityType, entityName, say), ' with ');
  return `${who}: ${shortList(values, ({ key, value, remove }) => (remove ? `remove ${term(key)}` : `${term(key)}=${value}`))}`;
}

function entityText(type: string, name: string | null, say: NameFormatter): string {
  return messageText(quotaEntityMessage([{ type: term(type), name }]), ({ kind, value }) => say.value(kind, value));
}
