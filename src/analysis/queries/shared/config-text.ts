import type { NonEmpty } from '../../../base/collections.ts';
import { describedValueText, SENSITIVE, valueSuffix, visibleText } from '../../../base/text/config-values.ts';
import { nonBreaking } from '../../../base/text/no-break.ts';
import type { Configured } from '../../../configs/last-values.ts';
import { isClusterDefault } from '../../../configs/values.ts';
import { settingMessage } from '../../../configs/wording.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { configKey } from '../../../protocol/schema/config-keys.ts';
import { isSameValue, originOf } from '../../../protocol/schema/config-verdicts.ts';
import { BROKER, codeName, DEFAULT_CONFIG, GROUP, resourceTypes, TOPIC } from '../../../protocol/schema/enums.ts';
import { sourceText } from '../../../wording/config-source.ts';
import { literal, type Message, message, typed } from '../../../wording/message.ts';
import { plainName } from '../../../wording/resources.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import * as say from '../../wording/say.ts';
import type { LastValue } from './last-values.ts';
import type { ScopeFacts } from './scope-facts.ts';
import { type List, name } from './table.ts';

const MAX_NAMES = 12;
/** Ends a list that was shortened. */
export const MORE_NAMES = ', …';

/** A value without a source counts as an override only if Kafka has another default. */
export function isOverride(type: number, { origin, key, value }: LastValue): boolean {
  if (origin !== 'unknown') return origin !== 'default';
  return value !== null && value !== '' && !isBuiltIn(type, key, value);
}

export function isBuiltIn(type: number, key: string, value: string | null): boolean {
  return isSameValue(configKey(type, key)?.default ?? null, value);
}

/** Whether a config only repeats that the resource is a broker, and which one. */
export function isIdentity({ type, name }: Resource, { key, value }: LastValue): boolean {
  return type === BROKER && (key === 'process.roles' ? value === 'broker' : (key === 'node.id' || key === 'broker.id') && value === name);
}

export function valueText({ options }: ScopeFacts, { key, value, isSecret }: Pick<LastValue, 'key' | 'value' | 'isSecret'>): Message {
  if (value === null) return literal(describedValueText(null, isSecret));
  if (isSecret && !options.showSecrets) return literal(SENSITIVE);
  return typed('value', value, visibleText(value) + nonBreaking(valueSuffix(key, value)));
}

/** `retention.ms=2592000000 (30 days)`, `log.retention.hours=72 (3 days)` */
export function settingText(
  facts: ScopeFacts,
  last: Pick<LastValue, 'key' | 'value' | 'isSecret' | 'isOutdated' | 'conflictsWith'>,
): Message {
  const { key, value, isSecret } = last;
  const doubt = doubtOf(last) ?? '';
  if (value !== null && !isSecret) return settingMessage(key, value, facts.isFull, doubt);
  return message`${literal(visibleText(key))}=${valueText(facts, last)}${doubt ? literal(` (${doubt})`) : ''}`;
}

/** Why a value may not be the one in effect. */
export function doubtOf({ isOutdated, conflictsWith }: Pick<LastValue, 'isOutdated' | 'conflictsWith'>): string | null {
  if (conflictsWith === 'change') return 'despite a write';
  if (conflictsWith === 'response') return 'but a later response differs';
  return isOutdated ? 'may have changed since' : null;
}

/** `overrides the broker's log.retention.hours=72`, for a topic's or group's own value. Null if the capture doesn't show what it hides. */
export function overriddenText(facts: ScopeFacts, { resource, server }: Configured, last: LastValue): Message | null {
  const { model, scope } = facts;
  if (resource.type === BROKER || !last.isSet || last.isSecret || last.isDeleted) return null;
  const levels = model.configs.history.levelsAt(server);
  const brokers = new Set([...(last.broker === null ? [] : [last.broker]), ...levels.brokersLike(resource, null)]);
  const hidden = [...brokers].flatMap((broker) =>
    levels.synonyms(resource, last.key, broker, (at) => scope.overlaps(at, null)).slice(0, 1),
  );
  const [first] = hidden;
  if (first === undefined || first.value === null || hidden.some(({ key, value }) => key !== first.key || value !== first.value))
    return null;

  const origin = originOf(first.key === last.key ? resource.type : BROKER, first);
  const whose = first.source === DEFAULT_CONFIG ? literal(sourceText({ ...first, origin })) : "the broker's";
  if (first.key === last.key && first.value === last.value && !last.isOutdated) return message`is the same as ${whose}`;
  return message`overrides ${whose} ${settingText(facts, { ...first, isSecret: false, isOutdated: false })}`;
}

/** Resources of one type in one cluster. */
type Resources = NonEmpty<{ readonly configured: Configured }>;

/** `topic orders`, `topics a, b, c` */
export function resourceNames(facts: ScopeFacts, parts: Resources): Message {
  const all = parts.map(({ configured }) => configured);
  const [{ configured: first }] = parts;
  if (all.length === 1 && isClusterDefault(first.resource)) return inCluster(facts, first, literal('the default for all brokers'));

  const named = facts.isFull || all.length <= MAX_NAMES + 1 ? all : all.slice(0, MAX_NAMES);
  const more = named.length < all.length ? message` and ${say.number(all.length - named.length)} more` : '';
  return inCluster(facts, first, message`${say.plural(all.length, nounOf(first))} ${say.joined(', ', ...named.map(resourceName))}${more}`);
}

/** `40 topics: a, b, …`, with as many names as a table has room for. */
export function resourceList(facts: ScopeFacts, parts: Resources): List {
  if (parts.length === 1) return () => resourceNames(facts, parts);

  const [{ configured: first }] = parts;
  const count = inCluster(facts, first, say.pluralize(parts.length, nounOf(first)));
  return (most) => {
    const names = parts.slice(0, most).flatMap(({ configured }, index) => message`${index > 0 ? ', ' : ''}${resourceName(configured)}`);
    return message`${count}: ${names}${most < parts.length ? MORE_NAMES : ''}`;
  };
}

function nounOf({ resource }: Configured): string {
  return plainName(codeName(resourceTypes, resource.type));
}

/** Adds the cluster's id, if the capture has several clusters. */
function inCluster({ model }: ScopeFacts, { server }: Configured, names: Message): Message {
  const clusterId = clusterIdOf(model, server);
  return say.joined(' of cluster ', names, clusterId !== null && name('cluster', clusterId));
}

function resourceName({ resource }: Configured): Message {
  if (resource.type === TOPIC) return name('topic', resource.name);
  if (resource.type === GROUP) return name('group', resource.name);
  if (resource.type === BROKER && /^\d+$/.test(resource.name)) return say.node(resource.name);
  return isClusterDefault(resource) ? literal('(default for all)') : name('resource', resource.name);
}
