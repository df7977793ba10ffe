import { groupBy } from '../../../base/collections.ts';
import type { Configured, LastConfig } from '../../../configs/last-values.ts';
import { timeOf, updatesOf } from '../../../configs/updates.ts';
import type { LastValueRow } from '../../../contract/describe-rows.ts';
import { isoTime } from '../../../contract/time.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { type ConfigOrigin, originOf } from '../../../protocol/schema/config-verdicts.ts';
import { resourceTypes } from '../../../protocol/schema/enums.ts';
import { isAfter } from '../../../request/instants.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { Scope } from '../../scope/scope.ts';
import { type ConfigOptions, resourceMembers, sourced } from '../config-members.ts';

export interface LastValue extends LastConfig {
  readonly origin: ConfigOrigin;
  /** The value ended with the deletion of its topic. */
  readonly isDeleted: boolean;
}

/** The resources of all types, once for each cluster. */
export function configuredResources({ configs }: Model): Configured[] {
  return [...resourceTypes.keys()].flatMap((type) => [...configs.inEachCluster(type)]);
}

/**
 * The values at the end of the time window, sorted by key. Those of a deleted topic are from before its deletion. Its overrides don't pass
 * to a new topic of that name.
 */
export function lastValuesOf(configured: Configured, { scope }: ConfigOptions): LastValue[] {
  const { history } = scope.model.configs;
  const deletion = lastDeletionOf(scope, configured);
  const isDeleted = deletion?.isCreatedAgain === false;
  const all = history
    .lastConfigs(configured, (at) => scope.overlaps(at, null) && !(isDeleted && isAfter(at, deletion.at)))
    .filter(({ value, broker, isSecret }) => value !== null || broker !== null || isSecret)
    .filter(({ isSet, at }) => !(isSet && deletion?.isCreatedAgain && isAfter(deletion.at, at)));
  const otherEntry = (key: string) => all.find((last) => last.key === key);
  return all
    .map((last) => Object.assign(last, { origin: originOf(configured.resource.type, last, otherEntry), isDeleted }))
    .sort((one, other) => (one.key < other.key ? -1 : 1));
}

/** A topic exists again if it was written or described after its deletion. */
function lastDeletionOf(scope: Scope, { resource }: Configured): { at: PacketPosition; isCreatedAgain: boolean } | undefined {
  if (resource.deletions.length + resource.records.length === 0) return undefined;
  const updates = updatesOf(resource).filter((update) => scope.overlaps(timeOf(update), null));
  const deletion = updates.findLast(({ kind }) => kind === 'deletion');
  if (deletion === undefined) return undefined;
  const isDescribed = resource.descriptions.some(
    ({ last }) => isAfter(last, deletion.write?.answeredAt ?? deletion.at) && scope.overlaps(last, null),
  );
  return { at: timeOf(deletion), isCreatedAgain: deletion !== updates.at(-1) || isDescribed };
}

export function lastValueRow({ resource, server }: Configured, last: LastValue, { scope, showSecrets }: ConfigOptions): LastValueRow {
  const clusterId = clusterIdOf(scope.model, server);
  return {
    type: 'lastValue',
    ...resourceMembers(resource),
    key: last.key,
    ...(clusterId !== null && { clusterId }),
    ...sourced(resource.type, last, last.isSecret && !showSecrets),
    isDefault: last.origin === 'default',
    isSensitive: last.isSecret,
    lastSeen: isoTime(last.at),
    isOutdated: last.isOutdated || last.isDeleted,
  };
}

const resourcesByName = memoized((model) => groupBy(configuredResources(model), ({ resource }) => resource.name));

export function configsOf(
  { model }: Pick<Scope, 'model'>,
  type: number,
  resourceName: string,
  clusterId: string | null,
): Configured | undefined {
  const named = resourcesByName(model).get(resourceName);
  return named?.find(({ resource, server }) => resource.type === type && clusterIdOf(model, server) === clusterId);
}
