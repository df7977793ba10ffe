import { execFileSync } from 'node:child_process';
import { closeSync, openSync, rmSync } from 'node:fs';
import { captureOf, packetsOf } from './captures.ts';
import { DISSECT, type Figure, figure, type Scale } from './figure.ts';
import { jobFigures } from './jobs/jobs.ts';
import type { Command } from './measure.ts';
import { brokerPort, type Recording } from './recordings/repeat.ts';

const NDJSON = ['--quiet', '--format', 'ndjson'];
/** Any small real capture. */
const TINY_CAPTURE = 'captures/kafka4.1-platformatic-v4.pcapng';
const NANOS = 1e9;
/** The fraction of a capture used to compare with `tshark -T ek`, which would take many minutes for the whole capture. */
const TSHARK_FRACTION = 1 / 20;

/** Commands on real traffic, with their targets as multiples of tcpdump's CPU time. */
const REAL_COMMANDS = [
  { words: [], busy: 3, chatty: 8 },
  { words: ['summary'], busy: 9, chatty: 24 },
  { words: ['describe'], busy: 11, chatty: 29 },
  // One topic in each recording matches. A table includes the counts of keys, for which its records are decompressed.
  { words: ['describe', '--topic', '*-0', '-f', 'table'], busy: null, chatty: null },
  { words: ['traffic'], busy: 9, chatty: 24 },
  { words: ['--api', 'all', '--resource', 'absent'], busy: null, chatty: null },
  { words: ['--api', 'all', '-f', 'line'], busy: 10, chatty: 25 },
  { words: ['trace'], busy: 10, chatty: 25 },
  { words: ['--api', 'all'], busy: 35, chatty: 50 },
];

/** The rows of the benchmark table. Each generates its captures, runs its commands and returns its figures. */
export const rows: Readonly<Record<string, (scale: Scale) => Promise<Figure[]>>> = {
  wire: secondsPerGigabyte,
  jobs: jobFigures,
  busy: (scale) => realTraffic('busy', scale),
  chatty: (scale) => realTraffic('chatty', scale),
  crowd: simultaneousConnections,
  many: async ({ fraction, runs, measure }) => {
    const whole = await captureOf('mix-1500', fraction);
    const many = await captureOf('many', fraction);
    const costs = await measure({ many: ndjson(many), whole: ndjson(whole) }, runs);
    const perPacket = costs.many.cpuSeconds / packetsOf(many) / (costs.whole.cpuSeconds / packetsOf(whole));
    return [
      figure('many', 'CPU a packet / mix-1500', perPacket, '×', 2),
      figure('many', 'peak memory', costs.many.peakMegabytes, 'MB', 300),
      figure('many', 'CPU a packet', nanosPerPacket(costs.many.cpuSeconds, packetsOf(many)), 'ns', null),
    ];
  },
  dense: async ({ fraction, runs, measure }) => {
    const file = await captureOf('dense', fraction);
    const lines = `${file}.ndjson`;
    writeLines(file, lines);
    const tree: Command = [...DISSECT, '--quiet', '--format', 'tree', '--full', file];
    try {
      const costs = await measure({ ours: ndjson(file), jq: ['jq', '-c', '.clientId', lines], tree }, runs);
      return [
        figure('dense', 'CPU / jq', costs.ours.cpuSeconds / costs.jq.cpuSeconds, '×', 1 / 8),
        figure('dense', 'tree / NDJSON, CPU', costs.tree.cpuSeconds / costs.ours.cpuSeconds, '×', 3),
        figure('dense', 'CPU a packet', nanosPerPacket(costs.ours.cpuSeconds, packetsOf(file)), 'ns', null),
        figure('dense', 'peak memory', costs.ours.peakMegabytes, 'MB', null),
      ];
    } finally {
      rmSync(lines);
    }
  },
  large: async ({ fraction, runs, measure }) => {
    const large = await captureOf('mix-1500', 4 * fraction);
    const tenth = await captureOf('mix-1500', 0.4 * fraction);
    const costs = await measure({ large: ndjson(large), tenth: ndjson(tenth) }, runs);
    return [
      figure('large', 'peak memory', costs.large.peakMegabytes, 'MB', 110),
      figure('large', 'wall / that of a tenth', costs.large.wallSeconds / costs.tenth.wallSeconds, '×', 10.5),
    ];
  },
  'start-up': async ({ runs, measure }) => {
    const empty: Command = [process.execPath, '-e', '0'];
    const tree: Command = [...DISSECT, '--quiet', '--format', 'tree', TINY_CAPTURE];
    const costs = await measure({ version: [...DISSECT, '--version'], tiny: ndjson(TINY_CAPTURE), tree, empty }, 3 * runs);
    return [
      figure('start-up', '--version, wall / node -e 0', costs.version.wallSeconds / costs.empty.wallSeconds, '×', 1.5),
      figure('start-up', 'tiny capture, wall / node -e 0', costs.tiny.wallSeconds / costs.empty.wallSeconds, '×', 3),
      figure('start-up', 'its tree, CPU / node -e 0', costs.tree.cpuSeconds / costs.empty.cpuSeconds, '×', null),
      figure('start-up', 'tiny capture, CPU / node -e 0', costs.tiny.cpuSeconds / costs.empty.cpuSeconds, '×', null),
      figure('start-up', 'peak memory', costs.tiny.peakMegabytes, 'MB', null),
    ];
  },
};

