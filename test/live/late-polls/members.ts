import { join } from 'node:path';
import { type Broker, SMALL_JAVA } from '../broker.ts';
import { mavenLibraries, pythonWithClients } from '../libraries.ts';
import { Running, until } from '../running.ts';

// Each kind of member twice, each in a group of its own: one hangs at a record, and one is too slow for a burst of records.

export const RELEASE = '4.4.0';
const FOLDER = join('test', 'live', 'late-polls');
const TOPIC = 'jobs';
const FAULT_OFFSET = 30;
/** At {@link SLOW_RECORD_MILLIS} each, they take 18 s, and the poll interval is 10 s. */
const BURST_RECORDS = 60;
const SLOW_RECORD_MILLIS = 300;

type Settings = Readonly<Record<string, string | number | boolean>>;

export interface LiveMember {
  /** Its group and its client id. */
  readonly name: string;
  readonly library: 'java' | 'rdkafka';
  readonly fault: 'hangs' | 'slow';
  /** Besides the client's configs: `topic`, the `hang.offset` at which the handler blocks, and the `record.ms` that it needs otherwise. */
  readonly settings: Settings;
}

const kinds: readonly (readonly [LiveMember['library'], name: string, Settings])[] = [
  ['java', 'classic', {}],
  ['java', 'static', { 'group.instance.id': 'pod-0', 'session.timeout.ms': 120_000 }],
  ['java', 'kip848', { 'group.protocol': 'consumer' }],
  ['java', 'kip848-static', { 'group.protocol': 'consumer', 'group.instance.id': 'pod-0' }],
  ['rdkafka', 'classic', { 'session.timeout.ms': 10_000 }],
  ['rdkafka', 'static', { 'group.instance.id': 'pod-0', 'session.timeout.ms': 10_000 }],
  ['rdkafka', 'kip848', { 'group.protocol': 'consumer' }],
];

export const members: readonly LiveMember[] = kinds.flatMap(([library, kind, kindSettings]) =>
  (['hangs', 'slow'] as const).map((fault) => {
    const name = `${library}-${kind}-${fault}`;
    const settings = {
      ...kindSettings,
      'client.id': `app-${name}`,
      'group.id': name,
      'enable.auto.commit': false,
      'auto.offset.reset': 'earliest',
      'max.poll.interval.ms': 10_000,
      'max.poll.records': 500,
      topic: TOPIC,
      'hang.offset': fault === 'hangs' ? FAULT_OFFSET : -1,
      'record.ms': fault === 'slow' ? SLOW_RECORD_MILLIS : 0,
    };
    return { name, library, fault, settings };
  }),
);

/** Returns when the first write has created the topic. */
export async function startFeed({ open }: Broker): Promise<void> {
  const words = ['-B', join(FOLDER, 'feed.py'), open, TOPIC, `${FAULT_OFFSET}`, `${BURST_RECORDS}`];
  const feed = new Running(pythonWithClients(), words).keepStdout();
  await until(
    () => `the first write: ${feed.words}`,
    () => feed.words.includes('written'),
    60_000,
  );
}

/** Starts one process for each library. A process closes the consumers that don't hang, and exits, when its standard input ends. */
export function startMembers({ open }: Broker, some: readonly LiveMember[]): Record<LiveMember['library'], Running> {
  const argumentOf = ({ settings }: LiveMember) =>
    Object.entries({ 'bootstrap.servers': open, ...settings })
      .map(([key, value]) => `${key}=${value}`)
      .join(' ');
  const argumentsOf = (library: LiveMember['library']) => some.filter((member) => member.library === library).map(argumentOf);
  const classPath = mavenLibraries(`kafka-clients-${RELEASE}`, `org.apache.kafka:kafka-clients:${RELEASE}`);

  return {
    java: new Running('java', [...SMALL_JAVA, '-cp', classPath, join(FOLDER, 'LatePolls.java'), ...argumentsOf('java')]).keepStdout(),
    rdkafka: new Running(pythonWithClients(), ['-B', join(FOLDER, 'late_polls.py'), ...argumentsOf('rdkafka')]).keepStdout(),
  };
}
