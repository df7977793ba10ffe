import { fetchesMetadataLog } from '../../decode/topic-names.ts';
import { viewOf } from '../../decode/views.ts';
import type { DiagnosticSink } from '../../diagnostics.ts';
import type { TrafficObserver } from '../../dissection/contract.ts';
import type { Filter } from '../../filters/filter.ts';
import type { DecodedExchange } from '../../kafka/decoded-exchange.ts';
import type { Call, KafkaConnection } from '../../kafka/exchange.ts';
import type { SummaryRecord } from '../../printed/records.ts';
import { parseIsoTime } from '../../printed/time.ts';
import { API_VERSIONS, apiNames, SASL_AUTHENTICATE, SASL_HANDSHAKE } from '../../schema/api-keys.ts';
import { Cluster } from '../model/cluster.ts';
import { logins } from './logins.ts';
import { names } from './metadata.ts';
import { type Api, type Read, type Reader, readOf } from './reader.ts';
import { Sessions } from './session.ts';

const preLoginApis: ReadonlySet<number> = new Set([SASL_HANDSHAKE, API_VERSIONS, SASL_AUTHENTICATE]);

/** Hands the traffic of a dissection to readers, which build a {@link Cluster} from it. */
export class ClusterReader implements TrafficObserver {
  readonly apis: ReadonlySet<number>;
  readonly followsMetadataLog: boolean;
  readonly foldsConfigs = true;
  tellsTwinsApart = false;
  readonly #ofMetadataLog: readonly Read[];
  readonly #cluster = new Cluster();
  readonly #sessions = new Sessions();
  readonly #filter: Filter | null;
  /** Who is who doesn't depend on the filter. */
  readonly #unfiltered = readsByApi([logins, names]);
  readonly #filtered: ReadonlyMap<number, readonly Read[]>;

  constructor(readers: readonly Reader[], filter: Filter | null) {
    this.#filter = filter;
    this.#ofMetadataLog = readers.flatMap(({ metadataLog }) => (metadataLog as Read | undefined) ?? []);
    this.followsMetadataLog = this.#ofMetadataLog.length > 0;
    this.#filtered = readsByApi(readers);
    this.apis = new Set([...this.#unfiltered.keys(), ...this.#filtered.keys()]);
  }

  /** The model as it is now, for queries. Reading may go on afterwards. */
  snapshot(record: SummaryRecord): Cluster {
    const [start = null, end = null] = [record.firstTime, record.lastTime].map((time) => (time === null ? null : parseIsoTime(time)));
    this.#cluster.capture = { record, start, end, isFiltered: this.#filter !== null };
    return this.#cluster;
  }

  /** Reports what the model dropped at its limits. */
  report(diagnostics: DiagnosticSink): void {
    for (const [what, count] of this.#cluster.limits.dropped) {
      const message = `a limit was reached, and ${count} ${what} were dropped; narrow the question with --resource, --key or --since`;
      diagnostics.report({ code: 'answer-limited', message, count });
    }
  }

  request(): void {}

  notKafka(): void {}

  call({ connection, apiKey, response }: Call): void {
    if (response !== null && !preLoginApis.has(apiKey)) this.#sessions.of(connection).served();
  }

  gap(connection: KafkaConnection): void {
    this.#sessions.of(connection).gap();
  }

  token(connection: KafkaConnection, bytes: Uint8Array, start: number, end: number): void {
    this.#sessions.of(connection).bareToken(Buffer.from(bytes.subarray(start, end)));
  }

  exchange(decoded: DecodedExchange): void {
    const { apiKey } = decoded.exchange;
    this.#read(this.#unfiltered.get(apiKey), decoded);
    const chosen = this.#filter === null ? decoded : this.#filter.apply(decoded);
    this.#read(this.#filtered.get(apiKey), chosen);
    if (this.followsMetadataLog && decoded.request !== null && fetchesMetadataLog(decoded.request)) this.#read(this.#ofMetadataLog, chosen);
  }

  #read(reads: readonly Read[] | undefined, decoded: DecodedExchange | null): void {
    if (reads === undefined || decoded === null) return;
    const { connection, clientId, apiKey, request, response } = decoded.exchange;
    const session = this.#sessions.of(connection);
    const exchange = {
      origin: session.origin(this.#cluster.clients, clientId, apiKey, request.first, response?.last ?? request.first),
      request: viewOf<`${Api}Request`>(decoded.request),
      response: viewOf<`${Api}Response`>(decoded.response),
      decoded,
      session,
    };
    for (const read of reads) read(exchange, this.#cluster);
  }
}

function readsByApi(readers: readonly Reader[]): Map<number, Read[]> {
  const readsOf = (apiKey: number) =>
    readers.flatMap((reader) => [reader.every, readOf(reader, apiKey)].filter((read) => read !== undefined));
  return new Map([...apiNames.keys()].map((apiKey) => [apiKey, readsOf(apiKey)] as const).filter(([, reads]) => reads.length > 0));
}
