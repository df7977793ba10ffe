import type { Bodies } from '../../../protocol/decode/views.ts';
import type { Acl } from '../../../protocol/schema/acls.ts';
import { aclOperations, aclPermissionTypes, aclResourceTypes, codeName, patternTypes } from '../../../protocol/schema/enums.ts';
import { MATCH_ANY } from '../../../protocol/schema/special-values.ts';
import { recordActions, succeeded } from '../admin/admin-actions.ts';
import { forwardedTo, type Handler } from '../handler.ts';

export const aclAndQuotaHooks: Handler = {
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
