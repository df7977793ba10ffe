import { grouped } from '../base/collections.ts';
import { counted } from '../base/text/quantities.ts';
import { plainName, resourceTypeName } from '../contract/resource-text.ts';
import { type DescribedConfig, describedConfigs, keysAsked } from '../protocol/decode/configs.ts';
import { redactedText } from '../protocol/decode/content.ts';
import type { Decoded } from '../protocol/decode/decoded.ts';
import { hasDeferredConfigs } from '../protocol/decode/deferred-configs.ts';
import { type Resource, type ResourceEntry, resourceEntries } from '../protocol/decode/resources.ts';
import { isSecretConfig } from '../protocol/decode/secret-keys.ts';
import { auxAt, memberEntry, NO_ENTRY, nextAt } from '../protocol/decode/walk.ts';
import { codeName, configOperations, configSources, DEFAULT_CONFIG, STATIC_BROKER_CONFIG } from '../protocol/schema/enums.ts';
import type { Context, Phrase, Phrases } from './description.ts';
import { clauses, joined, LISTED, listed, type NameFormatter, term } from './words.ts';

interface WrittenConfig {
  readonly name: string;
  readonly value: string | null;
  readonly configOperation?: number;
}

const LISTED_CONFIGS = 6;

export const configPhrases: Phrases = {
  AlterConfigsRequest: (body, context) => ({ text: alteredText(body, context), detail: 'replaces all its configs' }),
  IncrementalAlterConfigsRequest: alteredText,
};

function alteredText(
  { resources }: { resources: { resourceType: number; resourceName: string; configs: WrittenConfig[] }[] },
  context: Context,
): string {
  const texts = resources.map(
    ({ resourceType: type, resourceName: name, configs }) =>
      `${nameOf({ type, name }, context.say)}: ${writtenText(type, configs, context) || 'no configs'}`,
  );
  return listed(texts, String, '; ');
}

/**
 * `retention.ms=1000, delete segment.ms`. It also remembers the keys, so that later DescribeConfigs phrases show them even at their
 * defaults.
 */
export function writtenText(type: number, all: readonly WrittenConfig[], context: Context): string {
  const isDeletion = ({ configOperation = 0 }: WrittenConfig) => configOperations.get(configOperation) === 'DELETE';
  const configs = all.length > LISTED_CONFIGS ? all.filter((config) => !isDeletion(config)) : all;
  for (const { name } of configs.slice(0, LISTED_CONFIGS)) context.writtenKeys.set(name, true);
  const textOf = ({ name: key, value, configOperation = 0 }: WrittenConfig) => {
    const operation = codeName(configOperations, configOperation).toLowerCase();
    if (operation === 'delete') return `delete ${term(key)}`;
    return joined(
      ' ',
      operation !== 'set' && operation,
      settingText({ key, value, source: null, isSensitive: isSecretConfig(type, key) }, context),
    );
  };
  return clauses(
    listed(configs, textOf, ', ', LISTED_CONFIGS),
    configs.length < all.length && `delete ${counted(all.length - configs.length, 'key')}`,
  );
}

function settingText({ key, value, isSensitive }: DescribedConfig, { say, showSecrets, message }: Context): string {
  // A broker sends null in place of a sensitive value.
  if (value === null) return `${term(key)}=${isSensitive && message.plan.side === 'response' ? '(sensitive)' : 'null'}`;
  return `${term(key)}=${isSensitive && !showSecrets ? redactedText(Buffer.byteLength(value)) : say.value('value', value)}`;
}

/**
 * The phrase for a DescribeConfigs request, as far as it was decoded: `topic orders`, `12 topics, all keys`, `broker 1: log.retention.ms`.
 */
