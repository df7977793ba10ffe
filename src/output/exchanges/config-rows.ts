import { meaningOf, sourceText } from '../../base/text/config-values.ts';
import { nonBreaking } from '../../base/text/no-break.ts';
import { countText } from '../../base/text/quantities.ts';
import type { ShownConfig } from '../shown-configs.ts';
import { quoteText } from '../text.ts';
import type { ConfigRow } from './config-table.ts';
import type { ConfigDifference } from './repeats.ts';

/** Characters of a value that are shown without `--full`, about three lines of a narrow terminal. A certificate would fill the screen. */
const MAX_VALUE_CHARACTERS = 210;

/** `unknown` is for version 0, which has only a flag for defaults, and for sources that Kafka has no name for. */
export type Origin = 'dynamic' | 'static' | 'default' | 'unknown';

export function originOf({ source, isDefault }: ShownConfig): Origin {
  if (isDefault) return 'default';
  if (source === 'STATIC_BROKER_CONFIG') return 'static';
  return source?.startsWith('DYNAMIC_') ? 'dynamic' : 'unknown';
}

export function configRow(config: ShownConfig, full: boolean): ConfigRow {
  const origin = originOf(config);
  const isOverride = origin === 'dynamic' || origin === 'static';
  return { key: config.key, value: valueText(config, full), source: originText(config), change: '', isOverride };
}

/**
 * The row of a config that differs from an earlier response. It is labelled a change only if both responses came from the same server,
 * because brokers may disagree.
 */
export function differenceRow({ key, before, after, since }: ConfigDifference, server: string, full: boolean): ConfigRow {
  const rowOf = (config: ShownConfig | null) =>
    config === null ? { key, value: '(not listed)', source: '', change: '', isOverride: false } : configRow(config, full);
  const [old, row] = [rowOf(before), rowOf(after)];
  if (since.server !== server) {
    const oldText = [old.value, old.source !== row.source && old.source].filter(Boolean).join(', ');
    return { ...row, change: `differs from #${since.number}, where ${since.server} said ${oldText}` };
  }
  const oldSource = old.source === row.source || old.source === '' || row.source === '' ? '' : `; was ${old.source}`;
  const value = old.value === row.value ? row.value : `${old.value} → ${row.value}`;
  return { ...row, value, change: `(changed since #${since.number}${oldSource})` };
}

function originText(config: ShownConfig): string {
  const origin = originOf(config);
  if (origin === 'default' || origin === 'static') return origin;
  return config.source === null ? '' : sourceText(config.source);
}

/** A broker sends null in place of every sensitive value (`ConfigHelper.createBrokerConfigEntry`). */
function valueText({ key, value, isSensitive }: ShownConfig, full: boolean): string {
  if (value === null) return isSensitive ? '(sensitive)' : '(no value)';
  if (!full && value.length > MAX_VALUE_CHARACTERS) {
    return `${value.slice(0, MAX_VALUE_CHARACTERS)}… ${nonBreaking(`(${countText(value.length)} characters; --full shows all)`)}`;
  }
  // Without quotes, white space at either end could not be seen.
  if (/^$|^\s|\s$/.test(value)) return quoteText(value);
  const meaning = meaningOf(key, value);
  return meaning === '' ? value : `${value} (${meaning})`;
}
