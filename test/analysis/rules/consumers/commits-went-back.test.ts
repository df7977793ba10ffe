import test from 'ava';
import { commits, reads } from '../../../helpers/consumer-lab.ts';
import { changed, connectionOnPort, endTxn, listOffsets, range } from '../../../helpers/group-lab.ts';
import { captureOf, type ScriptedExchange } from '../../../helpers/lab.ts';
import { type Captures, findingsIn, markOf } from '../scene.ts';

const reader = (...script: (ScriptedExchange | ScriptedExchange[])[]) => connectionOnPort('reader', 0, ...script);
/** A commit without a membership, as tools and consumers that assign their own partitions send it. */
const sets = (at: number, offset: number, clientId: string) => ({
  ...changed(commits(at, offset), { generationIdOrMemberEpoch: -1, memberId: '' }),
  clientId,
});
const describes = (at: number): ScriptedExchange => ({
  api: 15,
  version: 5,
  at,
  request: { groups: ['billing'], includeAuthorizedOperations: false },
  response: { throttleTimeMs: 0, groups: [] },
});
const inTransaction = (at: number, offset: number) => [
  { ...changed(commits(at, offset), { generationId: 1 }), api: 28, version: 3 },
  endTxn(at + 0.1, 'txn'),
];

/** In each round, the offset advances, and then goes back to 10. */
const rounds = (count: number, seconds = 4, commit: typeof inTransaction | typeof commits = commits) =>
  range(count).flatMap((round) => [commit(1 + round * seconds, 100 + round), commit(3 + round * seconds, 10)].flat());
const advances = (from: number, seconds: number) => range(seconds).map((second) => commits(from + second, 200 + second));
const jobs = (ahead: number) => [
  connectionOnPort(
    'job-a',
    1,
    range(10).map((round) => sets(1 + 4 * round, ahead + 10 * round, 'job-a')),
  ),
  connectionOnPort(
    'job-b',
    2,
    range(10).map((round) => sets(3 + 4 * round, 10 * round + 1, 'job-b')),
  ),
];
const everySecond = (delay: number) => range(40).map((second) => commits(second + delay, 100 + second));

// biome-ignore format: a table
const cases: readonly (readonly [about: string, capture: Captures, expected: readonly string[]])[] = [
  ['four times', [reader(rounds(4))], ['4 reader ongoing']],
  ['three times', [reader(rounds(3))], []],
  ['once every quarter of an hour', [reader(rounds(20, 900))], []],
  ['in transactions', [reader(rounds(5, 4, inTransaction))], ['5 reader ongoing']],
  ['a cure', [reader(rounds(5), advances(20, 30))], ['5 reader ended']],
  ['one advance after the last time', [reader(rounds(5), advances(20, 2))], ['5 reader ongoing']],
  ['silence after the last time', [reader(rounds(5), listOffsets(300, { timestamp: -1, offset: 0 }))], ['5 reader unknown']],
  ['two jobs with one group id', jobs(1000), ['9 job-b ongoing']],
  ['two jobs that take turns', jobs(0), []],
  ['an operator who resets the group six times',
    [reader(range(6).map((round) => commits(1 + 4 * round, 100))), ...range(6).map((round) => connectionOnPort('admin', 1 + round, sets(3 + 4 * round, 10, 'admin')))], []],
  ['a console that resets it on one connection',
    [reader(range(6).map((round) => commits(1 + 4 * round, 100))), connectionOnPort('console', 1, describes(0), range(6).map((round) => sets(3 + 4 * round, 10, 'console')))], []],
  ['a reset after the commits went back', [reader(rounds(5)), connectionOnPort('admin', 1, sets(21, 0, 'admin'))], ['5 reader ongoing']],
  ['a log that starts over each time',
    [reader(range(6).flatMap((round) => [
      reads(0.5 + 4 * round, { offset: 100, highWatermark: 100 }), commits(1 + 4 * round, 100),
      reads(2.5 + 4 * round, { offset: 10, highWatermark: 10 }), commits(3 + 4 * round, 10),
    ]))], []],
  ['a consumer that reloads its topic',
    [reader(range(6).flatMap((round) => [
      reads(0.5 + 4 * round, { offset: 0, count: 100, highWatermark: 100 }), commits(1 + 4 * round, 100),
      listOffsets(2 + 4 * round, { timestamp: -2, offset: 0 }), commits(3 + 4 * round, 10),
    ]))], []],
  ['requests that overlap on two connections',
    [reader(range(10).map((round) => ({ ...commits(1 + round, 10 * round), takes: 0.5 }))), connectionOnPort('reader', 1, range(10).map((round) => commits(1.1 + round, 10 * round + 5)))], []],
  ['two captures of the same commits, with clocks that differ',
    { files: [captureOf(reader(everySecond(1))), captureOf(connectionOnPort('reader', 1, everySecond(3.5)))] }, []],
];

for (const [about, capture, expected] of cases) {
  test(`commits-went-back: ${about}`, async (t) => {
    const findings = (await findingsIn(capture)).filter(({ code }) => code === 'commits-went-back');
    t.deepEqual(
      findings.map((row) => `${row.count} ${row.clientId} ${markOf(row)}`),
      expected,
    );
  });
}

const fetchesFrom = (offsetAt: (second: number) => number) =>
  connectionOnPort(
    'reader',
    1,
    range(24).map((second) => reads(second + 0.5, { offset: offsetAt(second), count: 1, highWatermark: 200 })),
  );

for (const [about, fetches, advice] of [
  ['advance', [fetchesFrom((second) => 100 + second)], /^Change client "reader"/],
  ['go back', [fetchesFrom((second) => 10 + (second % 4))], /whether it seeks back/],
  ['are not captured', [], /whether it seeks back/],
] as const) {
  test(`the advice for commits that went back, if the fetches ${about}`, async (t) => {
    const findings = await findingsIn([reader(rounds(5)), ...fetches]);
    t.regex(findings.find(({ code }) => code === 'commits-went-back')?.advice ?? '', advice);
  });
}
