import { MAX_CLIENTS } from '../../limits.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import type { Client, RequestInfo } from '../../request/request-info.ts';
import { hasSeveralClusters } from '../entities/brokers.ts';
import { isLongLived } from '../model/clients.ts';
import type { LifeCycle } from '../model/life-cycle.ts';
import type { Model } from '../model/model.ts';
import { PerCluster } from '../model/per-cluster.ts';
import type { TraceMemoryBudget } from './memory-budget.ts';
import type { PauseDetector } from './pause-detector.ts';
import { StepMerger } from './step-merger.ts';
import type { TraceFilter } from './trace-filter.ts';

/** The steps of one client in one cluster. A client such as MirrorMaker uses the same topic and group names in two clusters. */
export interface TracedClient {
  readonly client: Client;
  /** Unique among all traced clients, for keys of maps. */
  readonly key: string;
  /** The model's record of the client's reconnects and restarts. Null if the filter excludes the client's id, or the model was full. */
  lifeCycle: LifeCycle | null;
  readonly merger: StepMerger;
  /** By API key. */
  readonly pauseDetectors: Map<number, PauseDetector>;
  lastTransferAt: PacketPosition | null;
}

type StreamOwner = TracedClient | 'filtered-out';

/** Estimates of memory use. That of a client includes its profile in the model. */
const CLIENT_BYTES = 2000;
const STREAM_BYTES = 16;
const CHARACTER_BYTES = 2;

/** The clients that `trace` shows, and the client that owns each connection. Clients that the filter excludes are not registered. */
export class ClientRegistry {
  readonly clients: TracedClient[] = [];
  readonly #ownersByStream: StreamOwner[] = [];
  readonly #byClient: PerCluster<Client, TracedClient>;
  readonly #model: Model;
  readonly #filter: TraceFilter;
  readonly #memory: TraceMemoryBudget;

  constructor(model: Model, filter: TraceFilter, memory: TraceMemoryBudget) {
    this.#model = model;
    this.#filter = filter;
    this.#memory = memory;
    this.#byClient = new PerCluster(model.brokers, model.limits, 'clients', MAX_CLIENTS);
    this.#byClient.keepWhile((_, client) => isLongLived(client));
  }

  /** Undefined if the TCP stream had no request. */
  ownerOf(stream: number): StreamOwner | undefined {
    return this.#ownersByStream[stream];
  }

  /**
   * Makes the sender of a request the owner of its connection, and returns it. A sender that the filter excludes is returned too, although
   * `ownerOf` says `filtered-out`. `previousOwner` is what the last call returned for this connection; null at its first request.
   */
  updateOwner(connection: KafkaConnection, request: RequestInfo, previousOwner: TracedClient | null): TracedClient {
    if (previousOwner === null) {
      this.#memory.spend(STREAM_BYTES, request.sentAt);
      return this.#setOwner(connection, request.client, request);
    }

    // A request that was truncated before its client id has no id.
    const sender = request.client.id === null ? previousOwner.client : request.client;
    const isSameOwner = sender === previousOwner.client && !this.#needsOtherCluster(previousOwner, connection, request);
    return isSameOwner ? previousOwner : this.#setOwner(connection, sender, request);
  }

  /** Whether the server has turned out to be in another cluster than `owner`. That matters only if the client is shown. */
  #needsOtherCluster(owner: TracedClient, connection: KafkaConnection, { server }: RequestInfo): boolean {
    if (!hasSeveralClusters(this.#model)) return false;

    // A client has one `TracedClient` for each cluster, and `get` looks in the cluster of `server`.
    const isInClusterOfServer = this.#byClient.get(server, owner.client) === owner;
    return !isInClusterOfServer && this.#filter.selectsClient(connection, owner.client.id);
  }

  #setOwner(connection: KafkaConnection, client: Client, request: RequestInfo): TracedClient {
    const registered = this.#byClient.get(request.server, client);
    const owner = registered ?? this.#newClient(client);
    owner.lifeCycle ??= this.#model.profiles.of(client)?.lifeCycle ?? null;

    const isSelected = this.#filter.selectsClient(connection, client.id);
    if (isSelected && registered === undefined) this.#register(owner, request);
    this.#ownersByStream[connection.stream] = isSelected ? owner : 'filtered-out';
    return owner;
  }

  #register(traced: TracedClient, { server, sentAt }: RequestInfo): void {
    this.#byClient.set(server, traced.client, traced);
    this.clients.push(traced);
    this.#memory.spend(CLIENT_BYTES + CHARACTER_BYTES * (traced.client.id?.length ?? 0), sentAt);
  }

  #newClient(client: Client): TracedClient {
    const earlierClusterCount = this.#byClient.allOf(client).length;
    return {
      client,
      key: `${client.serial} ${earlierClusterCount}`,
      lifeCycle: null,
      merger: new StepMerger(),
      pauseDetectors: new Map(),
      lastTransferAt: null,
    };
  }
}
