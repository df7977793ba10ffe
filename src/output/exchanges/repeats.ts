import { sha256 } from '../../base/platform/digest.ts';
import { utf8Text } from '../../base/wire/text.ts';
import { MAX_REPEAT_BYTES } from '../../limits.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { configEntries } from '../../protocol/decode/configs.ts';
import { type Decoded, Word } from '../../protocol/decode/decoded.ts';
import { firstError } from '../../protocol/decode/first-error.ts';
import { resourceEntries } from '../../protocol/decode/resources.ts';
import { bodyEntry, NO_ENTRY } from '../../protocol/decode/walk.ts';
import { apiNames, DESCRIBE_CONFIGS } from '../../protocol/schema/api-keys.ts';
import { askedKeys, type ShownConfig, shownResources } from '../shown-configs.ts';
import { hasManyConfigs } from '../tree/folded-configs.ts';

/** Estimated memory of one entry, or of a config in both resource maps, not counting its strings. */
const ENTRY_BYTES = 300;
/** Read-only APIs, whose repeats can be folded. A repeated write is always shown, because it may undo another write in between. */
const READ_ONLY_APIS = /^(Describe|List|Fetch|Metadata|ApiVersions|FindCoordinator|OffsetFetch)|(Describe|Heartbeat)$/;

/**
 * A config that differs from the same server's last response about the resource, or else from another server's. `before` or `after` is null
 * if that response didn't list the key.
 */
export interface ConfigDifference {
  readonly resource: string;
  readonly key: string;
  readonly before: ShownConfig | null;
  readonly after: ShownConfig | null;
  readonly since: ResponseRef;
}

interface ResponseRef {
  readonly number: number;
  readonly server: string;
}

/** How an exchange compares with earlier ones. `firstNumber` is the number of the first exchange that it resembles. */
export type Comparison = { readonly differences: readonly ConfigDifference[] } & (
  | { readonly kind: 'new' }
  /** The same request and the same response as before. */
  | { readonly kind: 'repeat'; readonly firstNumber: number; readonly hasError: boolean }
  /** A request seen before. `differences` fully describes what is new in the response. */
  | { readonly kind: 'changed' }
  /** A request seen before, with a response that is new to this client, as when an error starts or stops. */
  | { readonly kind: 'same-request'; readonly firstNumber: number }
  /**
   * An earlier response had the same long list of keys, as all topics of a cluster do. The config table shows what is specific to this one.
   */
  | { readonly kind: 'same-keys'; readonly firstNumber: number }
);

interface KnownConfig {
  readonly config: ShownConfig | null;
  readonly seen: ResponseRef;
}

interface KnownResource {
  readonly configs: Map<string, KnownConfig>;
  /** The last response to a request for all keys. */
  allSeen: ResponseRef | null;
}

/**
 * Remembers the exchanges printed so far, so that a terminal shows only what is new. Once the memory limit is reached, further exchanges
 * count as new.
 */
export class Repeats {
  /** The number of the first exchange with each of these: a request; a request with its response; a key list; a disagreement of servers. */
  readonly #first = new Map<string, number>();
  /** The digest of the last response, by client id, server and request. */
  readonly #lastResponses = new Map<string, string>();
  /** The last description of each resource: from any server, and from each server. */
  readonly #latest = new Map<string, KnownResource>();
  readonly #byServer = new Map<string, KnownResource>();
  readonly #showSecrets: boolean;
  #bytesLeft: number;

  constructor(showSecrets: boolean, maxBytes = MAX_REPEAT_BYTES) {
    this.#showSecrets = showSecrets;
    this.#bytesLeft = maxBytes;
  }

  add(decoded: DecodedExchange): Comparison {
    const { exchange, request, response, number, status } = decoded;
    const { apiKey, apiVersion, clientId, connection } = exchange;
    const differences: ConfigDifference[] = [];
    const requestKey = request && `${apiKey} ${apiVersion} ${bodyDigest(request)}`;
    if (status !== 'complete' || requestKey === null || response === null) return { kind: 'new', differences };

    const responseKey = bodyDigest(response);
    const sameRequest = this.#getOrRecordFirst(requestKey, number);
    const sameAs = this.#getOrRecordFirst(requestKey + responseKey, number);
    const lastResponse = this.#swapLastResponse(`${requestKey} ${connection.server} ${clientId && utf8Text(clientId)}`, responseKey);
    const isAllCompared = apiKey === DESCRIBE_CONFIGS && this.#compare(decoded, differences);
    const areDifferencesKnown = this.#areKnownDisagreements(differences, decoded);
    if (sameAs !== null) {
      const hasError = firstError(response) !== NO_ENTRY;
      const isRepeat = lastResponse === null ? !hasError && differences.length === 0 : lastResponse === responseKey && areDifferencesKnown;
      if (isRepeat && READ_ONLY_APIS.test(apiNames.get(apiKey) ?? ''))
        return { kind: 'repeat', firstNumber: sameAs, hasError, differences };
    }
    if (sameRequest !== null && isAllCompared && differences.length > 0) return { kind: 'changed', differences };
    // For DescribeConfigs the config table shows the new values. For other APIs only the tree does, so a new response needs its tree.
    if (sameRequest !== null && (apiKey === DESCRIBE_CONFIGS || sameAs !== null))
      return { kind: 'same-request', firstNumber: sameRequest, differences };
    const sameKeysAs = hasManyConfigs(response, decoded.leftOut?.response)
      ? this.#getOrRecordFirst(`keys ${apiVersion} ${keysDigest(response)}`, number)
      : null;
    return sameKeysAs === null ? { kind: 'new', differences } : { kind: 'same-keys', firstNumber: sameKeysAs, differences };
  }

