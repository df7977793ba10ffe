import { readFileSync } from 'node:fs';
import test from 'ava';
import { summary, traffic } from '../../../../../src/index.ts';
import { runCli } from '../../../../helpers/run-cli.ts';

const FOLDER = 'test/data/progress';
const SIX_STATES = `${FOLDER}/six-states.pcap.zst`;
const trueStates: Record<string, string> = JSON.parse(readFileSync(`${FOLDER}/six-states.json`, 'utf8'));
const PROGRESS_OF: Record<string, string> = {
  idle: 'idle',
  'keeping-up': 'keeps-up',
  backlog: 'catches-up',
  'too-slow': 'falls-behind',
  hung: 'no-progress',
  retrying: 'no-progress',
};

test('the progress of real consumers is their true state, or unknown', async (t) => {
  const rows = (await traffic(SIX_STATES)).filter((row) => row.type === 'group');
  const decided = rows.filter(({ progress }) => progress !== 'unknown');
  for (const { group, progress } of decided) t.is<string, string>(progress, PROGRESS_OF[trueStates[group] ?? ''] ?? '', group);
  t.true(decided.length >= 25, `${decided.length} groups have a state`);
});

test('summary names each real group that sends any packet', async (t) => {
  const { stdout } = await runCli(['summary', '-f', 'table', '--full', SIX_STATES]);
  const unnamed = Object.keys(trueStates).filter((group) => !stdout.includes(group));
  t.deepEqual(
    unnamed.map((group) => trueStates[group]),
    ['hung'],
    'a hung KafkaJS sends nothing',
  );
});

const atTheClient = {
  'backlog-after-a-fix':
    /payout-runs +progress unknown \(needs a capture that has the writes .*\) · offsets: (8\.\d|9(\.\d)?)\/s committed/,
  'backlog-without-a-fetch': /refunding +progress unknown \(needs a capture that has the writes .*\) · offsets: (3\.\d|4)\/s committed/,
  'bad-record-before-the-capture': /1 possible problem\n.*makes no progress .*at offset 7 of partition 1/s,
  'slow-java-consumer': /label-printing +progress unknown .* 2\.[45]\/s committed/,
};

for (const [name, expected] of Object.entries(atTheClient))
  test(`the progress in ${name} is described, and is no problem`, async (t) => {
    const { stdout, code } = await runCli(['summary', '-f', 'table', '--fail-on', 'problem', `${FOLDER}/${name}.pcap.gz`]);
    t.regex(stdout, expected);
    t.is(code, 0);
  });

test("a group's page has its state above its findings", async (t) => {
  const { stdout } = await runCli(['describe', '-f', 'table', '--group', 'badges-east-app', SIX_STATES]);
  t.regex(stdout, /\nConsumption +makes no progress.*\nFindings.*is stuck/s);
});

test("a group's offsets include a stalled partition that it neither fetches nor commits", async (t) => {
  const { stdout } = await runCli(['describe', '-f', 'table', '--group', 'tickets-central-app', SIX_STATES]);
  t.regex(stdout, /makes no progress in partition 0 /);
  t.regex(stdout, /partition +committed +log end.*\n +tickets-central +0 +none seen +786 +≥ 238 /);
});

const atOneOfThreeBrokers: Record<string, [group: string, progress: string, line: RegExp]> = {
  'all-members-hang': ['visits-search', 'unknown', /lag ≥ 4\d\d in 2 partitions · no commit seen/],
  'hangs-at-another-leader': ['carts-mailer', 'unknown', /a member committed nothing/],
  'idle-at-the-coordinator': ['quotes-mailer', 'idle', /idle \(judged by the captured fetches\)/],
  'blocked-at-its-host': ['stock-indexer', 'unknown', /progress unknown/i],
};

for (const [name, [group, progress, expected]] of Object.entries(atOneOfThreeBrokers))
  test(`the state of a group of three members in ${name} is ${progress}`, async (t) => {
    const file = `${FOLDER}/${name}.pcap.gz`;
    const lines = (await runCli(['summary', '-f', 'table', file])).stdout.split('\n').filter((line) => line.includes(group));
    const page = (await runCli(['describe', 'group', group, '-f', 'table', file])).stdout;

    t.regex(lines.join('\n'), expected);
    t.regex(page, new RegExp(`^Consumption +(progress )?${progress}`, 'm'));
  });

