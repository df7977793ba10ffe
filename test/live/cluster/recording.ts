import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { javaScriptClients } from '../libraries.ts';
import { Running } from '../running.ts';
import { startTcpdump } from '../tcpdump.ts';
import { BOOTSTRAP, type Cluster, hostOf, PORTS } from './cluster.ts';

type Role = `${'franz' | 'sarama' | 'kafkajs'}-${'producer' | 'consumer'}` | 'franz-transactions' | 'admin';
/** The flags in go/main.go, or the settings in traffic-with-kafkajs.js. */
type ClientOptions = Readonly<Record<string, string | number | boolean>>;

const WARM_UP_SECONDS = 8;

export const sleep = (seconds: number): Promise<void> => setTimeout(seconds * 1000);

/** The recording of one scenario: its clients, its capture, and a log of the actions taken and of what the clients reported. */
export class Recording {
  readonly cluster: Cluster;
  readonly #goClients: string;
  readonly #capture: string;
  readonly #processes: Running[] = [];
  readonly #hosts = new Map<string, string>();
  /** When each event happened, in milliseconds since the epoch. */
  readonly #events = new Map<string, number[]>();
  #tcpdump: Running | null = null;

  constructor(cluster: Cluster, goClients: string) {
    this.cluster = cluster;
    this.#goClients = goClients;
    this.#capture = join(cluster.folder, 'capture.pcap');
  }

  log(event: string): void {
    if (this.#tcpdump !== null) this.#events.set(event, [...(this.#events.get(event) ?? []), Date.now()]);
  }

  /** Starts a process that is stopped when the recording is saved. */
  spawn(command: string, args: readonly string[]): Running {
    const running = new Running(command, args);
    this.#processes.push(running);
    return running;
  }

  /** Starts a client. Each producer and consumer gets its own IP address. An admin client uses the same address for all its runs. */
  client(role: Role, id: string, topic: string, options: ClientOptions = {}, args: readonly string[] = []): Running {
    const instance = role === 'admin' ? id : String(this.#processes.length);
    const host = this.#hosts.get(instance) ?? `127.0.20.${this.#hosts.size + 1}`;
    this.#hosts.set(instance, host);
    const settings = { brokers: BOOTSTRAP, host, id, topic, ...options };
    const client = role.startsWith('kafkajs')
      ? this.spawn(process.execPath, [join(javaScriptClients(), 'traffic-with-kafkajs.js'), JSON.stringify({ role, ...settings })])
      : this.spawn(this.#goClients, [...Object.entries(settings).map(([flag, value]) => `-${flag}=${value}`), role, ...args]);
    createInterface(client.child.stdout as NodeJS.ReadableStream).on('line', (line) => this.log(`${id} (${role}, ${host}): ${line}`));
    return client;
  }

  /** Runs an operation of go/admin.go. */
  async admin(id: string, operation: string, topic = '', ...args: string[]): Promise<void> {
    await this.client('admin', id, topic, {}, [operation, ...args]).succeeded();
    this.log([`${id}:`, operation, topic, ...args].join(' ').trim());
  }

  async createTopics(names: readonly string[], partitions = 3): Promise<void> {
    for (const name of names) await this.admin('setup', 'create', name, String(partitions));
    await sleep(1);
  }

  /** Starts capturing after the clients have warmed up, so that the capture begins mid-connection. */
  async capture(filter = 'tcp'): Promise<void> {
    await sleep(WARM_UP_SECONDS);
    const ports = Object.values(PORTS).join(' or ');
    this.#tcpdump = await startTcpdump(this.#capture, `net ${hostOf(0)}/24 and port (${ports}) and (${filter})`);
    this.log(`capture of "${filter}" begins`);
  }

  /** Writes PATH.pcap.gz and PATH.txt, and stops the clients. */
  async save(path: string): Promise<void> {
    this.log('capture ends');
    const lines = [...this.#events].map(([event, times]) => logLine(event, times));
    await this.#tcpdump?.stop();
    if (!/^0 packets dropped by kernel/m.test(this.#tcpdump?.words ?? '')) throw new Error(`tcpdump: ${this.#tcpdump?.words}`);
    writeFileSync(`${path}.pcap.gz`, gzipSync(readFileSync(this.#capture), { level: 9 }));
    writeFileSync(`${path}.txt`, lines.join(''));
    await Promise.all(this.#processes.map((running) => running.stop()));
  }
}

function logLine(event: string, times: readonly number[]): string {
  const clock = (millis = 0) => new Date(millis).toISOString().slice(11, 21);
  const longestPause = Math.max(...times.map((time, index) => time - (times[index - 1] ?? time))) / 1000;
  const repeats =
    times.length > 1 ? ` [${times.length} times until ${clock(times.at(-1))}, longest pause ${longestPause.toFixed(1)} s]` : '';
  return `${clock(times[0])}  ${event}${repeats}\n`;
}
