import type { ExecutionContext } from 'ava';
import { fallbackKeys } from '../../src/configs/semantics/synonyms.ts';
import type { Bodies } from '../../src/protocol/decode/views.ts';
import { DESCRIBE_CONFIGS } from '../../src/protocol/schema/api-keys.ts';
import { configKey, configKeys, type KeyRevision } from '../../src/protocol/schema/config-keys.ts';
import { BROKER, configTypes, DEFAULT_CONFIG, TOPIC } from '../../src/protocol/schema/enums.ts';
import { frame } from '../helpers/lab.ts';
import { NODE_ID } from './broker.ts';
import { TOPICS } from './clients.ts';

export const CATALOGUE_CORRELATION_ID = 2;

/** Builds a DescribeConfigs request for all configs of the broker and of one topic, with types and synonyms. */
export function describeAllFrame(clientId: string): Uint8Array {
  const resources = [
    { resourceType: BROKER, resourceName: NODE_ID, configurationKeys: null },
    { resourceType: TOPIC, resourceName: TOPICS[0], configurationKeys: null },
  ];
  const body = { resources, includeSynonyms: true, includeDocumentation: false };
  return frame(DESCRIBE_CONFIGS, 4, 'request', { correlationId: CATALOGUE_CORRELATION_ID, clientId }, body);
}

/** Compares our catalogue of config keys for a minor release with a DescribeConfigs response from the broker's request log. */
export function compareCatalogue(t: ExecutionContext, release: string, response: unknown): void {
  const { compare } = new Intl.Collator('en', { numeric: true });
  const revisionOf = (type: number, name: string): KeyRevision | undefined => {
    const key = configKey(type, name);
    return key && [key, ...key.earlier].find(({ since, until }) => compare(since, release) <= 0 && compare(release, until) <= 0);
  };
  const { results } = response as Bodies['DescribeConfigsResponse'];
  t.is(results.length, 2);
  for (const { resourceType: type, configs } of results) {
    for (const { name, value, configSource, configType = 0, readOnly, synonyms = [] } of configs) {
      // `super.users` is defined by the authorizer, not by the broker.
      if (name.startsWith('listener.name.') || name === 'super.users') continue;
      const known = revisionOf(type, name);
      t.is(known?.type, configTypes.get(configType), `type of ${name}`);
      t.is(known?.update === 'read-only', readOnly, `update mode of ${name}`);
      if (configSource === DEFAULT_CONFIG) t.is(known?.default, value, `default of ${name}`);
      // A broker lists the synonyms that have a value, starting with the key's own name. It lists none if that name has no value (see
      // Kafka's `ConfigHelper`).
      const keys = fallbackKeys(type, name);
      const chain = keys.slice(Math.max(0, keys.indexOf(name))).map((key) => [key, revisionOf(BROKER, key)?.default ?? null]);
      const defaults = chain[0]?.[1] !== null || synonyms.some((synonym) => synonym.name === chain[0]?.[0]) ? chain : [];
      t.deepEqual(
        defaults.filter(([, byDefault]) => byDefault !== null),
        synonyms.filter(({ source }) => source === DEFAULT_CONFIG).map((synonym) => [synonym.name, synonym.value]),
        `fallbacks of ${name}`,
      );
    }
    const isListed = (name: string) => !revisionOf(type, name)?.isInternal && revisionOf(type, name)?.update !== 'dynamic-only';
    const expected = [...configKeys().keys()].filter((name) => revisionOf(type, name) && isListed(name));
    const missing = expected.filter((name) => !configs.some((config) => config.name === name));
    t.deepEqual(missing, []);
  }
}
