import { execFileSync } from 'node:child_process';
import { closeSync, openSync, rmSync } from 'node:fs';
import { type CaptureName, captureOf, packetsOf } from './captures.ts';
import { decryptionRatio } from './decryption.ts';
import { droppedCaptureCost } from './dropped-capture.ts';
import { DISSECT, type Figure, figure, type Scale } from './figure.ts';
import { jobFigures } from './jobs/jobs.ts';
import { liveLatencyMillis } from './live-latency.ts';
import type { Command, Cost } from './measure.ts';
import { oldConnectionCosts } from './old-connections.ts';
import { brokerPort, type Recording } from './recordings/repeat.ts';

const NDJSON = ['--quiet', '--format', 'ndjson'];
/** Any small real capture. */
const TINY_CAPTURE = 'captures/kafka4.1-platformatic-v4.pcapng';
const NANOS = 1e9;
const LIVE_FRACTION = 1 / 150;
/** The fraction of a capture used to compare with `tshark -T ek`, which would take many minutes for the whole capture. */
const TSHARK_FRACTION = 1 / 20;

/** The fraction of a recording whose records are all printed. */
const RECORDS_FRACTION = 1 / 10;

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
  records: recordRows,
  wide: wideCluster,
  rolling: differingBrokers,
  crowd: simultaneousConnections,
  'mix-1500': async ({ fraction, runs, measure }) => {
    const file = await captureOf('mix-1500', fraction);
    const costs = await measure({ ours: ndjson(file), tcpdump: tcpdump(file), cat: ['cat', file], tshark: tshark(file) }, runs);
    return [
      figure('mix-1500', 'CPU / tshark', costs.ours.cpuSeconds / costs.tshark.cpuSeconds, '×', 1 / 12),
      figure('mix-1500', 'wall / tcpdump', costs.ours.wallSeconds / costs.tcpdump.wallSeconds, '×', 2.5),
      figure('mix-1500', 'wall / cat', costs.ours.wallSeconds / costs.cat.wallSeconds, '×', null),
      ...told('mix-1500', costs.ours, packetsOf(file)),
    ];
  },
  'mix-64k': (scale) => againstTcpdump('mix-64k', scale, 3, null),
  small: (scale) => againstTcpdump('small', scale, 4, 450),
  lossy: async ({ fraction, runs, measure }) => {
    const whole = await captureOf('mix-1500', fraction);
    const lossy = await captureOf('lossy', fraction);
    const costs = await measure({ lossy: ndjson(lossy), whole: ndjson(whole) }, runs);
    return [
      figure('lossy', 'CPU / mix-1500', costs.lossy.cpuSeconds / costs.whole.cpuSeconds, '×', 1.4),
      ...told('lossy', costs.lossy, packetsOf(lossy)),
    ];
  },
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
        ...told('dense', costs.ours, packetsOf(file)),
      ];
    } finally {
      rmSync(lines);
    }
  },
  gz: async ({ fraction, runs, measure }) => {
    const file = await captureOf('gz', fraction);
    const costs = await measure({ ours: ndjson(file), gzip: ['gzip', '-dc', file] }, runs);
    return [
      figure('gz', 'wall / gzip -dc', costs.ours.wallSeconds / costs.gzip.wallSeconds, '×', 1.5),
      figure('gz', 'CPU / gzip -dc', costs.ours.cpuSeconds / costs.gzip.cpuSeconds, '×', null),
      figure('gz', 'peak memory', costs.ours.peakMegabytes, 'MB', null),
    ];
  },
  zst: async ({ fraction, runs, measure }) => {
    const file = await captureOf('zst', fraction);
    const costs = await measure({ ours: ndjson(file), zstd: ['zstd', '-dcq', file] }, runs);
    return [
      figure('zst', 'wall / zstd -dc', costs.ours.wallSeconds / costs.zstd.wallSeconds, '×', null),
      figure('zst', 'CPU / zstd -dc', costs.ours.cpuSeconds / costs.zstd.cpuSeconds, '×', null),
      figure('zst', 'peak memory', costs.ours.peakMegabytes, 'MB', null),
    ];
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
  summary: async ({ fraction, runs, measure }) => {
    const file = await captureOf('mix-1500', fraction);
    const costs = await measure({ summary: [...DISSECT, 'summary', ...NDJSON, file], ours: ndjson(file) }, runs);
    return [
      figure('summary', 'CPU / NDJSON', costs.summary.cpuSeconds / costs.ours.cpuSeconds, '×', 1.9),
      figure('summary', 'peak memory', costs.summary.peakMegabytes, 'MB', null),
    ];
  },
  page: async ({ fraction, runs, measure }) => {
    const file = await captureOf('mix-1500', fraction);
    const { ours } = await measure({ ours: [...DISSECT, 'report', '--quiet', '--output', '/dev/null', file] }, runs);
    const page = await droppedCaptureCost(file);
    return [
      figure('page', 'a dropped capture, wall / report', page.wallSeconds / ours.wallSeconds, '×', 2),
      figure('page', 'a dropped capture, CPU / report', page.cpuSeconds / ours.cpuSeconds, '×', null),
      figure('page', 'peak memory', page.peakMegabytes, 'MB', null),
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
  tls: async ({ runs }) => [
    figure('tls', 'CPU / node:crypto, 16 KB records', await decryptionRatio(runs, 64_000), '×', 2),
    figure('tls', 'CPU / node:crypto, MTU 1500', await decryptionRatio(runs, 1448), '×', 2),
  ],
  'old-tls': async (scale) => {
    const { empty, known, mixed } = await oldConnectionCosts(ndjson, scale);
    return Object.entries({ 'all with secrets': known, 'two without': mixed }).flatMap(([name, cost]) => [
      figure('old-tls', `${name}, CPU`, cost.cpuSeconds, 's', null),
      figure('old-tls', `${name}, CPU / reading the key log`, cost.cpuSeconds / empty.cpuSeconds, '×', null),
      figure('old-tls', `${name}, peak memory`, cost.peakMegabytes, 'MB', null),
    ]);
  },
  live: async () => {
    const file = await captureOf('dense', LIVE_FRACTION);
    const lines = `${file}.ndjson`;
    writeLines(file, lines);
    const endings = execFileSync('jq', ['.responseFrame.lastPacket', lines], { encoding: 'utf8' }).trim().split('\n').map(Number);
    rmSync(lines);
    return [figure('live', 'last packet to line', await liveLatencyMillis(ndjson('-'), file, new Set(endings)), 'ms', 20)];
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

/** tshark can't decode the API versions of the recordings. The row `jobs` compares with it on generated traffic. */
async function recordRows({ fraction, runs, measure }: Scale): Promise<Figure[]> {
  const rowsOf = (file: string): Command => [...ndjson(file), '--rows', 'record', '--show-records'];
  const figures: Figure[] = [];
  for (const name of ['busy', 'chatty'] as const) {
    const file = await captureOf(name, fraction * RECORDS_FRACTION);
    const exchanges: Command = [...ndjson(file), '--api', 'Produce,Fetch', '--show-records'];
    const costs = await measure({ ours: rowsOf(file), exchanges }, runs);
    figures.push(
      figure('records', `${name}, CPU / --api Produce,Fetch`, costs.ours.cpuSeconds / costs.exchanges.cpuSeconds, '×', 1.5),
      figure('records', `${name}, peak memory`, costs.ours.peakMegabytes, 'MB', 200),
    );
  }
  return figures;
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

/** In this small file the time goes into its many topics and clients, so tcpdump is no useful comparison. */
async function wideCluster({ fraction, runs, measure }: Scale): Promise<Figure[]> {
  const file = await captureOf('wide', fraction);
  const command = (...words: string[]): Command => [...DISSECT, ...words, '--quiet', file];
  const { ours, summary, describe, report } = await measure(
    { ours: ndjson(file), summary: command('summary'), describe: command('describe'), report: command('report', '--output', '/dev/null') },
    runs,
  );
  return [
    figure('wide', 'summary, CPU / NDJSON', summary.cpuSeconds / ours.cpuSeconds, '×', null),
    figure('wide', 'describe, CPU / summary', describe.cpuSeconds / summary.cpuSeconds, '×', 1.3),
    figure('wide', 'report, CPU / summary', report.cpuSeconds / summary.cpuSeconds, '×', null),
    figure('wide', 'peak memory', Math.max(summary.peakMegabytes, describe.peakMegabytes, report.peakMegabytes), 'MB', null),
  ];
}

async function differingBrokers({ fraction, runs, measure }: Scale): Promise<Figure[]> {
  const file = await captureOf('rolling', fraction);
  const { base } = await measure({ base: ndjson(file) }, runs);
  const figures: Figure[] = [];
  for (const [name, files] of Object.entries({ diff: [file, file], timeline: [file] })) {
    const { ours } = await measure({ ours: [...DISSECT, name, '--quiet', '--format', 'table', ...files] }, runs);
    figures.push(
      figure('rolling', `${name}, CPU / NDJSON`, ours.cpuSeconds / base.cpuSeconds, '×', null),
      figure('rolling', `${name}, peak memory`, ours.peakMegabytes, 'MB', null),
    );
  }
  return figures;
}

async function againstTcpdump(
  name: CaptureName,
  { fraction, runs, measure }: Scale,
  target: number,
  nanos: number | null,
): Promise<Figure[]> {
  const file = await captureOf(name, fraction);
  const costs = await measure({ ours: ndjson(file), tcpdump: tcpdump(file) }, runs);
  return [
    figure(name, 'wall / tcpdump', costs.ours.wallSeconds / costs.tcpdump.wallSeconds, '×', target),
    figure(name, 'CPU / tcpdump', costs.ours.cpuSeconds / costs.tcpdump.cpuSeconds, '×', null),
    figure(name, 'wall a packet', nanosPerPacket(costs.ours.wallSeconds, packetsOf(file)), 'ns', nanos),
    figure(name, 'peak memory', costs.ours.peakMegabytes, 'MB', null),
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

function told(row: string, cost: Cost, packets: number): Figure[] {
  return [
    figure(row, 'CPU a packet', nanosPerPacket(cost.cpuSeconds, packets), 'ns', null),
    figure(row, 'peak memory', cost.peakMegabytes, 'MB', null),
  ];
}

function nanosPerPacket(seconds: number, packets: number): number {
  return (seconds * NANOS) / packets;
}
