import test from 'ava';
import { dissect, summary, timeline } from '../../src/index.ts';
import { tarArchive } from '../helpers/archives.ts';
import { cutAndUndo, LONG, POLLED, rotatedAt, SHORT } from '../helpers/cut-and-undo.ts';
import { describeConfigs, inOrderOfTime } from '../helpers/lab.ts';
import { type CapturedPacket, concat, pcapFile } from '../helpers/packets.ts';
import type { Files } from '../helpers/packings.ts';
import { readAll } from '../helpers/read-all.ts';
import { shifted } from '../live/twins.ts';

/** Rotated files whose clock is set back by `seconds` at `stepAt`. */
function steppedFiles(packets: readonly CapturedPacket[], stepAt: number, seconds: number): CapturedPacket[][] {
  const [before = []] = rotatedAt(packets, [stepAt]);
  const stepped = (packet: CapturedPacket) => (before.includes(packet) ? shifted([packet], seconds) : [packet]);
  return rotatedAt(packets, [95, 195]).map((file) => file.flatMap(stepped));
}

const PACKINGS: Record<string, (files: Files) => Uint8Array[]> = {
  'one file': (files) => [pcapFile(files.flat())],
  'rotated files': (files) => files.map((file) => pcapFile(file)),
  'a wrapped ring': ([first = [], second = [], third = []]) => [third, first, second].map((file) => pcapFile(file)),
  cat: (files) => [concat(...files.map((file) => pcapFile(file)))],
  tar: (files) => [tarArchive(files.map((file, index) => ({ name: `${index}.pcap`, bytes: pcapFile(file) })))],
};

async function polledValues(inputs: Uint8Array[]) {
  const exchanges = await Array.fromAsync(dissect(inputs));
  return exchanges.map(({ response }) => /"value":"(\d+)"/.exec(JSON.stringify(response))?.[1]);
}

async function changedValues(inputs: Uint8Array[]) {
  return (await timeline(inputs)).flatMap((row) => (row.type === 'history' ? row.to?.value : []));
}

async function clockTitles(inputs: Uint8Array[]) {
  return (await summary(inputs)).flatMap((row) => (row.type === 'finding' && row.code === 'clock-offset' ? row.title : []));
}

const STEPS = [
  { title: 'by 100 s, under one connection', reconnects: false, stepAt: 155, seconds: 100 },
  { title: 'by an hour, between a request and its response', reconnects: false, stepAt: 152, seconds: 3600 },
  { title: 'by 70 s, between short connections', reconnects: true, stepAt: 155, seconds: 70 },
];

for (const { title, reconnects, stepAt, seconds } of STEPS)
  for (const [packing, pack] of Object.entries(PACKINGS))
    test(`a clock that is set back ${title}, keeps a cut before its undo: ${packing}`, async (t) => {
      const inputs = pack(steppedFiles(cutAndUndo({ reconnects }), stepAt, seconds));
      t.deepEqual(await polledValues(inputs), POLLED);
      t.deepEqual(await changedValues(inputs), [SHORT, LONG]);
    });

test('a clock that is set back between two rotated files is found by the connection that goes on', async (t) => {
  const inputs = steppedFiles(cutAndUndo(), 195, 100).map((file) => pcapFile(file));
  t.deepEqual(await polledValues(inputs), POLLED);
});

test('a clock that is set back to just before the first file is corrected', async (t) => {
  const inputs = steppedFiles(cutAndUndo(), 155, 240).map((file) => pcapFile(file));
  t.deepEqual(await polledValues(inputs), POLLED);
  t.deepEqual(await changedValues(inputs), [SHORT, LONG]);
});

test('a clock that is set back is reported, and times are printed as the file has them', async (t) => {
  const packets = steppedFiles(cutAndUndo(), 155, 100).flat();
  const { exchanges, diagnostics } = await readAll(pcapFile(packets));
  const secondsOf = (poll: number) => Date.parse(exchanges[poll]?.time ?? '') / 1000;

  t.is(secondsOf(16) - secondsOf(15), -90);
  t.like(diagnostics, [{ code: 'time-goes-back' }]);
  t.deepEqual(await clockTitles([pcapFile(packets)]), ['A clock was set back by at least 92 s']);
});

test('a latency across a clock that is set back is unknown', async (t) => {
  const { exchanges } = await readAll(pcapFile(steppedFiles(cutAndUndo(), 152, 100).flat()));
  t.deepEqual(
    exchanges.map(({ latencyMs }) => latencyMs),
    POLLED.map((_, poll) => (poll === 15 ? null : 2000)),
  );
  t.like(exchanges[15], { delayMs: null });
});

test('a latency across a clock that is set back is left out of the percentiles', async (t) => {
  const inputs = [pcapFile(steppedFiles(cutAndUndo(), 152, 100).flat())];
  const timesOfPoll = async (poll: number) => {
    const rows = await summary(inputs, { filter: { correlationId: String(poll + 1) } });
    return rows.flatMap((row) => (row.type === 'api' ? [row.latencyMs?.max, row.brokerMs?.max] : []));
  };

  t.deepEqual(await timesOfPoll(14), [2000, 2000]);
  t.deepEqual(await timesOfPoll(15), [undefined, undefined]);
});

const [first = [], second = [], third = []] = rotatedAt(cutAndUndo({ reconnects: true }), [95, 165]);
const otherHosts = inOrderOfTime([
  { client: '10.1.9.1:41000', server: '10.1.0.1:9092', script: POLLED.map((_, poll) => describeConfigs(10 * poll, 'topic:other', [])) },
]);
const withWrongTime = (seconds: number) => cutAndUndo().flatMap((packet, index) => shifted([packet], index === 9 ? seconds : 0));

const RIGHT_TIMES: Record<string, readonly CapturedPacket[]> = {
  'unrelated hosts that were appended': [...cutAndUndo(), ...otherHosts],
  'rotated files that were appended in the wrong order': [...first, ...third, ...second],
  'a capture that was appended to its copy': [...cutAndUndo(), ...cutAndUndo()],
  'one packet with a late time': withWrongTime(1000),
  'one packet with an early time': withWrongTime(-1000),
};

for (const [title, packets] of Object.entries(RIGHT_TIMES))
  test(`the times of ${title} are not shifted`, async (t) => {
    const inputs = [pcapFile(packets)];
    t.notRegex((await clockTitles(inputs)).join(), /set back/);
    t.deepEqual(await changedValues(inputs), [SHORT, LONG]);
  });
