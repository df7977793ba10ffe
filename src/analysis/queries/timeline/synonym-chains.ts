import { groupBy, groupByFields } from '../../../base/collections.ts';
import type { ConfigChange } from '../../../configs/levels/change.ts';
import type { ConfigResource, ResourceDescription } from '../../../configs/messages/facts.ts';
import { allDescriptions } from '../../../configs/messages/writes.ts';
import type { Synonym } from '../../../configs/semantics/synonyms.ts';
import { fallbackKeys } from '../../../configs/semantics/synonyms.ts';
import { isClusterDefault, ownSource } from '../../../configs/semantics/values.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { isDefaultConfig } from '../../../protocol/schema/config-verdicts.ts';
import { BROKER, TOPIC } from '../../../protocol/schema/enums.ts';
import type { IsBeforeMoment } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import type { SynonymRow } from '../../../wording/table-rows/synonym-row.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { Scope } from '../../scope/scope.ts';
import { type ConfigOptions, resourceRowFields, sourcedValue } from '../shared/configs/config-fields.ts';

// A synonym chain lists the values that a config has at each level, in order of precedence. For example, a topic's `retention.ms` comes
// before the broker's `log.retention.ms`, and that before `log.retention.hours`. The first value is in effect.

/** The synonym chains of the keys that `--key` names exactly, as they were at the end of the selected time window. */
export function* synonymRows(options: ConfigOptions): Generator<SynonymRow> {
  const { scope } = options;
  const { configs } = scope.model;
  const keys = new Set(scope.filter?.options.key?.split(','));

  for (const key of keys) {
    for (const resource of [...configs.resources(TOPIC), ...configs.resources(BROKER)]) {
      if (showsChain(resource, key, scope)) yield* rowsOf(resource, key, options);
    }
  }
}

function showsChain(resource: ConfigResource, key: string, scope: Scope): boolean {
  if (!scope.selectsResource(resource) || isClusterDefault(resource)) return false;
  return !scope.model.configs.history.secrecy.isSecret(resource.type, key) && fallbackKeys(resource.type, key).length > 0;
}

/** One row for each cluster, or for each of its brokers if their chains differ. */
function* rowsOf(resourceInAnyCluster: ConfigResource, key: string, { scope, onlySet }: ConfigOptions): Generator<SynonymRow> {
  const { servers } = scope.model.configs.history;
  const resourcesByCluster = servers.split(resourceInAnyCluster);
  // `showsChain` has excluded secrets.
  const isRedacted = false;

  for (const resource of resourcesByCluster.values()) {
    const chains = chainsByBroker(resource, key, scope);
    const isSameOnAllBrokers = groupByFields(chains, ({ chain }) => chain).length === 1;
    const listedChains = isSameOnAllBrokers ? chains.slice(0, 1) : chains;

    for (const { server, chain } of listedChains) {
      const [valueInEffect] = chain;
      if (valueInEffect === undefined) continue;
      if (onlySet && isDefaultConfig(resource.type, valueInEffect)) continue;

      yield {
        type: 'synonyms',
        ...resourceRowFields(resource),
        key,
        broker: isSameOnAllBrokers ? null : servers.of(server).name,
        clusterId: resourcesByCluster.size > 1 ? servers.presumedClusterIdOf(server) : null,
        isDisputed: hasUnconfirmedChange(resource, key, valueInEffect, server, scope),
        synonyms: chain.map((synonym) => ({ key: synonym.key, ...sourcedValue(resource.type, synonym, isRedacted) })),
      };
    }
  }
}

/** Whether a response contradicts the last change of the config, or of the default for all brokers that it would inherit. */
function hasUnconfirmedChange(resource: ConfigResource, key: string, value: Synonym, server: Server, scope: Scope): boolean {
  const isUnconfirmed = (changed: Resource, changedKey: string) => {
    const changes = changesByConfig(scope.model).get(configIdOf(scope.model, { resource: changed, key: changedKey, server }));
    const last = changes?.findLast(({ at, effect }) => effect !== 'none' && scope.isBeforeWindowEnd(at));
    return last !== undefined && (last.contradictedAt !== null || last.conflictingRead !== undefined);
  };
  if (isUnconfirmed(resource, key)) return true;

  const isInherited = value.source !== ownSource(resource);
  return isInherited && fallbackKeys(resource.type, key).some((fallback) => isUnconfirmed({ type: BROKER, name: '' }, fallback));
}

const changesByConfig = memoized((model) => groupBy(model.configs.changes(), (change) => configIdOf(model, change)));

function configIdOf({ configs }: Model, { resource, key, server }: Pick<ConfigChange, 'resource' | 'key' | 'server'>): string {
  return JSON.stringify([configs.history.servers.clusterKeyOf(server), resource.type, resource.name, key]);
}

/** The chain at each broker that described the key. */
function chainsByBroker(resource: ConfigResource, key: string, scope: Scope): { server: Server; chain: Synonym[] }[] {
  const { servers } = scope.model.configs.history;
  const descriptions = allDescriptions(resource).filter(
    ({ last, configs }) => scope.selectsPacket(last) && configs.get(key)?.isSensitive === false,
  );
  return groupByFields(descriptions, ({ server }) => servers.of(server).id).map((brokerDescriptions) => ({
    server: brokerDescriptions[0].server,
    chain: chainOf(resource, key, brokerDescriptions.at(-1) as ResourceDescription, scope),
  }));
}

/** The values that override each other at one broker, in order of precedence. */
function chainOf(resource: ConfigResource, key: string, description: ResourceDescription, scope: Scope): Synonym[] {
  const { history } = scope.model.configs;
  const isBeforeWindowEnd: IsBeforeMoment = (at) => scope.isBeforeWindowEnd(at);
  const levels = history.levelsAt(description.server);

  const latestValue = history.lastConfigs({ resource, server: description.server }, isBeforeWindowEnd).find((each) => each.key === key);
  // If a later change may have replaced the value, it is unknown which level is in effect, so no chain is shown.
  if (latestValue?.isOutdated) return [];

  const topicOverride = resource.type === TOPIC && latestValue?.isSet ? [latestValue] : [];
  const brokerValues = levels.synonyms(resource, key, levels.brokerOf(resource, description), isBeforeWindowEnd);
  return [...topicOverride, ...brokerValues].map(({ key, value, source }) => ({ key, value: value ?? '?', source }));
}
