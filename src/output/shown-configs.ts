import { resourceText, resourceTypeName } from '../contract/resource-text.ts';
import type { DecodedExchange } from '../pipeline/kafka/decoded-exchange.ts';
import { asksForAll, describedConfigs, keysAsked } from '../protocol/decode/configs.ts';
import { redactedText, textAt } from '../protocol/decode/content.ts';
import { resourceEntries } from '../protocol/decode/resources.ts';
import { auxAt, bodyEntry, childEntries, memberEntry, NO_ENTRY } from '../protocol/decode/walk.ts';
import { codeName, configSources, DEFAULT_CONFIG } from '../protocol/schema/enums.ts';
import { errorNames } from '../protocol/schema/error-codes.ts';

const NONE = 0;

/** A resource of a DescribeConfigs response. Its strings come from the wire, so the caller must escape them before printing. */
export interface ShownResource {
  /** `topic orders` */
  readonly name: string;
  /** The error name; null if the broker returned no error for this resource. */
  readonly error: string | null;
  readonly errorMessage: string | null;
  /** How many configs the response has for it, also those that filters leave out or that weren't decoded. */
  readonly configCount: number;
  /** Decoded lazily, so iterate only while the exchange's buffers are valid. A config's `source` is null in version 0. */
  readonly configs: Iterable<ShownConfig>;
}

export interface ShownConfig {
  readonly key: string;
  readonly value: string | null;
  readonly text: string;
  readonly source: string | null;
  readonly isDefault: boolean;
  readonly isSensitive: boolean;
}

/** The resources of a DescribeConfigs response, without the configs that filters exclude. Secrets are replaced by their length. */
export function* shownResources(
  { response, leftOut }: Pick<DecodedExchange, 'response' | 'leftOut'>,
  showSecrets: boolean,
): Generator<ShownResource> {
  if (response === null) return;
  for (const result of childEntries(response, memberEntry(response, bodyEntry(response), 'results'))) {
    const member = (name: string) => memberEntry(response, result, name);
    const [type, error, list] = [member('resourceType'), member('errorCode'), member('configs')];
    const typeCode = type === NO_ENTRY ? 0 : auxAt(response, type);
    const errorCode = error === NO_ENTRY ? NONE : auxAt(response, error);
    yield {
      name: resourceText(resourceTypeName(typeCode), textAt(response, member('resourceName')) ?? ''),
      error: errorCode === NONE ? null : codeName(errorNames, errorCode),
      errorMessage: textAt(response, member('errorMessage')),
      configCount: list === NO_ENTRY ? 0 : Math.max(0, auxAt(response, list)),
      configs: configsOf(describedConfigs(response, result, leftOut?.response ?? null), showSecrets),
    };
  }
}

/** The keys that a DescribeConfigs request names, by {@link ShownResource.name}; null where it asks for all. */
export function askedKeys({ request }: DecodedExchange): Map<string, readonly string[] | null> {
  const asked = new Map<string, readonly string[] | null>();
  if (request === null) return asked;
  for (const { index, type, name } of resourceEntries(request)) {
    const resource = resourceText(resourceTypeName(type), name);
    // A resource that is named twice has two results, and we can't tell which keys each should have.
    asked.set(resource, asked.has(resource) ? [] : asksForAll(request, index) ? null : (keysAsked(request, index) ?? []));
  }
  return asked;
}

function* configsOf(configs: ReturnType<typeof describedConfigs>, showSecrets: boolean): Generator<ShownConfig> {
  for (const { key, value, source, isDefault = false, isSensitive } of configs) {
    const text = value !== null && isSensitive && !showSecrets ? redactedText(Buffer.byteLength(value)) : value;
    yield {
      key,
      value: text,
      text: `${key}=${text}`,
      source: source === null ? null : codeName(configSources, source),
      isDefault: isDefault || source === DEFAULT_CONFIG,
      isSensitive,
    };
  }
}
