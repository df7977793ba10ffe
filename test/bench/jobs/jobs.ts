// The row `jobs` compares each output format and interface with the fastest tshark command that gives the same facts.

import { DISSECT, type Figure, figure, type Scale } from '../figure.ts';
import type { Command, ReadCommand } from '../measure.ts';
import { HEADER, TOPIC } from './clients.ts';
import { JobCaptures, TLS_PORT } from './job-captures.ts';

/** Jobs that are compared with the same command. */
interface Comparison {
  readonly baseName?: string;
  readonly base: ReadCommand;
  /** The highest acceptable ratio. */
  readonly target: number;
  readonly jobs: Readonly<Record<string, ReadCommand>>;
}

const LIBRARY = './dist/bundle/library/index.js';
/** A part of the name of a generated config. */
const KEY = 'log.retention';

const DESCRIBE_CONFIGS = ['-Y', 'kafka.api_key==32'];
const CONFIG_FIELDS = ['config_resource_name', 'config_key', 'config_value', 'config_source'];
const OTHER_CONFIG_FIELDS = ['correlation_id', 'error', 'config_readonly', 'config_sensitive'];
const RECORD_FIELDS = [
  'topic_name',
  'partition_id',
  'offset',
  'message_timestamp',
  'message_key',
  'message_value',
  'header_key',
  'header_value',
];
/** tshark's line for a DescribeConfigs response. */
const RESPONSE = 'DescribeConfigs v2 Response';

export async function jobFigures(scale: Scale): Promise<Figure[]> {
  const captures = new JobCaptures(scale);
  const comparisons = [
    ...configJobs(await captures.polls()),
    ...recordJobs(await captures.records()),
    ...requestJobs(await captures.smallRequests()),
    ...(await inputJobs(captures)),
    ...startJobs(await captures.tiny()),
  ];

  const figures: Figure[] = [];
  for (const { baseName = 'tshark', base, target, jobs } of comparisons) {
    const costs = await scale.measure<string>({ [baseName]: base, ...jobs }, scale.runs);
    const share = (name: string, time: 'cpuSeconds' | 'wallSeconds') => Number(costs[name]?.[time]) / Number(costs[baseName]?.[time]);
    for (const name of Object.keys(jobs)) {
      figures.push(
        figure('jobs', `${name}, CPU / ${baseName}`, share(name, 'cpuSeconds'), '×', target),
        figure('jobs', `${name}, wall / ${baseName}`, share(name, 'wallSeconds'), '×', null),
      );
    }
  }
  return figures;
}

function configJobs(file: string): Comparison[] {
  const ours = (...words: string[]) => dissect([...words, file], KEY);
  const theirs = (...words: string[]) => tshark(file, [...DESCRIBE_CONFIGS, ...words], KEY);
  const values = theirs(...fields(CONFIG_FIELDS));
  const names = `for await (const { response } of dissect(file)) console.log(response.results[0].configs.map(({ name }) => name).join())`;

  return [
    { base: theirs(...fields([...CONFIG_FIELDS, ...OTHER_CONFIG_FIELDS])), target: 0.5, jobs: { 'configs, NDJSON': ours() } },
    { base: theirs('-O', 'kafka'), target: 0.5, jobs: { 'configs, -f tree': ours('-f', 'tree') } },
    { base: onTerminal(values), target: 0.5, jobs: { 'configs, terminal': onTerminal(ours()) } },
    {
      base: values,
      target: 0.5,
      jobs: {
        'configs, rows': ours('--rows', 'config'),
        'configs, CSV': ours('--rows', 'config', '-f', 'csv'),
        'configs, -f configs': ours('-f', 'configs'),
      },
    },
    { base: values, target: 1, jobs: { 'configs, library': library(file, names, KEY) } },
    // Of a response in several segments, tshark writes only the last, which may lack the key.
    { base: tshark(file, [...DESCRIBE_CONFIGS, '-2', '-w', '-'], TOPIC), target: 0.5, jobs: { 'configs, -w': ours('-w', '-') } },
    { base: tshark(file, DESCRIBE_CONFIGS, RESPONSE), target: 0.8, jobs: { 'configs, -f line': dissect(['-f', 'line', file], TOPIC) } },
  ];
}

