import test from 'ava';
import { levelOf } from '../../../../src/wording/verdict.ts';
import { commits, reads } from '../../../helpers/consumer-lab.ts';
import { changed, connectionOnPort, endTxn, listOffsets, range } from '../../../helpers/group-lab.ts';
import { captureOf, type ScriptedExchange } from '../../../helpers/lab.ts';
import { commit } from '../../../helpers/traffic-lab.ts';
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
const rounds = (count: number, seconds = 4, commitAt: (at: number, offset: number) => ScriptedExchange | ScriptedExchange[] = commits) =>
  range(count).flatMap((round) => [commitAt(1 + round * seconds, 100 + round), commitAt(3 + round * seconds, 10)].flat());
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
/** Fetches that never go back, until this second. */
const advancingFetches = (seconds: number) =>
  connectionOnPort(
    'reader',
    9,
    range(seconds).map((second) => reads(second + 0.5, { offset: 100 + second, count: 1, highWatermark: 300 })),
  );

// biome-ignore format: a table
const cases: readonly (readonly [about: string, capture: Captures, expected: readonly string[]])[] = [
  ['four times', [reader(rounds(4)), advancingFetches(17)], ['4 reader ongoing']],
  ['three times', [reader(rounds(3))], []],
  ['once every quarter of an hour', [reader(rounds(20, 900))], []],
  ['in transactions', [reader(rounds(5, 4, inTransaction)), advancingFetches(21)], ['5 reader ongoing']],
  ['a cure', [reader(rounds(5), advances(20, 30)), advancingFetches(21)], ['5 reader ended']],
  ['one advance after the last time', [reader(rounds(5), advances(20, 2)), advancingFetches(21)], ['5 reader ongoing']],
  ['silence after the last time', [reader(rounds(5), listOffsets(300, { timestamp: -1, offset: 0 })), advancingFetches(21)], ['5 reader unknown']],
  ['two jobs with one group id', jobs(1000), ['9 job-b ongoing']],
  ['two jobs that take turns', jobs(0), []],
  ['an operator who resets the group six times',
    [reader(range(6).map((round) => commits(1 + 4 * round, 100))), ...range(6).map((round) => connectionOnPort('admin', 1 + round, sets(3 + 4 * round, 10, 'admin')))], []],
  ['a console that resets it on one connection',
    [reader(range(6).map((round) => commits(1 + 4 * round, 100))), connectionOnPort('console', 1, describes(0), range(6).map((round) => sets(3 + 4 * round, 10, 'console')))], []],
  ['a reset after the commits went back', [reader(rounds(5)), advancingFetches(21), connectionOnPort('admin', 1, sets(21, 0, 'admin'))], ['5 reader ongoing']],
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

const repeatedFetches = connectionOnPort(
  'reader',
  1,
  range(24).map((second) => reads(second + 0.5, { offset: 100 + Math.floor(second / 2), count: 1, highWatermark: 200 })),
);
const afterRestart = connectionOnPort('reader', 2, reads(20, { offset: 10, count: 1, highWatermark: 300 }));

async function findingIn(capture: Captures) {
  return (await findingsIn(capture)).find(({ code }) => code === 'commits-went-back');
}

for (const [about, fetches, level, advice] of [
  ['advance', [advancingFetches(24)], 'problem', /^Change client "reader"/],
  ['go back', [repeatedFetches], 'possible problem', /whether it seeks back/],
  ['advance, and go back only after a restart', [advancingFetches(20), afterRestart], 'problem', /^Change client "reader"/],
  ['end before the last such commit', [advancingFetches(10)], 'possible problem', /whether it seeks back/],
  ['are not captured', [], 'possible problem', /whether it seeks back/],
] as const) {
  test(`commits that went back are a ${level} if the fetches ${about}`, async (t) => {
    const finding = await findingIn([reader(rounds(5)), ...fetches]);
    t.is(finding && levelOf(finding), level);
    t.regex(finding?.advice ?? '', advice);
  });
}

const commitsTo = (partitions: readonly number[]) => (at: number, committedOffset: number) =>
  commit(at, 'billing', Object.fromEntries(partitions.map((index) => [`orders-${index}`, { committedOffset }])));

test('the fetches of one partition are enough, and the finding quotes that partition', async (t) => {
  const finding = await findingIn([reader(rounds(5, 4, commitsTo([1, 0]))), advancingFetches(24)]);
  t.is(finding?.severity, 'problem');
  t.regex(finding?.text ?? '', /committed offset 10 in partition 0/);
});

for (const [about, script, count] of [
  ['together', rounds(5, 4, commitsTo([0, 1])), 5],
  ['one by one', rounds(5, 4, (at, offset) => [commitsTo([0])(at, offset), commitsTo([1])(at + 0.1, offset)]), 10],
  ['together with one that rarely goes back', rounds(5, 4, (at, offset) => [commitsTo(at < 8 ? [1, 0] : [0])(at, offset)]), 5],
] as const) {
  test(`commits are counted, not partitions, if these are committed ${about}`, async (t) => {
    t.is((await findingIn([reader(script)]))?.count, count);
  });
}
