import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import test from 'ava';
import { bufferInput } from '../../src/base/platform/open-source.ts';
import type { Diagnostic } from '../../src/diagnostics.ts';
import { CaptureStore } from '../../src/dissection/sources/capture-store.ts';
import { Sources } from '../../src/dissection/sources/sources.ts';
import { summary } from '../../src/index.ts';
import { MAX_PACKET_RANGES, MAX_QUEUED_SOURCE_BYTES, MAX_TIMESTAMP_SCAN_BYTES } from '../../src/limits.ts';
import { drain } from '../helpers/capture-bytes.ts';
import { readPackets } from '../helpers/dissect-packets.ts';
import { type CapturedPacket, concat, pcapFile, tcpConversation } from '../helpers/packets.ts';
import { type Files, mergedPcapng, packings, padded } from '../helpers/packings.ts';
import { runCli } from '../helpers/run-cli.ts';
import { sampleMessages } from '../helpers/sample-capture.ts';
import { scratchFile, scratchFolder } from '../helpers/scratch.ts';
import { repeated, scriptedPackets } from '../helpers/tcp-script.ts';
import { shifted } from '../live/twins.ts';

/** Six requests and responses, a second apart. */
const traffic = (port = 40_000) =>
  scriptedPackets(repeated(6, 1000, (at) => [`${at} > 100 port=${port}`, `${at + 250} < 200 port=${port}`]));
const thirds = (packets: readonly CapturedPacket[]) => [0, 4, 8].map((start) => packets.slice(start, start + 4));
const range = (first: number, last: number) => Array.from({ length: last - first + 1 }, (_, index) => first + index);

const cat = (files: Files) => concat(...files.map((packets) => pcapFile(packets)));
const appended = (files: Files) => pcapFile(files.flat());

async function read(bytes: Uint8Array) {
  const sources = new Sources([bufferInput(bytes)], new CaptureStore(), true);
  await sources.find(false);
  const diagnostics: Diagnostic[] = [];
  const reader = await sources.open({ report: (each) => diagnostics.push(each) });
  const packets = await drain(reader);
  return { packets, numbers: packets.map(({ number }) => number), diagnostics, bytesRead: reader.bytesRead };
}

const [first = [], second = [], third = []] = thirds(traffic());
const setBack = (packets: readonly CapturedPacket[]) => shifted(packets, -3600);
const inTurns = range(1, 12).flatMap((number) => [number, number + 12]);

const ORDERS: readonly (readonly [title: string, bytes: Uint8Array, numbers: number[], taps: number])[] = [
  ...[cat, appended].flatMap((combine) => {
    const cases: [string, Files, number[], number][] = [
      ['a wrapped ring', [third, first, second], [...range(5, 12), ...range(1, 4)], 1],
      ['two swapped files', [first, third, second], [...range(1, 4), ...range(9, 12), ...range(5, 8)], 1],
      ['a file and its copy', [traffic(), traffic()], inTurns, 2],
      ['a clock that was set back between two files', [first, setBack(second), setBack(third)], range(1, 12), 1],
      ['a clock that was set back inside a file', [[...first, ...setBack(second)], setBack(third)], range(1, 12), 1],
      [
        'a wrapped ring whose clock was set back a little',
        [shifted(third, -1.5), [...first, ...shifted(second, -1.5)]],
        [...range(5, 12), ...range(1, 4)],
        1,
      ],
    ];
    return cases.map(([title, files, numbers, taps]) => [`${title}, ${combine.name}`, combine(files), numbers, taps] as const);
  }),
  ['a wrapped ring, compressed', gzipSync(cat([third, first, second])), [...range(5, 12), ...range(1, 4)], 1],
  ['unrelated files, with their headers', cat([traffic(), traffic(40_001)]), inTurns, 2],
  ['unrelated packets, which may be from a clock that was set back', appended([traffic(), traffic(40_001)]), range(1, 24), 1],
];

for (const [title, bytes, numbers, taps] of ORDERS)
  test(`the order of ${title}`, async (t) => {
    const result = await read(bytes);
    t.deepEqual(result.numbers, numbers);
    t.is(new Set(result.packets.map(({ tap }) => tap)).size, taps);
  });

/** A second interface, which has requests and responses later by some seconds each. */
const forwarded = (request: number, response: number) =>
  traffic().flatMap((packet, index) => shifted([packet], index % 2 ? response : request));

const INTERFACES: readonly (readonly [title: string, files: Files, shiftMillis: number])[] = [
  ['two hosts', [traffic(), forwarded(30, 30)], 30_000],
  ['a router that delays each packet', [traffic(), forwarded(0.2, -0.2)], 0],
  ['a host that stamps a packet twice', [traffic(), forwarded(20e-6, 20e-6)], 0],
  ['a router on the path of one direction', [traffic(), forwarded(0.2, 0).filter((_, index) => index % 2 === 0)], 0],
  ['a host with unrelated traffic on each', [traffic(), traffic(40_001)], 0],
];

