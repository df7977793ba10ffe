import { getOrCreate } from '../../base/collections.ts';
import { crc32c } from '../../base/wire/crc32c.ts';
import type { ShownEdit } from '../../configs/recent/shown-config.ts';
import { REQUEST_TIMED_OUT } from '../../configs/writes.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { configEntries } from '../../protocol/decode/configs.ts';
import { redactedText, textAt } from '../../protocol/decode/content.ts';
import type { Decoded } from '../../protocol/decode/decoded.ts';
import { type Resource, resourceEntries } from '../../protocol/decode/resources.ts';
import { isSecretConfig } from '../../protocol/decode/secret-keys.ts';
import { auxAt, bodyEntry, memberEntry, NO_ENTRY } from '../../protocol/decode/walk.ts';
import { CREATE_TOPICS } from '../../protocol/schema/api-keys.ts';
import { codeName, configOperations } from '../../protocol/schema/enums.ts';
import { errorNames } from '../../protocol/schema/error-codes.ts';
import { titleOf } from '../shown-configs.ts';

/** The part of a request that writes the configs of one resource. */
export interface ResourceWrite extends Resource {
  readonly title: string;
  /** Those that match the filter. */
  readonly edits: readonly ShownEdit[];
  /** Null if the write was accepted. */
  readonly error: WriteError | null;
}

export interface WriteError {
  /** After a timeout, the controller may still apply the write. A validation writes nothing in any case. */
  readonly kind: 'refused' | 'timeout' | 'validation';
  readonly name: string;
  readonly message: string | null;
}

/**
 * The writes of a request that have a result in the response, and that match the filter. Successful validations and new topics without
 * configs are left out. `hasUnknown` says that the values or the result of another write were not captured.
 */
export function answeredWrites(decoded: DecodedExchange, showSecrets: boolean): { writes: ResourceWrite[]; hasUnknown: boolean } {
  const { request, response } = decoded;
  // `validateOnly` is the last field, so a request that is cut short may be only a validation.
  if (request === null || request.error !== null) return { writes: [], hasUnknown: true };
  const isValidation = Boolean(numberIn(request, bodyEntry(request), 'validateOnly'));
  const results = response && resultsByTitle(response, isValidation);
  const writes: ResourceWrite[] = [];
  let hasUnknown = false;
  for (const write of requestedWrites(request, decoded, showSecrets)) {
    const error = results?.get(write.title);
    if (error === undefined) hasUnknown = !isValidation;
    else if (error !== null || !isValidation) writes.push({ ...write, error });
  }
  return { writes, hasUnknown };
}

/** One write for each resource, even if the request names it more than once. */
function requestedWrites(request: Decoded, decoded: DecodedExchange, showSecrets: boolean): Iterable<Omit<ResourceWrite, 'error'>> {
  const { exchange, leftOut, otherResources } = decoded;
  const needsConfigs = exchange.apiKey === CREATE_TOPICS || leftOut !== null;
  const writes = new Map<string, Resource & { title: string; edits: ShownEdit[] }>();
  for (const { index, type, name } of resourceEntries(request)) {
    const configs = [...configEntries(request, index)].filter((config) => !leftOut?.request?.has(config.index));
    if (otherResources?.request?.has(index) || (configs.length === 0 && needsConfigs)) continue;
    const title = titleOf({ type, name });
    const { edits } = getOrCreate(writes, title, () => ({ type, name, title, edits: [] }));
    for (const config of configs) edits.push(editAt(request, config.index, config.key, isSecretConfig(type, config.key) && !showSecrets));
  }
  return writes.values();
}

/** The first error among the results for each resource, or null if it has none. */
function resultsByTitle(response: Decoded, isValidation: boolean): Map<string, WriteError | null> {
  const results = new Map<string, WriteError | null>();
  for (const result of resourceEntries(response)) {
    const title = titleOf(result);
    const code = numberIn(response, result.index, 'errorCode');
    if (code === null || results.get(title)) continue;
    const message = textAt(response, memberEntry(response, result.index, 'errorMessage')) || null;
    results.set(title, code === 0 ? null : { kind: errorKind(code, isValidation), name: codeName(errorNames, code), message });
  }
  return results;
}

function errorKind(code: number, isValidation: boolean): WriteError['kind'] {
  if (isValidation) return 'validation';
  return code === REQUEST_TIMED_OUT ? 'timeout' : 'refused';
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
