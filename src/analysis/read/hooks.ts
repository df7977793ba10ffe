import { apiNames } from '../../protocol/schema/api-keys.ts';
import type { CountingStores } from '../model/counts.ts';
import type { Model } from '../model/model.ts';
import { isMalformed, type PartitionReader, type Read, ReadExchange, type Reader, type ReadPartition } from './reader.ts';

/**
 * Calls the functions of a list of readers, which are looked up once, with the model and the counts that they write. A message that doesn't match its
 * schema is withheld from all readers except those with `readsMalformed`.
 */
export class Hooks {
  readonly byApi: ReadonlyMap<number, readonly Read[]>;
  readonly request: readonly NonNullable<Reader['request']>[];
  readonly call: readonly NonNullable<Reader['call']>[];
  /** {@link byApi} as an array, which is faster to index. */
  readonly #readsByKey: (readonly Read[] | undefined)[] = [];
  readonly #model: Model;
  readonly #counts: CountingStores;
  readonly #partitions: PartitionReader;
  readonly #metadataLog: readonly Read[];
  readonly #readsOfMalformed: ReadonlySet<Read>;

  constructor(readers: readonly Reader[], model: Model, counts: CountingStores = model) {
    this.#model = model;
    this.#counts = counts;
    this.byApi = readsByApi(readers);
    for (const [apiKey, reads] of this.byApi) this.#readsByKey[apiKey] = reads;
    this.request = readers.flatMap(({ request }) => request ?? []);
    this.call = readers.flatMap(({ call }) => call ?? []);
    this.#partitions = {
      produced: combined(readers.map(({ partitions }) => partitions?.produced)),
      requested: combined(readers.map(({ partitions }) => partitions?.requested)),
      fetched: combined(readers.map(({ partitions }) => partitions?.fetched)),
    };
    this.#metadataLog = readers.flatMap(({ metadataLog }) => (metadataLog as Read | undefined) ?? []);
    this.#readsOfMalformed = new Set([...readsByApi(readers.filter(({ readsMalformed }) => readsMalformed)).values()].flat());
  }

  exchange(exchange: ReadExchange): void {
    const wellFormed = withoutMalformed(exchange);
    if (exchange.decoded.isOfMetadataLog) for (const read of this.#metadataLog) read(wellFormed, this.#model);
    const reads = this.#readsByKey[exchange.origin.apiKey];
    if (reads === undefined) return;
    for (let i = 0; i < reads.length; i++) {
      const read = reads[i] as Read;
      read(
        wellFormed === exchange || this.#readsOfMalformed.has(read) ? exchange : wellFormed,
        this.#model,
        this.#counts,
        this.#partitions,
      );
    }
  }
}

/** One function that calls all of `reads` in order; undefined if there is none. */
function combined<Event>(reads: readonly (ReadPartition<Event> | undefined)[]): ReadPartition<Event> | undefined {
  const all = reads.filter((read) => read !== undefined);
  if (all.length < 2) return all[0];
  return (event, exchange, model) => {
    for (let i = 0; i < all.length; i++) all[i]?.(event, exchange, model);
  };
}

const apiKeysByName = new Map([...apiNames].map(([apiKey, name]) => [name, apiKey]));

/** The functions that read each API, in the order of their readers. APIs without any are left out. */
function readsByApi(readers: readonly Reader[]): Map<number, Read[]> {
  const byApi = new Map<number, Read[]>();
  const add = (apiKey: number, read: Read) => byApi.get(apiKey)?.push(read) ?? byApi.set(apiKey, [read]);
  for (const reader of readers) {
    if (reader.every) for (const apiKey of apiNames.keys()) add(apiKey, reader.every);
    for (const [name, read] of Object.entries(reader)) {
      const apiKey = apiKeysByName.get(name);
      if (apiKey !== undefined) add(apiKey, read as Read);
    }
  }
  return byApi;
}

/**
 * Replaces the messages that don't match their schema with null. A request that only has extra bytes after its body is kept: brokers ignore
 * those bytes, and act on the same fields (`RequestContext.parseRequest`).
 */
function withoutMalformed(exchange: ReadExchange): ReadExchange {
  const { origin, decoded, connectionState } = exchange;
  const request = decoded.request?.error && isMalformed(decoded.request, decoded.exchange.request) ? null : decoded.request;
  const response = isMalformed(decoded.response, decoded.exchange.response) ? null : decoded.response;
  if (request === decoded.request && response === decoded.response) return exchange;
  return new ReadExchange(origin, { ...decoded, request, response }, connectionState);
}