/** Measures the run times quoted in the README. */
async function secondsPerGigabyte({ fraction, runs, measure }: Scale): Promise<Figure[]> {
  const file = await captureOf('wire', fraction);
  const commands = {
    default: ndjson(file),
    summary: [...DISSECT, 'summary', ...NDJSON, file] as const,
    tcpdump: tcpdump(file),
    tshark: tshark(file, brokerPort('wire')),
  };
  const costs = await measure(commands, runs);
  return [
    ...Object.entries(costs).flatMap(([name, cost]) => [
      figure('wire', `${name}, wall`, cost.wallSeconds, 's', null),
      figure('wire', `${name}, CPU`, cost.cpuSeconds, 's', null),
    ]),
    figure('wire', 'default, CPU / tcpdump', costs.default.cpuSeconds / costs.tcpdump.cpuSeconds, '×', null),
    figure('wire', 'summary, CPU / tcpdump', costs.summary.cpuSeconds / costs.tcpdump.cpuSeconds, '×', null),
    figure('wire', 'summary, peak memory', costs.summary.peakMegabytes, 'MB', 200),
  ];
}

/** A capture that the user supplies. */
export interface GivenCapture {
  readonly file: string;
  /** The topic whose page is measured. */
  readonly topic: string;
  /** The broker's port, which tshark must be told. */
  readonly port: number;
}

/** Measures the commands of an investigation. Use tshark 4.4 or later: 4.0 can take minutes on the traffic of a busy broker. */
export async function investigation({ file, topic, port }: GivenCapture, { runs, measure }: Scale): Promise<Figure[]> {
  const command = (...words: string[]): Command => [...DISSECT, ...words, '--quiet', file];
  const commands = {
    tcpdump: tcpdump(file),
    tshark: tshark(file, port),
    default: command(),
    summary: command('summary', '--format', 'table'),
    'describe topic': command('describe', 'topic', topic, '--format', 'table'),
    report: command('report', '--output', '/dev/null'),
  };
  const costs = await measure(commands, runs);
  return [
    ...Object.entries(costs).flatMap(([name, cost]) => [
      figure('capture', `${name}, wall`, cost.wallSeconds, 's', null),
      figure('capture', `${name}, CPU`, cost.cpuSeconds, 's', null),
      figure('capture', `${name}, peak memory`, cost.peakMegabytes, 'MB', null),
    ]),
    figure('capture', 'report, lowest peak memory', costs.report.lowestPeakMegabytes, 'MB', null),
    figure('capture', 'summary, CPU / tcpdump', costs.summary.cpuSeconds / costs.tcpdump.cpuSeconds, '×', null),
    figure('capture', 'describe topic, CPU / summary', costs['describe topic'].cpuSeconds / costs.summary.cpuSeconds, '×', 1.2),
    figure('capture', 'report, CPU / summary', costs.report.cpuSeconds / costs.summary.cpuSeconds, '×', 2),
  ];
}

