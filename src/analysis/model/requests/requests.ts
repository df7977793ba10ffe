import type { Software } from '../../../contract/profile-row.ts';
import type { UnsupportedRow } from '../../../contract/rows.ts';
import {
  MAX_LISTED_PER_CLIENT,
  MAX_MEASURED_APIS,
  MAX_PROFILES,
  MAX_STORE_TEXT,
  MAX_SUMMARY_CLIENTS,
  MAX_SUMMARY_ROWS,
} from '../../../limits.ts';
import type { Call } from '../../../pipeline/kafka/exchange.ts';
import { apiNames } from '../../../protocol/schema/api-keys.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { isLongLived, senderTextLength } from '../clients/clients.ts';
import { ConfigClient } from '../configs/config-client.ts';
import { textLength } from '../memory/bounded.ts';
import { PerClusterStore } from '../memory/per-cluster.ts';
import { SmallMap } from '../memory/small-map.ts';
import { TimeHistogram } from '../statistics/percentiles.ts';
import { countCall, RequestCounts, ResponseCounts } from './request-counts.ts';

export interface ApiTimes {
  /** From the end of a request to the end of its response. */
  readonly latency: TimeHistogram;
  /** From the end of a request to the start of its response, without the wait behind earlier requests. */
  readonly broker: TimeHistogram;
  /** Like `broker`, but also without the round trip from the capture point to the server. */
  readonly atBroker: TimeHistogram;
  /** From the start of a response to its end. */
  readonly transfer: TimeHistogram;
}

class ApiStatistics extends ResponseCounts {
  errors = 0;
  /** The part of `errors` in which every error code is a normal step of the protocol. */
  routineErrors = 0;
  readonly throttled = { responses: 0, maxMs: 0 };
  /** Null if the API isn't timed. */
  times: ApiTimes | null = null;
}

/** What one client asked of the captured servers. */
export class ClientLoad {
  readonly client: Client;
  /** By API key. Keys that Kafka doesn't define are left out, which bounds its size. */
  readonly apis = new SmallMap<number, RequestCounts>();
  newConnections = 0;

  constructor(client: Client) {
    this.client = client;
  }

  count(call: Call): void {
    let counts = this.apis.get(call.apiKey);
    if (counts === undefined) {
      if (!apiNames.has(call.apiKey)) return;
      counts = new RequestCounts();
      this.apis.set(call.apiKey, counts);
    }
    countCall(counts, call);
  }
}

const newLoad = (client: Client) => new ClientLoad(client);
const clientIdLength = ({ client }: ClientLoad) => textLength(client.id);
const hasLongLivedClient = ({ client }: ClientLoad) => isLongLived(client);

interface RequestOfVersion {
  readonly request: RequestInfo;
  readonly apiVersion: number;
}

/** What the report of a limit calls the values in the lists of a `ConfigClient`. */
const LISTED_VALUES_NAME = 'addresses, principals and software of clients';
const BYTES_PER_CHARACTER = 1;

/** Counts of requests: by API, by client, by client id for DescribeConfigs, and for API versions that brokers reject. */
export class Requests extends PerClusterStore {
  /** Whether to measure the times of each API, which only `summary` shows. */
  measuresApiTimes = true;
  readonly apis = new Map<number, ApiStatistics>();
  readonly byClient = this.map<Client, ClientLoad>('request counts of single clients', MAX_PROFILES, clientIdLength).keepWhile(
    hasLongLivedClient,
  );
  readonly #configClients = this.perCluster<string | null, readonly [id: string | null, ConfigClient]>(
    'clients of DescribeConfigs',
    MAX_SUMMARY_CLIENTS,
  );
  readonly unsupported = this.list<RequestOfVersion & Pick<UnsupportedRow, 'outcome'>>(
    'requests in unsupported versions',
    MAX_SUMMARY_ROWS,
    ({ request }) => senderTextLength(request),
  );
  /** The requests in versions that Kafka 4 no longer supports, by {@link versionKey}. */
  readonly belowKafka4 = this.map<string, RequestOfVersion & { requests: number; answered: number }>(
    'clients of old versions',
    MAX_SUMMARY_ROWS,
  );
  /** By API key: a version that Kafka 4 rejects, and that a client used because its broker offered no higher one. */
  readonly oldBrokerMaximums = new Map<number, number>();
  readonly #textBudget = this.budget(LISTED_VALUES_NAME, MAX_STORE_TEXT, BYTES_PER_CHARACTER);

  ensureApi(apiKey: number): ApiStatistics {
    let api = this.apis.get(apiKey);
    if (api === undefined) {
      api = new ApiStatistics();
      if (this.measuresApiTimes && this.apis.size < MAX_MEASURED_APIS)
        api.times = {
          latency: new TimeHistogram(),
          broker: new TimeHistogram(),
          atBroker: new TimeHistogram(),
          transfer: new TimeHistogram(),
        };
      this.apis.set(apiKey, api);
    }
    return api;
  }

  ensureClient(client: Client): ClientLoad {
    return this.byClient.ensure(client, newLoad);
  }

  /** Each client id, once for each cluster that it asked. */
  get configClients() {
    return [...this.#configClients.values()];
  }

  ensureConfigClient(id: string | null, server?: Server): ConfigClient {
    const idAndClient = this.#configClients.ensure(server, id, () => [id, new ConfigClient()]);
    return idAndClient[1];
  }

  /** Adds the server, address, principal and software to the client's lists, each only if it is new and there is room. */
  recordIdentity(client: ConfigClient, server: Server, address: string, principal: string | null, software: Software | null): void {
    const { servers, addresses, principals } = client;
    if (servers.length < MAX_LISTED_PER_CLIENT && !servers.includes(server)) client.servers = servers.concat(server);
    if (!addresses.has(address) && this.#textBudget.take(address.length)) addresses.add(address);
    if (!principals.includes(principal)) client.principals = this.#withItem(principals, principal, textLength(principal));
    if (software === null) return;

    const isListed = client.software.some(({ name, version }) => name === software.name && version === software.version);
    if (!isListed) client.software = this.#withItem(client.software, software, textLength(software.name, software.version));
  }

  /** A copy with one more item; the same list if there is no room. */
  #withItem<Item>(items: readonly Item[], item: Item, characters: number): readonly Item[] {
    if (items.length >= MAX_LISTED_PER_CLIENT) {
      this.limits.countDropped(LISTED_VALUES_NAME);
      return items;
    }
    return this.#textBudget.take(characters) ? items.concat([item]) : items;
  }
}

export function versionKey({ client, apiKey }: RequestInfo, apiVersion: number): string {
  return JSON.stringify([apiKey, apiVersion, client.id]);
}