for (const [title, files, shiftMillis] of INTERFACES)
  test(`the interfaces of ${title} are ${shiftMillis > 0 ? 'aligned' : 'one capture point'}`, async (t) => {
    const { packets } = await read(mergedPcapng(files));
    t.is(Math.round(Math.max(...packets.map(({ shiftNanos = 0 }) => shiftNanos)) / 1e6), shiftMillis);
    t.is(new Set(packets.map(({ tap }) => tap)).size, shiftMillis > 0 ? 2 : 1);
  });

for (const [format, combine] of Object.entries({
  pcap: appended,
  pcapng: (files: Files) => concat(...files.map((each) => mergedPcapng([each]))),
}))
  test(`a sample finds swapped parts in a ${format} file beyond MAX_TIMESTAMP_SCAN_BYTES`, async (t) => {
    const { packets } = await read(
      combine([padded(first, MAX_TIMESTAMP_SCAN_BYTES), padded(third, 1e6), padded(second, 1e6), shifted(traffic(40_001), 60)]),
    );
    const seconds = packets.map((packet) => packet.seconds);
    t.deepEqual(seconds, seconds.toSorted());
  });

test('a source beyond MAX_QUEUED_SOURCE_BYTES is read in a second pass, and damage is reported once', async (t) => {
  const damaged = concat(pcapFile(third), Buffer.from('4 packets captured\n'));
  const late = padded(shifted(traffic(40_001), 60), MAX_QUEUED_SOURCE_BYTES + 1e6);
  const bytes = concat(damaged, cat([late, first, second]));
  const { packets, numbers, diagnostics, bytesRead } = await read(bytes);

  t.deepEqual(numbers, [...range(late.length + 5, late.length + 12), ...range(1, late.length + 4)]);
  t.true(
    packets.every(
      ({ fileOffset, data }) => Buffer.from(bytes.subarray(fileOffset + 16, fileOffset + 76)).toString('hex') === data.slice(0, 120),
    ),
  );
  t.is(diagnostics.length, 1);
  t.is(bytesRead, bytes.length);
});

test('a capture with more than MAX_PACKET_RANGES is read in its own order', async (t) => {
  const files = range(0, MAX_PACKET_RANGES).map((index) => shifted(first.slice(0, 1), -index));
  t.deepEqual((await read(cat(files))).numbers, range(1, files.length));
  t.deepEqual((await read(cat(files.slice(1)))).numbers, range(1, files.length - 1).reverse());
});

const conversation = tcpConversation({ messages: sampleMessages(9), handshake: false, close: false }).map((bytes, index) => ({
  bytes,
  seconds: 1_700_000_000 + index,
  nanos: 0,
}));

test('show and -w find the packets of an exchange that spans the ends of a wrapped ring', async (t) => {
  const path = scratchFile(t, 'ring.pcap', cat([conversation.slice(9), conversation.slice(0, 9)]));
  const shown = (await runCli(['show', 'packet:18', '-f', 'ndjson', path])).stdout;
  t.regex(shown, /"number":5,/);
  t.regex(shown, /frame\.number in \{1, 18\}/);

  const extract = join(scratchFolder(t), 'extract.pcapng');
  await runCli([path, '-w', extract]);
  const times = (await readPackets(readFileSync(extract))).map(({ seconds }) => seconds);
  t.deepEqual(
    times,
    conversation.map(({ seconds }) => seconds),
  );
});

test('aligning the clocks changes no packet number, and an extract keeps the clocks apart', async (t) => {
  const { inputs } = packings(t, [shifted(conversation.slice(4), 7.5), conversation.slice(0, 14)]);

  for (const packing of ['zip', 'cat', 'mergecap -I none'] as const) {
    const [path = ''] = inputs[packing]();
    const timesOf = (packets: readonly { number: number; seconds: number; nanos: number; shiftNanos?: number | undefined }[]) =>
      new Map(
        packets.map(({ number, seconds, nanos, shiftNanos = 0 }) => [
          number,
          Math.round((seconds % 1000) * 1e3 + (nanos + shiftNanos) / 1e6),
        ]),
      );
    const { packets } = await read(readFileSync(path));
    t.true(
      packets.some(({ shiftNanos }) => shiftNanos !== undefined),
      packing,
    );
    t.deepEqual([...timesOf(packets)].sort(), [...timesOf(await readPackets(path))].sort(), packing);

    const extract = join(scratchFolder(t), 'extract.pcapng');
    await runCli([path, '-w', extract]);
    const notice = (await summary(extract)).filter((row) => row.type === 'finding').find(({ code }) => code === 'clock-offset');
    t.regex(`${notice?.title} ${notice?.text}`, /7\.5 s apart.*are corrected/, packing);
  }
});
