// Random reads and writes of one config at one or two simulated clusters, which have the same topic and the same node ids.

import { frame, metadata, type ScriptedExchange } from '../../helpers/lab.ts';
import { type CapturedPacket, pcapFile, tcpConversation } from '../../helpers/packets.ts';
import { EMPTY_CLUSTER, effectiveValue, type Read, type SourcedValue, type State, stateAfter, type Write } from './cluster.ts';
import { ALL_BROKERS, BROKERS, type BrokerId, RETENTION_MS } from './keys.ts';
import { Random } from './series.ts';
import { exchangeOf, timed } from './wire.ts';

export const CONFIG = { resource: 'topic:orders', key: 'retention.ms' };

export interface Cluster {
  readonly id: string;
  readonly subnet: string;
  /** Where its clients ask for Metadata: on each connection, on one to a bootstrap address, or before the capture. */
  readonly metadata: 'same connection' | 'other connection' | 'none';
  readonly advertises: 'addresses' | 'host names';
  readonly clientId: string;
  /** Whether the brokers' files have different defaults. */
  readonly hasDifferentFiles: boolean;
  /** Broker 2 applies no metadata from the first of these steps until the second. */
  readonly staleSteps: readonly [number, number] | null;
  /** Its state before the capture, and after each write. */
  readonly states: { readonly at: number; readonly state: State }[];
}

export interface Broker {
  readonly cluster: Cluster;
  readonly node: BrokerId;
  readonly address: string;
}

/** What a captured response said. */
export interface Response extends SourcedValue {
  readonly value: string;
  readonly broker: Broker;
  readonly at: number;
  readonly isStale: boolean;
  /** The broker also described its own configs, which gives away its node id but not its cluster. */
  readonly hasNodeId: boolean;
}

export interface AppliedWrite {
  readonly broker: Broker;
  readonly at: number;
  /** False if it went to a broker outside the capture. */
  readonly isSent: boolean;
  /** It was sent, and its request was not lost. */
  readonly isCaptured: boolean;
  /** The value that it set on the topic. */
  readonly override: string | null;
}

export interface Deployment {
  readonly clusters: readonly Cluster[];
  readonly responses: readonly Response[];
  readonly writes: readonly AppliedWrite[];
  /** False if all connections are older than the capture. */
  readonly hasHandshakes: boolean;
  readonly lastSecond: number;
  readonly capture: Uint8Array;
}

/** Steps are this far apart, so that no change is still spreading at the next one. */
const MIN_STEP_SECONDS = 20;
const READ: Read = { api: 'DescribeConfigs', resources: [CONFIG.resource], keys: [CONFIG.key], includeSynonyms: false };

export function deploymentOf(seed: number): Deployment {
  return new Simulation(seed).run();
}

/** The value that applies at a broker of a cluster in this state. */
export function valueIn(state: State, { cluster, node }: Pick<Broker, 'cluster' | 'node'>): SourcedValue {
  return effectiveValue(state, CONFIG, fileOf(cluster, node));
}

function fileOf({ hasDifferentFiles }: Cluster, node: BrokerId): BrokerId {
  return hasDifferentFiles ? node : 1;
}

class Simulation {
  readonly #random: Random;
  readonly #clusters: Cluster[];
  readonly #hasHandshakes: boolean;
  readonly #losesRequests: boolean;
  readonly #packets: CapturedPacket[] = [];
  readonly #responses: Response[] = [];
  readonly #writes: AppliedWrite[] = [];
  #at = 0;
  #port = 40_000;
  /** Each written value is new, so that a value from the wrong cluster is never right by chance. */
  #lastValue = 700_000_000;

  constructor(seed: number) {
    this.#random = new Random(seed);
    this.#hasHandshakes = this.#random.chance(0.8);
    this.#losesRequests = this.#random.chance(0.3);
    const sharesClientId = this.#random.chance(0.3);
    this.#clusters = Array.from({ length: 1 + (seed % 2) }, (_, index) => this.#cluster(index, sharesClientId));
  }

