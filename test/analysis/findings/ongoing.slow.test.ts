import test from 'ava';
import { Chalk } from 'chalk';
import { newestFindingRows } from '../../../src/analysis/queries/traffic/newest-findings.ts';
import type { FindingRow } from '../../../src/contract/rows.ts';
import type { SummaryRecord, Unread } from '../../../src/index.ts';
import { Cells } from '../../../src/output/tables/cells.ts';
import { LiveView } from '../../../src/output/tables/live-view.ts';
import { RowTimes } from '../../../src/output/tables/row-times.ts';
import { TablePrinter } from '../../../src/output/tables/table.ts';
import { createTheme } from '../../../src/output/theme.ts';
import { connectionFrom, ordersMetadata } from '../../helpers/cluster-lab.ts';
import { commits } from '../../helpers/consumer-lab.ts';
import { readPackets } from '../../helpers/dissect-packets.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { connectionOnPort, endTxn, heartbeat, leave, range } from '../../helpers/group-lab.ts';
import { captureOf, timeAt } from '../../helpers/lab.ts';
import { pcapFile } from '../../helpers/packets.ts';
import { runInProcess } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { shareFetch, worker } from '../../helpers/share-lab.ts';
import { worsened } from '../../helpers/worsened.ts';
import { rejoin } from '../rebalance-lab.ts';
import { follower, write } from '../rules/brokers/broker-lab.ts';
import { read } from '../rules/connections/connection-lab.ts';
import { findingsIn, modelOf } from '../rules/scene.ts';

const recording = (name: string) => `test/data/findings/${name}.pcap.gz`;

const TWO_GROUPS = recording('ongoing-and-over');
const FROZEN = 'test/data/cluster/broker-frozen.pcap.gz';

async function ongoingProblems(capture: Parameters<typeof findingsIn>[0]): Promise<FindingRow[]> {
  return (await findingsIn(capture)).filter(({ severity, isOngoing }) => severity === 'problem' && isOngoing);
}

test('of two stalled groups, only the one that still hangs is ongoing, and is first on the live screen', async (t) => {
  t.deepEqual(
    (await ongoingProblems(TWO_GROUPS)).map(({ resourceName }) => resourceName),
    ['exports-worker'],
  );
  t.like(newestFindingRows(await modelOf(TWO_GROUPS))[0], { resourceName: 'exports-worker', isOngoing: true });
});

for (const [name, file, shareDuringFault, code] of [
  ['a frozen broker', FROZEN, 0.45, 'broker-unresponsive'],
  ['a lowered size limit', recording('limit-of-all-brokers'), 0.5, 'change-broke-requests'],
] as const)
  test(`${name} is ongoing only in a capture that ends before the recovery`, async (t) => {
    const cut = await worsened(file, ({ share }) => share < shareDuringFault);
    t.true((await ongoingProblems(cut)).some((row) => row.code === code));
    t.deepEqual(await ongoingProblems(file), []);
  });

for (const [name, file, shareDuringFault, code] of [
  ['a frozen broker', FROZEN, 0.45, 'broker-unresponsive'],
  ['a lowered size limit', recording('limit-of-all-brokers'), 0.5, 'change-broke-requests'],
] as const)
  test(`${name} has ended only in a capture that shows the recovery`, async (t) => {
    const hasEnded = async (capture: string | Uint8Array) => (await findingsIn(capture)).some((row) => row.code === code && row.hasEnded);

    t.true(await hasEnded(file));
    t.false(await hasEnded(await worsened(file, ({ share }) => share < shareDuringFault)));
  });

test('of two stalled groups, the one that commits again is marked as ended', async (t) => {
  const { stdout } = await runInProcess(['summary', '-f', 'table', TWO_GROUPS]);

  t.deepEqual(stdout.toString().match(/(?<=✖ +)\[.*?\]/g), ['[still going on]', '[ended]']);
});

const answer = (name: string) => `test/data/answers/${name}.pcap.gz`;