export function requestedConfigsPhrase({ message, say }: Context): Phrase {
  const resources = [...resourceEntries(message)];
  const [first] = resources;
  if (first === undefined) return { text: message.error === null ? 'no resources' : 'not decoded' };
  const [keys = '', other] = new Set(resources.map(({ index }) => keysText(message, index)));
  if (resources.length === 1) return { text: nameOf(first, say) + (keys === ', all keys' ? '' : keys), brief: nameOf(first, say) };
  const counts = grouped(resources, ({ type }) => type).map((same) => {
    const noun = plainName(resourceTypeName(same[0].type));
    return noun.endsWith('s') ? `${same.length} ${noun}` : counted(same.length, noun);
  });
  return { text: counts.join(', ') + (other === undefined ? keys : ', different keys'), brief: counts.join(', ') };
}

function keysText(request: Decoded, resource: number): string {
  if (memberEntry(request, resource, 'configurationKeys') === NO_ENTRY) return '';
  const keys = keysAsked(request, resource);
  if (keys === null) return ', all keys';
  return keys.length === 0 ? ', an empty list of keys' : `: ${listed(keys, term, ', ', LISTED_CONFIGS)}`;
}

/**
 * The phrase for a DescribeConfigs response. A few configs are listed with their values. For many, it gives their number, and lists those
 * that are set dynamically or were written earlier in the capture.
 */
export function describedConfigsPhrase(context: Context): Phrase {
  const { message, decoded, say } = context;
  const results = [...resourceEntries(message)];
  if (hasDeferredConfigs(message)) return { text: `the configs of ${counted(results.length, 'resource')}` };
  const leftOut = decoded.leftOut?.response ?? null;
  let [all, missing] = [0, leftOut?.size ?? 0];
  for (const { index } of results) {
    const list = memberEntry(message, index, 'configs');
    if (list === NO_ENTRY) continue;
    all += Math.max(0, auxAt(message, list));
    missing += missingConfigs(message, list);
  }
  const text = results.length === 0 ? 'no resources' : joined(' of ', missing > 0 && `${all - missing}`, counted(all, 'config'));
  if (message.error !== null || all === missing) return { text };
  const named = (result: Resource, said: string) => said && joined(': ', results.length > 1 && nameOf(result, say), said);
  if (all - missing > LISTED) {
    return {
      text,
      detail: results.length > LISTED ? '' : joined('; ', ...results.map((each) => named(each, notableText(each, leftOut, context)))),
    };
  }
  const few = results.flatMap((result) =>
    Array.from(describedConfigs(message, result.index, leftOut), (config) => ({
      setting: named(result, settingText(config, context)),
      source: config.source !== null && `(${codeName(configSources, config.source)})`,
    })),
  );
  if (few.length === 0) return { text };
  return {
    text: few.map(({ setting, source }) => joined(' ', setting, source)).join(', '),
    brief: few.map(({ setting }) => setting).join(', '),
  };
}

function notableText({ index }: ResourceEntry, leftOut: ReadonlySet<number> | null, context: Context): string {
  const notable: DescribedConfig[] = [];
  for (const config of describedConfigs(context.message, index, leftOut)) {
    const isDynamic = config.source !== null && config.source !== DEFAULT_CONFIG && config.source !== STATIC_BROKER_CONFIG;
    if (isDynamic || context.writtenKeys.get(config.key)) notable.push(config);
  }
  notable.sort((a, b) => Number(a.source) - Number(b.source));
  const sourceText = (same: readonly [DescribedConfig, ...DescribedConfig[]]) =>
    joined(
      ' ',
      configSources.get(same[0].source ?? -1),
      listed(same, (config) => settingText(config, context), ', ', LISTED_CONFIGS),
    );
  return listed(
    grouped(notable, ({ source }) => source),
    sourceText,
    '; ',
  );
}

/** How many configs of a list were not fully decoded. If decoding stopped inside the list, the list extends to the end of the tape. */
function missingConfigs(response: Decoded, list: number): number {
  const stopped = response.error && /\.configs\[(\d+)\]/.exec(response.error.path);
  return stopped && nextAt(response, list) === response.tapeLength ? auxAt(response, list) - Number(stopped[1]) : 0;
}

function nameOf({ type, name }: Resource, say: NameFormatter): string {
  return say.entity({ typeName: resourceTypeName(type), name });
}
