import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { kafkaClients } from '../../tools/kafka-releases.ts';
import { mavenJar, QUICK_JAVA, whyMissing, whyNoJar } from './maven.ts';
import { cachedFolder, execute } from './tool-cache.ts';

const PROGRAM = join('test', 'differential', 'java', 'KafkaOracle.java');
/** The libraries that Kafka's JSON converters need in addition to kafka-clients. */
const LIBRARIES = [
  'com.fasterxml.jackson.core:jackson-databind:2.21.0',
  'com.fasterxml.jackson.core:jackson-core:2.21.0',
  'com.fasterxml.jackson.core:jackson-annotations:2.21',
  'org.slf4j:slf4j-api:1.7.36',
];
const TIMEOUT_MS = 2 * 60_000;
const MAX_OUTPUT_BYTES = 1024 * 1024 * 1024;

/** A frame to decode: the header and body, without the size prefix. */
export interface OracleFrame {
  readonly side: 'request' | 'response';
  readonly apiKey: number;
  readonly version: number;
  readonly bytes: Uint8Array;
}

/** Kafka's result for a frame: the header and body as JSON and the number of unread bytes, or the error with which it was rejected. */
export type OracleAnswer = { readonly header: unknown; readonly body: unknown; readonly remaining: number } | { readonly error: string };

/** Kafka's own names for numeric codes, keyed by the code in decimal. */
export type OracleFacts = Readonly<
  Record<'errors' | 'resourceTypes' | 'configSources' | 'configTypes' | 'configOperations', Readonly<Record<string, string>>>
>;

/** Returns the reason why Kafka's classes cannot be run on this machine, or null if they can. */
export function whyNoOracle(...releases: readonly string[]): string | null {
  return whyMissing('javac') ?? whyNoJar(...releases.map(kafkaClients), ...LIBRARIES);
}

/** Decodes `frames` with the message classes of a Kafka release, in one Java process (17 or later). The results keep their order. */
export function decodeWithKafka(release: string, frames: readonly OracleFrame[]): OracleAnswer[] {
  const lines = frames.map(({ side, apiKey, version, bytes }) => `${side} ${apiKey} ${version} ${Buffer.from(bytes).toString('hex')}\n`);
  return run(release, 'decode', lines.join('')).map((line): OracleAnswer => JSON.parse(line));
}

/** A body in Kafka's JSON, to be encoded. */
export interface OracleBody extends Omit<OracleFrame, 'bytes'> {
  readonly body: unknown;
}

/**
 * Encodes `bodies` with the message classes of a Kafka release and returns the frames in the same order. Each frame has a header (client id
 * `adm`, correlation id 0) and a body, but no size prefix.
 */
export function encodeWithKafka(release: string, bodies: readonly OracleBody[]): Uint8Array[] {
  const lines = bodies.map(({ side, apiKey, version, body }) => `${side} ${apiKey} ${version} ${JSON.stringify(body)}\n`);
  return run(release, 'encode', lines.join('')).map((line) => Buffer.from((JSON.parse(line) as { frame: string }).frame, 'hex'));
}

/** Returns the names of the numeric codes that a Kafka release defines. */
export function kafkaFacts(release: string): OracleFacts {
  return JSON.parse(run(release, 'facts', '')[0] as string);
}

/**
 * Returns the class path: the jars of a release and the oracle program compiled against them. The compiled program is cached, because
 * compiling takes longer than most runs.
 */
function classPath(release: string): string {
  const jars = [kafkaClients(release), ...LIBRARIES].map(mavenJar).join(delimiter);
  const hash = createHash('sha256').update(jars).update(readFileSync(PROGRAM)).digest('hex');
  const compile = (folder: string) =>
    execute('javac', ['-J-XX:TieredStopAtLevel=1', '-encoding', 'UTF-8', '-cp', jars, '-d', folder, PROGRAM]);
  return [cachedFolder(join('oracle', hash), compile), jars].join(delimiter);
}

function run(release: string, mode: string, input: string): string[] {
  const options = { input, encoding: 'utf8', timeout: TIMEOUT_MS, maxBuffer: MAX_OUTPUT_BYTES } as const;
  const result = spawnSync('java', [...QUICK_JAVA, '-cp', classPath(release), 'KafkaOracle', mode], options);
  if (result.status !== 0) throw new Error(`java failed: ${result.error ?? ''}${result.stderr}`);
  return result.stdout.trimEnd().split('\n');
}
