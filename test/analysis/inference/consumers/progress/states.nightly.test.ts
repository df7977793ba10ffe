import test from 'ava';
import { summary, traffic } from '../../../../../src/index.ts';
import { commits, consumerConnection, everySecond, keepsUp, reads } from '../../../../helpers/consumer-lab.ts';
import { heartbeat, leaders } from '../../../../helpers/group-lab.ts';
import { captureOf, captureOnHost, timeAt } from '../../../../helpers/lab.ts';
import { runCli } from '../../../../helpers/run-cli.ts';
import { scratchFile } from '../../../../helpers/scratch.ts';
import { fc } from '../../../../helpers/seeded.ts';
import { commit } from '../../../../helpers/traffic-lab.ts';
import { type SimulatedGroup, simulate, WRITTEN_PER_SECOND } from './simulated-group.ts';

const atRate = (rate: number) => ({ backlog: 5000, handled: (second: number) => rate * second });
const [SLOW, FAST, STUCK] = [atRate(4), atRate(30), atRate(0)];
const REPAIRED = { handled: (second: number) => 2 * second + 18 * Math.max(0, second - 120) };
/** Hangs for 201 s, handles 200 records a second for 14 s, and hangs again. */
const BRIEFLY_RECOVERED = { backlog: 5000, handled: (second: number) => 200 * Math.min(14, Math.max(0, second - 201)) };
const UP_AND_DOWN = { handled: (second: number) => (second % 10 < 5 ? 0 : 10 * second) };
const elsewhere = (partition = {}) => ({ ...partition, isElsewhere: true });

