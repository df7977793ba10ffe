import { crc32c } from '../../base/wire/crc32c.ts';
import type { ShownEdit } from '../../configs/recent/shown-config.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { configEntries } from '../../protocol/decode/configs.ts';
import { redactedText, textAt } from '../../protocol/decode/content.ts';
import type { Decoded } from '../../protocol/decode/decoded.ts';
import { type Resource, resourceEntries } from '../../protocol/decode/resources.ts';
import { isSecretConfig } from '../../protocol/decode/secret-keys.ts';
import { auxAt, bodyEntry, memberEntry, NO_ENTRY } from '../../protocol/decode/walk.ts';
import { CREATE_TOPICS } from '../../protocol/schema/api-keys.ts';
import { codeName, configOperations } from '../../protocol/schema/enums.ts';
import { titleOf } from '../shown-configs.ts';

/** The part of a request that writes the configs of one resource. */
export interface AcceptedWrite extends Resource {
  readonly title: string;
  /** Those that match the filter. */
  readonly edits: readonly ShownEdit[];
}

/**
 * The writes of a request that the response confirms, and that match the filter. Validations and new topics without configs are not
 * writes. `hasUnconfirmed` says that another write was refused, or that its values or its result were not captured.
 */
export function acceptedWrites(decoded: DecodedExchange, showSecrets: boolean): { writes: AcceptedWrite[]; hasUnconfirmed: boolean } {
  const { exchange, request, response, leftOut, otherResources } = decoded;
  const isCreation = exchange.apiKey === CREATE_TOPICS;
  // `validateOnly` is the last field, so a request that is cut short may be only a validation.
  if (request === null || request.error !== null) return { writes: [], hasUnconfirmed: true };
  if (numberIn(request, bodyEntry(request), 'validateOnly')) return { writes: [], hasUnconfirmed: false };
  const confirmed = response === null ? new Set() : confirmedTitles(response);
  const writes: AcceptedWrite[] = [];
  let hasUnconfirmed = false;
  for (const { index, type, name } of resourceEntries(request)) {
    const configs = [...configEntries(request, index)].filter((config) => !leftOut?.request?.has(config.index));
    if (otherResources?.request?.has(index) || (configs.length === 0 && (isCreation || leftOut !== null))) continue;
    const title = titleOf({ type, name });
    const edits = configs.map((config) => editAt(request, config.index, config.key, isSecretConfig(type, config.key) && !showSecrets));
    if (confirmed.has(title)) writes.push({ type, name, title, edits });
    else hasUnconfirmed = true;
  }
  return { writes, hasUnconfirmed };
}

/** The resources that have a result, and no error in any of their results. A request may name a resource more than once. */
function confirmedTitles(response: Decoded): Set<string> {
  const results = [...resourceEntries(response)];
  const titles = new Set(results.map(titleOf));
  for (const result of results) if (numberIn(response, result.index, 'errorCode') !== 0) titles.delete(titleOf(result));
  return titles;
}

function editAt(request: Decoded, config: number, key: string, isHidden: boolean): ShownEdit {
  const operation = codeName(configOperations, numberIn(request, config, 'configOperation') ?? 0).toLowerCase();
  const value = operation === 'delete' ? null : textAt(request, memberEntry(request, config, 'value'));
  const edit = { operation, key, value, source: null, origin: 'dynamic', isSensitive: false } as const;
  if (!isHidden || value === null) return edit;
  const bytes = Buffer.from(value);
  return { ...edit, value: redactedText(bytes.length), checksum: crc32c(bytes, 0, bytes.length) };
}

/** Null if the field was not decoded, or this version lacks it. */
function numberIn(message: Decoded, struct: number, field: string): number | null {
  const entry = memberEntry(message, struct, field);
  return entry === NO_ENTRY ? null : auxAt(message, entry);
}