  run(): Deployment {
    const random = this.#random;
    for (const cluster of this.#clusters) {
      if (cluster.metadata === 'other connection') this.#connect(cluster, `${cluster.subnet}.100`, [metadataOf(cluster)], { close: false });
    }

    const brokers = this.#clusters.flatMap((cluster) => BROKERS.map((node) => ({ cluster, node, address: `${cluster.subnet}.${node}` })));
    const frozenStates = new Map<Cluster, State>();
    for (let step = 0, count = random.between(3, 12); step < count; step++) {
      this.#at += random.between(MIN_STEP_SECONDS, 120);
      for (const cluster of this.#clusters) {
        if (step === cluster.staleSteps?.[0]) frozenStates.set(cluster, stateOf(cluster));
        if (step === cluster.staleSteps?.[1]) frozenStates.delete(cluster);
      }

      const broker = random.pick(brokers);
      const frozenState = broker.node === 2 ? frozenStates.get(broker.cluster) : undefined;
      if (random.chance(0.28)) this.#write(broker);
      else this.#read(broker, frozenState ?? stateOf(broker.cluster));
    }

    return {
      clusters: this.#clusters,
      responses: this.#responses,
      writes: this.#writes,
      hasHandshakes: this.#hasHandshakes,
      lastSecond: this.#at,
      capture: pcapFile(this.#packets),
    };
  }

  #cluster(index: number, sharesClientId: boolean): Cluster {
    const random = this.#random;
    let state = stateAfter(EMPTY_CLUSTER, { api: 'CreateTopics', resource: CONFIG.resource, edits: [], validateOnly: false });
    for (const resource of [CONFIG.resource, ALL_BROKERS]) if (random.chance(0.4)) state = stateAfter(state, this.#edit(resource, 'SET'));

    const staleFrom = random.between(0, 3);
    return {
      id: `cluster-${index}`,
      subnet: `10.0.${index}`,
      metadata: random.pick(['same connection', 'other connection', 'other connection', 'none'] as const),
      advertises: random.pick(['addresses', 'host names'] as const),
      clientId: sharesClientId ? 'admin' : `admin-${index}`,
      hasDifferentFiles: random.chance(0.25),
      staleSteps: random.chance(0.3) ? [staleFrom, staleFrom + random.between(3, 12)] : null,
      states: [{ at: 0, state }],
    };
  }

  #edit(resource: string, operation: 'SET' | 'DELETE'): Write {
    this.#lastValue += 1_000_003;
    const edit = {
      key: resource === ALL_BROKERS ? RETENTION_MS : CONFIG.key,
      operation,
      value: operation === 'SET' ? `${this.#lastValue}` : null,
    };
    return { api: 'IncrementalAlterConfigs', resource, edits: [edit], validateOnly: false };
  }

  #write(broker: Broker): void {
    const random = this.#random;
    const { cluster, node } = broker;
    const request = this.#edit(random.pick([CONFIG.resource, ALL_BROKERS]), random.chance(0.3) ? 'DELETE' : 'SET');
    const exchange = exchangeOf({ request, version: 1, broker: node }, stateOf(cluster));

    const isSent = random.chance(0.5);
    const isCaptured = isSent && this.#send(broker, [exchange]);
    const override = request.resource === CONFIG.resource ? (request.edits[0]?.value ?? null) : null;
    this.#writes.push({ broker, at: this.#at, isSent, isCaptured, override });
    cluster.states.push({ at: this.#at, state: stateAfter(stateOf(cluster), request) });
  }

  #read(broker: Broker, state: State): void {
    const { cluster, node } = broker;
    const exchanges = [exchangeOf({ request: READ, version: 4, broker: fileOf(cluster, node) }, state)];
    const hasNodeId = this.#random.chance(0.4);
    const ownRead = { ...READ, resources: [`broker:${node}`], keys: ['compression.type'] };
    if (hasNodeId) exchanges.unshift(exchangeOf({ request: ownRead, version: 4, broker: node }, state));
    this.#send(broker, exchanges);

    const { value, source } = valueIn(state, broker);
    this.#responses.push({ broker, at: this.#at, value: value as string, source, isStale: state !== stateOf(cluster), hasNodeId });
  }

  /** Returns false if the capture lacks the last request. */
  #send({ cluster, address }: Broker, exchanges: readonly ScriptedExchange[]): boolean {
    const losesLastRequest = this.#losesRequests && this.#random.chance(0.25);
    const first = cluster.metadata === 'same connection' ? [metadataOf(cluster)] : [];
    this.#connect(cluster, address, [...first, ...exchanges], { close: true, losesLastRequest });
    return !losesLastRequest;
  }

  #connect(
    { clientId }: Cluster,
    address: string,
    exchanges: readonly ScriptedExchange[],
    { close, losesLastRequest = false }: { close: boolean; losesLastRequest?: boolean },
  ): void {
    const messages = exchanges.flatMap(({ api, version, request, response = {} }, index) => [
      { from: 'client' as const, bytes: frame(api, version, 'request', { correlationId: index + 1, clientId }, request) },
      { from: 'server' as const, bytes: frame(api, version, 'response', { correlationId: index + 1 }, response ?? {}) },
    ]);
    const client = { address: '10.0.9.9', port: this.#port++ };
    const handshake = this.#hasHandshakes;
    const packets = tcpConversation({ client, server: { address, port: 9092 }, messages, mss: 65_000, handshake, close });

    const handshakePackets = handshake ? 3 : 0;
    if (losesLastRequest) packets.splice(handshakePackets + messages.length - 2, 1);
    this.#packets.push(...timed(packets, this.#at));
    this.#at++;
  }
}

function stateOf({ states }: Cluster): State {
  return states.at(-1)?.state ?? EMPTY_CLUSTER;
}

function metadataOf({ id, subnet, advertises }: Cluster): ScriptedExchange {
  const hostOf = (node: number) => (advertises === 'addresses' ? `${subnet}.${node}` : `kafka-${node}.${id}.example`);
  return metadata(
    0,
    BROKERS.map((node) => [node, hostOf(node), 9092]),
    id,
  );
}
