import { readdirSync } from 'node:fs';
import test from 'ava';
import type { FindingRow } from '../../../../src/contract/rows.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { pageOf, tableOf } from '../../queries/describe/page.ts';
import { findingsIn } from '../scene.ts';

const FOLDER = 'test/data/consumers';

const pathOf = (name: string) => `${FOLDER}/${name}.pcap.gz`;
const problemsIn = async (path: string) => (await findingsIn(path)).filter(({ severity }) => severity === 'problem');

/** The title and the text of each recording's one problem. The numbers are those of the README beside the recordings. */
const faults: readonly (readonly [name: string, title: RegExp, ...facts: RegExp[]])[] = [
  ['stall-ends-after-move', /"images-worker" committed nothing new for 7\.3 min/, /offset 447 in partition 1/, /the group resumed/],
  ['static-member-gone', /"carts-ingest" committed nothing new for 4\.1 min/, /offset 134 in partition 1/],
  [
    'session-aiokafka.client',
    /^Session timeout \(6 s\) expired 4 times in group "geocoding"/,
    /\b9\.6 s/,
    /offset 28 in partitions 0, 1 and 2/,
  ],
  ['session-librdkafka.coordinator', /^Session timeout \(6 s\) expired in group "invoicing"/, /\b12\.[45] s/],
  ['session-kafka-python.client', /^Session timeout \(6 s\) expired in group "archiving"/, /\b11\.2 s/],
  [
    'session-kip848.coordinator',
    /session.* group "scoring"/i,
    /\b15\.7 s/,
    /does not show the session timeout/,
    /1 commit failed with UNKNOWN_MEMBER_ID/,
    /Probably the silence exceeded/,
  ],
  [
    'poll-kafka-python.coordinator',
    /"exporting" exceeded max\.poll\.interval\.ms \(10 s\) 3 times/,
    /\b10 s to 11\.5 s after its last Fetch/,
    /offset 26 in partition 0 and offset 25 in partition 1(?!.*prefetched)/,
  ],
  [
    'poll-librdkafka.client',
    /"rendering" exceeded max\.poll\.interval\.ms \(10 s\) 3 times/,
    /3 commits failed with UNKNOWN_MEMBER_ID/,
    /offset 25 in partitions 0, 1 and 2(?!.*prefetched)/,
  ],
  [
    'poll-aiokafka.client',
    /"crawling".*poll/,
    /\b3 times/,
    /(9\.9|10) s after its last Fetch/,
    /does not show the value of max\.poll\.interval\.ms/,
  ],
  [
    'poll-kip848.coordinator',
    /"translating" may have exceeded max\.poll\.interval\.ms \(10 s\) 3 times/,
    /On 2 of those occasions, the consumer left 13 s after /,
    /back to offset 26 in partitions 0 and 1/,
    /does not prove that they were processed twice/,
  ],
  [
    'poll-static-librdkafka.coordinator',
    /"signing".*max\.poll\.interval\.ms \(10 s\)/,
    /its session \(6 s\) expires/,
    /offset 27 in partitions 0 and 1/,
  ],
  ['record-librdkafka.client', /"billing" is stuck at offset 32 in partition 1 of topic "charges"/, /fails on (a|the) record/],
  ['record-kafka-python.coordinator', /"mailing" is stuck at offset 17 in partition 0 of topic "newsletters"/, /fails on (a|the) record/],
  ['record-kip848.client', /"routing" is stuck at offset 30 in partition 2\b/, /fails on (a|the) record/],
  [
    'record-aiokafka.coordinator',
    /"matching" is stuck at offset 29 in partition 1 of topic "offers"/,
    /up to offset 66/,
    /advanced in partitions 0 and 2/,
  ],
];

for (const [name, title, ...facts] of faults) {
  test(`${name} has one problem, with its deciding numbers`, async (t) => {
    const problems = await problemsIn(pathOf(name));
    t.is(problems.length, 1, problems.map(({ text }) => text).join('\n'));
    t.regex(problems[0]?.title ?? '', title);
    for (const fact of facts) t.regex(problems[0]?.text ?? '', fact);
  });
}

