// A target is an ACL, or the entity and key of a quota. Its entry is its state: the ACL or quota if that exists, and otherwise null. A
// period is a time in which a target was seen with the same entry. A listing is a response to DescribeAcls or DescribeClientQuotas.

import { groupBy } from '../../../base/collections.ts';
import type { AccessChangeMembers, AccessChangeRow, AclChangeRow, QuotaChangeRow, QuotaValue } from '../../../contract/access-rows.ts';
import { isoTime } from '../../../contract/time.ts';
import { type Acl, isForAnyResource } from '../../../protocol/schema/acls.ts';
import { apiNameOf } from '../../../protocol/schema/enums.ts';
import type { Quota, QuotaTarget } from '../../../protocol/schema/quotas.ts';
import { inOrder } from '../../../request/instants.ts';
import { aclMembers } from '../../../wording/access.ts';
import { accessControlAt } from '../../entities/access/access.ts';
import type { EntryHistory, EntryPeriod } from '../../entities/access/entry-history.ts';
import { clusterIdOf } from '../../entities/brokers/brokers.ts';
import { resourceOf } from '../../scope/names.ts';
import type { Scope } from '../../scope/scope.ts';
import type { ConfigOptions } from '../shared/configs/config-fields.ts';

/** The name in a row for each type of quota entity, in the order of the row's fields. */
const fieldNamesByEntityType = new Map([
  ['user', 'user'],
  ['client-id', 'clientId'],
  ['ip', 'address'],
]);

/** A change of an ACL or a quota, with the period that it began. Its `request` either made the change, or is a listing that revealed it. */
interface AccessChange<Target, Entry> extends EntryPeriod<Target, Entry> {
  readonly previous: EntryPeriod<Target, Entry> | undefined;
  /** The entry before the change: null if it was not set, undefined if the capture doesn't show it. */
  readonly oldEntry: Entry | null | undefined;
}

/** The changes of the ACLs and quotas that match the filter, in order of time. */
export function accessChangeRows(options: ConfigOptions): AccessChangeRow[] {
  const { scope } = options;
  const { model } = scope;
  const { operations } = model;
  const requests = [...operations.all(), ...operations.aclListings.all(), ...operations.quotaListings.all()].map(({ request }) => request);
  const requestsByCluster = groupBy(requests, ({ server }) => clusterIdOf(model, server));

  const timedRows = [...requestsByCluster].flatMap(([clusterId, [anyRequest]]) => {
    const { acls, quotas } = accessControlAt(model, anyRequest.server);
    // Every cluster's history includes the servers whose cluster is unknown. Comparing cluster ids lists their changes only once.
    const hasMatchingRequest = ({ request }: EntryPeriod<unknown, unknown>) =>
      clusterIdOf(model, request.server) === clusterId && scope.selectsRequest(request);
    const aclChanges = changesIn(acls, (acl) => matchesAcl(scope, acl)).filter(hasMatchingRequest);
    const quotaChanges = changesIn(quotas, (quota) => matchesQuota(scope, quota)).filter(hasMatchingRequest);

    return [
      ...aclChanges.map((change) => ({ first: change.first, row: aclRow(change, options) })),
      ...quotaChanges.map((change) => ({ first: change.first, row: quotaRow(change, options) })),
    ];
  });
  return inOrder(timedRows).map(({ row }) => row);
}

/** A period begins with a change if it follows another period, or if a captured request set its entry. */
function changesIn<Target, Entry extends Target, Filter>(
  history: EntryHistory<Target, Entry, Filter>,
  matchesFilter: (target: Target) => boolean,
): AccessChange<Target, Entry>[] {
  const changes: AccessChange<Target, Entry>[] = [];
  for (const target of history.targets.filter(matchesFilter)) {
    let previous: EntryPeriod<Target, Entry> | undefined;
    for (const period of history.periodsOf(target)) {
      if (previous !== undefined) {
        changes.push({ ...period, previous, oldEntry: previous.entry });
      } else if (period.isSetByRequest) {
        changes.push({ ...period, previous, oldEntry: history.entryAt(target, { at: period.first, isJustBefore: true }) });
      }
      previous = period;
    }
  }
  return changes;
}

