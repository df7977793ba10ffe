import test from 'ava';
import { summary } from '../../../../src/library/analyses.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { Recording } from '../../../property/cuts/recording.ts';

// test/data/lag/README.md describes the recordings.

const WITH_WRITES = 'test/data/lag/throttled-consumers.pcap.gz';
const WITHOUT_WRITES = 'test/data/lag/throttled-consumers-without-writes.pcap.gz';

/** As `kafka-consumer-groups --describe` printed it. */
const TRUE_LAG = { billing: 3200, tracking: 3200, ledger: 4640, refunds: 4640, search: 3560, analytics: 2760, mailer: 3 };

async function groupsIn(file: string) {
  const rows = (await summary(file)).filter((row) => row.type === 'group');
  return Object.fromEntries(rows.map((row) => [row.group, row]));
}

test('the lag of throttled consumers behind writes with acks=1 is the one that the broker reported', async (t) => {
  const exactly = (lag: number, progress: string) => ({ lag, isLagLowerBound: false, progress });

  t.like(await groupsIn(WITH_WRITES), {
    billing: exactly(TRUE_LAG.billing, 'no-progress'),
    tracking: exactly(TRUE_LAG.tracking, 'no-progress'),
    ledger: exactly(TRUE_LAG.ledger, 'no-progress'),
    search: exactly(TRUE_LAG.search, 'no-progress'),
    analytics: exactly(TRUE_LAG.analytics, 'falls-behind'),
    mailer: exactly(TRUE_LAG.mailer, 'keeps-up'),
    // Without a commit, only the records that were written during the capture count.
    refunds: { lag: 4040, isLagLowerBound: true, progress: 'no-progress' },
  });
});

test('the stall or the growing lag of a throttled group is a problem that the quota causes', async (t) => {
  const findings = (await summary(WITH_WRITES)).filter((row) => row.type === 'finding');
  const causes = new Set(findings.filter(({ code, severity }) => code === 'throttled' && severity === 'problem').map(({ id }) => id));
  const symptoms = findings.filter(({ causedBy }) => causedBy && causes.has(causedBy));

  t.deepEqual(symptoms.map(({ code, resourceName }) => `${code} ${resourceName}`).sort(), [
    'consumer-stopped billing',
    'consumer-stopped ledger',
    'consumer-stopped search',
    'consumer-stopped tracking',
    'lag-growing analytics',
  ]);
});

test('without the writes, a group that gets only throttled responses makes no progress', async (t) => {
  const lowerBound = { progress: 'no-progress', lag: 0, isLagLowerBound: true };
  const unknown = { progress: 'no-progress', lag: null };

  t.like(await groupsIn(WITHOUT_WRITES), {
    billing: lowerBound,
    tracking: lowerBound,
    search: lowerBound,
    ledger: unknown,
    refunds: unknown,
    analytics: { progress: 'falls-behind' },
    mailer: { progress: 'keeps-up', lag: TRUE_LAG.mailer },
  });
});

test('without the writes, the throttling of each group that gets no records is a problem that is still going on', async (t) => {
  const findings = (await summary(WITHOUT_WRITES)).filter((row) => row.type === 'finding');
  const problems = findings.filter(({ code, severity, isOngoing }) => code === 'throttled' && severity === 'problem' && isOngoing);

  t.deepEqual(problems.map(({ clientId }) => clientId).sort(), ['analytics', 'billing', 'ledger', 'refunds', 'search', 'tracking']);
});

test('without the writes, the lag is a lower bound as soon as the throttling begins, and the progress is unknown from 10 s to 30 s', async (t) => {
  const whole = await Recording.open(WITHOUT_WRITES);
  const billingAt = async (seconds: number) => {
    const part = whole.until(seconds);
    const { rows } = await part.readFile(part.lastPacket);
    return rows.find((row) => row.type === 'group' && row.group === 'billing');
  };

  t.like(await billingAt(15), { progress: 'keeps-up', isLagLowerBound: false });
  t.like(await billingAt(25), { progress: 'keeps-up', lag: 0, isLagLowerBound: true });
  t.like(await billingAt(33), { progress: 'unknown', lag: 0, isLagLowerBound: true });
  t.like(await billingAt(55), { progress: 'no-progress', lag: 0, isLagLowerBound: true });
});

test.serial('summary says that a quota stops a group', async (t) => {
  const { stdout } = await runCli(['summary', '-q', '-f', 'table', '--group', 'billing', WITHOUT_WRITES]);
  t.regex(stdout, /group +billing +makes no progress \(a quota leaves.* lag ≥ 0/);
});
