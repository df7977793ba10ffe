import { readFileSync } from 'node:fs';
import test from 'ava';
import { traffic } from '../../../src/index.ts';
import { runCli } from '../../helpers/run-cli.ts';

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
  'backlog-after-a-fix': /payout-runs +progress unknown \(needs a capture at the broker\) · offsets: (8\.\d|9(\.\d)?)\/s committed/,
  'backlog-without-a-fetch': /refunding +progress unknown \(needs a capture at the broker\) · offsets: (3\.\d|4)\/s committed/,
  'bad-record-before-the-capture': /Worth a look\n.*makes no progress .*at offset 7 of partition 1/,
  'slow-java-consumer': /label-printing +progress unknown .* 2\.[45]\/s committed/,
};

for (const [name, expected] of Object.entries(atTheClient))
  test(`the progress in ${name} is described, and is no problem`, async (t) => {
    const { stdout, code } = await runCli(['summary', '-f', 'table', '--fail-on', 'problem', `${FOLDER}/${name}.pcap.gz`]);
    t.regex(stdout, expected);
    t.is(code, 0);
  });

test("a group's page has its findings above its state", async (t) => {
  const { stdout } = await runCli(['describe', '-f', 'table', '--group', 'badges-east-app', SIX_STATES]);
  t.regex(stdout, /\nFindings.*is stuck.*\nConsumption +makes no progress/s);
});

test("a group's offsets include a stalled partition that it neither fetches nor commits", async (t) => {
  const { stdout } = await runCli(['describe', '-f', 'table', '--group', 'tickets-central-app', SIX_STATES]);
  t.regex(stdout, /makes no progress in partition 0 /);
  t.regex(stdout, /partition +committed +log end.*\n +tickets-central +0 +- +\d+ /);
});
