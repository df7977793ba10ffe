import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { SMALL_JAVA } from '../broker.ts';
import { kafkaLibraries } from '../libraries.ts';
import { Running, until } from '../running.ts';

export const RELEASE = '4.3.0';
export const BROKERS = [1, 2, 3];
export const CONTROLLER = 9;
const CLUSTER_ID = 'MkU3OEVBNTcwNTJENDM2Qg';
const START_TIMEOUT_MS = 300_000;
export const PORTS = { clients: 9092, replication: 9091, controller: 9093 };
export const hostOf = (node: number): string => `127.0.10.${node}`;
export const BOOTSTRAP = BROKERS.map((node) => `${hostOf(node)}:${PORTS.clients}`).join(',');

type Properties = Readonly<Record<string, string | number | boolean>>;

/** Three brokers and a KRaft controller, each on its own loopback address. They are stopped when this process exits. */
export class Cluster {
  readonly folder = mkdtempSync(join(tmpdir(), 'kafka-dissect-cluster-'));
  readonly #nodes = new Map<number, Running>();
  readonly #ports: typeof PORTS;
  readonly #overrides: (node: number) => Properties;

  constructor(ports = PORTS, overrides: (node: number) => Properties = () => ({})) {
    this.#ports = ports;
    this.#overrides = overrides;
  }

  async start(brokers = BROKERS): Promise<void> {
    process.on('exit', () => rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 }));
    await java('kafka.tools.StorageTool', 'format', '-t', CLUSTER_ID, '-c', this.#configure(CONTROLLER)).succeeded();
    // A broker's log directory needs only this file, which saves a JVM for each.
    for (const node of brokers) {
      mkdirSync(join(this.folder, `data-${node}`));
      this.properties(join(`data-${node}`, 'meta'), { version: 1, 'cluster.id': CLUSTER_ID, 'node.id': node });
    }
    await Promise.all([CONTROLLER, ...brokers].map((node) => this.startNode(node)));
  }

  isRunning(node: number): boolean {
    return this.#nodes.get(node)?.hasEnded === false;
  }

  /** Calls `listener` for each line that a running node logs from now on. */
  onLog(node: number, listener: (line: string) => void): void {
    const output = this.#nodes.get(node)?.child.stdout;
    if (output) createInterface(output).on('line', listener);
  }

  async startNode(node: number): Promise<void> {
    const server = java('kafka.Kafka', this.#configure(node));
    this.#nodes.set(node, server);
    await until(
      () => `node ${node}: ${server.words}`,
      () => server.words.includes('Kafka Server started'),
      START_TIMEOUT_MS,
    );
  }

  /** Sends a signal to a node. For SIGTERM and SIGKILL, also waits until the node has exited. */
  async signal(node: number, signal: 'SIGTERM' | 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'): Promise<void> {
    const server = this.#nodes.get(node);
    server?.child.kill(signal);
    if (signal === 'SIGTERM' || signal === 'SIGKILL') await server?.ended();
  }

  /** Writes a Java properties file and returns its path. */
  properties(name: string, values: Properties): string {
    const path = join(this.folder, `${name}.properties`);
    writeFileSync(
      path,
      Object.entries(values)
        .map(([key, value]) => `${key}=${value}\n`)
        .join(''),
    );
    return path;
  }

  #configure(node: number): string {
    const listeners = node === CONTROLLER ? (['controller'] as const) : (['clients', 'replication'] as const);
    return this.properties(`node-${node}`, {
      'node.id': node,
      'process.roles': node === CONTROLLER ? 'controller' : 'broker',
      listeners: listeners.map((name) => `${name.toUpperCase()}://${hostOf(node)}:${this.#ports[name]}`).join(','),
      'listener.security.protocol.map': 'CLIENTS:PLAINTEXT,REPLICATION:PLAINTEXT,CONTROLLER:PLAINTEXT',
      'inter.broker.listener.name': 'REPLICATION',
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.voters': `${CONTROLLER}@${hostOf(CONTROLLER)}:${this.#ports.controller}`,
      'log.dirs': join(this.folder, `data-${node}`),
      'log.cleaner.dedupe.buffer.size': 4 << 20,
      'min.insync.replicas': 2,
      'offsets.topic.num.partitions': 3,
      'transaction.state.log.num.partitions': 3,
      'group.initial.rebalance.delay.ms': 0,
      'auto.leader.rebalance.enable': false,
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found': true,
      'initial.broker.registration.timeout.ms': START_TIMEOUT_MS,
      ...this.#overrides(node),
    });
  }
}

function java(...args: string[]): Running {
  const server = new Running('java', [...SMALL_JAVA, '-Dlog4j2.level=INFO', '-cp', kafkaLibraries(RELEASE), ...args]);
  return server.keepStdout();
}