async function realTraffic(name: Exclude<Recording, 'wire'>, { fraction, runs, measure }: Scale): Promise<Figure[]> {
  const file = await captureOf(name, fraction);
  const figures: Figure[] = [];
  let peak = 0;
  for (const { words, [name]: target } of REAL_COMMANDS) {
    const { base } = await measure({ base: tcpdump(file) }, 3);
    const { ours } = await measure({ ours: [...DISSECT, ...words, '--quiet', file] }, runs);
    figures.push(figure(name, `${words.join(' ') || 'default'}, CPU / tcpdump`, ours.cpuSeconds / base.cpuSeconds, '×', target));
    peak = Math.max(peak, ours.peakMegabytes);
  }
  const part = await captureOf(name, fraction * TSHARK_FRACTION);
  const ek: Command = ['tshark', '-r', part, '-d', `tcp.port==${brokerPort(name)},kafka`, '-Y', 'kafka', '-T', 'ek', '-J', 'kafka'];
  const costs = await measure({ ours: [...ndjson(part), '--api', 'all'], ek }, runs);
  return [
    ...figures,
    figure(name, '--api all, CPU / tshark -T ek', costs.ours.cpuSeconds / costs.ek.cpuSeconds, '×', null),
    figure(name, 'peak memory', peak, 'MB', 200),
  ];
}

async function simultaneousConnections({ fraction, runs, measure }: Scale): Promise<Figure[]> {
  const file = await captureOf('crowd', fraction);
  const tenth = await captureOf('crowd', fraction / 10);
  const summaryOf = (path: string): Command => [...DISSECT, 'summary', ...NDJSON, path];
  const commands = { ours: ndjson(file), oursTenth: ndjson(tenth), summary: summaryOf(file), summaryTenth: summaryOf(tenth) };
  const costs = await measure({ ...commands, tshark: tshark(file) }, runs);
  return [
    figure('crowd', 'CPU / tshark', costs.ours.cpuSeconds / costs.tshark.cpuSeconds, '×', 0.5),
    figure('crowd', 'CPU / a tenth of the connections', costs.ours.cpuSeconds / costs.oursTenth.cpuSeconds, '×', 12),
    figure('crowd', 'peak memory', costs.ours.peakMegabytes, 'MB', null),
    figure('crowd', 'summary, CPU / tshark', costs.summary.cpuSeconds / costs.tshark.cpuSeconds, '×', 2),
    figure('crowd', 'summary, CPU / a tenth of the connections', costs.summary.cpuSeconds / costs.summaryTenth.cpuSeconds, '×', 12),
    figure('crowd', 'summary, peak memory', costs.summary.peakMegabytes, 'MB', null),
  ];
}

function ndjson(file: string): Command {
  return [...DISSECT, ...NDJSON, file];
}

function tcpdump(file: string): Command {
  return ['tcpdump', '-r', file, '-w', '/dev/null'];
}

function tshark(file: string, port = 9092): Command {
  return ['tshark', '-n', '-r', file, '-d', `tcp.port==${port},kafka`, '-Y', 'kafka.api_key==32'];
}

function writeLines(capture: string, lines: string): void {
  const [program, ...words] = ndjson(capture);
  const out = openSync(lines, 'w');
  execFileSync(program, words, { stdio: ['ignore', out, 'inherit'] });
  closeSync(out);
}

function nanosPerPacket(seconds: number, packets: number): number {
  return (seconds * NANOS) / packets;
}
