// Pipes that take their time. The clock is fake: it moves only between two pieces, once the reader has used up the first.

import { PassThrough, Readable } from 'node:stream';
import { mock } from 'node:test';
import test from 'ava';
import { dissect, type ExchangeRecord, timeline } from '../../src/index.ts';
import { MAX_PIPE_WAIT_MILLIS, MAX_SET_ASIDE_BYTES } from '../../src/limits.ts';
import { tarArchive } from '../helpers/archives.ts';
import { cutAndUndo, LONG, POLLS, rotatedAt, SHORT } from '../helpers/cut-and-undo.ts';
import { describeConfigs, inOrderOfTime, missing, type Raw, type ScriptedExchange } from '../helpers/lab.ts';
import { type CapturedPacket, concat, pcapFile } from '../helpers/packets.ts';
import { shifted } from '../live/twins.ts';

// Needs its own process: it replaces the clock and the timers.

const NOW_MILLIS = 1_900_000_000_000;
const PCAP_HEADER_BYTES = 24;
const TICK_MILLIS = 50;

async function turns(count = 200): Promise<void> {
  for (let turn = 0; turn < count; turn++) await new Promise(setImmediate);
}

async function pass(millis: number): Promise<void> {
  mock.timers.tick(millis);
  await turns();
}

/** Sends the pieces over `seconds`. `onSent` is called before the pipe ends. */
async function send(pipe: PassThrough, pieces: readonly Uint8Array[], seconds: number, onSent = () => {}) {
  for (const piece of pieces) {
    pipe.write(piece);
    while (pipe.readableLength > 0 || pipe.writableLength > 0) await turns(1);
    await turns();

    // The wait for a small pipe is a chain of timers.
    for (let millis = 0; millis < MAX_PIPE_WAIT_MILLIS; millis += TICK_MILLIS) await pass(TICK_MILLIS);
    await pass((1000 * seconds) / pieces.length - MAX_PIPE_WAIT_MILLIS);
  }
  onSent();
  pipe.end();
}

test.before(async () => {
  // Loading modules takes real time, in which the pieces would pile up.
  const archive = tarArchive([{ name: 'a.pcap', bytes: pcapFile(cutAndUndo()) }]);
  await timeline([Readable.from([archive]), pcapFile(cutAndUndo())]);
  // The types of Node lack `scheduler.wait`.
  mock.timers.enable({ apis: ['Date', 'setTimeout', 'scheduler.wait' as 'setTimeout'], now: NOW_MILLIS });
});
test.after.always(() => mock.timers.reset());

/** `early` are the exchanges that came before the end of the pipe. */
async function listed(pieces: readonly Uint8Array[], seconds: number) {
  const pipe = new PassThrough();
  const all: ExchangeRecord[] = [];
  let early: ExchangeRecord[] = [];
  const sending = send(pipe, pieces, seconds, () => {
    early = [...all];
  });
  for await (const exchange of dissect(pipe)) all.push(exchange);
  await sending;
  return { all, early };
}

function inPieces(bytes: Uint8Array, count = 6): Uint8Array[] {
  const size = Math.ceil(bytes.length / count);
  return Array.from({ length: count }, (_, index) => bytes.subarray(index * size, (index + 1) * size));
}

const cat = (...files: (readonly CapturedPacket[])[]) => concat(...files.map((file) => pcapFile(file)));
const statusesOf = (exchanges: readonly ExchangeRecord[]) =>
  exchanges.map(({ correlationId, status }) => `${correlationId} ${status}`).sort();
const ALL_COMPLETE = Array.from({ length: POLLS }, (_, poll) => `${poll + 1} complete`).sort();

/** Each file ends between a request and its response. */
const [first = [], second = [], third = []] = rotatedAt(cutAndUndo(), [92, 172]);
const PACKINGS: Record<string, Uint8Array> = {
  'a wrapped ring': cat(third, first, second),
  'swapped files without their headers': pcapFile([...first, ...third, ...second]),
  'a tar of a ring': tarArchive([third, first, second].map((file, index) => ({ name: `${index}.pcap`, bytes: pcapFile(file) }))),
  'two hosts, the second an hour ahead': cat(cutAndUndo(), shifted(cutAndUndo(), 3600)),
  'two hosts, the second an hour behind': cat(cutAndUndo(), shifted(cutAndUndo(), -3600)),
};

for (const [title, bytes] of Object.entries(PACKINGS)) {
  test.serial(`a pipe that takes a minute has each exchange once: ${title}`, async (t) => {
    const { all, early } = await listed(inPieces(bytes), 60);
    t.deepEqual(statusesOf(all), ALL_COMPLETE);
    t.true(early.length > 0);
    t.is(new Set(all.map(({ number }) => number)).size, POLLS);
  });

  test.serial(`a pipe that takes a minute has its changes in order: ${title}`, async (t) => {
    const pipe = new PassThrough();
    const [rows] = await Promise.all([timeline(pipe), send(pipe, inPieces(bytes), 60)]);
    t.deepEqual(
      rows.flatMap((row) => (row.type === 'history' ? row.to?.value : [])),
      [SHORT, LONG],
    );
  });
}

/** A piece for each poll. The first response lacks its request. */
const lossy = rotatedAt(
  cutAndUndo().slice(1),
  Array.from({ length: POLLS }, (_, poll) => 10 * poll),
).map((packets, index) => pcapFile(packets).subarray(index === 0 ? 0 : PCAP_HEADER_BYTES));
const hasHalf = (exchanges: readonly ExchangeRecord[]) => exchanges.some(({ request }) => request === null);

test.serial('an exchange that lacks a half waits for the end of a download, and keeps its number', async (t) => {
  const { all, early } = await listed(lossy, 3600);
  t.is(early.length, POLLS - 1);
  t.false(hasHalf(early));
  t.like(all.at(-1), { number: 1, request: null });
});

test.serial('an exchange that lacks a half does not wait for a pipe that comes at the pace of its timestamps', async (t) => {
  const { all, early } = await listed(lossy, 10 * POLLS);
  t.true(hasHalf(early));
  t.is(all.length, POLLS);
});

function withoutLastByte(exchange: ScriptedExchange): Raw[] {
  return missing(exchange).flatMap((message) => {
    const captured = { ...message, isMissing: false };
    if (message.from === 'client') return captured;
    return [
      { ...captured, bytes: message.bytes.subarray(0, -1) },
      { ...message, bytes: message.bytes.subarray(-1) },
    ];
  });
}

test.serial('beyond MAX_SET_ASIDE_BYTES, a pipe is read to its end, and still has each exchange once', async (t) => {
  const value = 'x'.repeat(30_000);
  const count = Math.ceil(MAX_SET_ASIDE_BYTES / value.length / 4) + 10;
  const script = Array.from({ length: count }, (_, index) => {
    const exchange = describeConfigs(10 * index - 10_000, 'topic:large', [{ key: 'note', value }]);
    return withoutLastByte({ ...exchange, correlationId: 100 + index });
  });
  const halves = inOrderOfTime([{ client: '10.0.9.7:47000', script: script.flat() }]);

  const { all, early } = await listed([cat(halves), cat(third, first, second)], 60);
  t.is(early.length, 0);
  t.is(all.length, count + POLLS);
  t.deepEqual(statusesOf(all.filter(({ correlationId }) => correlationId <= POLLS)), ALL_COMPLETE);
});
