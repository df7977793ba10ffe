import { groupByFields } from '../../base/collections.ts';
import { configValueText } from '../../base/text/config-values.ts';
import { listenerConfig } from '../../protocol/schema/broker-configs.ts';
import {
  brokerBounds,
  type ConfigKey,
  configKey,
  configKeys,
  isClientKey,
  type KeyRevision,
  overridingKeys,
} from '../../protocol/schema/config-keys.ts';
import { BROKER } from '../../protocol/schema/enums.ts';
import { NEWEST_RELEASE, OLDEST_RELEASE } from '../../protocol/schema/generated/key-table.ts';
import { paint, type Theme } from '../theme.ts';
import { wrapText } from '../wrap.ts';
import { MAX_COLUMNS } from './code-docs.ts';
import { updateText } from './config-updates.ts';
import { describeKey } from './key-docs/index.ts';

const INDENT = '  ';
const LABEL_COLUMNS = 17;
const MIN_TEXT_COLUMNS = 20;

const clientNames: Readonly<Record<string, string>> = { producer: 'producers', consumer: 'consumers', admin: 'admin clients' };

/**
 * The text that `explain KEY` prints, with a section for each owner of the key: topic, broker, group or client. Null for a key that
 * Apache Kafka doesn't define.
 */
export function configPage(name: string, width: number | null, theme: Theme): string | null {
  const ofListener = configKey(BROKER, listenerConfig(name) ?? '');
  const keys = ofListener ? [ofListener] : configKeys().get(name);
  if (keys === undefined) return null;
  const columns = width === null ? Number.POSITIVE_INFINITY : Math.max(Math.min(width, MAX_COLUMNS), LABEL_COLUMNS + MIN_TEXT_COLUMNS);
  // The topic config comes first, because its description also explains the broker config that is its default.
  const topicFirst = keys.toSorted((one, other) => Number(other.owner === 'topic') - Number(one.owner === 'topic'));
  const parts = groupByFields(topicFirst, (key) => [describeKey(key)?.text, factsOf(key)]).map((alike) => {
    const [key] = alike;
    const clients = alike.map(({ owner }) => clientNames[owner]).join(', ');
    const kind = isClientKey(key) ? `a client config (Java ${clients})` : `a ${key.owner} config${ofListener ? ' for one listener' : ''}`;
    const heading = wrapText(`${name}: ${kind}`, columns).map((line) => paint(theme.heading, line));
    return [...heading, ...descriptionLines(key, columns), ...factLines(key, columns, theme), ''].join('\n');
  });
  return parts.join('\n');
}

function descriptionLines(key: ConfigKey, columns: number): string[] {
  const description = describeKey(key);
  return description === null ? [] : [...wrapText(description.text, columns - INDENT.length).map((line) => INDENT + line), ''];
}

function factLines(key: ConfigKey, columns: number, theme: Theme): string[] {
  return Object.entries(factsOf(key)).flatMap(([label, texts]) =>
    texts
      .flatMap((text) => wrapText(text, columns - LABEL_COLUMNS))
      .map((line, index) => paint(theme.type, (INDENT + (index === 0 ? label : '')).padEnd(LABEL_COLUMNS)) + line),
  );
}

function factsOf(key: ConfigKey): Record<string, readonly string[]> {
  const { name, owner, fallbacks } = key;
  const order = fallbacks.length > 1 ? ': the first that is set wins' : '';
  const fallback = fallbacks.length > 0 ? `the broker's ${fallbacks.join(', ')}${order}` : 'no broker config';
  return {
    'Depends on': dependencyTexts(key),
    Type: overReleases(key, ({ type }) => type.toLowerCase()),
    Default: overReleases(key, (revision) => defaultText(name, revision.default)),
    'Valid values': validTexts(key),
    Changes: updateTextsOf(key),
    'Falls back on': owner === 'topic' || owner === 'group' ? [fallback] : [],
    Synonyms: owner === 'broker' && fallbacks.length > 0 ? [fallbacks.join(', ') + order] : [],
    'Overridden by': overridingKeys(key).map((other) => `a ${other.owner}'s ${other.name}`),
    Releases: [releasesText(key)],
  };
}

/**
 * The keys that this key depends on, one line per owner: `cleanup.policy, segment.ms`, then `the broker's
 * log.retention.check.interval.ms`.
 */
function dependencyTexts(key: ConfigKey): string[] {
  return groupByFields(describeKey(key)?.dependsOn ?? [], ({ owner }) => owner).map((keys, line) => {
    const [{ owner }] = keys;
    return (line === 0 && owner === key.owner ? '' : `the ${owner}'s `) + keys.map(({ name }) => name).join(', ');
  });
}

function updateTextsOf(key: ConfigKey): string[] {
  if (isClientKey(key)) return ["in the client's own settings; no broker can show or change it"];
  return overReleases(key, ({ update }) => updateText(key, update));
}

/** The valid values of a key. If a broker config bounds the key, that narrower bound replaces the one of the key's own validator. */
function validTexts(key: ConfigKey): string[] {
  const { min, max } = brokerBounds(key);
  const boundText = (bound: ConfigKey) => `the broker's ${bound.name}, by default ${defaultText(bound.name, bound.default)}`;
  const own = key.valid === null ? [] : [validText(key.valid)];
  return [...(min ? [`at least ${boundText(min)}`] : own), ...(max ? [`at most ${boundText(max)}`] : [])];
}

/** A property of the key in the newest release, followed by its earlier values: `up to Kafka 2.4: 1000012`. */
function overReleases(key: ConfigKey, textOf: (revision: KeyRevision) => string): string[] {
  const texts = [key, ...key.earlier].map(textOf);
  const former = key.earlier.flatMap((old, index) => (textOf(old) === texts[index] ? [] : `up to Kafka ${old.until}: ${textOf(old)}`));
  return [textOf(key), ...former];
}

function defaultText(name: string, value: string | null): string {
  return value === null ? 'not set' : configValueText(name, value || 'empty');
}

/** Spells out the notation of `ConfigDef.Range` and `ConfigDef.ValidString`. */
function validText(valid: string): string {
  return valid
    .replace(/^\[([^,]+),\.\.\.\]/, 'at least $1')
    .replace(/^\[([^,]+),\.\.\.,(.+?)\]/, '$1 to $2')
    .replace(/\[([^[]+)\]$/, '$1');
}

function releasesText(key: ConfigKey): string {
  const { since } = key.earlier.at(-1) ?? key;
  const start = since === OLDEST_RELEASE ? `Kafka ${since} or earlier` : `Kafka ${since}`;
  const end = key.until === NEWEST_RELEASE ? `still in ${key.until}` : `removed after ${key.until}`;
  return `since ${start}, ${end}${key.isInternal ? '; internal' : ''}`;
}
