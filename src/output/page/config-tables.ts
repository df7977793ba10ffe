import { type DescribedConfig, describedConfigs } from '../../decode/configs.ts';
import { textAt } from '../../decode/content.ts';
import type { Decoded } from '../../decode/decoded.ts';
import { auxAt, bodyEntry, childEntries, memberEntry, NO_ENTRY } from '../../decode/walk.ts';
import { resourceText, resourceTypeName } from '../../printed/resource-text.ts';
import { codeName, configSources, DEFAULT_CONFIG } from '../../schema/enums.ts';
import { errorNames } from '../../schema/error-codes.ts';
import { meaningOf, sourceText } from '../../text/config-values.ts';
import { safeText } from '../safe-text.ts';

/** One resource of a DescribeConfigs response. Its strings have no control characters. */
export interface ConfigTable {
  /** `topic orders` */
  readonly resource: string;
  /** The error's name and the broker's message; null where there is no error. */
  readonly error: string | null;
  /** Sorted by key. */
  readonly rows: readonly ConfigTableRow[];
}

export interface ConfigTableRow {
  readonly key: string;
  readonly value: string;
  readonly source: string;
  /** Somebody set it, statically or dynamically. */
  readonly isOverride: boolean;
}

/** The configs of a DescribeConfigs response, as far as it was decoded. */
export function configTables(response: Decoded): ConfigTable[] {
  return Array.from(childEntries(response, memberEntry(response, bodyEntry(response), 'results')), (result) => {
    const entry = (name: string) => memberEntry(response, result, name);
    const code = (name: string) => (entry(name) === NO_ENTRY ? 0 : auxAt(response, entry(name)));
    const error = [codeName(errorNames, code('errorCode')), textAt(response, entry('errorMessage'))].filter(Boolean).join(': ');
    return {
      resource: safeText(resourceText(resourceTypeName(code('resourceType')), textAt(response, entry('resourceName')) ?? '')),
      error: code('errorCode') === 0 ? null : safeText(error),
      rows: Array.from(describedConfigs(response, result, null), rowOf).sort((one, other) => (one.key < other.key ? -1 : 1)),
    };
  });
}

function rowOf({ key, value, source, isSensitive }: DescribedConfig): ConfigTableRow {
  const meaning = meaningOf(key, value);
  const text = value === '' ? '""' : `${value ?? '(no value)'}${meaning && ` (${meaning})`}`;
  return {
    key: safeText(key),
    value: isSensitive ? '(sensitive)' : safeText(text),
    source: sourceText(source === null ? null : codeName(configSources, source)),
    isOverride: Boolean(source) && source !== DEFAULT_CONFIG,
  };
}