// biome-ignore format: a table
for (const [fault, file, code, shares] of [
  ['a name that does not resolve', recording('dns-java-at-client'), 'advertised-unreachable', [0.4, 0.7, 1]],
  ['a wrong advertised port', answer('places/compose-published-port-differs'), 'advertised-unreachable', [0.7, 1]],
  ['packet loss', recording('loss-snaplen-at-client'), 'packet-loss', [0.5, 0.8]],
  ['an MTU fault at the receiver', answer('network/mtu-fetch-at-client'), 'never-acknowledged', [0.5, 0.7, 1]],
  ['an MTU fault at the sender', answer('network/mtu-fetch-at-broker'), 'never-acknowledged', [0.5, 0.55, 0.85]],
  ['a refused login with a growing backoff', answer('access/scram-nonce-twice'), 'login-refused', [0.7, 0.8, 0.9]],
  ['a closed connection with a growing backoff', recording('plain-client-cut-short'), 'closed-unanswered', [0.5, 0.75, 0.87]],
  ['an offset that stays out of range', recording('offset-stays-out-of-range'), 'records-passed-over', [0.5, 1]],
  ['a config that two clients keep overwriting', recording('operator-restores-its-value'), 'change-undone', [1]],
] as const)
  test(`${fault} is ongoing while it lasts, but not after minutes without a sign`, async (t) => {
    const isMarked = async (capture: Uint8Array) => (await ongoingProblems(capture)).some((row) => row.code === code);
    const packets = (await readPackets(file)).map((each) => ({ ...each, bytes: each.bytes.subarray(each.start, each.end) }));
    const [first, last] = [packets[0], packets.at(-1)];
    if (first === undefined || last === undefined) throw new Error(`${file} is empty`);

    for (const share of shares) {
      const cut = packets.filter(({ seconds }) => seconds - first.seconds <= share * (last.seconds - first.seconds));
      t.true(await isMarked(pcapFile(cut, { linkType: first.linkType })), `at ${share} of the capture`);
    }

    const unrelatedPacket = { ...last, seconds: last.seconds + 120, bytes: new Uint8Array(last.bytes.length) };
    t.false(await isMarked(pcapFile([...packets, unrelatedPacket], { linkType: first.linkType })));
  });

for (const [situation, replicaNodes, laterFetches, isOngoing] of [
  ['does not fetch from its leader', [1, 2, 3], [], true],
  ['fetches again', [1, 2, 3], [97, 98, 99], undefined],
  ['no longer has a replica to fetch', [1, 2], [], undefined],
] as const)
  test(`a crashed broker that ${situation} is ${isOngoing ? '' : 'not '}marked as ongoing`, async (t) => {
    const errorCodeAt = (at: number) => (at > 10 && at < 28 ? errorCodeOf('NOT_ENOUGH_REPLICAS') : 0);
    const isrNodes = [1, 2];
    const findings = await findingsIn([
      connectionFrom('ui', [
        ordersMetadata(0),
        ordersMetadata(10, { isrNodes }),
        ordersMetadata(30, { replicaNodes: [...replicaNodes], isrNodes }),
      ]),
      connectionFrom(
        'shop',
        range(100).map((at) => write(at, { errorCode: errorCodeAt(at) })),
      ),
      follower([1, 2, 3, 4, 5], { closedAt: 5.5 }),
      ...(laterFetches.length > 0 ? [follower([...laterFetches])] : []),
    ]);
    t.like(findings[0], { code: 'broker-stopped', severity: 'problem', isOngoing });
  });

const pollTimeouts = [1, 301].flatMap((at) => [
  heartbeat(at, `app-${at}`),
  leave(at + 299, `app-${at}`, 'consumer poll timeout has expired.'),
]);

for (const [situation, later, isOngoing] of [
  ['the next one is not yet due', [read(800)], true],
  ['the next one is overdue', [read(1000)], undefined],
  ['the consumer commits again', [commits(610, 5)], undefined],
] as const)
  test(`poll timeouts 5 minutes apart are ${isOngoing ? '' : 'not '}marked as ongoing if ${situation}`, async (t) => {
    const findings = await findingsIn([connectionFrom('app', [...pollTimeouts, heartbeat(601, 'app-601'), ...later], { closedBy: null })]);
    t.like(findings[0], { code: 'group-unsettled', severity: 'problem', isOngoing });
  });

test('poll timeouts of a real consumer are ongoing between two of them', async (t) => {
  const cut = await worsened(recording('batch-outlasts-the-poll-interval'), ({ share }) => share < 0.7);
  t.like(await ongoingProblems(cut), [{ code: 'group-unsettled' }]);
});

test('a slow rebalance is ongoing only while a member waits for it', async (t) => {
  const rebalancing = errorCodeOf('REBALANCE_IN_PROGRESS');
  const hung = connectionOnPort(
    'hung',
    0,
    range(30).map((index) => heartbeat(3 * index + 6, 'a', rebalancing)),
  );
  const join = rejoin(5, 'b', { a: 'orders', b: 'orders' });
  const waiting = connectionOnPort('other', 1, heartbeat(4, 'b', rebalancing), { ...join, response: null });

  t.like(await ongoingProblems([hung, waiting]), [{ code: 'rebalance-slow' }]);
  t.deepEqual(await ongoingProblems([hung, { ...waiting, closedBy: 'client', closedAt: 90 }]), []);
});

