import { resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { SMALL_JAVA } from '../broker.ts';
import { RELEASE } from '../cluster/cluster.ts';
import { kafkaLibraries } from '../libraries.ts';
import { Running } from '../running.ts';
import type { Partition, PartitionState } from './truth.ts';

/** The arguments and the result of each operation of clients/FaultClients.java. */
interface Operations {
  open: [{ kind: 'producer' | 'consumer' | 'admin'; settings: object }, null];
  close: [object, null];
  send: [Partition & { value: string }, offset: number];
  subscribe: [{ topics: readonly string[] }, null];
  poll: [object, values: string[]];
  commit: [object, null];
  readLog: [Partition, { start: number; values: string[] }];
  createTopic: [{ topic: string; assignment: readonly (readonly number[])[] }, null];
  deleteTopic: [{ topic: string }, null];
  setConfigs: [{ topic: string; configs: Readonly<Record<string, string>> }, null];
  configs: [{ topic: string }, Record<string, string>];
  elect: [Partition, null];
  reassign: [Partition & { replicas: readonly number[] }, null];
  deleteRecords: [Partition & { offset: number }, null];
  committed: [Partition & { group: string }, offset: number];
  describe: [{ topic: string }, PartitionState[]];
}

/** Java clients in one JVM, by client id. Each runs its operations in order. */
export class Clients {
  readonly #java = new Running('java', [
    ...SMALL_JAVA,
    '-Dlog4j2.level=OFF',
    '-cp',
    kafkaLibraries(RELEASE),
    resolve('test', 'live', 'clients', 'FaultClients.java'),
  ]);
  readonly #pending = new Map<number, (reply: { result?: unknown; error?: string }) => void>();
  readonly #open = new Set<string>();
  #nextId = 0;

  constructor() {
    createInterface(this.#java.child.stdout as NodeJS.ReadableStream).on('line', (line) => {
      if (!line.startsWith('{')) return;
      const reply = JSON.parse(line);
      this.#pending.get(reply.id)?.(reply);
      this.#pending.delete(reply.id);
    });
    this.#java.child.on('close', () => {
      for (const settle of this.#pending.values()) settle({ error: this.#java.words });
    });
  }

  async open(client: string, kind: Operations['open'][0]['kind'], bootstrap: string, overrides: object = {}): Promise<void> {
    // The short timeout lets a client give up on a frozen broker.
    const defaults = { 'request.timeout.ms': 3000, 'retry.backoff.max.ms': 200, 'enable.metrics.push': false };
    await this.call(client, 'open', { kind, settings: { 'client.id': client, 'bootstrap.servers': bootstrap, ...defaults, ...overrides } });
    this.#open.add(client);
  }

  async closeAll(): Promise<void> {
    await Promise.allSettled([...this.#open].map((client) => this.call(client, 'close', {})));
    this.#open.clear();
  }

  /** Rejects with the text of the Java exception. */
  call<Name extends keyof Operations>(client: string, operation: Name, args: Operations[Name][0]): Promise<Operations[Name][1]> {
    return new Promise((fulfil, reject) => {
      if (this.#java.hasEnded) throw new Error(`the clients' JVM exited: ${this.#java.words}`);
      const id = this.#nextId++;
      this.#pending.set(id, ({ result, error }) =>
        error === undefined ? fulfil(result as Operations[Name][1]) : reject(new Error(error)),
      );
      this.#java.child.stdin?.write(`${JSON.stringify({ ...args, id, client, operation })}\n`);
    });
  }
}
