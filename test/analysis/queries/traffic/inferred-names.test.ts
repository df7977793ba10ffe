import test from 'ava';
import { summary, traffic } from '../../../../src/index.ts';
import { consumerConnection } from '../../../helpers/consumer-lab.ts';
import { captureOf, type ScriptedExchange } from '../../../helpers/lab.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { batch, commit, fetchExchange, idOf } from '../../../helpers/traffic-lab.ts';

/** Fetches ten records by the topic's id. The log ends 1,000 offsets later. */
const fetchesById = (at: number, topic: string, offset: number) =>
  fetchExchange(
    at,
    { [`${topic}-0`]: { fetchOffset: offset } },
    { [`${topic}-0`]: { highWatermark: offset + 1000, records: [batch(10, { offset })] } },
    { version: 13 },
  );
const commits = (at: number, topic: string, committedOffset: number, version = 8) =>
  commit(at, 'billing', { [`${topic}-0`]: { committedOffset } }, { version });
const capture = (script: ScriptedExchange[]) => captureOf(consumerConnection(script));

const orders = fetchesById(1, 'orders', 100);
const refunds = fetchesById(2, 'refunds', 500);
const noRecords = fetchExchange(1, { 'audit-0': { fetchOffset: 900 } }, { 'audit-0': { highWatermark: 900 } }, { version: 13 });
const cases: Record<string, [script: ScriptedExchange[], topics: string[]]> = {
  'commits within the fetched offsets name two ids': [
    [orders, refunds, commits(3, 'orders', 110), commits(4, 'refunds', 505)],
    ['orders', 'refunds'],
  ],
  'a commit that fits two ids names neither': [
    [orders, fetchesById(2, 'refunds', 100), commits(3, 'orders', 110)],
    [idOf('orders'), idOf('refunds')],
  ],
  'an id that fits two names gets neither': [[orders, commits(3, 'orders', 110), commits(4, 'refunds', 105)], [idOf('orders')]],
  'the only id of a client has its only name': [[orders, commits(3, 'orders', 50)], ['orders']],
  'an id without records does not get the name of a commit': [[noRecords, commits(3, 'orders', 50)], [idOf('audit')]],
  'a commit before the first records may be of another topic': [[commits(0.5, 'refunds', 50), orders], [idOf('orders')]],
  'a commit of another partition may be of another topic': [
    [orders, commit(3, 'billing', { 'refunds-1': { committedOffset: 50 } })],
    [idOf('orders')],
  ],
  'a commit beyond the end of the log is of another topic': [[orders, commits(3, 'refunds', 5000)], [idOf('orders')]],
  'an id in OffsetCommit is not a name': [[orders, commits(3, 'refunds', 105, 10)], [idOf('orders')]],
};

for (const [title, [script, topics]] of Object.entries(cases))
  test(`inferred topic names: ${title}`, async (t) => {
    for (const command of [traffic, summary]) {
      const rows = (await command(capture(script))).flatMap((row) => (row.type === 'topic' ? row : []));
      t.deepEqual(
        rows.map(({ topic, isNameInferred = false }) => [topic, isNameInferred]).sort(),
        topics.map((topic) => [topic, topic === 'orders' || topic === 'refunds']).sort(),
      );
    }
  });

test('a topic with an inferred name has a lag, matches a filter, and is not reported as unnamed', async (t) => {
  for (const filter of [{}, { topic: 'orders' }]) {
    const codes: string[] = [];
    const rows = await traffic(capture([orders, commits(3, 'orders', 110)]), { filter, onDiagnostic: ({ code }) => codes.push(code) });
    t.like(
      rows.find(({ type }) => type === 'group'),
      { topic: 'orders', topicId: idOf('orders'), isNameInferred: true, lag: 990 },
    );
    t.false(codes.includes('topic-id-unnamed'));
  }
});

for (const [command, mark] of [
  ['traffic -f table --rows topic', /orders \(name inferred\)/],
  ['traffic -f table --rows flow', /orders \(name inferred\)/],
  ['traffic -f table --rows group', /orders \(name inferred\)/],
  ['traffic -f table --rows lag', /orders-0 \(name inferred\)/],
  ['traffic -f table --rows partition', /orders-0 \(name inferred\)/],
  ['--api Fetch -f tree', /\(orders, name inferred\)/],
  ['--api Fetch -f line', /1 topic name is inferred .*"orders"/],
  ['trace -f table', /1 topic name is inferred .*"orders"/],
] as const)
  test(`${command} marks an inferred name, and --redact hides it`, async (t) => {
    const file = scratchFile(t, 'a.pcap', capture([orders, commits(3, 'orders', 110)]));
    const printed = async (...options: string[]) => {
      const { stdout, stderr } = await runCli([...command.split(' '), ...options, file]);
      return stdout + stderr;
    };
    t.regex(await printed(), mark);
    t.notRegex(await printed('--redact=k'), /orders/);
  });

test('the page of a topic says that its name is inferred', async (t) => {
  const file = scratchFile(t, 'inferred-name.pcap', capture([orders, commits(3, 'orders', 110)]));
  const { stdout } = await runCli(['describe', 'topic', 'orders', '-f', 'table', file]);
  t.regex(stdout, /the name is inferred/);
  t.regex(stdout, /10 records read/);
});

test('a topic name that is not found leads to the ids without a name, and to their clients', async (t) => {
  const file = scratchFile(t, 'unnamed-id.pcap', capture([orders]));
  for (const args of [
    ['describe', 'topic', 'orders'],
    ['describe', 'orders'],
    ['summary', '--topic', 'orders'],
  ]) {
    const { stdout, stderr } = await runCli([...args, '-f', 'table', file]);
    t.true((stdout + stderr).includes(`topic id "${idOf('orders')}": read by client "reader"`), stdout + stderr);
    t.regex(stdout + stderr, /kafka-topics --bootstrap-server BROKER --describe/);
  }
});
