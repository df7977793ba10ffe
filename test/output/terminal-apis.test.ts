import test from 'ava';
import { errorCodeOf } from '../helpers/error-codes.ts';
import { changed, range } from '../helpers/group-lab.ts';
import { alter, metadata, type ScriptedExchange } from '../helpers/lab.ts';
import { recordBatch } from '../helpers/record-batch.ts';
import { runCli } from '../helpers/run-cli.ts';
import { produce } from '../helpers/traffic-lab.ts';
import { inTurn, screenOf } from './terminal-screen.ts';

// The list and the trees of APIs other than DescribeConfigs.

const ALL = ['--api', 'all'];
const batchOf = (count: number, value = 'v') =>
  recordBatch(
    0,
    0,
    range(count).map(() => ({ key: null, value: Buffer.from(value) })),
  );
const write = (records = batchOf(1), error = 'NONE') =>
  produce(0, { 'orders-0': { records: [Buffer.from(records, 'base64')], errorCode: errorCodeOf(error) } });
const refused = (error: string) => write(batchOf(1), error);

const outlineOf = (screen: string) => (screen.match(/^(#\d+|\w+Request(?= message))/gm) ?? []).join(' ');

const outlines: [title: string, script: ScriptedExchange[], expected: string, args?: string[]][] = [
  ['writes share one tree after the list', [write(), write(), write()], '#1 #2 #3 ProduceRequest', ['--full']],
  ['each API has a tree', [write(), metadata(0, []), write()], '#1 #2 #3 ProduceRequest MetadataRequest'],
  [
    'each error has a tree',
    ['MESSAGE_TOO_LARGE', 'NOT_ENOUGH_REPLICAS', 'MESSAGE_TOO_LARGE'].map(refused),
    '#1 #2 #3 ProduceRequest ProduceRequest',
  ],
  ['--show-records prints the tree of each write', [write(), write()], '#1 ProduceRequest #2 ProduceRequest', ['--show-records']],
  ['--hex prints each tree', [write(), write()], '#1 ProduceRequest #2 ProduceRequest', ['--hex']],
];

for (const [title, script, expected, args = []] of outlines) {
  test(`other APIs: ${title}`, async (t) => {
    t.is(outlineOf(await screenOf(t, inTurn(script), [...ALL, ...args])), expected);
  });
}

test('other APIs: the exchanges without a tree are counted', async (t) => {
  const tableOf = async (...args: string[]) =>
    (await runCli(['-f', 'table', '--api', 'Produce', ...args, 'captures/incident-max-message-bytes.pcap.gz'])).stdout;
  t.regex(await tableOf(), /^-f tree also prints the fields of the 87 other exchanges\.$/m);
  t.notRegex(await tableOf('-c', '1'), /-f tree/);
});

test('other APIs: a long array is shortened to its first element and the first with an error', async (t) => {
  const partition = (index: number) => ({ records: [], errorCode: index === 40 ? errorCodeOf('NOT_ENOUGH_REPLICAS') : 0 });
  const script = inTurn([produce(0, Object.fromEntries(range(60).map((index) => [`orders-${index}`, partition(index)])))]);
  const elementsIn = (screen: string) => screen.match(/(?<=TopicProduceResponse\[)\d+/g) ?? [];

  const screen = await screenOf(t, script, ALL);
  t.deepEqual(elementsIn(screen), ['0', '40']);
  t.regex(screen, /shortened; -f tree prints all/);
  t.is(elementsIn(await screenOf(t, script, [...ALL, '-f', 'tree'])).length, 60);
});

test('other APIs: a tree has the first records of a batch, unless their contents are wanted', async (t) => {
  const script = inTurn([write(batchOf(8))]);
  const screen = await screenOf(t, script, ALL);
  t.is(screen.match(/Record\[\d\]/g)?.length, 5);
  t.regex(screen, /more records: -f tree prints all/);
  t.is((await screenOf(t, script, [...ALL, '--show-records'])).match(/Record\[\d\]/g)?.length, 8);
});

test('other APIs: each write with a wrong checksum has a note, though only one has a tree', async (t) => {
  const corrupt = Buffer.from(batchOf(1), 'base64');
  corrupt.write('w', corrupt.lastIndexOf('v'));
  const bad = write(corrupt.toString('base64'));

  const screen = await screenOf(t, inTurn([write(), bad, bad]), ALL);
  t.is(screen.match(/the request has faulty records: batch at offset \d+: wrong checksum/g)?.length, 2);
  t.deepEqual(screen.match(/The fields of #\d/g), ['The fields of #1', 'The fields of #2']);
});

test('a write to several topics is listed as a write if the filter selects one of them', async (t) => {
  const topics = ['orders', 'audit'].map((resourceName) => ({ resourceType: 2, resourceName }));
  const configs = [{ name: 'retention.ms', configOperation: 0, value: '1000' }];
  const resources = topics.map((topic) => ({ ...topic, configs }));
  const responses = topics.map((topic) => ({ ...topic, errorCode: 0, errorMessage: null }));
  const script = [changed(alter(0, 'topic:orders', []), { resources }, { responses })];

  const screen = await screenOf(t, inTurn(script), [...ALL, '--topic', 'orders']);
  t.regex(screen, /^#1 .* IncrementalAlterConfigs v1 .*\n.*\n +request +topic orders: retention\.ms=1000/m);
  t.notRegex(screen, /same values as before/);
});
