import test from 'ava';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { connectionOnPort, range } from '../../../helpers/group-lab.ts';
import { alter, describeConfigs } from '../../../helpers/lab.ts';
import { runInProcess } from '../../../helpers/run-cli.ts';
import { summaryOf } from '../../body-lab.ts';

const SAMPLE = 'captures/incident-orders-retention.pcap.gz';
const COLUMNS = 120;
const ROUTINE_TABLES = ['Config changes', 'Topics created', 'Rebalances', 'DescribeConfigs by client', 'Non-Kafka', 'TLS handshakes'];

async function screenOf(...words: string[]): Promise<string> {
  return String((await runInProcess(['summary', '--no-color', ...words], { columns: COLUMNS, rows: 500 })).stdout);
}

const tablesIn = (screen: string) => ROUTINE_TABLES.filter((title) => screen.includes(`\n${title}`));

const read = (topic: string, key: string, value: string) => describeConfigs(0, `topic:${topic}`, [{ key, value, source: 1 }]);
const cut = connectionOnPort(
  'ops',
  1,
  read('orders', 'retention.ms', '604800000'),
  alter(1, 'topic:orders', [['retention.ms', 0, '1000']]),
);
const harmlessChange = (index: number) =>
  connectionOnPort(`tuner${'x'.repeat(index)}`, 10 + index, alter(2 + index, `topic:t${index}`, [['segment.ms', 0, `${index + 1}000000`]]));
const refusedWrites = (clientId: string, port: number, error: string, times: number) =>
  connectionOnPort(
    clientId,
    port,
    range(times).map((at) => alter(5 + 10 * at, `topic:${clientId}`, [['flush.ms', 0, '1']], { errorCode: errorCodeOf(error) })),
  );

test.serial('the short summary of the sample has at most 90 lines, and leaves to --full the tables that add nothing', async (t) => {
  const screen = await screenOf(SAMPLE);

  t.true(screen.trimEnd().split('\n').length <= 90, screen);
  t.deepEqual(tablesIn(screen), []);
  t.deepEqual(tablesIn(await screenOf('--full', SAMPLE)), ROUTINE_TABLES);
});

test.serial('a flood is the first notice of the short summary, and single failures share one entry', async (t) => {
  const screen = await screenOf(SAMPLE);

  t.regex(/•.*/.exec(screen)?.[0] ?? '', /"kafka-ui-admin" asked for all configs/);
  t.regex(screen, /✖ {2}5 more requests or connections failed, each once/);
  t.is(screen.match(/✖/g)?.length, 5);
});

test.serial('the summary of the sample says nothing of its writer and group that the capture contradicts', async (t) => {
  const screen = await screenOf(SAMPLE);

  t.regex(screen, /1 per request, about 708 ms apart/);
  t.regex(screen, /no active consumer seen at the end/);
});

test.serial('single failures keep their advice if there is room for all problems', async (t) => {
  const failures = [refusedWrites('alpha', 2, 'INVALID_CONFIG', 1), refusedWrites('beta', 3, 'POLICY_VIOLATION', 1)];
  const screen = await summaryOf(t, [cut, ...failures], [], COLUMNS);

  t.is(screen.match(/^ +Do /gm)?.length, 3);
});

test.serial('the table of config changes is omitted only if the findings on the screen have all its rows', async (t) => {
  t.deepEqual(tablesIn(await summaryOf(t, [harmlessChange(0)], [], COLUMNS)), []);

  const dryRun = connectionOnPort('planner', 2, alter(9, 'topic:orders', [['flush.ms', 0, '1']], { validateOnly: true }));
  t.deepEqual(tablesIn(await summaryOf(t, [harmlessChange(0), dryRun], [], COLUMNS)), ['Config changes']);
});

test.serial('a config write without a response stays on the short summary beside a problem', async (t) => {
  const unanswered = connectionOnPort('script', 2, { ...alter(9, 'topic:audit', [['flush.ms', 0, '1']]), response: null });

  t.regex(await summaryOf(t, [cut, unanswered], [], COLUMNS), /result unknown: flush\.ms=1/);
});

test.serial('the rebalances stay on the short summary if a problem is about a group', async (t) => {
  t.true(tablesIn(await screenOf('test/data/findings/offset-stays-out-of-range.pcap.gz')).includes('Rebalances'));
});
