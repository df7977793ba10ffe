import type { NonEmpty } from '../../../base/collections.ts';
import { describedValueText, meaningOf, SENSITIVE, visibleText } from '../../../base/text/config-values.ts';
import { nonBreaking } from '../../../base/text/no-break.ts';
import type { Configured } from '../../../configs/last-values.ts';
import { isClusterDefault } from '../../../configs/values.ts';
import { valueMessage } from '../../../configs/wording.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { configKey } from '../../../protocol/schema/config-keys.ts';
import { isSameValue } from '../../../protocol/schema/config-verdicts.ts';
import { BROKER, codeName, DEFAULT_CONFIG, GROUP, resourceTypes, TOPIC } from '../../../protocol/schema/enums.ts';
import { literal, type Message, message, typed } from '../../../wording/message.ts';
import { plainName } from '../../../wording/resources.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import * as say from '../../wording/say.ts';
import type { LastValue } from './last-values.ts';
import type { ScopeFacts } from './scope-facts.ts';
import { name } from './table.ts';

const MAX_NAMES = 12;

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
  const meaning = meaningOf(key, value);
  const shown = meaning === '' ? visibleText(value) : nonBreaking(`${visibleText(value)} (${meaning})`);
  return typed('value', value, shown);
}

/** `retention.ms=30 days`, `log.retention.hours=72 (3 d)` */
export function settingText(
  facts: ScopeFacts,
  last: Pick<LastValue, 'key' | 'value' | 'isSecret' | 'isOutdated' | 'conflictsWith'>,
): Message {
  const { key, value, isSecret } = last;
  const doubt = doubtOf(last);
  const keepsNumber = value === null || isSecret || /\.(hours|minutes|seconds)$/.test(key);
  const shown = keepsNumber ? valueText(facts, last) : valueMessage(key, value);
  return message`${literal(visibleText(key))}=${shown}${doubt ? literal(` (${doubt})`) : ''}`;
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
  const whose = first.source === DEFAULT_CONFIG ? "Kafka's default" : "the broker's";
  if (first.key === last.key && first.value === last.value && !last.isOutdated) return message`is the same as ${whose}`;
  return message`overrides ${whose} ${settingText(facts, { ...first, isSecret: false, isOutdated: false })}`;
}

/** `topic orders`, `topics a, b, c`; in brief, `40 topics`. */
export function resourceNames(
  { model, style }: ScopeFacts,
  parts: NonEmpty<{ readonly configured: Configured }>,
  isBrief = false,
): Message {
  const all = parts.map(({ configured }) => configured);
  const { resource, server } = parts[0].configured;
  const noun = plainName(codeName(resourceTypes, resource.type));
  const clusterId = clusterIdOf(model, server);
  const inCluster = (names: Message) => say.joined(' of cluster ', names, clusterId !== null && name('cluster', clusterId));
  if (all.length === 1 && isClusterDefault(resource)) return inCluster(literal('the default for all brokers'));
  const isFull = !Number.isFinite(style.maxRows);
  if (isBrief && all.length > 1 && !isFull) return inCluster(say.pluralize(all.length, noun));
  const named = isFull || all.length <= MAX_NAMES + 1 ? all : all.slice(0, MAX_NAMES);
  const more = named.length < all.length ? message` and ${say.number(all.length - named.length)} more` : '';
  return inCluster(message`${say.plural(all.length, noun)} ${say.joined(', ', ...named.map(resourceName))}${more}`);
}

function resourceName({ resource }: Configured): Message {
  if (resource.type === TOPIC) return name('topic', resource.name);
  if (resource.type === GROUP) return name('group', resource.name);
  if (resource.type === BROKER && /^\d+$/.test(resource.name)) return say.node(resource.name);
  return isClusterDefault(resource) ? literal('(default for all)') : name('resource', resource.name);
}
