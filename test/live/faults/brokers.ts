import { isDeepStrictEqual } from 'node:util';
import { decodeFrame } from '../../../src/protocol/decode/decode-frame.ts';
import { bodyValue } from '../../../src/protocol/decode/values.ts';
import type { Bodies } from '../../../src/protocol/decode/views.ts';
import { API_VERSIONS, METADATA } from '../../../src/protocol/schema/api-keys.ts';
import { messages } from '../../../src/protocol/schema/generated/messages.ts';
import { Schemas } from '../../../src/protocol/schema/schemas.ts';
import { planOf } from '../../helpers/messages.ts';
import { freePorts } from '../broker.ts';
import { BROKERS, Cluster, hostOf } from '../cluster/cluster.ts';
import { send } from '../small-cluster.ts';
import { eventually } from './eventually.ts';
import { Relay } from './relay.ts';
import { nameOf, type PartitionState, type View } from './truth.ts';

/** Followers reach `replication` through `relay`. The test's own requests go to `hidden`, which is not captured. */
type Ports = Readonly<Record<'clients' | 'replication' | 'relay' | 'hidden' | 'controller', number>>;

export const SIGNALS = { stop: 'SIGTERM', kill: 'SIGKILL', freeze: 'SIGSTOP' } as const;
const METADATA_VERSION = 7;
const SETTINGS = {
  'listener.security.protocol.map': 'CLIENTS:PLAINTEXT,REPLICATION:PLAINTEXT,HIDDEN:PLAINTEXT,CONTROLLER:PLAINTEXT',
  'authorizer.class.name': '',
  'auto.create.topics.enable': false,
  'min.insync.replicas': 1,
  'offsets.topic.num.partitions': 1,
  'broker.heartbeat.interval.ms': 500,
  'broker.session.timeout.ms': 6000,
  // Followers that are held back must stay in the ISR, so that they can be elected.
  'replica.lag.time.max.ms': 600_000,
  'replica.fetch.backoff.ms': 200,
  'group.consumer.min.heartbeat.interval.ms': 1000,
  'group.consumer.heartbeat.interval.ms': 1000,
};

const schemas = new Schemas();
schemas.add(messages);

/** Three brokers that can be taken down, and whose followers can be held back. */
export class Brokers {
  readonly #ports: Ports;
  readonly #cluster: Cluster;
  readonly #relays: ReadonlyMap<number, Relay>;
  #up = BROKERS;

  static async start(): Promise<Brokers> {
    const [clients, replication, relay, hidden, controller] = (await freePorts(5)) as [number, number, number, number, number];
    const brokers = new Brokers({ clients, replication, relay, hidden, controller });
    await brokers.#cluster.start();
    return brokers;
  }

  private constructor(ports: Ports) {
    this.#ports = ports;
    this.#relays = new Map(BROKERS.map((node) => [node, new Relay(hostOf(node), ports.relay, ports.replication)]));
    this.#cluster = new Cluster(ports, (node) => {
      if (!BROKERS.includes(node)) return SETTINGS;
      const host = hostOf(node);
      const listeners = (port: number) =>
        `CLIENTS://${host}:${ports.clients},HIDDEN://${host}:${ports.hidden},REPLICATION://${host}:${port}`;
      return { ...SETTINGS, listeners: listeners(ports.replication), 'advertised.listeners': listeners(ports.relay) };
    });
  }

  bootstrap(listener: 'clients' | 'hidden'): string {
    return BROKERS.map((node) => `${hostOf(node)}:${this.#ports[listener]}`).join(',');
  }

  captureFilter(view: View): string {
    const ports = view === 'clients' ? [this.#ports.clients] : [this.#ports.clients, this.#ports.replication, this.#ports.controller];
    return ports.flatMap((port) => ['src', 'dst'].map((side) => `(${side} net ${hostOf(0)}/24 and tcp ${side} port ${port})`)).join(' or ');
  }

  /** Sends a request that all captures contain. */
  async probe(clientId: string): Promise<void> {
    await send(this.#ports.clients, clientId, { api: API_VERSIONS, version: 0, request: {} }, hostOf(this.#up[0] as number));
  }

  holdFollowersOf(leader: number): void {
    this.#relays.get(leader)?.hold();
  }

  releaseFollowers(): void {
    for (const relay of this.#relays.values()) relay.release();
  }

  async takeDown(node: number, how: keyof typeof SIGNALS): Promise<void> {
    this.#up = this.#up.filter((other) => other !== node);
    await this.#cluster.signal(node, SIGNALS[how]);
  }

  /** Ends all faults. */
  async recover(): Promise<void> {
    this.releaseFollowers();
    for (const node of BROKERS)
      await (this.#cluster.isRunning(node) ? this.#cluster.signal(node, 'SIGCONT') : this.#cluster.startNode(node));
    this.#up = BROKERS;
  }

  /** Skips the controlled shutdown, which is slow when no other broker is left. */
  async kill(): Promise<void> {
    await Promise.all(BROKERS.map((node) => this.takeDown(node, 'kill')));
  }

  /** Waits until all brokers that are up report the same states, with exactly the replicas that are up in each ISR. */
  settled(): Promise<PartitionState[]> {
    const isSettled = ({ leader, replicas, isr }: PartitionState) =>
      this.#up.includes(leader) && replicas.every((node) => isr.includes(node) === this.#up.includes(node));
    return eventually('the cluster to settle', async () => {
      const [states = [], ...others] = await Promise.all(this.#up.map((node) => this.#statesAt(node)));
      if (states.every(isSettled) && others.every((other) => isDeepStrictEqual(other, states))) return states;
      throw new Error(JSON.stringify([states, ...others]));
    });
  }

  async #statesAt(node: number): Promise<PartitionState[]> {
    const exchange = { api: METADATA, version: METADATA_VERSION, request: { topics: null, allowAutoTopicCreation: false } };
    const response = await send(this.#ports.hidden, 'truth', exchange, hostOf(node));
    const body: unknown = bodyValue(
      decodeFrame(planOf(METADATA, METADATA_VERSION, 'response', schemas), response, 0, response.length),
      null,
    );
    const states = (body as Bodies['MetadataResponse']).topics.flatMap(({ name, partitions }) =>
      partitions.map(({ partitionIndex, leaderId, replicaNodes, isrNodes }) => ({
        topic: name ?? '',
        partition: partitionIndex,
        leader: leaderId,
        replicas: replicaNodes,
        isr: isrNodes,
      })),
    );
    return states.sort((a, b) => nameOf(a).localeCompare(nameOf(b)));
  }
}
