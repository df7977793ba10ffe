import test from 'ava';
import { summary } from '../../../../src/index.ts';
import { simulatedConsumer } from '../../../helpers/burst-lab.ts';
import { commits, consumerConnection, everySecond, reads, writes } from '../../../helpers/consumer-lab.ts';
import { connectionOnPort, leaders } from '../../../helpers/group-lab.ts';
import { captureOf } from '../../../helpers/lab.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { type Capture, findingsIn } from '../scene.ts';

const recording = (name: string) => `test/data/bursts/${name}.pcap.gz`;
const SHORT_AND_SLOW = 'test/data/cluster/slow-consumer.pcap.gz';

async function lagFindingsOf(capture: Capture, group: string) {
  return (await findingsIn(capture)).filter(({ code, resourceName }) => code === 'lag-growing' && resourceName === group);
}

for (const [name, group, expected] of [
  ['waves-of-two-minutes', 'photos-app', /^notice: .* ends too early to tell whether the lag will fall this time too\.$/],
  ['queue-bulk-load', 'resizes-queue', /^notice: .* too short to tell a burst of writes from a consumer that is too slow\.$/],
  ['queue-job-at-one-broker', 'purges-queue', /^$/],
  ['queue-gone', 'polls-queue', /^problem: .* No member acquired new records/],
  ['slow-on-waves', 'payments-app', /^problem: /],
  ['slow-joined-late', 'trades-app', /^problem: /],
] as const)
  test(`the lag of group ${group} in the recording ${name}`, async (t) => {
    const findings = await lagFindingsOf(recording(name), group);
    t.regex(findings.map(({ severity, text }) => `${severity}: ${text}`).join('\n'), expected);
  });

async function progressAndMarkOf(capture: string | Uint8Array) {
  const rows = await summary(capture);
  const isOngoing = rows.some((row) => row.type === 'finding' && row.code === 'lag-growing' && row.isOngoing);
  return { progress: rows.find((row) => row.type === 'group')?.progress, isOngoing };
}

test('a real group whose lag grows slowly falls behind, as its finding says', async (t) => {
  t.deepEqual(await progressAndMarkOf(recording('slow-joined-late')), { progress: 'falls-behind', isOngoing: true });
});

for (const isAtOneBroker of [false, true])
  test(`a consumer with a backlog falls behind if it is a tenth too slow, and not if it is faster: ${JSON.stringify({ isAtOneBroker })}`, async (t) => {
    const verdictAt = (capacity: number) => {
      const workload = { writtenAt: (second: number) => (second === 0 ? 1000 : 5), capacity, prefetches: true };
      return progressAndMarkOf(captureOf(...simulatedConsumer(workload, { from: 250, to: 400, isAtOneBroker })));
    };
    t.deepEqual(await verdictAt(9), { progress: 'falls-behind', isOngoing: true });

    const { progress, isOngoing } = await verdictAt(11);
    t.not(progress, 'falls-behind');
    t.false(isOngoing);
  });

test('a lag that may be a burst has a check that fits the kind of group, and the remedy', async (t) => {
  const [ofGroup] = await lagFindingsOf(SHORT_AND_SLOW, 'thumbnails');
  t.regex(ofGroup?.advice ?? '', /^To find out, .* \(kafka-consumer-groups .*\)\. If the lag keeps growing, speed up /);

  const [ofShareGroup] = await lagFindingsOf(recording('queue-bulk-load'), 'resizes-queue');
  t.regex(ofShareGroup?.advice ?? '', /^To find out, .* kafka-share-groups\. If the lag keeps growing, .* add members/);
});

test('a lag that may be a burst is reported once, and fails only the check for lag', async (t) => {
  const { stdout } = await runCli(['summary', '-q', '-f', 'table', SHORT_AND_SLOW]);
  t.regex(stdout, /group +thumbnails +falls behind/);
  t.notRegex(stdout, /Worth a look/);

  t.is((await runCli(['summary', '-q', '--fail-on', 'problem', SHORT_AND_SLOW])).code, 0);
  t.not((await runCli(['summary', '-q', '--fail-on', 'lag', SHORT_AND_SLOW])).code, 0);
});

test('a short growth is a problem if a quota holds the consumer back', async (t) => {
  const findings = await findingsIn('test/data/findings/two-quotas.pcap.gz');
  t.like(findings, [
    { code: 'throttled', severity: 'problem' },
    { code: 'lag-growing', resourceName: 'replay' },
  ]);
});

for (const prefetches of [false, true])
  for (const isAtOneBroker of [false, true])
    test(`a partition that waits for its turn is not stuck: ${JSON.stringify({ prefetches, isAtOneBroker })}`, async (t) => {
      const workload = { writtenAt: (second: number) => (second === 20 ? 450 : 1), capacity: 5, prefetches };
      const findings = await findingsIn(simulatedConsumer(workload, { from: 0, to: 100, isAtOneBroker }));
      // One broker sees only the partition that waits, whose lag does grow.
      t.deepEqual(
        findings.map(({ code, isPossibleProblem }) => [code, isPossibleProblem]),
        isAtOneBroker ? [['lag-growing', true]] : [],
      );
    });

test('a short growth in a hot partition stays a possible problem', async (t) => {
  const keyed = everySecond(40, (n) => writes(n + 1, 10 * n, { key: 'k', valueBytes: 1000 }));
  const halfAsFast = everySecond(40, (n) => [
    reads(n + 1.2, { offset: 5 * n, count: 5, highWatermark: 10 * n + 10 }),
    commits(n + 1.5, 5 * n + 5),
  ]);
  const findings = await findingsIn([connectionOnPort('writer', 1, leaders(0, [1, 1, 1]), keyed), consumerConnection(halfAsFast)]);

  t.deepEqual(findings.map(({ code }) => code).sort(), ['lag-growing', 'partition-hot']);
  t.regex(findings.find(({ code }) => code === 'lag-growing')?.text ?? '', /too short to tell a burst/);
});
