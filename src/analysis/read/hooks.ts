import { apiNames } from '../../protocol/schema/api-keys.ts';
import type { Cluster } from '../model/cluster.ts';
import { isMalformed, type Read, ReadExchange, type Reader, readOf } from './reader.ts';

/**
 * Calls the functions of a list of readers, which are looked up once, with the model that they write. A message that doesn't match its
 * schema is withheld from all readers except those with `readsMalformed`.
 */
export class Hooks {
  readonly cluster: Cluster;
  readonly byApi: ReadonlyMap<number, readonly Read[]>;
  readonly request: readonly NonNullable<Reader['request']>[];
  readonly call: readonly NonNullable<Reader['call']>[];
  readonly #metadataLog: readonly Read[];
  readonly #readsOfMalformed: ReadonlySet<Read>;

  constructor(readers: readonly Reader[], cluster: Cluster) {
    const readsOf = (apiKey: number, some = readers) =>
      some.flatMap((reader) => [reader.every, readOf(reader, apiKey)].filter((read) => read !== undefined));
    this.cluster = cluster;
    this.byApi = new Map([...apiNames.keys()].map((apiKey) => [apiKey, readsOf(apiKey)] as const).filter(([, reads]) => reads.length > 0));
    this.request = readers.flatMap(({ request }) => request ?? []);
    this.call = readers.flatMap(({ call }) => call ?? []);
    this.#metadataLog = readers.flatMap(({ metadataLog }) => (metadataLog as Read | undefined) ?? []);
    const tolerant = readers.filter(({ readsMalformed }) => readsMalformed);
    this.#readsOfMalformed = new Set([...this.byApi.keys()].flatMap((apiKey) => readsOf(apiKey, tolerant)));
  }

  exchange(exchange: ReadExchange): void {
    const wellFormed = withoutMalformed(exchange);
    if (exchange.decoded.isOfMetadataLog) for (const read of this.#metadataLog) read(wellFormed, this.cluster);
    const reads = this.byApi.get(exchange.origin.apiKey);
    if (reads === undefined) return;
    for (let i = 0; i < reads.length; i++) {
      const read = reads[i] as Read;
      read(wellFormed === exchange || this.#readsOfMalformed.has(read) ? exchange : wellFormed, this.cluster);
    }
  }
}

/**
 * Replaces the messages that don't match their schema with null. A request that only has extra bytes after its body is kept: brokers ignore
 * those bytes, and act on the same fields (`RequestContext.parseRequest`).
 */
function withoutMalformed(exchange: ReadExchange): ReadExchange {
  const { origin, decoded, session } = exchange;
  const request = decoded.request?.error && isMalformed(decoded.request, decoded.exchange.request) ? null : decoded.request;
  const response = isMalformed(decoded.response, decoded.exchange.response) ? null : decoded.response;
  if (request === decoded.request && response === decoded.response) return exchange;
  return new ReadExchange(origin, { ...decoded, request, response }, session);
}
