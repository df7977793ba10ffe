import test from 'ava';
import { TrafficQuery } from '../../../../src/analysis/queries/traffic/traffic.ts';
import { everySecond } from '../../../helpers/consumer-lab.ts';
import { range } from '../../../helpers/group-lab.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { ACCEPT, RENEW, shareAcknowledge, shareFetch, withEpoch, worker } from '../../../helpers/share-lab.ts';
import { type Capture, findingsIn, modelOf } from '../scene.ts';
import { acquires, shareWriter } from './share-group-lab.ts';

const recording = (name: string) => `test/data/share-groups/${name}.pcap.gz`;

async function findingsOf(code: string, capture: Capture, group: string) {
  return (await findingsIn(capture)).filter((finding) => finding.code === code && finding.title?.includes(`"${group}"`));
}

async function verdictOn(capture: Capture, group = 'workers') {
  const [finding] = await findingsOf('lag-growing', capture, group);
  const state = new TrafficQuery(await modelOf(capture)).states().find((each) => each.group === group)?.progress;
  return { state, severity: finding?.severity, isOngoing: finding?.isOngoing, advice: finding?.advice ?? '', text: finding?.text ?? '' };
}

const BEHIND = { state: 'falls-behind', severity: 'problem', isOngoing: true };
const NO_ALARM = { state: 'unknown', severity: undefined };
const MAY_BE_JOB = {
  state: 'unknown',
  severity: 'notice',
  advice: 'To find out, capture again for more than the time between two of its runs.',
};

/** Each second, accepts the last records and acquires `rate` new ones. */
const working = (seconds: number, rate = 10) =>
  everySecond(seconds, (n) =>
    shareFetch(n + 0.5, {
      ...(n > 0 && { acknowledges: { from: rate * (n - 1), to: rate * n - 1, types: [ACCEPT] } }),
      acquires: { from: rate * n, to: rate * (n + 1) - 1, deliveryCount: 1 },
    }),
  );
const leaving = (seconds: number) => [
  ...working(seconds),
  withEpoch(-1, shareAcknowledge(seconds, { acknowledges: { from: 10 * seconds - 10, to: 10 * seconds - 1, types: [ACCEPT] } })),
];
const renewals = range(8).map((n) => shareAcknowledge(10 * n + 10, { acknowledges: { from: 0, to: 9, types: [RENEW] } }));
const accepts = shareAcknowledge(2, { acknowledges: { from: 0, to: 9, types: [ACCEPT] } });
const writerOnMembersHost = { ...shareWriter(90), client: '10.0.0.9:40009' };

const cases: Record<string, [Capture, object]> = {
  'is slow': [[shareWriter(130), worker(1, working(130, 5))], BEHIND],
  'has been slow for a minute': [[shareWriter(60), worker(1, working(60, 5))], { state: 'falls-behind', severity: 'notice' }],
  'keeps up': [[shareWriter(60), worker(1, working(60))], NO_ALARM],
  'has been slow for less than 30 s': [[shareWriter(25), worker(1, working(25, 5))], NO_ALARM],
  hangs: [[shareWriter(90), worker(1, acquires)], BEHIND],
  'hangs, and closes its session at the end': [[shareWriter(90), worker(1, acquires, withEpoch(-1, shareAcknowledge(89, {})))], BEHIND],
  'hangs, in a capture on its own host': [[writerOnMembersHost, worker(1, acquires)], NO_ALARM],
  'renews its locks': [[shareWriter(90), worker(1, acquires, renewals)], NO_ALARM],
  'gets only empty responses': [
    [
      shareWriter(90),
      worker(
        1,
        acquires,
        accepts,
        range(85).map((n) => shareFetch(n + 3)),
      ),
    ],
    NO_ALARM,
  ],
  'left over a minute ago': [[shareWriter(170), worker(1, leaving(90))], BEHIND],
  'left less than a minute ago': [[shareWriter(140), worker(1, leaving(90))], NO_ALARM],
  'left soon after it began, as a job does': [[shareWriter(170), worker(1, leaving(10))], MAY_BE_JOB],
};
for (const [situation, [capture, expected]] of Object.entries(cases))
  test(`the state and the lag finding of a share group whose member ${situation}`, async (t) => {
    t.like(await verdictOn(capture), expected);
  });

for (const group of ['bursts', 'waves', 'churn', 'cron', 'txn', 'longlock', 'renewone'])
  test(`the healthy share group "${group}" never falls behind`, async (t) => {
    t.like(await verdictOn(recording(group), group), NO_ALARM);
  });

test('a share group that hangs at three brokers falls behind in all partitions, and its member is named', async (t) => {
  const verdict = await verdictOn(recording('hung'), 'hung');
  t.like(verdict, BEHIND);
  t.regex(verdict.text, /to 435 records/);
  t.regex(verdict.advice, /thread dump of client "cid\.hung\.1\."/);
});

test('a slow and a hung share group fail the check for lag, and a healthy one does not', async (t) => {
  const exitCodeOf = async (group: string) =>
    (await runCli(['summary', '-q', '--fail-on', 'lag', '--group', group, recording('stalled-queues')])).code;
  t.not(await exitCodeOf('renderers'), 0);
  t.not(await exitCodeOf('pushers'), 0);
  t.is(await exitCodeOf('faxers'), 0);
});

test("a reset of a share group's offsets is no recovery", async (t) => {
  const verdict = await verdictOn(recording('reset'), 'reset');
  t.like(verdict, { state: 'unknown', severity: 'problem', isOngoing: undefined });
  t.regex(verdict.text, /skipped up to 403 records/);
});

test("records that a quota kept from a share group are counted, although the capture lacks the group's limit", async (t) => {
  t.like(await findingsOf('delivery-limit-reached', recording('quota'), 'quota'), [{ severity: 'problem', count: 6 }]);
});

test('a longer lock is advised only for a member that came back', async (t) => {
  const adviceFor = async (group: string) => (await findingsOf('lock-expired', recording('expired-locks'), group))[0]?.advice ?? '';
  t.regex(await adviceFor('reporters'), /^Raise share\.record\.lock\.duration\.ms/);
  t.regex(await adviceFor('exporters'), /thread dump of client "exporter-1"/);
  t.notRegex(await adviceFor('exporters'), /lock\.duration/);
});

test('a hung member that closes its session when it is stopped has not come back', async (t) => {
  const verdict = await verdictOn(recording('hung-then-stopped'), 'billers');
  t.like(verdict, BEHIND);
  t.regex(verdict.advice, /thread dump of client "biller"/);

  const [expiry] = await findingsOf('lock-expired', recording('hung-then-stopped'), 'sorters');
  t.regex(expiry?.advice ?? '', /thread dump of client "sorter-1"/);
  t.notRegex(expiry?.advice ?? '', /lock\.duration/);
});

test('the line of a share group counts its rejected records, if there are any', async (t) => {
  const summaryOf = async (name: string) => (await runCli(['summary', '-q', '-f', 'table', recording(name)])).stdout;
  t.regex(await summaryOf('rejected-records'), /fetched 320 records .* rejected 210 records/);
  t.notRegex(await summaryOf('longlock'), /rejected/);
});