  #getOrRecordFirst(key: string, number: number): number | null {
    const first = this.#first.get(key) ?? null;
    if (first === null && this.#reserve(key)) this.#first.set(key, number);
    return first;
  }

  #swapLastResponse(key: string, digest: string): string | null {
    const last = this.#lastResponses.get(key) ?? null;
    if (last !== null || this.#reserve(key + digest)) this.#lastResponses.set(key, digest);
    return last;
  }

  /**
   * Whether all differences are disagreements between servers that were shown before. If a client polls two disagreeing brokers
   * alternately, every response differs from the previous one, which is worth showing only once. True if there are no differences.
   */
  #areKnownDisagreements(differences: readonly ConfigDifference[], { exchange, number }: DecodedExchange): boolean {
    const { server } = exchange.connection;
    const isKnown = ({ resource, before, after, since }: ConfigDifference) =>
      since.server !== server &&
      this.#getOrRecordFirst([resource, since.server, before?.text, server, after?.text].join('\n'), number) !== null;
    // Not `every`: isKnown must record all differences, including those after the first new one.
    return !differences.map(isKnown).includes(false);
  }

  /** Adds to `differences`, and returns whether every config had an earlier response to be compared with. */
  #compare(decoded: DecodedExchange, differences: ConfigDifference[]): boolean {
    const seen = { number: decoded.number, server: decoded.exchange.connection.server };
    const asked = askedKeys(decoded);
    let isAllCompared = true;
    for (const { name: resource, error, configs } of shownResources(decoded, this.#showSecrets)) {
      if (error !== null) continue;
      const ownKey = `${seen.server} ${resource}`;
      const [own, latest] = [this.#byServer.get(ownKey), this.#latest.get(resource)];
      const asksForAllKeys = asked.get(resource) === null;
      const listed = new Map<string, ShownConfig | null>();
      if (asksForAllKeys) for (const key of latest?.configs.keys() ?? []) listed.set(key, null);
      for (const config of configs) listed.set(config.key, config);
      let fits = own !== undefined || this.#reserve(ownKey);
      for (const [key, after] of listed) {
        const last = lastOf(latest, key);
        const other = [lastOf(own, key), last].find((known) => known !== null && differ(known.config, after));
        if (other) differences.push({ resource, key, before: other.config, after, since: other.seen });
        if (last === null) isAllCompared = false;
        if (after?.text !== own?.configs.get(key)?.config?.text) fits &&= this.#reserve(after?.text ?? key);
      }
      if (fits) {
        this.#byServer.set(ownKey, updated(own, listed, seen, asksForAllKeys));
        this.#latest.set(resource, updated(latest, listed, seen, asksForAllKeys));
      } else {
        this.#byServer.delete(ownKey);
        this.#latest.delete(resource);
      }
    }
    return isAllCompared;
  }

  #reserve(text: string): boolean {
    this.#bytesLeft -= ENTRY_BYTES + 2 * text.length;
    return this.#bytesLeft >= 0;
  }
}

/** The key's state in the last response that listed it or that covered all keys. Null if there was no such response. */
function lastOf(known: KnownResource | undefined, key: string): KnownConfig | null {
  return known?.configs.get(key) ?? (known?.allSeen ? { config: null, seen: known.allSeen } : null);
}

function updated(
  known: KnownResource = { configs: new Map(), allSeen: null },
  listed: ReadonlyMap<string, ShownConfig | null>,
  seen: ResponseRef,
  isWhole: boolean,
): KnownResource {
  for (const [key, config] of listed) known.configs.set(key, { config, seen });
  if (isWhole) known.allSeen = seen;
  return known;
}

/** Sources are compared only if both are known: DescribeConfigs v0 has none. */
function differ(before: ShownConfig | null, after: ShownConfig | null): boolean {
  if (before === null || after === null) return before !== after;
  return before.value !== after.value || (before.source !== null && after.source !== null && before.source !== after.source);
}

function bodyDigest(decoded: Decoded): string {
  const { bytes, origin, length, tape } = decoded;
  return sha256(bytes.subarray(origin + (tape[bodyEntry(decoded) + Word.start] ?? 0), origin + length));
}

/** Of the keys in a DescribeConfigs response, without their values and the names of their resources. */
function keysDigest(response: Decoded): string {
  const keys = Array.from(resourceEntries(response), ({ index }) => Array.from(configEntries(response, index), ({ key }) => key));
  return sha256(Buffer.from(JSON.stringify(keys)));
}