test('expiring locks are ongoing once they have expired again, until the next expiry is overdue', async (t) => {
  const deliveries = range(3).map((index) => shareFetch(1 + 16 * index, { acquires: { from: 0, to: 9, deliveryCount: index + 1 } }));
  const endingAt = (at: number, count: number) => [worker(1, ...deliveries.slice(0, count)), connectionFrom('ui', [read(at)])];

  t.like(await ongoingProblems(endingAt(47, 3)), [{ code: 'lock-expired' }]);
  t.deepEqual(await ongoingProblems(endingAt(18, 2)), []);
  t.deepEqual(await ongoingProblems(endingAt(70, 3)), []);
});

const refusals = (from: number, count: number, error = 'INVALID_TXN_STATE') =>
  range(count).map((index) => endTxn(from + index, 'pay', errorCodeOf(error)));

const crashLoop = [1, 31, 61].flatMap((at) => refusals(at, 3));
const alternating = range(10).flatMap((at) => [...refusals(at, 1), endTxn(at + 0.5, 'pay')]);

for (const [situation, script, isOngoing] of [
  ['repeats until the end', refusals(1, 10), true],
  ['is followed by a success', [...refusals(1, 10), endTxn(10.5, 'pay')], undefined],
  ['is no longer retried', [...refusals(1, 10), read(16)], undefined],
  ['returns every 30 s', [...crashLoop, read(88)], true],
  ['returned every 30 s until a success', [...crashLoop, endTxn(70, 'pay')], undefined],
  ['returned every 30 s, but is overdue', [...crashLoop, read(130)], undefined],
  ['returns once after an hour', [...refusals(1, 10), ...refusals(3600, 1), read(3620)], undefined],
  ['keeps alternating with successes', alternating, true],
  ['no longer alternates with successes', [...alternating, endTxn(12, 'pay')], undefined],
  ['comes once, in the last packet', refusals(1, 1), undefined],
] as const)
  test(`an error that ${situation} is ${isOngoing ? '' : 'not '}marked as ongoing`, async (t) => {
    // On a new connection, a refused commit may be that of a restored job, and so be no problem.
    t.like(await findingsIn([connectionFrom('shop', script, { handshake: false })]), [{ severity: 'problem', isOngoing }]);
  });

test('an offline partition is ongoing only if it was listed near the end', async (t) => {
  const script = [ordersMetadata(0), ordersMetadata(1, { leaderId: -1, leaderEpoch: 1, isrNodes: [] })];
  t.is((await ongoingProblems([connectionFrom('shop', [...script, read(3)])])).length, 1);
  t.is((await ongoingProblems([connectionFrom('shop', [...script, read(300)])])).length, 0);
});

/** The worse problem is no longer seen at the end. */
const worseThenOngoing = () =>
  captureOf(connectionFrom('shop', refusals(1, 30, 'INVALID_PRODUCER_ID_MAPPING')), connectionFrom('till', refusals(100, 5)));

test('rows stay in order of harm, whichever is ongoing', async (t) => {
  t.like(await findingsIn(worseThenOngoing()), [
    { clientId: 'shop', isOngoing: undefined },
    { clientId: 'till', isOngoing: true },
  ]);
});

async function liveScreenOf(capture: Parameters<typeof modelOf>[0]): Promise<string> {
  const theme = createTheme(new Chalk({ level: 0 }));
  const times = new RowTimes('utc', { firstTime: timeAt(0), lastTime: timeAt(105) });
  const cells = new Cells(theme, times, { captures: [], keyLogs: [], isRedacted: false });
  const record = { packets: 1, unread: [] as readonly Unread[] } as SummaryRecord;
  const rows = { flows: [], groups: [], recentFindings: newestFindingRows(await modelOf(capture)) };
  return new LiveView().lines(rows, record, new TablePrinter(200, theme), cells, 50).join('\n');
}

test('the live screen marks the ongoing problem, and does not call the other one over', async (t) => {
  const screen = await liveScreenOf(worseThenOngoing());
  t.regex(screen, /may not be over.*✖ +\[still going on\].*INVALID_TXN_STATE.*✖[^[]*INVALID_PRODUCER_ID_MAPPING/s);
});

test('the live screen marks a possible problem', async (t) => {
  t.regex(await liveScreenOf('test/data/progress/hung-for-100-seconds.pcap.gz'), /• +\[possible problem\] Group "claims-readers" /);
});

for (const words of ['summary', 'summary --full', 'summary --redact', 'describe', 'describe --full'])
  test(`${words} lists the ongoing problem first, and does not call the other one over`, async (t) => {
    const file = scratchFile(t, 'two-problems.pcap', worseThenOngoing());
    const { stdout } = await runInProcess([...words.split(' '), '--no-color', '--no-pager', file], { columns: 200, rows: 50 });
    const [first = '', second = ''] = stdout.toString().match(/✖.*/g) ?? [];
    t.regex(first, /\[still going on\].*INVALID_TXN_STATE/);
    t.regex(second, /^[^[]*INVALID_PRODUCER_ID_MAPPING/);
    t.regex(stdout.toString(), /not necessarily over/);
  });
