import { groupByFields } from '../../base/collections.ts';
import type { ConfigResource, ResourceDescription } from '../../configs/facts.ts';
import type { Moment } from '../../configs/level.ts';
import type { Synonym } from '../../configs/synonyms.ts';
import { fallbackKeys } from '../../configs/synonyms.ts';
import { isClusterDefault } from '../../configs/values.ts';
import { allDescriptions } from '../../configs/writes.ts';
import type { SynonymRow } from '../../contract/synonym-row.ts';
import { isDefaultConfig } from '../../protocol/schema/config-verdicts.ts';
import { BROKER, TOPIC } from '../../protocol/schema/enums.ts';
import type { Server } from '../../request/server.ts';
import type { Scope } from '../scope/scope.ts';
import { type ConfigOptions, resourceMembers, sourced } from './config-members.ts';

/** The synonym chains of the keys that `--key` names exactly, as they were at the end of the selected time window. */
export function* synonymRows(options: ConfigOptions): Generator<SynonymRow> {
  const { scope } = options;
  const { configs } = scope.model;
  for (const key of new Set(scope.filter?.options.key?.split(',')))
    for (const resource of [...configs.resources(TOPIC), ...configs.resources(BROKER)])
      if (showsChain(resource, key, scope)) yield* rowsOf(resource, key, options);
}

function showsChain(resource: ConfigResource, key: string, scope: Scope): boolean {
  if (!scope.hasResource(resource) || isClusterDefault(resource)) return false;
  return !scope.model.configs.history.secrecy.isSecret(resource.type, key) && fallbackKeys(resource.type, key).length > 0;
}

/** One row for each cluster, or for each of its brokers if their chains differ. */
function* rowsOf(whole: ConfigResource, key: string, { scope, onlySet }: ConfigOptions): Generator<SynonymRow> {
  const { servers } = scope.model.configs.history;
  const parts = servers.split(whole);
  for (const resource of parts.values()) {
    const chains = chainsByBroker(resource, key, scope);
    const agree = groupByFields(chains, ({ chain }) => chain).length === 1;
    for (const { server, chain } of agree ? chains.slice(0, 1) : chains) {
      if (chain[0] === undefined || (onlySet && isDefaultConfig(resource.type, chain[0]))) continue;
      yield {
        type: 'synonyms',
        ...resourceMembers(resource),
        key,
        broker: agree ? null : servers.of(server).name,
        clusterId: parts.size > 1 ? servers.clusterIdOf(server) : null,
        synonyms: chain.map((synonym) => ({ key: synonym.key, ...sourced(resource.type, synonym, false) })),
      };
    }
  }
}

/** The chain at each broker that described the key. */
function chainsByBroker(resource: ConfigResource, key: string, scope: Scope): { server: Server; chain: Synonym[] }[] {
  const { servers } = scope.model.configs.history;
  const read = allDescriptions(resource).filter(({ last, configs }) => scope.hasPacket(last) && configs.get(key)?.isSensitive === false);
  return groupByFields(read, ({ server }) => servers.of(server).id).map((ofBroker) => ({
    server: ofBroker[0].server,
    chain: chainOf(resource, key, ofBroker.at(-1) as ResourceDescription, scope),
  }));
}

/** The values that override each other at one broker, in order of precedence. */
function chainOf(resource: ConfigResource, key: string, description: ResourceDescription, scope: Scope): Synonym[] {
  const { history } = scope.model.configs;
  const isPast: Moment = (at) => scope.overlaps(at, null);
  const levels = history.levelsAt(description.server);
  const last = history.lastConfigs({ resource, server: description.server }, isPast).find((each) => each.key === key);
  // No level is shown as being in effect if it isn't known which one is.
  if (last?.isOutdated) return [];
  const own = resource.type === TOPIC && last?.isSet ? [last] : [];
  const lower = levels.synonyms(resource, key, levels.brokerOf(resource, description), isPast);
  return [...own, ...lower].map(({ key, value, source }) => ({ key, value: value ?? '?', source }));
}