for (const [name] of faults.filter(([name]) => name.startsWith('record-'))) {
  test(`the command that summary suggests for ${name} shows the record that is not JSON`, async (t) => {
    const { stdout } = await runCli(['summary', '-f', 'table', pathOf(name)]);
    const [record = ''] = /record:\S+/.exec(stdout) ?? [];
    t.regex((await runCli(['show', record, '--show-records', pathOf(name)])).stdout, /<item\/>/);
  });
}

test('the table omits a symptom that only repeats the stuck partition, and the rows keep it', async (t) => {
  const path = pathOf('record-aiokafka.coordinator');
  t.like(await findingsIn(path), [{ code: 'consumer-stuck' }, { code: 'consumer-stopped' }]);
  const { stdout } = await runCli(['summary', '-f', 'table', path]);
  t.deepEqual(stdout.match(/consumer-(stuck|stopped)/g), ['consumer-stuck']);
});

test('a consumer that exits at one record is stuck there, although its other partitions advance', async (t) => {
  const findings = await findingsIn(pathOf('record-exit-librdkafka.client'));
  t.is(findings.filter(({ severity }) => severity === 'problem').length, 1);
  t.regex(findings.find(({ code }) => code === 'consumer-stuck')?.title ?? '', /offset 30 in partition 0 of topic "transfers"/);
});

test('a finding says that the name of its topic is inferred', async (t) => {
  const [first] = await findingsIn(pathOf('record-librdkafka.client'));
  t.regex(first?.text ?? '', /topic "charges" were sent with only a topic id, so the name is inferred/);
});

test('a single poll timeout is reported, also if the consumer fetches and commits in the background', async (t) => {
  const [first] = await findingsIn(pathOf('poll-once-librdkafka.coordinator'));
  t.regex(first?.title ?? '', /"resizing".*poll.*\(10 s\)/);
  t.notRegex(first?.text ?? '', /after its last commit/);
});

test('a single poll timeout is reported, although the log end offset was out of date when the consumer left', async (t) => {
  const [first] = await findingsIn(pathOf('poll-kafka-python.client-to22'));
  t.regex(first?.title ?? '', /"exporting" may have exceeded max\.poll\.interval\.ms \(10 s\)$/);
  t.regex(first?.text ?? '', /11\.5 s after its last Fetch/);
});

test('the page of a group counts a last heartbeat without a member id, and gives only a bound for the time of the removal', async (t) => {
  const page = await pageOf(['--group', 'invoicing'], pathOf('session-librdkafka.coordinator'), 200);
  t.regex(page, /removed before 14:29:34/);
  const silences = tableOf(page, 'Last requests of the members').map((row) => row['longest heartbeat gap']);
  t.true(silences.includes('12.5 s (14:29:21 to 14:29:34)'), silences.join());
});

test('the refused commits of two groups are symptoms of their own sessions', async (t) => {
  const { stdout } = await runCli([
    'summary',
    '--rows',
    'finding',
    pathOf('session-aiokafka.client'),
    pathOf('session-kafka-python.client'),
  ]);
  const findings: FindingRow[] = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  const refusals = findings.filter(({ code }) => code === 'request-refused');
  const groups = refusals.map(({ causedBy }) => findings.find(({ id }) => id === causedBy)?.resourceName);
  t.deepEqual(groups.toSorted(), ['archiving', 'geocoding']);
});

test('a commit that stays put is no problem if the capture lacks the fetches of its partition', async (t) => {
  t.deepEqual(await problemsIn(pathOf('record-kip848.coordinator')), []);
});

for (const file of readdirSync(FOLDER).filter((name) => /^healthy-.*\.pcap\.gz$/.test(name))) {
  test(`the consumers of ${file} have no problem`, async (t) => {
    t.deepEqual(await problemsIn(`${FOLDER}/${file}`), []);
  });
}
