import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SMALL_JAVA } from '../broker.ts';
import { kafkaLibraries } from '../libraries.ts';
import { Running, until } from '../running.ts';

export const RELEASE = '4.3.0';
export const BROKERS = [1, 2, 3];
const CONTROLLER = 9;
export const PORTS = { clients: 9092, replication: 9091, controller: 9093 };
export const hostOf = (node: number): string => `127.0.10.${node}`;
export const BOOTSTRAP = BROKERS.map((node) => `${hostOf(node)}:${PORTS.clients}`).join(',');

/** Three brokers and a KRaft controller, each on its own loopback address. They are stopped when this process exits. */
export class Cluster {
  readonly folder = mkdtempSync(join(tmpdir(), 'kafka-dissect-cluster-'));
  readonly #nodes = new Map<number, Running>();

  async start(): Promise<void> {
    process.on('exit', () => rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 }));
    for (const node of [CONTROLLER, ...BROKERS]) {
      await java('kafka.tools.StorageTool', 'format', '-t', 'MkU3OEVBNTcwNTJENDM2Qg', '-c', this.#configure(node)).succeeded();
      await this.startNode(node);
    }
  }

  async startNode(node: number): Promise<void> {
    const server = java('kafka.Kafka', this.#configure(node));
    this.#nodes.set(node, server);
    await until(
      () => `node ${node}: ${server.words}`,
      () => server.words.includes('Kafka Server started'),
      120_000,
    );
  }

  /** Sends a signal to a node. For SIGTERM and SIGKILL, also waits until the node has exited. */
  async signal(node: number, signal: 'SIGTERM' | 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'): Promise<void> {
    const server = this.#nodes.get(node);
    server?.child.kill(signal);
    if (signal === 'SIGTERM' || signal === 'SIGKILL') await server?.ended();
  }

  /** Writes a Java properties file and returns its path. */
  properties(name: string, values: Readonly<Record<string, string | number | boolean>>): string {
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
      listeners: listeners.map((name) => `${name.toUpperCase()}://${hostOf(node)}:${PORTS[name]}`).join(','),
      'listener.security.protocol.map': 'CLIENTS:PLAINTEXT,REPLICATION:PLAINTEXT,CONTROLLER:PLAINTEXT',
      'inter.broker.listener.name': 'REPLICATION',
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.voters': `${CONTROLLER}@${hostOf(CONTROLLER)}:${PORTS.controller}`,
      'log.dirs': join(this.folder, `data-${node}`),
      'log.cleaner.dedupe.buffer.size': 4 << 20,
      'min.insync.replicas': 2,
      'offsets.topic.num.partitions': 3,
      'transaction.state.log.num.partitions': 3,
      'group.initial.rebalance.delay.ms': 0,
      'auto.leader.rebalance.enable': false,
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found': true,
    });
  }
}

function java(...args: string[]): Running {
  const server = new Running('java', [...SMALL_JAVA, '-Dlog4j2.level=INFO', '-cp', kafkaLibraries(RELEASE), ...args]);
  return server.keepStdout();
}
