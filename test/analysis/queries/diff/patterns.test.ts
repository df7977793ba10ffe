import test from 'ava';
import { type DiffSettings, diff, FilterError } from '../../../../src/index.ts';
import { captureOf, describeAll, describeConfigs, metadata, type ScriptedConnection, type ScriptedExchange } from '../../../helpers/lab.ts';
import { runInProcess } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';

const STAGES = 'test/data/configs/two-stages.pcap.gz';
const UNKNOWN_TOPIC_OR_PARTITION = 3;
const TOPIC_AUTHORIZATION_FAILED = 29;
const SIDES = ['topic:s.*', 'topic:p.*'] as const;

const has = (resource: string, value = '1000') => describeAll(1, resource, [{ key: 'retention.ms', value, source: 1 }]);
const refused = (resource: string, errorCode: number) => describeConfigs(1, resource, [], { errorCode });
const ofGroup = (id: string, value: string) =>
  describeConfigs(1, `group:${id}`, [{ key: 'consumer.session.timeout.ms', value, source: 8 }]);
const inTurn = (script: readonly ScriptedExchange[]) => script.map((exchange, index) => ({ ...exchange, at: index }));
const atBroker = (...script: ScriptedExchange[]): ScriptedConnection[] => [{ script: inTurn(script) }];

function inCluster(index: number, ...script: ScriptedExchange[]): ScriptedConnection {
  const nodes = metadata(0, [[1, `10.0.${index}.1`, 9092]]);
  const withClusterId = { ...nodes, response: { ...nodes.response, clusterId: `cluster-${index}` } };
  return { client: `10.0.${index}.9:4000${index}`, server: `10.0.${index}.1:9092`, script: inTurn([withClusterId, ...script]) };
}

async function rowsOf(connections: readonly ScriptedConnection[], [left, right]: readonly string[], settings: DiffSettings = {}) {
  const rows = await diff(captureOf(...connections), { ...settings, left: left as 'topic:*', right, onUnseen() {} });
  return rows.map((row) => {
    const names = (row.topics ?? row.groups)?.join(' ');
    if (row.type === 'difference') return `${names}: differ`;
    return `${names}: only ${row.side}${row.isPartnerMissing ? ' exists' : ''}`;
  });
}

const cases: Record<string, readonly [readonly ScriptedConnection[], readonly string[], readonly string[], DiffSettings?]> = {
  'topics are paired by the text of the star': [
    atBroker(has('topic:s.a'), has('topic:p.b'), has('topic:s.b'), has('topic:p.a', '2000'), has('topic:other', '3000')),
    SIDES,
    ['s.a p.a: differ'],
  ],
  'those without a partner are listed': [
    atBroker(has('topic:s.a'), has('topic:p.b')),
    SIDES,
    ['s.a p.a: only left', 's.b p.b: only right'],
  ],
  'only an unknown topic does not exist': [
    atBroker(
      has('topic:s.a'),
      has('topic:s.b'),
      has('topic:s.c'),
      has('topic:p.c'),
      refused('topic:p.a', UNKNOWN_TOPIC_OR_PARTITION),
      refused('topic:p.b', TOPIC_AUTHORIZATION_FAILED),
    ),
    SIDES,
    ['s.a p.a: only left exists', 's.b p.b: only left'],
  ],
  'a topic that another cluster lacks may exist': [
    [inCluster(1, has('topic:s.a'), has('topic:s.c'), refused('topic:p.a', UNKNOWN_TOPIC_OR_PARTITION)), inCluster(2, has('topic:p.c'))],
    SIDES,
    ['s.a p.a: only left'],
  ],
  'one pattern compares two clusters': [
    [inCluster(1, has('topic:a'), has('topic:b')), inCluster(2, has('topic:a', '2000'))],
    ['topic:*@cluster-1', 'topic:*@cluster-2'],
    ['a a: differ', 'b b: only left'],
  ],
  'a name that matches both patterns belongs to the longer one': [
    atBroker(has('topic:a'), has('topic:mirror.a', '2000')),
    ['topic:*', 'topic:mirror.*'],
    ['a mirror.a: differ'],
  ],
  'several stars may match in more than one way': [
    atBroker(has('topic:s.a.b.c'), has('topic:p-a.b-c', '2000')),
    ['topic:s.*.*', 'topic:p-*-*'],
    ['s.a.b.c p-a.b-c: differ'],
  ],
  'a filter for one partner selects both': [
    atBroker(has('topic:s.a'), has('topic:p.a', '2000'), has('topic:s.b'), has('topic:p.b', '2000')),
    SIDES,
    ['s.a p.a: differ'],
    { filter: { topic: 'p.a' } },
  ],
  'groups are paired too': [
    atBroker(ofGroup('s.a', '45000'), ofGroup('p.a', '50000'), ofGroup('p.b', '50000')),
    ['group:s.*', 'group:p.*'],
    ['s.a p.a: differ', 's.b p.b: only right'],
  ],
  "a group's id may have a star": [atBroker(ofGroup('a*', '45000'), ofGroup('b', '50000')), ['group:a*', 'group:b'], ['a* b: differ']],
};

