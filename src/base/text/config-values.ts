import { nonBreaking } from './no-break.ts';
import { configDurationText, sizeText } from './quantities.ts';

/** Java's `Long.MAX_VALUE`, which Kafka's defaults use for "no limit". */
const LONG_MAX_VALUE = '9223372036854775807';
const UNIT_MILLIS = new Map(Object.entries({ '.ms': 1, '.minutes': 60_000, '.hours': 3_600_000 }));

/** Formats a numeric config value in the unit that its key implies: `7 days`, `1 MiB`, `unlimited`. Null for any other value. */
export function configQuantity(key: string, value: string): string | null {
  // `LogConfig.DEFAULT_LOCAL_RETENTION_MS`
  if (value === '-2' && key.includes('local.retention.')) return `the same as ${key.replace('local.', '')}`;
  if (value === LONG_MAX_VALUE || (/^-\d+$/.test(value) && /\bretention\.(ms|bytes)$/.test(key))) return 'unlimited';
  if (!/^\d{1,18}$/.test(value)) return null;
  const unit = UNIT_MILLIS.get(key.slice(key.lastIndexOf('.')));
  if (unit !== undefined) return configDurationText(unit * Number(value));
  return /\bbytes$|\bbuffer\.size$/.test(key) ? sizeText(Number(value)) : null;
}

/** The quantity to show next to a config's value; empty if it would only repeat the value. */
export function meaningOf(key: string, value: string | null): string {
  const quantity = value === null ? null : configQuantity(key, value);
  return quantity === null || quantity.startsWith(`${value} `) ? '' : quantity;
}

/** A value as Kafka's tools take it, then its meaning and a note: `259200000 (3 days)`, `2048 (2 KiB, set on the topic)`. */
export function configValueText(key: string, shownValue: string, note = ''): string {
  return shownValue + valueSuffix(key, shownValue, note);
}

/** The parentheses after a value, with the leading space; empty if there is nothing to add. */
export function valueSuffix(key: string, value: string, note = ''): string {
  const notes = [meaningOf(key, value), note].filter(Boolean);
  return notes.length === 0 ? '' : ` (${notes.join(', ')})`;
}

/** `kafka-configs --add-config` splits its argument at commas outside square brackets. A secret's placeholder is no list. */
export function withListBrackets(value: string): string {
  return value.includes(',') && !value.startsWith('<redacted') ? `[${value}]` : value;
}

/** White space other than U+0020, and format characters such as U+200B. They can't be told from a space, or from nothing. */
const INVISIBLE = /[^\S ]|\p{Cf}/gu;

/** Replaces invisible characters with JSON escapes. */
export function escapeInvisible(text: string): string {
  return text.replace(INVISIBLE, (found) => found.replace(/./gs, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`));
}

/** A key or value as it is. If it is empty, has a space at either end or has an invisible character, it is quoted and escaped as in JSON. */
export function visibleText(text: string): string {
  return /^$|^ | $/.test(text) || text.search(INVISIBLE) >= 0 ? escapeInvisible(JSON.stringify(text)) : text;
}

/** A broker sends null in place of every sensitive value (`ConfigHelper.createBrokerConfigEntry`). */
export const SENSITIVE = '(sensitive)';

/** A described value in any text format. */
export function describedValueText(value: string | null, isSensitive: boolean): string {
  if (value !== null) return visibleText(value);
  return isSensitive ? SENSITIVE : nonBreaking('(no value)');
}

/** `retention.ms=3600000 (1 hour)`, `cleanup.policy=[compact,delete]` */
export function configText(key: string, value: string | null, note = ''): string {
  const shown = value === null ? 'null' : visibleText(value);
  return `${visibleText(key)}=${configValueText(key, withListBrackets(shown), note)}`;
}
