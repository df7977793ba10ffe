// With `--key retention.ms`, an exchange passes if it contains that config. An operator also needs the exchanges that failed to return the
// config, so these pass too: a request for the config that got no response, and a response that has an error such as
// TOPIC_AUTHORIZATION_FAILED instead of the config.

import { MAX_MEMO_BYTES } from '../limits.ts';
import type { DecodedExchange, LeftOut } from '../pipeline/kafka/decoded-exchange.ts';
import { configEntries, type DecodedConfig, defaultTest, keysAsked } from '../protocol/decode/configs.ts';
import { type Decoded, ENTRY_WORDS } from '../protocol/decode/decoded.ts';
import { hasDeferredConfigs } from '../protocol/decode/deferred-configs.ts';
import { firstError } from '../protocol/decode/first-error.ts';
import { isMalformed } from '../protocol/decode/malformed.ts';
import type { MessageContext } from '../protocol/decode/message-context.ts';
import { loggedConfigs } from '../protocol/decode/records/logged-configs.ts';
import { type ResourceEntry, resourceKey } from '../protocol/decode/resources.ts';
import { byteRangeOf, memberEntry, NO_ENTRY, nextAt, nodeAt } from '../protocol/decode/walk.ts';
import { HASH_ALL_BYTES, WireMemo } from '../protocol/decode/wire-memo.ts';
import { DESCRIBE_CONFIGS } from '../protocol/schema/api-keys.ts';
import { messagesOf, namedResources } from './named-resources.ts';

/** The methods of `Filter` that this class needs. */
interface NameTests {
  resource(type: number, name: string): boolean;
  key(key: string): boolean;
  matchingResources(message: Decoded, context: MessageContext | null): ResourceEntry[];
}

/** Applies `--key`, `--non-default` and the resource options to the configs in an exchange. */
export class ConfigChoice {
  readonly #filter: NameTests;
  readonly #isNonDefaultOnly: boolean;
  readonly #rejectedOffsetsCache = new WireMemo<readonly number[]>(MAX_MEMO_BYTES, HASH_ALL_BYTES);

  constructor(filter: NameTests, isNonDefaultOnly: boolean) {
    this.#filter = filter;
    this.#isNonDefaultOnly = isNonDefaultOnly;
  }

  /** Whether the exchange contains a matching config, requests a matching key, or has an error that may hide a matching config. */
  matches(decoded: DecodedExchange): boolean {
    if (messagesOf(decoded).some((message) => this.#holdsConfig(message, decoded.context))) return true;
    return this.#asksForKey(decoded) || this.#mayRefuseConfig(decoded);
  }

  /** The configs that don't match, and so are not printed; null if all configs match. */
  leftOut({ request, response }: DecodedExchange): LeftOut | null {
    const ofRequest = this.#rejectedEntries(request);
    const ofResponse = this.#rejectedEntries(response);
    const count = ofRequest.size + ofResponse.size;
    return count === 0 ? null : { request: nullIfEmpty(ofRequest), response: nullIfEmpty(ofResponse), count };
  }

  #holdsConfig(message: Decoded, context: MessageContext | null): boolean {
    // The configs of a huge response are not decoded yet, so any of them may match.
    if (hasDeferredConfigs(message)) return true;

    const filter = this.#filter;
    const hasMatch = (resource: ResourceEntry) => configEntries(message, resource.index).some(this.#configTest(message, resource));
    if (filter.matchingResources(message, context).some(hasMatch)) return true;
    if (context === null) return false;

    // The metadata log has only configs that were set or deleted explicitly, so `--non-default` needs no check here.
    return loggedConfigs(message, context).some(({ type, name, key }) => key !== null && filter.resource(type, name) && filter.key(key));
  }

  #configTest(message: Decoded, resource: ResourceEntry): (config: DecodedConfig) => boolean {
    const isDefault = defaultTest(message, resource);
    return (config) => this.#filter.key(config.key) && !(this.#isNonDefaultOnly && isDefault(config));
  }

  /**
   * Whether a DescribeConfigs request makes the exchange pass. A request that names a matching key always does. A request for all keys does
   * only if its response is missing, incomplete or malformed. With `--non-default` no request does: only a response shows defaults.
   */
  #asksForKey({ request, response, context }: DecodedExchange): boolean {
    if (request === null || this.#isNonDefaultOnly || request.plan.apiKey !== DESCRIBE_CONFIGS) return false;

    return this.#filter.matchingResources(request, context).some(({ index }) => {
      const keys = keysAsked(request, index) ?? [];
      // From Kafka 2.8 on, an empty list requests all keys, as a null list does (`ConfigHelper.describeConfigs`).
      return keys.length === 0 ? !isWholeAndValid(response) : keys.some((key) => this.#filter.key(key));
    });
  }

