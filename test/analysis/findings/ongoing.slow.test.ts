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
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { endTxn, range } from '../../helpers/group-lab.ts';
import { captureOf, timeAt } from '../../helpers/lab.ts';
import { runInProcess } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { worsened } from '../../helpers/worsened.ts';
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

const refusals = (from: number, count: number, error = 'INVALID_TXN_STATE') =>
  range(count).map((index) => endTxn(from + index, 'pay', errorCodeOf(error)));

for (const [situation, script, isOngoing] of [
  ['repeats until the end', refusals(1, 10), true],
  ['is followed by a success', [...refusals(1, 10), endTxn(10.5, 'pay')], undefined],
  ['is no longer retried', [...refusals(1, 10), read(16)], undefined],
  ['comes once, in the last packet', refusals(1, 1), undefined],
] as const)
  test(`an error that ${situation} is ${isOngoing ? '' : 'not '}marked as ongoing`, async (t) => {
    t.like(await findingsIn([connectionFrom('shop', script)]), [{ severity: 'problem', isOngoing }]);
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

test('the live screen marks the ongoing problem, and does not call the other one over', async (t) => {
  const theme = createTheme(new Chalk({ level: 0 }));
  const times = new RowTimes('utc', { firstTime: timeAt(0), lastTime: timeAt(105) });
  const cells = new Cells(theme, times, { captures: [], keyLogs: [], isRedacted: false });
  const record = { packets: 1, unread: [] as readonly Unread[] } as SummaryRecord;
  const rows = { flows: [], groups: [], recentFindings: newestFindingRows(await modelOf(worseThenOngoing())) };

  const screen = new LiveView().lines(rows, record, new TablePrinter(200, theme), cells, 50).join('\n');
  t.regex(screen, /may not be over.*✖ +\[still going on\].*INVALID_TXN_STATE.*✖[^[]*INVALID_PRODUCER_ID_MAPPING/s);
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
