import { apiNames } from '../../protocol/schema/api-keys.ts';
import type { Cluster } from '../model/cluster.ts';
import { isMisfit, type Read, ReadExchange, type Reader, readOf } from './reader.ts';

/** The functions of some readers that run for each request, looked up once, and the model that they write. */
export class Hooks {
  readonly cluster: Cluster;
  readonly byApi: ReadonlyMap<number, readonly Read[]>;
  readonly request: readonly NonNullable<Reader['request']>[];
  readonly call: readonly NonNullable<Reader['call']>[];
  readonly #metadataLog: readonly Read[];
  readonly #ofMisfits: ReadonlySet<Read>;

  constructor(readers: readonly Reader[], cluster: Cluster) {
    const readsOf = (apiKey: number, some = readers) =>
      some.flatMap((reader) => [reader.every, readOf(reader, apiKey)].filter((read) => read !== undefined));
    this.cluster = cluster;
    this.byApi = new Map([...apiNames.keys()].map((apiKey) => [apiKey, readsOf(apiKey)] as const).filter(([, reads]) => reads.length > 0));
    this.request = readers.flatMap(({ request }) => request ?? []);
    this.call = readers.flatMap(({ call }) => call ?? []);
    this.#metadataLog = readers.flatMap(({ metadataLog }) => (metadataLog as Read | undefined) ?? []);
    const tolerant = readers.filter(({ readsMisfits }) => readsMisfits);
    this.#ofMisfits = new Set([...this.byApi.keys()].flatMap((apiKey) => readsOf(apiKey, tolerant)));
  }

  exchange(exchange: ReadExchange): void {
    const fitting = withoutMisfits(exchange);
    if (exchange.decoded.isOfMetadataLog) for (const read of this.#metadataLog) read(fitting, this.cluster);
    const reads = this.byApi.get(exchange.origin.apiKey);
    if (reads === undefined) return;
    for (let i = 0; i < reads.length; i++) {
      const read = reads[i] as Read;
      read(fitting === exchange || this.#ofMisfits.has(read) ? exchange : fitting, this.cluster);
    }
  }
}

/** A request with bytes after its body stays: brokers ignore them, and act on the same fields (`RequestContext.parseRequest`). */
function withoutMisfits(exchange: ReadExchange): ReadExchange {
  const { origin, decoded, session } = exchange;
  const request = decoded.request?.error && isMisfit(decoded.request, decoded.exchange.request) ? null : decoded.request;
  const response = isMisfit(decoded.response, decoded.exchange.response) ? null : decoded.response;
  if (request === decoded.request && response === decoded.response) return exchange;
  return new ReadExchange(origin, { ...decoded, request, response }, session);
}