for (const [name, [connections, sides, expected, settings]] of Object.entries(cases))
  test(`diff with patterns: ${name}`, async (t) => t.deepEqual(await rowsOf(connections, sides, settings), expected));

for (const [sides, message] of [
  [['topic:s.*', 'topic:p.a'], /same number of \*/],
  [['group:s.*', 'group:p.*.*'], /same number of \*/],
  [['topic:s.?', 'topic:p.?'], /one topic or a pattern with \*/],
  [['topic:s.*', 'topic:x.*'], /nothing to compare for topic:x\.\*/],
  [['topic:s.*', 'topic:p.*'], /several clusters have topic:p\.\*: choose topic:p\.\*@cluster-\d or topic:p\.\*@cluster-\d/],
] as const) {
  test(`diff refuses ${sides.join(' against ')}`, async (t) => {
    const connections = [inCluster(1, has('topic:s.a'), has('topic:p.a')), inCluster(2, has('topic:p.a'))];
    await t.throwsAsync(rowsOf(connections, sides), { instanceOf: FilterError, message });
  });
}

test('the differences of patterns are those of their pairs', async (t) => {
  const differences = (name: string) => diff(STAGES, { left: `topic:staging.${name}`, right: `topic:prod.${name}`, onUnseen() {} });
  const names = ['audit', 'clicks', 'mail', 'orders', 'payments', 'search', 'stock', 'users'];
  const ofPairs = (await Promise.all(names.map(differences))).flat();

  t.is(ofPairs.length, 3);
  t.deepEqual(await differences('*'), ofPairs);
});

for (const [errorCode, status, exitCodes] of [
  [UNKNOWN_TOPIC_OR_PARTITION, 'does not exist', { difference: 4, incomplete: 0 }],
  [TOPIC_AUTHORIZATION_FAILED, 'not described', { difference: 0, incomplete: 4 }],
] as const) {
  test.serial(`a partner that is shown as "${status}" is in all formats, and decides --fail-on`, async (t) => {
    const connections = atBroker(has('topic:s.a'), has('topic:p.a'), has('topic:s.ledger'), refused('topic:p.ledger', errorCode));
    const file = scratchFile(t, 'a.pcap', captureOf(...connections));
    const run = (...args: string[]) => runInProcess(['diff', ...SIDES, ...args, file]);

    t.regex((await run('-f', 'table')).stdout.toString(), new RegExp(`s\\.ledger +p\\.ledger \\(${status}\\)`));
    t.regex((await run('-f', 'csv')).stdout.toString(), /^unpaired,2,TOPIC,s\.ledger,left,/m);
    for (const [condition, code] of Object.entries(exitCodes)) t.is((await run('--fail-on', condition)).code, code);

    for (const format of ['table', 'ndjson', 'csv']) {
      const { stdout, stderr } = await run('--redact', '-f', format);
      t.regex(stdout.toString(), /left.*topic-[\da-f]+|topic-[\da-f]+.*left/s);
      t.notRegex(`${stdout}${stderr}`, /ledger/);
    }
  });
}
