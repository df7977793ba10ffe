import test from 'ava';
import { traffic } from '../../../../src/library/analyses.ts';
import { shownLag } from '../../../../src/wording/lag.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { Recording } from '../../../property/cuts/recording.ts';
import { findingsIn } from '../../rules/scene.ts';
import { pageOf, tableOf, textOf } from '../describe/page.ts';

const recording = (name: string) => `test/data/lag/${name}.pcap.gz`;

test('a lag that is committed one partition at a time is added up at one moment', async (t) => {
  const [finding] = await findingsIn(recording('lag-with-staggered-commits'));
  t.regex(finding?.text ?? '', /"view-count".* "plays".* from 79 to 290 records in 56\.2 s/);
  const group = (await traffic(recording('lag-with-staggered-commits'))).find((row) => row.type === 'group');
  t.like(group, { firstLag: 79, lag: 300 });
});

for (const name of ['healthy-reader-with-bursts', 'faust-pauses-its-own-changelog']) {
  test(`the recording ${name} has no finding`, async (t) => {
    t.deepEqual(await findingsIn(recording(name)), []);
  });
}

test.serial('the lag of a topic that a group left behind is marked in its rows, in summary and on its page', async (t) => {
  const file = recording('lag-of-a-topic-left-behind');
  const unsubscribed = (await traffic(file)).filter((row) => row.type === 'group' && row.isUnsubscribed);
  t.is(unsubscribed.length, 1);
  t.like(unsubscribed[0], { group: 'loyalty', topic: 'stay-bookings', lag: 1244 });
  t.regex(
    (await runCli(['summary', '-q', '-f', 'table', file])).stdout,
    /describe group loyalty .*stay-bookings .*\n +group +loyalty [^\n]*lag 582 → 1,244 [^\n]*time lag ≥ 34\.8 s · no member subscribes/s,
  );
  const page = await pageOf(['group:loyalty'], file, 160);
  t.like(tableOf(page, 'Members'), [{ client: 'loyalty-worker', 'last assigned': 'stay-payments [0 to 2]' }]);
  t.regex(textOf(page, 'Offsets'), /No member of group "loyalty" subscribes to topic "stay-bookings".* lag of 1,244/);
});

test.serial('summary marks only the group that resumed at the log ends', async (t) => {
  const { stdout } = await runCli(['summary', '-q', '--rows', 'group', recording('committed-offsets-beat-earliest')]);
  const rows = stdout
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  t.deepEqual(
    rows.flatMap(({ group, resumedAfter }) => (resumedAfter === null ? [] : [[group, resumedAfter]])),
    [['results-exports', 246 + 238 + 228]],
  );
  const summary = await runCli(['summary', '-q', '-f', 'table', recording('committed-offsets-beat-earliest')]);
  t.regex(summary.stdout, /group +results-exports .*had committed all 712 offsets .* auto\.offset\.reset did not apply/);
});

test.serial('the page of a group that resumed at the log ends says that auto.offset.reset did not apply', async (t) => {
  const page = await pageOf(['group:results-exports'], recording('committed-offsets-beat-earliest'));
  t.regex(
    textOf(page, 'Offsets'),
    /resumed from the committed offsets, so auto\.offset\.reset did not apply\. These offsets equal the log ends/,
  );
});

test('commits that the capture dropped give no false lower bound for the lag', async (t) => {
  const group = (await traffic(recording('commits-dropped'))).find((row) => row.type === 'group');
  const shown = group && shownLag(group);

  t.truthy(shown);
  t.true((shown?.lag ?? 0) <= 10);
  t.true((shown?.seconds ?? 0) <= 6);
});

test('the lag of hung members keeps a lower bound after a loss of packets', async (t) => {
  const whole = await Recording.open('test/data/progress/all-members-hang.pcap.gz');
  const lagsOf = async (capture: Recording) => {
    const { rows } = await capture.readFile(capture.lastPacket);
    return rows.filter((row) => row.type === 'group').map(shownLag);
  };
  const [complete] = await lagsOf(whole);
  const [lossy] = await lagsOf(whole.without([{ from: 0.1 * whole.seconds, to: 0.1 * whole.seconds + 3.5 }]));

  t.true(lossy?.isLagLowerBound);
  t.true((lossy?.lag ?? 0) > (complete?.lag ?? 0) / 2);
});
