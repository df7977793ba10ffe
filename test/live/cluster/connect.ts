import { SMALL_JAVA } from '../broker.ts';
import { mavenLibraries } from '../libraries.ts';
import { until } from '../running.ts';
import { BOOTSTRAP, RELEASE } from './cluster.ts';
import type { Recording } from './recording.ts';

const REST = 'http://127.0.20.200:8083';

/** A distributed Kafka Connect worker with the file connectors. */
export class Connect {
  readonly #recording: Recording;

  constructor(recording: Recording) {
    this.#recording = recording;
  }

  async start(group: string): Promise<void> {
    const artifacts = ['runtime', 'file'].map((name) => `org.apache.kafka:connect-${name}:${RELEASE}`);
    const settings = this.#recording.cluster.properties(group, {
      'bootstrap.servers': BOOTSTRAP,
      'group.id': group,
      listeners: REST,
      'plugin.discovery': 'service_load',
      'key.converter': 'org.apache.kafka.connect.storage.StringConverter',
      'value.converter': 'org.apache.kafka.connect.storage.StringConverter',
      'config.storage.topic': `${group}-configs`,
      'offset.storage.topic': `${group}-offsets`,
      'status.storage.topic': `${group}-status`,
      'offset.storage.partitions': 1,
      'status.storage.partitions': 1,
      'offset.flush.interval.ms': 10_000,
    });
    const classPath = mavenLibraries(`connect-${RELEASE}`, ...artifacts);
    const worker = this.#recording
      .spawn('java', [...SMALL_JAVA, '-cp', classPath, 'org.apache.kafka.connect.cli.ConnectDistributed', settings])
      .keepStdout();
    const isHealthy = async () => (await fetch(`${REST}/health`).catch(() => null))?.ok === true;
    await until(() => `Connect: ${worker.words}`, isHealthy, 120_000);
  }

  async create(name: string, kind: 'Source' | 'Sink', topic: string, file = '/dev/null'): Promise<void> {
    const body = JSON.stringify({ 'connector.class': `FileStream${kind}`, [kind === 'Sink' ? 'topics' : 'topic']: topic, file });
    const response = await fetch(`${REST}/connectors/${name}/config`, {
      method: 'PUT',
      headers: { 'content-type': 'application/json' },
      body,
    });
    if (!response.ok) throw new Error(await response.text());
    this.#recording.log(`connector ${name} created`);
  }

  async logStatus(name: string): Promise<void> {
    const { state, trace = '' } = (await (await fetch(`${REST}/connectors/${name}/tasks/0/status`)).json()) as Record<string, string>;
    this.#recording.log(`task of connector ${name}: ${state} ${trace.split('\n')[0]}`.trim());
  }
}
