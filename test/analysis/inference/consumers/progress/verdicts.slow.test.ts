import test from 'ava';
import type { SummaryRow } from '../../../../../src/index.ts';
import { levelOf } from '../../../../../src/wording/verdict.ts';
import { runCli } from '../../../../helpers/run-cli.ts';
import { parseLines } from '../../../../released/command-lines.ts';

// A group's state, its findings and the exit code of `--fail-on lag`, for the recordings that test/data/progress/README.md describes.

async function verdictOf(name: string) {
  const { stdout, stderr, code } = await runCli(['summary', '--fail-on', 'lag', `test/data/progress/${name}.pcap.gz`]);
  const rows = parseLines<SummaryRow>(stdout);
  const alarms = rows.filter((row) => row.type === 'finding').filter((row) => levelOf(row) !== 'notice');
  return { state: rows.find((row) => row.type === 'group')?.progress, code, alarms, stderr };
}

const cases = {
  'rare-commits': ['unknown', 0, 'possible problem: consumer-stopped'],
  'one-of-two-hangs': ['no-progress', 4, 'problem: consumer-stopped'],
  'hangs-and-leaves': ['no-progress', 4, 'problem: group-unsettled'],
  'long-batches': ['unknown', 0],
  'slow-sink': ['falls-behind', 4, 'possible problem: lag-growing'],
  'moved-partition': ['unknown', 0, 'problem: group-unsettled'],
  'too-slow-at-its-host': ['no-progress', 4, 'problem: group-unsettled'],
};

for (const [name, expected] of Object.entries(cases))
  test(`the state, the exit code and the findings agree for ${name}`, async (t) => {
    const { state, code, alarms } = await verdictOf(name);
    t.deepEqual<unknown[], unknown[]>([state, code, ...alarms.map((row) => `${levelOf(row)}: ${row.code}`)], expected);
  });

test('a short wait with an unknown interval names the member, and standard error names the group', async (t) => {
  const { alarms, stderr } = await verdictOf('rare-commits');
  t.regex(alarms[0]?.title ?? '', /client "stats" \(10\.77\.22\.2:/);
  t.regex(stderr, /Could not judge group "eu\.s22-app"/);
});

test('a partition without any commit is blamed on the member that committed nothing', async (t) => {
  const { alarms } = await verdictOf('one-of-two-hangs');
  t.regex(alarms[0]?.text ?? '', /in partition 2 .* at least 133 records.* client "sync" \(10\.77\.13\.2:\d+\) committed nothing/);
  t.regex(alarms[0]?.advice ?? '', /^Check that client "sync" on 10\.77\.13\.2 /);
});

test('without the coordinator, slow rereads are not blamed on a record, and none is to be skipped', async (t) => {
  const { alarms } = await verdictOf('too-slow-at-a-leader');
  t.like(alarms, [{ code: 'consumer-stuck', severity: 'problem', probableCause: null }]);
  t.regex(alarms[0]?.advice ?? '', /max\.poll\.interval\.ms\. Skip no record/);
});

test('a member that only repeats its commit at the coordinator may be waiting at another leader', async (t) => {
  const { stdout, code } = await runCli([
    'summary',
    '-f',
    'table',
    '--fail-on',
    'lag',
    'test/data/progress/waits-at-another-leader.pcap.gz',
  ]);
  t.regex(stdout, /progress unknown \(.* or waits for records at a broker outside the capture\)/);
  t.is(code, 0);
});
