import test from 'ava';
import { pageOf, tableOf } from '../../queries/describe/page.ts';
import { findingsIn } from '../scene.ts';

/** The findings of one code in each recording of test/data/findings, as `severity: text`. The README there says what happened. */
const cases: [recording: string, code: string, expected: RegExp][] = [
  ['flink-restored-from-savepoint', 'clients-fenced', /^notice: .* repeated the commit .* restored from a checkpoint or savepoint.*$/],
  ['flink-restored-from-savepoint', 'request-refused', /^$/],
  ['members-paused', 'group-unsettled', /^problem: Session timeout \(10 s\) .* nor a commit for up to 22.6 s/],
  [
    'handler-outlasts-the-session',
    'group-unsettled',
    /^problem: .* "transcoder" .* for 36 s\. The session timeout is 30 s\..* UNKNOWN_MEMBER_ID before and after this gap\..*$/,
  ],
  [
    'batch-outlasts-the-poll-interval',
    'group-unsettled',
    /^problem: .* max.poll.interval.ms \(15 s\) 3 times.* 15.1 s after its last Fetch .* 1,871 records .* offset 0 in partitions 0, 1 and 2 .*$/,
  ],
  [
    'record-in-another-format',
    'consumer-stuck',
    /^problem: .* offset 311 in partition 1 .* up to offset 357.* advanced in partitions 0 and 2 .*$/,
  ],
  [
    'bad-record-in-another-partition',
    'consumer-stuck',
    /offset 23 in partition 0, offset 13 in partition 1 and offset 16 in partition 2 .* cannot tell/,
  ],
  [
    'static-members-killed',
    'rebalance-slow',
    /^notice: Client "billing-1" closed its connection without leaving .*\nnotice: Client "search-1" closed/,
  ],
  ['handler-outlasts-the-session', 'request-refused', /^notice: Heartbeat .* UNKNOWN_MEMBER_ID.* twice/],
  ['members-paused', 'request-refused', /^notice: Heartbeat .* UNKNOWN_MEMBER_ID.* twice/],
  // The group rebalanced after 21.2 s, and committed 2 s later.
  ['members-paused', 'consumer-stopped', /^notice: .* for 23.1 s\./],
  [
    'share-record-crashes-members',
    'delivery-limit-reached',
    /^problem: .* offset 0 of partition 0 was delivered 5 times .* "scanner-5" ended/,
  ],
  ['share-renewal-refused', 'lock-expired', /^problem: .* did not acknowledge 5 records .* had refused to renew it\./],
  ['spark-rate-limit-too-low', 'fetching-stopped', /^notice: .*executor-3.* In the following 69.6 s, 408 records arrived/],
];

for (const [recording, code, expected] of cases) {
  test(`${recording} has the expected findings of ${code}`, async (t) => {
    const findings = (await findingsIn(`test/data/findings/${recording}.pcap.gz`)).filter((finding) => finding.code === code);
    t.regex(findings.map(({ severity, text }) => `${severity}: ${text}`).join('\n'), expected);
  });
}

test("a group's page says that a member was removed before its heartbeat gap", async (t) => {
  const page = await pageOf(['--group', 'transcoders'], 'test/data/findings/handler-outlasts-the-session.pcap.gz', 200);
  t.regex(page, /A member of group "transcoders" was removed, and its later heartbeats were 36 s apart/);
  t.like(tableOf(page, 'Members'), [{ 'at the end': 'removed before 13:29:05' }]);
  t.like(tableOf(page, 'Last requests of the members'), [{ heartbeat: '13:29:41 (refused)' }]);
  t.regex(page, /Gaps this long make a session expire, which is probably why client "transcoder" had been removed/);
});

test('a member that a former coordinator refused and the new one accepted was not removed', async (t) => {
  const capture = 'test/data/cluster/broker-frozen.pcap.gz';
  t.false((await findingsIn(capture)).some(({ code }) => code === 'group-unsettled'));

  const page = await pageOf(['--group', 'auctions'], capture, 200);
  t.notRegex(page, /removed/);
  t.like(tableOf(page, 'Last requests of the members'), [{ heartbeat: '00:26:41' }]);
});