function recordJobs(file: string): Comparison[] {
  const ours = (...words: string[]) => dissect(['--rows', 'record', '--show-records', ...words, file], 'account');
  const base = tshark(file, ['-Y', 'kafka.api_key<=1', ...fields(RECORD_FIELDS)], HEADER);
  const lastKey = `let key; for await ({ key } of records(file, { showRecords: true })); console.log(key)`;

  const jobs = { 'records, NDJSON': ours(), 'records, CSV': ours('-f', 'csv'), 'records, library': library(file, lastKey, 'account') };
  return [
    { base, target: 1, jobs },
    { base: onTerminal(base), target: 1, jobs: { 'records, terminal': onTerminal(ours()) } },
  ];
}

function requestJobs(file: string): Comparison[] {
  const ours = (...words: string[]) => dissect([...words, file], TOPIC);
  const base = tshark(file, ['-Y', 'kafka'], 'Fetch');

  return [
    { base, target: 1, jobs: { 'all APIs, -f line': ours('--api', 'all', '-f', 'line') } },
    { base: onTerminal(base), target: 1, jobs: { 'all APIs, terminal': onTerminal(ours('--api', 'all')) } },
    {
      baseName: 'timeline topic NAME',
      base: ours('timeline', 'topic', TOPIC),
      target: 2,
      jobs: { 'timeline NAME': ours('timeline', TOPIC) },
    },
  ];
}

/** The main command with different inputs. tshark reads no archives, so it gets the same packets in one file. */
async function inputJobs(captures: JobCaptures): Promise<Comparison[]> {
  const theirs = (file: string, ...words: string[]) => tshark(file, [...DESCRIBE_CONFIGS, ...words], RESPONSE);
  const { capture, keyLog } = await captures.shortTls();
  const decryption = ['-o', `tls.keylog_file:${keyLog}`, '-d', `tcp.port==${TLS_PORT},tls`, '-d', `tls.port==${TLS_PORT},kafka`];
  const many = await captures.manyConnections();

  return [
    { base: theirs(await captures.gzip()), target: 1, jobs: { 'tar.gz': dissect([await captures.archive()], KEY) } },
    { base: theirs(capture, ...decryption), target: 1, jobs: { 'short TLS connections': dissect(['--keylog', keyLog, capture], KEY) } },
    { base: tshark(many, DESCRIBE_CONFIGS, null), target: 1, jobs: { 'many connections': dissect([many], null) } },
  ];
}

function startJobs(file: string): Comparison[] {
  const print = `for await (const exchange of dissect(file)) console.log(JSON.stringify(exchange))`;
  const jobs = { 'tiny capture, NDJSON': dissect([file], KEY), 'tiny capture, library': library(file, print, KEY) };
  return [{ base: tshark(file, [...DESCRIBE_CONFIGS, '-T', 'ek', '-J', 'kafka'], KEY), target: 1.2, jobs }];
}

function dissect(words: readonly string[], proof: string | null): ReadCommand {
  return intoPipe([...DISSECT, ...words], proof);
}

/** The program can use `file`, `dissect` and `records`. */
function library(file: string, program: string, proof: string): ReadCommand {
  const start = `import { dissect, records } from '${LIBRARY}'; const file = process.argv[1];`;
  return intoPipe([process.execPath, '--input-type=module', '-e', `${start} ${program}`, file], proof);
}

function tshark(file: string, words: readonly string[], proof: string | null): ReadCommand {
  return intoPipe(['tshark', '-n', '-r', file, ...words], proof);
}

/** tshark's options that print the time, the client and these fields of Kafka. */
function fields(names: readonly string[]): string[] {
  const all = ['frame.time_epoch', 'ip.src', 'kafka.client_id', ...names.map((name) => `kafka.${name}`)];
  return ['-T', 'fields', ...all.flatMap((name) => ['-e', name])];
}

function intoPipe(command: Command, proof: string | null): ReadCommand {
  return { command, output: 'pipe', proof };
}

function onTerminal(job: ReadCommand): ReadCommand {
  return { ...job, output: 'terminal' };
}
