import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import test, { type ExecutionContext } from 'ava';
import { unique } from '../../src/base/collections.ts';
import { captureInputs } from '../../src/base/platform/given-capture.ts';
import { commandLabel } from '../../src/base/text/filter-words.ts';
import { summary, timeline, trace, traffic } from '../../src/index.ts';
import { observe } from '../../src/library/reading.ts';
import { readReport } from '../../src/library/report.ts';
import { Random } from '../bench/random.ts';
import { readPackets, segmentsOf } from '../helpers/dissect-packets.ts';
import { type CapturedPacket, pcapFile } from '../helpers/packets.ts';
import { PcapngWriter } from '../helpers/pcapng.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFolder } from '../helpers/scratch.ts';
import { SEED } from '../helpers/seeded.ts';
import { sweep } from '../helpers/sweep.ts';
import { shifted } from '../live/twins.ts';

// The same packets give the same answers, however tcpdump rotated its files and whatever the clock of one capture point says.

const RECORDINGS = [
  'cluster/acl-deleted',
  'cluster/broker-frozen',
  'cluster/broker-killed',
  'cluster/poison-record',
  'findings/acknowledged-then-lost',
];
const MAX_FILES = 20;
const MAX_OFFSET_SECONDS = 15;

interface Recording {
  readonly packets: readonly (CapturedPacket & { readonly clientPort: number })[];
  readonly linkType: number;
  fileOf(packets: readonly CapturedPacket[]): Uint8Array;
}

async function recordingOf(name: string): Promise<Recording> {
  const all = await readPackets(`test/data/${name}.pcap.gz`);
  const packets = all.map((packet) => {
    const { bytes, start, end, seconds, nanos, originalLength } = packet;
    const [segment] = segmentsOf([packet]);
    const clientPort = Math.max(segment?.sourcePort ?? 0, segment?.destinationPort ?? 0);
    return { bytes: bytes.subarray(start, end), seconds, nanos, originalLength, clientPort };
  });
  const linkType = all[0]?.linkType ?? 1;
  return { packets, linkType, fileOf: (some) => pcapFile(some, { linkType }) };
}

function pcapngSection(packets: readonly CapturedPacket[], linkType: number): Buffer {
  const writer = new PcapngWriter();
  const blocks = packets.map(({ bytes, seconds = 0, nanos = 0, originalLength: original = bytes.length }) =>
    writer.enhanced([...bytes], { time: BigInt(seconds * 1e6 + Math.floor(nanos / 1000)), original }),
  );
  return Buffer.concat([writer.section(), writer.interface(linkType), ...blocks]);
}

function written(t: ExecutionContext, files: readonly Uint8Array[]): string[] {
  const folder = scratchFolder(t);
  return files.map((bytes, index) => {
    const path = join(folder, `${index}.pcap`);
    writeFileSync(path, bytes);
    return path;
  });
}

/** Leaves out the members that say in which file something is, and the size of the files. */
function withoutPlaces(rows: readonly object[]): unknown {
  return JSON.parse(JSON.stringify(rows, (key, value) => (/(packets?|capture|^bytes|^files)$/i.test(key) ? undefined : value)));
}

async function findingsIn(files: readonly string[]) {
  return (await summary(files)).filter((row) => row.type === 'finding').filter(({ code }) => code !== 'clock-offset');
}

async function printed(args: readonly string[]): Promise<{ id: string; time: string }[]> {
  const words = args.filter((word) => !['-f', 'line', '--full'].includes(word));
  const { stdout } = await runCli([...words, '-f', 'ndjson', '-q']);
  return stdout.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)));
}

async function reportOf(files: readonly string[]) {
  const read: Parameters<typeof readReport>[0]['read'] = (pass) => observe(captureInputs(files), {}, pass);
  const sample = { exchange() {}, prove() {}, preview() {}, skips: () => false };
  return (await readReport({ captures: files, dependsOn: () => [], clockOf: () => String, read, readAgain: null }, () => sample)).contents;
}

