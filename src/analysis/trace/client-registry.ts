import { MAX_CLIENTS } from '../../limits.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import type { PauseDetector } from '../../request/pause-detector.ts';
import type { Client, RequestInfo } from '../../request/request-info.ts';
import { hasSeveralClusters } from '../entities/brokers/brokers.ts';
import { isLongLived } from '../model/clients/clients.ts';
import type { LifeCycle } from '../model/clients/life-cycle.ts';
import { PerCluster } from '../model/memory/per-cluster.ts';
import type { Model } from '../model/model.ts';
import type { TraceMemoryBudget } from './memory-budget.ts';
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

/** The clients that `trace` shows, and the client that owns each connection. */
export class ClientRegistry {
  /** Only the clients that the filter selects. */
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
   * Returns the sender of a request, even if the filter excludes it, and updates {@link ownerOf} for the connection. `previousOwner` is
   * the result for the connection's previous request; null at the first request.
   */
  updateOwner(connection: KafkaConnection, request: RequestInfo, previousOwner: TracedClient | null): TracedClient {
    if (previousOwner === null) {
      this.#memory.spend(STREAM_BYTES, request.sentAt);
      return this.#setOwner(connection, request.client, request);
    }

    // A request that was truncated before its client id has no id.
    const sender = request.client.id === null ? previousOwner.client : request.client;
    if (sender !== previousOwner.client) return this.#setOwner(connection, sender, request);
    if (!hasSeveralClusters(this.#model)) return previousOwner;

    const isInClusterOfServer = this.#byClient.get(request.server, sender) === previousOwner;
    if (isInClusterOfServer) return previousOwner;

    // A selected client needs a separate `TracedClient` for this server's cluster.
    const isSelected = this.#filter.selectsClient(connection, sender.id);
    return isSelected ? this.#setOwner(connection, sender, request) : previousOwner;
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
