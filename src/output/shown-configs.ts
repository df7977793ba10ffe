import { visibleText } from '../base/text/config-values.ts';
import { crc32c } from '../base/wire/crc32c.ts';
import { resourceText, resourceTypeName } from '../contract/resource-text.ts';
import type { DecodedExchange } from '../pipeline/kafka/decoded-exchange.ts';
import { asksForAll, configAt, keysAsked, synonymsAt } from '../protocol/decode/configs.ts';
import { redactedText, textAt } from '../protocol/decode/content.ts';
import { type Decoded, Word } from '../protocol/decode/decoded.ts';
import { type Resource, resourceEntries } from '../protocol/decode/resources.ts';
import { auxAt, childEntries, memberEntry, NO_ENTRY } from '../protocol/decode/walk.ts';
import { type ConfigOrigin, originOf, type ReportedConfig } from '../protocol/schema/config-verdicts.ts';
import { codeName, configSources } from '../protocol/schema/enums.ts';
import { errorNames } from '../protocol/schema/error-codes.ts';

/** A resource of a DescribeConfigs response. Its strings come from the wire, so the caller must escape them before printing. */
export interface ShownResource extends Resource {
  /** `topic orders` */
  readonly title: string;
  /** The error name; null if the broker returned no error for this resource. */
  readonly error: string | null;
  readonly errorMessage: string | null;
  /** How many configs the response has for it; null if decoding stopped before that number. */
  readonly configCount: number | null;
  /** The bytes of the result in the response; null if the response is cut short or malformed. */
  readonly bytes: Uint8Array | null;
  /** The configs that were decoded, also those that don't match the filter. They are read at the first access. */
  readonly configs: readonly ShownConfig[];
}

/** The value of a config, or of one of its synonyms. A secret is replaced by its length. */
export interface ShownValue extends ReportedConfig {
  readonly origin: ConfigOrigin;
  readonly isSensitive: boolean;
  /** Present for a secret that was replaced, so that a change to another one of the same length is noticed. */
  readonly checksum?: number;
}

export interface ShownConfig extends ShownValue {
  /** In order of precedence; empty unless the request asked for them. */
  readonly synonyms: readonly ShownValue[];
  /** Whether it matches the filter. */
  readonly isChosen: boolean;
}

type Described = Pick<DecodedExchange, 'response' | 'leftOut' | 'otherResources' | 'brokerDefaults'>;

/** The resources of a DescribeConfigs response that match the filter. Iterate only while the exchange's buffers are valid. */
export function* shownResources(decoded: Described, showSecrets: boolean): Generator<ShownResource> {
  const { response, otherResources } = decoded;
  if (response === null) return;
  for (const { index, type, name } of resourceEntries(response)) {
    if (otherResources?.response?.has(index)) continue;
    const errorCode = auxAt(response, memberEntry(response, index, 'errorCode'));
    const list = memberEntry(response, index, 'configs');
    const [start = 0, end = 0] = [Word.start, Word.end].map((word) => response.origin + (response.tape[index + word] ?? 0));
    let configs: ShownConfig[] | null = null;
    yield {
      type,
      name,
      title: titleOf({ type, name }),
      error: errorCode === 0 ? null : codeName(errorNames, errorCode),
      errorMessage: textAt(response, memberEntry(response, index, 'errorMessage')),
      configCount: list === NO_ENTRY ? null : Math.max(0, auxAt(response, list)),
      bytes: response.error === null ? response.bytes.subarray(start, end) : null,
      get configs() {
        configs ??= configsOf(decoded, response, type, list, showSecrets);
        return configs;
      },
    };
  }
}

function configsOf(
  { leftOut, brokerDefaults }: Described,
  response: Decoded,
  type: number,
  list: number,
  showSecrets: boolean,
): ShownConfig[] {
  const configs: ShownConfig[] = [];
  for (const index of childEntries(response, list)) {
    const config = configAt(response, index);
    if (config === null) break;
    const { isSensitive } = config;
    const shown = (reported: ReportedConfig, origin = originOf(type, reported)): ShownValue => {
      const { key, value, source } = reported;
      if (value === null || !isSensitive || showSecrets) return { key, value, source, origin, isSensitive };
      const bytes = Buffer.from(value);
      return { key, value: redactedText(bytes.length), source, origin, isSensitive, checksum: crc32c(bytes, 0, bytes.length) };
    };
    const synonyms = synonymsAt(response, index).map((synonym) => shown(synonym));
    const own = shown(config, brokerDefaults?.has(index) ? 'broker-default' : undefined);
    configs.push(Object.assign(own, { synonyms, isChosen: !leftOut?.response?.has(index) }));
  }
  return configs;
}

/** Whether all configs of the resource were decoded. */
export function isWhole(resource: ShownResource): boolean {
  return resource.bytes !== null || resource.configs.length === resource.configCount;
}

/** The name of a value's source; null in version 0. */
export function sourceNameOf({ source }: ShownValue): string | null {
  return source === null ? null : codeName(configSources, source);
}

/** The keys that a DescribeConfigs request names, by the title of each resource that matches the filter; null where it asks for all. */
export function askedKeys({ request, otherResources }: DecodedExchange): Map<string, readonly string[] | null> {
  const asked = new Map<string, readonly string[] | null>();
  if (request === null) return asked;
  for (const resource of resourceEntries(request)) {
    if (otherResources?.request?.has(resource.index)) continue;
    const title = titleOf(resource);
    // A resource that is named twice has two results, and we can't tell which keys each should have.
    asked.set(title, asked.has(title) ? [] : asksForAll(request, resource.index) ? null : (keysAsked(request, resource.index) ?? []));
  }
  return asked;
}

/** The titles of the resources that match the filter and were asked for, but have no result in what was decoded of the response. */
export function resourcesWithoutResult(decoded: DecodedExchange): string[] {
  if (decoded.response === null) return [];
  const answered = new Set(Array.from(resourceEntries(decoded.response), titleOf));
  return [...askedKeys(decoded).keys()].filter((title) => !answered.has(title));
}

function titleOf({ type, name }: Resource): string {
  // An empty name stays empty, since it stands for all brokers.
  return resourceText(resourceTypeName(type), name && visibleText(name));
}