/** A filter for a topic or a group also matches the wildcard and prefixed ACLs that cover it. A filter for config keys matches no ACL. */
function matchesAcl(scope: Scope, acl: Acl): boolean {
  const { filter } = scope;
  if (filter === null) return true;
  const { key, topic, group, resource } = filter.options;
  if (key !== undefined) return false;

  const selectsName = (name: string) => scope.selectsResource(resourceOf({ typeName: acl.typeName, name }));
  if (selectsName(acl.name)) return true;

  // `--resource topic:orders,audit` has the names `orders` and `audit`. An ACL for the prefix `ord` covers the first.
  const resourceWithoutType = resource?.replace(/^\w+:/, '');
  const filterNames = [topic, group, resourceWithoutType].flatMap((names) => names?.split(',') ?? []);
  const coveredNames = filterNames.filter((name) => isForAnyResource(acl) || (acl.isPrefixed && name.startsWith(acl.name)));
  return coveredNames.some(selectsName);
}

/** A quota belongs to no resource, so it never matches `--resource`, `--topic` or `--group`. Each of these sets `filter.topics`. */
function matchesQuota(scope: Scope, { key }: QuotaTarget): boolean {
  const hasResourceFilter = Boolean(scope.filter?.topics);
  return !hasResourceFilter && scope.selectsKey(key);
}

function aclRow(change: AccessChange<Acl, Acl>, options: ConfigOptions): AclChangeRow {
  const { target: acl, entry, oldEntry } = change;
  const isCreatedAgain = Boolean(oldEntry && entry);
  return {
    type: 'aclChange',
    op: entry === null ? 'DELETE' : 'CREATE',
    acl: aclMembers(acl),
    ...changeFields(change, isCreatedAgain, options),
  };
}

function quotaRow(change: AccessChange<QuotaTarget, Quota>, options: ConfigOptions): QuotaChangeRow {
  const { target, entry, oldEntry } = change;
  const entityFields = [...fieldNamesByEntityType].flatMap(([entityType, fieldName]) => {
    const parts = target.entity.filter(({ type }) => type === entityType);
    return parts.map(({ name }) => [fieldName, name]);
  });
  const isUnchanged = oldEntry?.value === entry?.value;
  return {
    type: 'quotaChange',
    entity: Object.fromEntries(entityFields),
    key: target.key,
    from: quotaValue(oldEntry),
    to: quotaValue(entry),
    ...changeFields(change, isUnchanged, options),
  };
}

function quotaValue(quota: Quota | null | undefined): QuotaValue {
  if (quota === undefined) return { value: null, isSet: null };
  if (quota === null) return { value: null, isSet: false };
  return { value: `${quota.value}`, isSet: true };
}

function changeFields(
  change: AccessChange<unknown, unknown>,
  isUnchanged: boolean,
  { packets, scope }: ConfigOptions,
): AccessChangeMembers {
  const { request, isSetByRequest, previous } = change;
  const { client, endpoint, principal, apiKey, server, sentAt, answeredAt } = request;
  const clusterId = clusterIdOf(scope.model, server);
  // A change that only a listing shows happened at some time after the previous state was last seen.
  const earliestTime = !isSetByRequest && previous ? previous.last : sentAt;

  return {
    ...(clusterId === null ? {} : { clusterId }),
    notBefore: isoTime(earliestTime),
    notAfter: isoTime(answeredAt),
    by: isSetByRequest ? { ...packets.ref(sentAt), apiName: apiNameOf(apiKey), clientId: client.id, client: endpoint, principal } : null,
    effect: effectOf(change, isUnchanged),
  };
}

function effectOf({ oldEntry }: AccessChange<unknown, unknown>, isUnchanged: boolean): AccessChangeMembers['effect'] {
  if (oldEntry === undefined) return 'unknown';
  return isUnchanged ? 'none' : 'changed';
}
