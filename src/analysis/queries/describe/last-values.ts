import type { Configured, LastConfig } from '../../../configs/last-values.ts';
import { mayBeApplied } from '../../../configs/writes.ts';
import type { LastValueRow } from '../../../contract/description.ts';
import { isoTime } from '../../../contract/time.ts';
import { isAfter } from '../../../origin/instants.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { type ConfigOrigin, originOf } from '../../../protocol/schema/config-verdicts.ts';
import { resourceTypes, TOPIC } from '../../../protocol/schema/enums.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import { topicOfConfig } from '../../entities/resources.ts';
import { topicDeletions } from '../../inference/configs/outcomes.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Scope } from '../../scope/scope.ts';
import { type ConfigOptions, resourceMembers, sourced } from '../config-members.ts';

export interface LastValue extends LastConfig {
  readonly origin: ConfigOrigin;
  /** The value ended with the deletion of its topic. */
  readonly isDeleted: boolean;
}

/** The resources of all types, once for each cluster. */
export function configuredResources({ configs }: Cluster): Configured[] {
  return [...resourceTypes.keys()].flatMap((type) => [...configs.inEachCluster(type)]);
}

/** The values at the end of the time window, sorted by key. Those of a deleted topic are from before its deletion. */
export function lastValuesOf(configured: Configured, { scope }: ConfigOptions): LastValue[] {
  const deletedAt = deletionOf(scope, configured);
  const all = scope.cluster.configs.history
    .lastConfigs(configured, (at) => scope.overlaps(at, null) && (deletedAt === undefined || isAfter(deletedAt, at)))
    .filter(({ value, broker, isSecret }) => value !== null || broker !== null || isSecret);
  const otherEntry = (key: string) => all.find((last) => last.key === key);
  return all
    .map((last) =>
      Object.assign(last, { origin: originOf(configured.resource.type, last, otherEntry), isDeleted: deletedAt !== undefined }),
    )
    .sort((one, other) => (one.key < other.key ? -1 : 1));
}

/** When a topic was deleted, unless it was described or written after that. */
function deletionOf(scope: Scope, configured: Configured): PacketPosition | undefined {
  const { type, descriptions, writes, records } = configured.resource;
  const deletions = topicDeletions(scope.cluster);
  if (type !== TOPIC || deletions.size === 0) return undefined;
  const at = deletions.get(topicOfConfig(scope.cluster, configured))?.findLast(({ origin }) => scope.overlaps(origin.first, null))
    ?.origin.last;
  if (at === undefined) return undefined;
  const facts = [
    ...descriptions.map(({ last }) => last),
    ...writes.filter(mayBeApplied).map(({ first }) => first),
    ...records.flatMap((record) => (record.key === null ? [] : record.at)),
  ];
  return facts.some((fact) => isAfter(fact, at) && scope.overlaps(fact, null)) ? undefined : at;
}

export function lastValueRow({ resource, server }: Configured, last: LastValue, { scope, showSecrets }: ConfigOptions): LastValueRow {
  const clusterId = clusterIdOf(scope.cluster, server);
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

export function configsOf(
  { cluster }: Pick<Scope, 'cluster'>,
  type: number,
  resourceName: string,
  clusterId: string | null,
): Configured | undefined {
  for (const each of cluster.configs.inEachCluster(type))
    if (each.resource.name === resourceName && clusterIdOf(cluster, each.server) === clusterId) return each;
  return undefined;
}
