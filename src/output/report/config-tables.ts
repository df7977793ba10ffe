import { unwrapped } from '../../base/text/no-break.ts';
import type { ShownConfig } from '../../configs/recent/shown-config.ts';
import type { Decoded } from '../../protocol/decode/decoded.ts';
import { configRow } from '../exchanges/config-rows.ts';
import type { ConfigRow } from '../exchanges/config-table.ts';
import { safeText } from '../safe-text.ts';
import { type ShownResource, shownResources } from '../shown-configs.ts';
import { indexedConfig } from './config-index.ts';
import type { IndexedConfig } from './report.ts';

/** One resource of a DescribeConfigs response. Its strings have no control characters. */
export interface ConfigTable {
  /** `topic orders` */
  readonly resource: string;
  /** The error's name and the broker's message; null if there is no error. */
  readonly error: string | null;
  /** Sorted by key. */
  readonly rows: readonly ConfigTableRow[];
}

interface ConfigTableRow extends Omit<ConfigRow, 'change' | 'note'> {
  /** For the search: the key and the value as the message has them. */
  readonly indexed: IndexedConfig;
}

/** The configs of a DescribeConfigs response as far as it was decoded, worded as in the terminal's table. */
export function configTables(response: Decoded, brokerDefaults: readonly number[] = []): ConfigTable[] {
  return Array.from(shownResources({ response, leftOut: null, brokerDefaults: new Set(brokerDefaults) }, false), (resource) => ({
    resource: safeText(resource.title),
    error: resource.error && safeText(resource.errorMessage ? `${resource.error}: ${resource.errorMessage}` : resource.error),
    rows: resource.configs.map((config) => rowOf(config, resource)).sort((one, other) => (one.key < other.key ? -1 : 1)),
  }));
}

function rowOf(config: ShownConfig, resource: ShownResource): ConfigTableRow {
  const { key, value, source, note, isOverride } = configRow(config, resource, true);
  return {
    key: safeText(key),
    value: unwrapped(safeText(value)),
    source: note ? `${source} (${unwrapped(safeText(note))})` : source,
    isOverride,
    indexed: indexedConfig(config.key, config.isSensitive ? null : config.value),
  };
}
