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

/** Memory of a config in both maps, or of another entry, beside its texts. */
const ENTRY_BYTES = 300;
/** APIs whose repeats can be folded. A repeated write is news: it may undo another one that came in between. */
const READS_ONLY = /^(Describe|List|Fetch|Metadata|ApiVersions|FindCoordinator|OffsetFetch)|(Describe|Heartbeat)$/;

/** A config that differs from the same server's last response about its resource, or else from another server's. A null side didn't list it. */
export interface ConfigDifference {
  readonly resource: string;
  readonly key: string;
  readonly before: ShownConfig | null;
  readonly after: ShownConfig | null;
  readonly since: Sighting;
}

interface Sighting {
  readonly number: number;
  readonly server: string;
}

/** How an exchange compares with those before it. `firstNumber` is that of the first such exchange. */
export type Comparison = { readonly differences: readonly ConfigDifference[] } & (
  | { readonly kind: 'new' }
  /** It says nothing new. */
  | { readonly kind: 'repeat'; readonly firstNumber: number; readonly hasError: boolean }
  /** A known request, whose response is described by the differences alone. */
  | { readonly kind: 'changed' }
  /** A known request, whose response is news for this client, as when an error begins or ends. */
  | { readonly kind: 'same-request'; readonly firstNumber: number }
  /** An earlier response had the same long list of keys, as all topics of a cluster do. The answer has what sets this one apart. */
  | { readonly kind: 'same-keys'; readonly firstNumber: number }
);

interface KnownConfig {
  readonly config: ShownConfig | null;
  readonly seen: Sighting;
}

interface KnownResource {
  readonly configs: Map<string, KnownConfig>;
  /** The last response to a request for all keys. */
  allSeen: Sighting | null;
}

/** Remembers the exchanges printed so far, so that a terminal shows only what is new. Past the memory limit, further exchanges always count as new. */
export class Repeats {
  /** The number of the first exchange with a request, a pair of bodies, a list of keys, or a disagreement between servers. */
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
      if (isRepeat && READS_ONLY.test(apiNames.get(apiKey) ?? '')) return { kind: 'repeat', firstNumber: sameAs, hasError, differences };
    }
    if (sameRequest !== null && isAllCompared && differences.length > 0) return { kind: 'changed', differences };
    // The answer to a DescribeConfigs has its values. Of other APIs only the tree shows what is new.
    if (sameRequest !== null && (apiKey === DESCRIBE_CONFIGS || sameAs !== null))
      return { kind: 'same-request', firstNumber: sameRequest, differences };
    const twin = hasManyConfigs(response, decoded.leftOut?.response)
      ? this.#getOrRecordFirst(`keys ${apiVersion} ${keysDigest(response)}`, number)
      : null;
    return twin === null ? { kind: 'new', differences } : { kind: 'same-keys', firstNumber: twin, differences };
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

  /** Two brokers that disagree and are polled in turn differ from each other every time. That is news only once. True for no differences. */
  #areKnownDisagreements(differences: readonly ConfigDifference[], { exchange, number }: DecodedExchange): boolean {
    const { server } = exchange.connection;
    const isKnown = ({ resource, before, after, since }: ConfigDifference) =>
      since.server !== server &&
      this.#getOrRecordFirst([resource, since.server, before?.text, server, after?.text].join('\n'), number) !== null;
    // All of them are noted, also after the first that is new.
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
      const isAskedWhole = asked.get(resource) === null;
      const listed = new Map<string, ShownConfig | null>();
      if (isAskedWhole) for (const key of latest?.configs.keys() ?? []) listed.set(key, null);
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
        this.#byServer.set(ownKey, updated(own, listed, seen, isAskedWhole));
        this.#latest.set(resource, updated(latest, listed, seen, isAskedWhole));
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

/** What the last response said that would have listed this key; null if there was none. */
function lastOf(known: KnownResource | undefined, key: string): KnownConfig | null {
  return known?.configs.get(key) ?? (known?.allSeen ? { config: null, seen: known.allSeen } : null);
}

function updated(
  known: KnownResource = { configs: new Map(), allSeen: null },
  listed: ReadonlyMap<string, ShownConfig | null>,
  seen: Sighting,
  isWhole: boolean,
): KnownResource {
  for (const [key, config] of listed) known.configs.set(key, { config, seen });
  if (isWhole) known.allSeen = seen;
  return known;
}

/** Version 0 has no source. */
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