const cases: Record<string, [group: SimulatedGroup, progress: string, line: RegExp]> = {
  'no writes': [{ partitions: [{}], hasNoWrites: true }, 'idle', /^idle · lag 0 /],
  'no writes, but a lag': [{ partitions: [STUCK], hasNoWrites: true }, 'no-progress', /^makes no progress at offset 5000 of partition 0 /],
  'two members that keep up': [
    { partitions: [{}, { member: 1 }] },
    'keeps-up',
    /^keeps up · offsets: (19|20)\/s committed, 20\/s written ·/,
  ],
  'one commit a minute': [
    { partitions: [{}], seconds: 170, commitSeconds: 60 },
    'keeps-up',
    /^keeps up · offsets: 10\/s committed, 10\/s written/,
  ],
  'a backlog that is read one partition at a time': [
    { partitions: [FAST, STUCK] },
    'catches-up',
    /^catches up · offsets: 30\/s committed, 20\/s written ·/,
  ],
  'the same, but too slowly': [
    { partitions: [atRate(15), STUCK], commitsOnlyChanges: true },
    'falls-behind',
    /15\/s committed, 20\/s written/,
  ],
  'a lag that stays the same': [{ partitions: [atRate(10)] }, 'unknown', /10\/s committed, 10\/s written · lag 4,995 /],
  "one member's backlog stays the same while the others shrink": [
    { partitions: [13, 10, 13, 12].map((rate, member) => ({ ...atRate(rate), member })), commitSeconds: 1, seconds: 83 },
    'unknown',
    /^progress unknown/,
  ],
  'the same, if the members commit at different times': [
    { partitions: [10, 14, 13].map((rate, member) => ({ ...atRate(rate), member })), commitSeconds: 5, seconds: 41 },
    'unknown',
    /^progress unknown/,
  ],
  'both members shrink their backlogs, but one commits rarely and has not done so in the last 30 s': [
    { partitions: [14, 12].map((rate, member) => ({ ...atRate(rate), member })), commitSeconds: [60, 6], seconds: 107 },
    'unknown',
    /^progress unknown/,
  ],
  'a slow member that commits rarely': [
    { partitions: [3, 12].map((rate, member) => ({ ...atRate(rate), member })), commitSeconds: [60, 6], seconds: 107 },
    'falls-behind',
    /^falls behind/,
  ],
  'a slow member beside one that commits rarely': [
    { partitions: [14, 3].map((rate, member) => ({ ...atRate(rate), member })), commitSeconds: [60, 6], seconds: 107 },
    'falls-behind',
    /^falls behind/,
  ],
  'one slow member of three': [
    { partitions: [{}, { ...SLOW, member: 1 }, { member: 2 }] },
    'falls-behind',
    /^falls behind · offsets in partition 1: (3\.\d|4)\/s committed, 10\/s written ·/,
  ],
  'a slow member beside one that catches up faster': [
    { partitions: [FAST, { ...SLOW, member: 1 }] },
    'falls-behind',
    /offsets in partition 1: 4\/s committed/,
  ],
  'a hung member beside one that catches up': [
    { partitions: [FAST, { ...STUCK, member: 1 }], commitsOnlyChanges: true },
    'unknown',
    /no commit seen in partition 1/,
  ],
  'a repair in the last tenth of the capture': [
    { partitions: [{ handled: (second) => 2 * second + 18 * Math.max(0, second - 810) }], seconds: 900 },
    'catches-up',
    /20\/s committed, 10\/s written since/,
  ],
  'a recovery whose last commit is recent': [{ partitions: [BRIEFLY_RECOVERED], seconds: 225 }, 'catches-up', /^catches up/],
  'a brief recovery, and no new commit for much longer': [
    { partitions: [BRIEFLY_RECOVERED], seconds: 325 },
    'unknown',
    /^progress unknown \(it was catching up, then its offsets stopped advancing\)/,
  ],
  'one stuck member of two': [{ partitions: [{}, { ...STUCK, member: 1 }] }, 'no-progress', /at offset 5000 of partition 1 ·/],
  'a partition that is never committed': [
    { partitions: [{}, STUCK], commitsOnlyChanges: true },
    'no-progress',
    /in partition 1 \(no commit seen\) · lag ≥ 600 · /,
  ],
  'a hung member that commits nothing': [
    { partitions: [{}, { ...STUCK, member: 1 }], commitsOnlyChanges: true },
    'unknown',
    /^progress unknown \(needs a longer capture\) .* lag ≥ 600 · no commit seen in partition 1 /,
  ],
  'a hung member that commits nothing for over two minutes': [
    { partitions: [{}, { ...STUCK, member: 1 }], commitsOnlyChanges: true, seconds: 140 },
    'no-progress',
    /in partition 1 \(no commit seen\)/,
  ],
  'a hung member at another broker': [
    { partitions: [{}, elsewhere({ ...STUCK, member: 1 })], commitsOnlyChanges: true },
    'unknown',
    /^progress unknown \(a member committed nothing/,
  ],
  'commits that stop': [
    { partitions: [{ handled: (second) => 10 * Math.min(second, 25) }], commitsOnlyChanges: true },
    'no-progress',
    /at offset 10250 of partition 0/,
  ],
  'a slow member in a very short capture': [
    { partitions: [{ handled: (second) => 2 * second }], seconds: 9 },
    'unknown',
    /needs a longer capture/,
  ],
  'commits that stopped 12 s ago': [
    { partitions: [{ handled: (second) => 10 * Math.min(second, 47) }] },
    'unknown',
    /needs a longer capture/,
  ],
  'commits and fetches that go up and down': [{ partitions: [UP_AND_DOWN], hasFetches: true }, 'no-progress', /at offset 10000 /],
  'commits that go up and down, without a Fetch': [{ partitions: [UP_AND_DOWN] }, 'unknown', /its commits keep going back/],
  'a lag that stays the same for long': [{ partitions: [atRate(10)], seconds: 300 }, 'unknown', /it is behind, without a clear trend/],
  'a partition that stops at another broker': [
    { partitions: [{}, elsewhere({ handled: (second: number) => Math.min(second, 10) })] },
    'keeps-up',
    /unknown in the other \(commits not seen to advance there since 22:13:30\)/,
  ],
  'one long batch': [{ partitions: [FAST], commitSeconds: 100 }, 'unknown', /needs a capture longer than max\.poll\.interval\.ms/],
  'a repair during the capture': [{ partitions: [REPAIRED], seconds: 180 }, 'catches-up', /20\/s committed, 10\/s written since 22:15:20/],
  'a reset to earlier offsets': [
    { partitions: [{ handled: (second) => 30 * second - (second > 10 ? 5000 : 0) }] },
    'catches-up',
    /30\/s committed, 10\/s written/,
  ],
  'a stuck partition at another broker': [
    { partitions: [{}, elsewhere(STUCK)] },
    'keeps-up',
    /^keeps up \(judged by 1 of 2 partitions\).* unknown in the other \(commits not seen to advance there\)/,
  ],
  'a backlog that is read first at another broker': [
    { partitions: [SLOW, elsewhere(FAST)] },
    'unknown',
    /the leaders of all its partitions.* 34\/s committed ·/,
  ],
  'a slow member that neglects another broker': [
    { partitions: [atRate(15), elsewhere(STUCK)], commitsOnlyChanges: true },
    'unknown',
    /15\/s committed/,
  ],
  'a member that is slow at both brokers': [
    { partitions: [SLOW, elsewhere(SLOW)] },
    'falls-behind',
    /offsets in partition 0: 4\/s committed, 10\/s written/,
  ],
  'an idle partition at another broker': [{ partitions: [elsewhere()], hasNoWrites: true }, 'unknown', /^progress unknown/],
  transactions: [{ partitions: [{}], transactions: 'committed' }, 'keeps-up', /^keeps up · offsets: 10\/s committed/],
  'slow transactions': [{ partitions: [SLOW], transactions: 'committed' }, 'falls-behind', /4\/s committed/],
  'a transaction marker at the log end': [{ partitions: [{ ...STUCK, backlog: 1 }], hasNoWrites: true }, 'unknown', /lag 1 /],
  'aborted transactions': [{ partitions: [{}], transactions: 'aborted' }, 'unknown', /^progress unknown \(none of its/],
  'transactions that end at another broker': [{ partitions: [{}], transactions: 'ended-elsewhere' }, 'unknown', /transaction coordinator/],
  'two hours of keeping up': [{ partitions: [{}], seconds: 7200 }, 'keeps-up', /10\/s committed, 10\/s written/],
  'two hours of falling behind slowly': [{ partitions: [atRate(9)], seconds: 7200 }, 'falls-behind', /9\/s committed, 10\/s written/],
  'a stall at the end of two hours': [
    { partitions: [{ handled: (second) => 10 * Math.min(second, 7140) }], seconds: 7200 },
    'no-progress',
    /at offset 81400/,
  ],
};

async function progressIn(rows: ReturnType<typeof summary | typeof traffic>): Promise<string | undefined> {
  return (await rows).flatMap((row) => (row.type === 'group' ? row.progress : []))[0];
}

for (const [title, [group, progress, expected]] of Object.entries(cases))
  test(`the progress of a group with ${title}`, async (t) => {
    const file = scratchFile(t, 'a.pcap', captureOf(...simulate(group)));
    const screenOf = async (...words: string[]) => (await runCli([...words, '-f', 'table', '--full', file])).stdout;
    const line = /^ +group +billing +(.*)/m.exec(await screenOf('summary'))?.[1] ?? '';

    t.regex(line, expected);
    t.deepEqual([await progressIn(summary(file)), await progressIn(traffic(file))], [progress, progress]);
    t.true((await screenOf('describe', '--group', 'billing')).includes(line.split(' · ')[0] ?? ''));
  });

test('with --until, the progress is that of that time', async (t) => {
  const file = scratchFile(t, 'a.pcap', captureOf(...simulate({ partitions: [REPAIRED], seconds: 180 })));
  t.is(await progressIn(traffic(file, { filter: { until: timeAt(100) } })), 'falls-behind');
});

test('the absence of fetches is no stall if the capture may lack a broker', async (t) => {
  const repeats = everySecond(40, (second) => commits(second + 1, 7));
  const atClient = captureOnHost(['10.0.0.9'], [{ ...consumerConnection(repeats), client: '10.0.0.9:40000' }]);
  t.is(await progressIn(traffic(atClient)), 'no-progress');
  t.is(await progressIn(traffic(captureOf(consumerConnection(repeats)))), 'unknown');
  t.is(await progressIn(traffic(captureOf(consumerConnection(leaders(0, [2]), repeats)))), 'unknown');
});

for (const [seconds, state] of [
  [110, 'unknown'],
  [420, 'no-progress'],
] as const) {
  test(`a member that keeps fetching, and commits nothing for ${seconds} s, has the state ${state}`, async (t) => {
    const sink = consumerConnection(
      commits(0, 0),
      everySecond(seconds, (second) => [keepsUp(second), heartbeat(second + 0.5)]),
    );
    t.is(await progressIn(traffic(captureOf(sink))), state);
  });
}

test('on its own host, a consumer that commits once for each long batch is not said to keep up', async (t) => {
  const batches = [0, 1, 2].flatMap((count) => [
    commits(200 * count, 500 * count),
    reads(200 * count + 0.1, { offset: 500 * count, count: 500, highWatermark: 500 * count + 500 }),
  ]);
  const heartbeats = everySecond(170, (count) => heartbeat(3 * count + 1));
  t.is(await progressIn(traffic(captureOf(consumerConnection(batches, heartbeats)))), 'unknown');
});

test("one group's stall is not the cause of another group's lag", async (t) => {
  const slowCommits = everySecond(24, (count) => commit(5 * count + 20, 'audit', { 'orders-0': { committedOffset: 10_000 + 5 * count } }));
  const slowGroup = { client: '10.0.0.70:40000', script: slowCommits };
  const rows = await summary(captureOf(...simulate({ partitions: [STUCK], seconds: 140 }), slowGroup));

  const causes = rows.filter((row) => row.type === 'finding').map(({ code, causedBy }) => [code, causedBy ?? null]);
  t.deepEqual(Object.fromEntries(causes), { 'consumer-stopped': null, 'lag-growing': null });
});

test('a group that sends only heartbeats is named without a highlight', async (t) => {
  const file = scratchFile(t, 'a.pcap', captureOf(...simulate({ partitions: [STUCK], commitsOnlyChanges: true })));
  for (const filter of [[], ['--group', 'billing'], ['--client-id', 'app-0']]) {
    const { stdout } = await runCli(['summary', '-f', 'table', ...filter, file]);
    t.regex(
      stdout,
      /only heartbeats were seen from group "billing".*kafka-consumer-groups --bootstrap-server BROKER --describe --group billing twice/,
    );
    t.notRegex(stdout, /Worth a look/);
  }
  t.notRegex((await runCli(['summary', '-f', 'table', '--redact', file])).stdout, /billing/);
  t.notRegex((await runCli(['summary', '-f', 'table', '--client-id', 'writer', file])).stdout, /billing/);
});

const RATES = fc.array(fc.integer({ min: 1, max: 20 }), { minLength: 1, maxLength: 4 });

async function isConsistentWithSlowestMember(rates: number[], commitSeconds: number | number[], seconds: number) {
  const partitions = rates.map((rate, member) => ({ ...atRate(rate), member }));
  const progress = await progressIn(traffic(captureOf(...simulate({ partitions, commitSeconds, seconds }))));
  const gain = Math.min(...rates) - WRITTEN_PER_SECOND;
  return progress === 'unknown' || (progress === 'catches-up' && gain > 0) || (progress === 'falls-behind' && gain < 0);
}

test('a trend has the direction of the slowest member, whatever the commit interval', async (t) => {
  const property = fc.property(RATES, fc.integer({ min: 1, max: 30 }), fc.integer({ min: 15, max: 120 }), isConsistentWithSlowestMember);
  await t.notThrowsAsync(fc.assert(property, { numRuns: 100 }));
});

test('a trend never contradicts the slowest member if each has its own commit interval', async (t) => {
  const intervals = fc.array(fc.integer({ min: 1, max: 60 }), { minLength: 4, maxLength: 4 });
  // At least 70 s, so that every member commits twice. A member with only one commit would look hung.
  const property = fc.property(RATES, intervals, fc.integer({ min: 70, max: 120 }), isConsistentWithSlowestMember);
  await t.notThrowsAsync(fc.assert(property, { numRuns: 100 }));
});