test('a group that is missing at one broker may have another coordinator', async (t) => {
  const { stdout } = await runCli(['describe', 'group', 'carts-mailer', '-f', 'table', `${FOLDER}/not-the-coordinator.pcap.gz`]);
  t.regex(stdout, /a broker outside the capture coordinates it/);
});

test("a capture with a group's rebalances is not said to lack its coordinator", async (t) => {
  const { stdout } = await runCli(['summary', '-f', 'table', 'test/data/findings/offset-stays-out-of-range.pcap.gz']);

  t.regex(stdout, /group +ingest +progress unknown/);
  t.notRegex(stdout, /coordinates/);
});

test("a lag exporter's samples, which are 20 s apart, show no trend", async (t) => {
  const rows = (await traffic(`${FOLDER}/lag-exporter.pcap.zst`)).filter((row) => row.type === 'group');
  t.true(rows.some(({ group }) => group === 'booking-stats'));
  t.false(rows.some(({ progress }) => progress === 'falls-behind'));
});

const statesAtTheEnd: Record<string, Record<string, string>> = {
  'progress/stalled-across-a-break': { billing: 'no-progress', shipping: 'no-progress', mailer: 'keeps-up' },
  'progress/two-topics': { dispatch: 'unknown', notify: 'no-progress' },
  'progress/paused-topic-at-the-client': { billing: 'keeps-up, partial' },
  'progress/job': { 'sales-export': 'unknown' },
  'consumers/hang-static-java': { grp23: 'no-progress' },
  'cluster/poison-record': { 'welcome-mail': 'no-progress', 'crm-sync': 'keeps-up' },
  'findings/record-in-another-format': { crm: 'no-progress' },
};

for (const [name, expected] of Object.entries(statesAtTheEnd))
  test(`summary and traffic have the same group rows for ${name}, with the right states`, async (t) => {
    const file = `test/data/${name}.pcap.gz`;
    const rows = (await traffic(file)).filter((row) => row.type === 'group');

    t.like(Object.fromEntries(rows.map((row) => [row.group, row.isProgressPartial ? `${row.progress}, partial` : row.progress])), expected);
    t.deepEqual(
      (await summary(file)).filter((row) => row.type === 'group'),
      rows,
    );
  });

test('a lag from before a break in the capture is dated, and leaves out later writes', async (t) => {
  const rows = await traffic(`${FOLDER}/stalled-across-a-break.pcap.gz`);
  const row = rows.find((each) => each.type === 'group' && each.group === 'billing' && each.topic === 'refunds');
  t.like(row, { measuredLag: { latest: 650 }, lastKnown: { lag: 650 } });
});

test('--until does not hide a consumer that repeats its commit without fetching', async (t) => {
  const words = ['summary', '--fail-on', 'lag', '--until', '+36s', `${FOLDER}/bad-record-before-the-capture.pcap.gz`];
  t.like(await runCli(words), { code: 4 });
});

test('traffic knows the same lags as summary in the pod of a healthy consumer', async (t) => {
  const file = 'test/data/answers/places/k8s-healthy-in-the-pod.pcap.gz';
  const rows = (await traffic(file)).filter((row) => row.type === 'group');
  t.like(rows[0], { measuredLag: { latest: 0 } });
  t.deepEqual(
    (await summary(file)).filter((row) => row.type === 'group'),
    rows,
  );
});

test('traffic has the group of consumers that call assign()', async (t) => {
  const rows = await traffic('test/data/findings/flink-restored-from-savepoint.pcap.gz', { filter: { group: 'fraud-check' } });
  t.deepEqual(
    rows.flatMap((row) => (row.type === 'flow' ? row.group : [])),
    Array(3).fill('fraud-check'),
  );
});

for (const name of ['long-transactions', 'file-sink-short'])
  test(`the healthy groups in ${name} pass --fail-on lag`, async (t) => {
    t.like(await runCli(['summary', '--fail-on', 'lag', `${FOLDER}/${name}.pcap.gz`]), { code: 0 });
  });

test('a group whose first Fetch the capture lacks is not said to have skipped records', async (t) => {
  const rows = await summary(`${FOLDER}/first-fetch-lost.pcap.gz`);
  t.deepEqual(
    rows.flatMap((row) => (row.type === 'finding' ? row.code : [])),
    ['capture-incomplete'],
  );
});