for (const name of sweep(RECORDINGS)) {
  const newRandom = () => new Random(SEED * RECORDINGS.length + RECORDINGS.indexOf(name));

  test(`${name}: rotated files give the rows of one file`, async (t) => {
    const random = newRandom();
    const { packets, fileOf } = await recordingOf(name);
    const cuts = Array.from({ length: 1 + random.below(MAX_FILES - 1) }, () => random.below(packets.length));
    const starts = [...new Set([0, ...cuts])].sort((one, other) => one - other);
    const whole = written(t, [fileOf(packets)]);
    const rotated = written(
      t,
      starts.map((start, index) => fileOf(packets.slice(start, starts[index + 1]))),
    );
    for (const rowsOf of [summary, timeline, traffic, trace])
      t.deepEqual(withoutPlaces(await rowsOf(rotated)), withoutPlaces(await rowsOf(whole)), rowsOf.name);
  });

  test(`${name}: other forms of a file give the same summary`, async (t) => {
    const { packets, linkType, fileOf } = await recordingOf(name);
    const halves = [packets.slice(0, packets.length >> 1), packets.slice(packets.length >> 1)];
    const forms = {
      'a ring buffer that wrapped': written(t, halves.map(fileOf).reverse()),
      pcapng: pcapngSection(packets, linkType),
      'two pcapng sections': Buffer.concat(halves.map((half) => pcapngSection(half, linkType))),
      nanoseconds: pcapFile(packets, { linkType, nanoseconds: true }),
      'the file twice': written(t, [fileOf(packets), fileOf(packets)]),
      'each packet twice': fileOf(packets.flatMap((each) => [each, each])),
      'a pipe': Readable.from([fileOf(packets)]),
    };
    const inMicroseconds = (rows: readonly object[]) => JSON.parse(JSON.stringify(withoutPlaces(rows)).replace(/(\.\d{6})000Z/g, '$1Z'));
    const expected = inMicroseconds(await summary(fileOf(packets)));
    for (const [form, input] of Object.entries(forms)) t.deepEqual(inMicroseconds(await summary(input)), expected, form);
  });

  test(`${name}: a capture point whose clock is ahead changes only the printed times`, async (t) => {
    const random = newRandom();
    const { packets, fileOf } = await recordingOf(name);
    // Each point has two thirds of the connections, so that a third is shared.
    const third = new Map(Array.from(new Set(packets.map(({ clientPort }) => clientPort)), (port) => [port, random.below(3)]));
    const without = (part: number) => packets.filter(({ clientPort }) => third.get(clientPort) !== part);
    const offset = 1 + random.below((MAX_OFFSET_SECONDS - 1) * 1000) / 1000;
    // The alignment leaves the second point a microsecond behind.
    const inStep = written(t, [fileOf(without(0)), fileOf(shifted(without(1), 1e-6))]);
    const apart = written(t, [fileOf(without(0)), fileOf(shifted(without(1), offset))]);

    const expected = await findingsIn(inStep);
    const findings = await findingsIn(apart);
    const gist = ({ code, severity, title, count, packet }: (typeof findings)[number]) => ({ code, severity, title, count, packet });
    t.deepEqual(findings.map(gist), expected.map(gist));

    for (const [index, finding] of findings.entries()) {
      const { see } = finding;
      if (!see.includes('line')) continue;
      const listed = new Set((await printed([...see, ...apart])).map(({ id }) => id));
      const wanted = await printed([...(expected[index]?.see ?? []), ...inStep]);
      const missing = wanted.filter(({ id }) => !listed.has(id));
      t.deepEqual(missing, [], see.join(' '));
      // Lines are ordered by the captures' own clocks, so only the ids are compared.
      if (commandLabel(finding) === 'Evidence') t.deepEqual([...listed].sort(), unique(wanted, ({ id }) => id).sort(), see.join(' '));
    }

    const stepsOf = async (files: readonly string[]) =>
      (await trace(files)).map(({ kind, count, durationMs }) => [kind, count, durationMs]);
    t.deepEqual(await stepsOf(apart), await stepsOf(inStep));

    const axisTimesOf = async (files: readonly string[]) => {
      const { edges, findings, steps } = await reportOf(files);
      const spans = findings.flatMap(({ code, span }) => (code === 'clock-offset' || span === null ? [] : [span.start, span.end]));
      return [...edges, ...spans, ...steps.map(({ firstTime, shiftMs = 0 }) => Date.parse(firstTime ?? '') - shiftMs)];
    };
    const expectedTimes = await axisTimesOf(inStep);
    const times = await axisTimesOf(apart);
    t.is(times.length, expectedTimes.length);
    // The axis has whole milliseconds, so the last microsecond may round differently.
    t.deepEqual(
      times.filter((millis, index) => !(Math.abs(millis - (expectedTimes[index] as number)) <= 1)),
      [],
    );

    const exchanges = await printed(['--api', 'all', ...apart]);
    for (const since of [random.pick(exchanges).time, '+20s']) {
      const rows = await summary(apart, { filter: { since } });
      const requests = rows.reduce((sum, row) => sum + (row.type === 'api' ? row.requests : 0), 0);
      t.is(requests, (await printed(['--api', 'all', '--since', since, ...apart])).length, `--since ${since}`);
    }
  });
}
