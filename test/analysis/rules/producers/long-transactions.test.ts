import test from 'ava';
import { everySecond, reads } from '../../../helpers/consumer-lab.ts';
import { changed, connectionOnPort, leaders, range } from '../../../helpers/group-lab.ts';
import type { ScriptedExchange } from '../../../helpers/lab.ts';
import { abort, add, commit, job, write } from '../../transaction-lab.ts';
import { type Capture, findingsIn, markOf } from '../scene.ts';

// A long transaction is judged by the time in which it was open, with or without a consumer that waits for it.

const transaction = (at: number, baseOffset: number, seconds = 1) => [add(at), write(at + 0.1, { baseOffset }), commit(at + seconds)];
const shortOnes = (start: number, firstOffset: number) => range(8).flatMap((n) => transaction(start + 2 * n, firstOffset + 4 * n));

/** After eight short transactions, the one in question begins at second 20 and offset 50. */
const begins = [...shortOnes(1, 0), add(20), write(20.1, { baseOffset: 50 })];
const keepsWriting = (seconds: number) => everySecond(seconds, (n) => write(21 + n, { baseOffset: 53 + 3 * n }));
const goesOn = (at: number, end: ScriptedExchange = commit(at)) => [end, ...shortOnes(at + 1, 1000)];
const endsAt = (at: number) => connectionOnPort('other', 2, leaders(at, [1]));

function waitsUntil(end: number) {
  const fetch = (at: number, lastStableOffset: number) =>
    changed(reads(at, { offset: 50, count: 0, highWatermark: 999, lastStableOffset }), { isolationLevel: 1 });
  return connectionOnPort('reader', 1, [...everySecond(end - 21, (n) => fetch(21 + n, 50)), fetch(end + 0.5, 999)]);
}

/** The capture has only the consumer. */
const waitsAlone = (highWatermarkAt: (second: number) => number) =>
  connectionOnPort(
    'reader',
    1,
    everySecond(150, (n) =>
      changed(reads(n, { offset: 50, count: 0, highWatermark: highWatermarkAt(n), lastStableOffset: 50 }), { isolationLevel: 1 }),
    ),
  );

// biome-ignore format: a table
const cases: readonly (readonly [about: string, capture: Capture, expected: readonly string[]])[] = [
  ['commits after a silence', [job(begins, goesOn(60)), waitsUntil(60)], ['problem ended']],
  ['gets another record before it commits', [job(begins, write(59, { baseOffset: 53 }), goesOn(60)), waitsUntil(60)], ['problem ended']],
  ['is aborted after a silence', [job(begins, goesOn(60, abort(60))), waitsUntil(60)], ['problem ended']],
  ['keeps getting records for 40 s', [job(begins, keepsWriting(39), goesOn(60)), waitsUntil(60)], ['notice unknown']],
  ['keeps getting records for 70 s', [job(begins, keepsWriting(69), goesOn(90)), waitsUntil(90)], ['problem ended']],

  ['has an unseen producer, and a log that stands still', [waitsAlone(() => 60)], ['problem ongoing']],
  ['has an unseen producer, which may be what fills the log', [waitsAlone((second) => 60 + second)], ['possible unknown']],

  ['has no consumer, and stays open', [job(begins), endsAt(60)], ['possible unknown']],
  ['has no consumer, and commits after a silence', [job(begins, goesOn(60))], ['possible unknown']],
  ['has no consumer, and is open for 20 s', [job(begins), endsAt(40)], []],
  ['has no consumer, and keeps getting records for 70 s', [job(begins, keepsWriting(70))], []],
  ['has no consumer, and keeps getting records for 130 s', [job(begins, keepsWriting(130))], ['possible unknown']],
  ['has no consumer, and is as long as the earlier ones', [job(range(5).flatMap((n) => transaction(200 * n, 4 * n, 190)))], []],
  ['has no consumer, and may have ended at a broker outside the capture', [job(write(1, { baseOffset: 0 })), endsAt(300)], []],
];

for (const [about, capture, expected] of cases) {
  test(`the verdict on a long transaction that ${about}`, async (t) => {
    const findings = (await findingsIn(capture)).filter(({ code }) => code === 'transaction-open');
    t.deepEqual(
      findings.map((row) => `${row.isPossibleProblem ? 'possible' : row.severity} ${markOf(row)}`),
      expected,
    );
  });
}
