import type { NonEmpty } from '../../../base/collections.ts';
import { describedValueText, SENSITIVE, valueSuffix, visibleText } from '../../../base/text/config-values.ts';
import { nonBreaking } from '../../../base/text/no-break.ts';
import type { Configured } from '../../../configs/last-values.ts';
import { isClusterDefault } from '../../../configs/values.ts';
import { settingMessage } from '../../../configs/wording.ts';
import type { PacketTime } from '../../../pipeline/capture/packet.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { configKey } from '../../../protocol/schema/config-keys.ts';
import { isSameValue, originOf } from '../../../protocol/schema/config-verdicts.ts';
import { BROKER, codeName, DEFAULT_CONFIG, GROUP, resourceTypes, TOPIC } from '../../../protocol/schema/enums.ts';
import { sourceText } from '../../../wording/config-source.ts';
import { literal, type Message, message, typed } from '../../../wording/message.ts';
import { plainName } from '../../../wording/resources.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import * as say from '../../wording/say.ts';
import { name, type ShortenableList } from './cells.ts';
import type { LastValue } from './last-values.ts';
import type { ScopeFacts } from './scope-facts.ts';

const MAX_NAMES = 12;
/** Ends a list that was shortened. */
export const MORE_NAMES = ', …';

/** Whether a value replaces Kafka's default. If its origin is unknown, any non-empty value that differs from that default counts. */
export function isOverride(type: number, { origin, key, value }: LastValue): boolean {
  if (origin !== 'unknown') return origin !== 'default';
  return value !== null && value !== '' && !isBuiltIn(type, key, value);
}

/** Whether a value equals Kafka's own default for the key on this type of resource. */
export function isBuiltIn(type: number, key: string, value: string | null): boolean {
  return isSameValue(configKey(type, key)?.default ?? null, value);
}

/** Whether a config only repeats that the resource is a broker, and which one. */
export function restatesBrokerIdentity({ type, name }: Resource, { key, value }: LastValue): boolean {
  if (type !== BROKER) return false;
  if (key === 'process.roles') return value === 'broker';
  return (key === 'node.id' || key === 'broker.id') && value === name;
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

/** Why a value may not be the one in effect, as a note to follow it: `retention.ms=1000 (may have changed since)`. */
export function doubtOf({ isOutdated, conflictsWith }: Pick<LastValue, 'isOutdated' | 'conflictsWith'>): string | null {
  if (conflictsWith === 'change') return 'despite a write';
  if (conflictsWith === 'response') return 'but a later response differs';
  return isOutdated ? 'may have changed since' : null;
}

/**
 * `overrides the broker's log.retention.hours=72`, for a value that is set on a topic or group. Null if the capture doesn't show which
 * value would apply without it.
 */
export function overriddenText(facts: ScopeFacts, configured: Configured, last: LastValue): Message | null {
  const { resource } = configured;
  if (resource.type === BROKER || !last.isSet || last.isSecret || last.isDeleted) return null;

  const fallback = fallbackOf(facts, configured, last);
  if (fallback === null) return null;

  // A fallback with another key is a broker config, as `log.retention.hours` is for a topic's `retention.ms`.
  const hasSameKey = fallback.key === last.key;
  const origin = originOf(hasSameKey ? resource.type : BROKER, fallback);
  const whose = fallback.source === DEFAULT_CONFIG ? literal(sourceText({ ...fallback, origin })) : "the broker's";
  if (hasSameKey && fallback.value === last.value && !last.isOutdated) return message`is the same as ${whose}`;
  return message`overrides ${whose} ${settingText(facts, { ...fallback, isSecret: false, isOutdated: false })}`;
}

/** The config that would apply without an override: its synonym of the highest precedence. Null if it is unknown or differs by broker. */
function fallbackOf({ model, scope }: ScopeFacts, { resource, server }: Configured, last: LastValue) {
  // The levels are the places at which the cluster can set a value: for one broker, for all brokers, in a broker's file, or by default.
  const levels = model.configs.history.levelsAt(server);
  // `last.broker` reported the value. Given null instead of one broker, `brokersLike` returns all brokers that the resource may follow.
  const describingBrokers = last.broker === null ? [] : [last.broker];
  const brokers = new Set([...describingBrokers, ...levels.brokersLike(resource, null)]);
  const isByWindowEnd = (at: PacketTime) => scope.isBeforeWindowEnd(at);
  const fallbacks = [...brokers].flatMap((broker) => levels.synonyms(resource, last.key, broker, isByWindowEnd).slice(0, 1));

  const [first] = fallbacks;
  if (first === undefined || first.value === null) return null;
  return fallbacks.every(({ key, value }) => key === first.key && value === first.value) ? first : null;
}

/** Resources of one type in one cluster. */
type Resources = NonEmpty<{ readonly configured: Configured }>;

/** `topic orders`, `topics a, b, c` */
export function resourceNames(facts: ScopeFacts, resources: Resources): Message {
  const [{ configured: first }] = resources;
  if (resources.length === 1 && isClusterDefault(first.resource)) return inCluster(facts, first, literal('the default for all brokers'));

  // A single name beyond the limit is listed too, since "and 1 more" would save no room.
  const namedResources = facts.isFull || resources.length <= MAX_NAMES + 1 ? resources : resources.slice(0, MAX_NAMES);
  const names = say.joined(', ', ...namedResources.map(({ configured }) => resourceName(configured)));
  const more = namedResources.length < resources.length ? message` and ${say.number(resources.length - namedResources.length)} more` : '';
  return inCluster(facts, first, message`${say.plural(resources.length, nounOf(first))} ${names}${more}`);
}

/** `40 topics: a, b, …`, with as many names as a table has room for. */
export function resourceList(facts: ScopeFacts, resources: Resources): ShortenableList {
  if (resources.length === 1) return () => resourceNames(facts, resources);

  const [{ configured: first }] = resources;
  const count = inCluster(facts, first, say.pluralize(resources.length, nounOf(first)));
  return (maxItems) => {
    const names = resources
      .slice(0, maxItems)
      .flatMap(({ configured }, index) => message`${index > 0 ? ', ' : ''}${resourceName(configured)}`);
    return message`${count}: ${names}${maxItems < resources.length ? MORE_NAMES : ''}`;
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