  /** Whether a DescribeConfigs response has an error in place of configs that might have matched. */
  #mayRefuseConfig({ request, response, context }: DecodedExchange): boolean {
    if (response === null || response.plan.apiKey !== DESCRIBE_CONFIGS || !response.hasErrorCode) return false;

    const isRefused = ({ index }: ResourceEntry) => firstError(response, undefined, index, nextAt(response, index)) !== NO_ENTRY;
    const refused = this.#filter.matchingResources(response, context).filter(isRefused);
    if (refused.length === 0) return false;

    const unrelated = this.#resourcesAskedForOtherKeys(request);
    return refused.some((resource) => !unrelated.has(resourceKey(resource)));
  }

  /**
   * The resources for which a DescribeConfigs request names only keys that don't match. Empty if the request is incomplete or malformed,
   * because the part that wasn't decoded may name a matching key.
   */
  #resourcesAskedForOtherKeys(request: Decoded | null): Set<string> {
    if (request === null || !isWholeAndValid(request)) return new Set();

    const unrelated = new Set<string>();
    const related = new Set<string>();
    for (const resource of namedResources(request, null)) {
      const keys = keysAsked(request, resource.index) ?? [];
      const mayMatch = keys.length === 0 || keys.some((key) => this.#filter.key(key));
      (mayMatch ? related : unrelated).add(resourceKey(resource));
    }

    // A request may name a resource twice, with different keys.
    return unrelated.difference(related);
  }

  /** The positions of the configs that don't match on the message's tape, which is the flat array of its decoded fields. */
  #rejectedEntries(message: Decoded | null): Set<number> {
    const entries = new Set<number>();
    if (message === null) return entries;

    for (const resource of namedResources(message, null)) {
      const list = memberEntry(message, resource.index, 'configs');
      const hasConfigs = list !== NO_ENTRY && nextAt(message, list) !== list + ENTRY_WORDS;
      if (hasConfigs) for (const offset of this.#rejectedOffsets(message, resource, list)) entries.add(list + offset);
    }
    return entries;
  }

  /**
   * The tape positions of one resource's rejected configs, relative to its config list. Most topics have one of a few lists, byte for byte,
   * and the same bytes give the same offsets. The offsets are therefore cached: for 5,000 topics, only a few lists are tested.
   */
  #rejectedOffsets(message: Decoded, resource: ResourceEntry, list: number): readonly number[] {
    const isResourceSelected = this.#filter.resource(resource.type, resource.name);
    const find = () => {
      const isMatch = this.#configTest(message, resource);
      const rejected = configEntries(message, resource.index).filter((config) => !isResourceSelected || !isMatch(config));
      return Array.from(rejected, ({ index }) => index - list);
    };
    if (message.error !== null) return find();

    // Besides the bytes, the result depends on the resource's type and on whether the resource is selected. The cache key has room for one
    // extra number, so both are packed into that number.
    const typeAndSelection = 2 * resource.type + Number(isResourceSelected);
    const memo = this.#rejectedOffsetsCache;
    const key = [nodeAt(message, list), typeAndSelection, message.bytes, ...byteRangeOf(message, list)] as const;
    const offsets = memo.get(...key) ?? find();
    if (memo.wasSeenBefore) memo.keep(...key, offsets, offsets.length * Float64Array.BYTES_PER_ELEMENT);
    return offsets;
  }
}

function isWholeAndValid(message: Decoded | null): boolean {
  return message !== null && message.error === null && !isMalformed(message);
}

function nullIfEmpty(entries: ReadonlySet<number>): ReadonlySet<number> | null {
  return entries.size === 0 ? null : entries;
}
