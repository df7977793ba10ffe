import test, { type ExecutionContext } from 'ava';
import { exchange } from '../../../helpers/cluster-lab.ts';
import { changed, heartbeat, leaders, range } from '../../../helpers/group-lab.ts';
import { apiVersions, captureOf, type ScriptedConnection, type ScriptedExchange } from '../../../helpers/lab.ts';
import { runInProcess } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { batch, produce } from '../../../helpers/traffic-lab.ts';

const [FIRST, SECOND] = ['10.0.0.1:9092', '10.0.0.2:9092'];

const from = (host: string, script: readonly ScriptedExchange[], more: Partial<ScriptedConnection> = {}): ScriptedConnection => ({
  client: `${host}:4000${host.at(-1)}`,
  server: FIRST,
  script: script.map((scripted) => ({ ...scripted, clientId: `app-on-${host}` })),
  closedBy: null,
  ...more,
});
const writes = (...times: number[]) => times.map((at, baseOffset) => produce(at, { 'orders-0': { records: [batch(1)], baseOffset } }));
const listsAll = changed(leaders(0, [1, 2, 1]), { topics: null });
const member = from(
  '10.0.0.8',
  range(80).map((second) => heartbeat(second)),
);
const asFollower = from('10.0.0.1', [apiVersions(1, 'apache-kafka-java', '4.0.0')], { server: SECOND });
const atFirstBroker = (...others: ScriptedConnection[]) => [from('10.0.0.7', [listsAll]), member, asFollower, ...others];
const inNextEpoch = (scripted: ScriptedExchange): ScriptedExchange =>
  JSON.parse(JSON.stringify(scripted), (key, value) => (key === 'leaderEpoch' ? 1 : value));
const NOT_COORDINATOR = 16;
const untilStop = [
  from('10.0.0.7', [listsAll], { closedBy: 'server', closedAt: 10 }),
  ...['10.0.0.8', '10.0.0.9'].map((host) => from(host, [heartbeat(5, host)], { closedBy: 'server', closedAt: 10 })),
  from('10.0.0.6', [], { syn: 'refused', closedAt: 12 }),
];
const findCoordinator = (key: string, nodeId: number) =>
  exchange(1, 'FindCoordinator', 3, { key, keyType: 0 }, { nodeId, host: `10.0.0.${nodeId}`, port: 9092 });

async function outputOf(t: ExecutionContext, args: readonly string[], connections: readonly ScriptedConnection[], columns = 200) {
  const file = scratchFile(t, 'a.pcap', captureOf(...connections));
  return (await runInProcess([...args, '-q', '--no-color', file], { columns, rows: 24 })).stdout.toString();
}

const headings: readonly (readonly [title: string, connections: ScriptedConnection[], expected: string | null])[] = [
  ['all topics were listed', atFirstBroker(), 'at broker 1, which leads 2 of 3 partitions and coordinates at least 1 group'],
  [
    'a group moved away',
    atFirstBroker(from('10.0.0.9', [heartbeat(90, 'member-2', NOT_COORDINATOR)])),
    'at broker 1. At the end it led 2 of 3 partitions',
  ],
  [
    'a group moved away and came back',
    atFirstBroker(from('10.0.0.9', [heartbeat(40.5, 'member-2', NOT_COORDINATOR)])),
    'at broker 1, which leads 2 of 3 partitions and coordinates at least 1 group',
  ],
  [
    'a leader moved',
    atFirstBroker(from('10.0.0.9', [inNextEpoch(leaders(50, [2, 2, 1]))])),
    'at broker 1. At the end it led 1 of 3 partitions and coordinated at least 1 group',
  ],
  [
    'a leader moved to it after the last Metadata response',
    atFirstBroker(from('10.0.0.9', [produce(50, { 'orders-1': { records: [batch(1)], baseOffset: 0 } })])),
    'at broker 1. At the end it led 3 of 3 partitions and coordinated at least 1 group',
  ],
  ['the broker restarted', [...untilStop, from('10.0.0.5', [leaders(30, [1, 2, 1])])], 'at broker 1. At the end it led 2 of 3 partitions'],
  ['the broker stayed down', untilStop, 'at broker 1'],
  [
    'some topics were listed',
    [from('10.0.0.7', [leaders(0, [1, 2, 1])]), from('10.0.0.8', writes(1))],
    'at broker 1, which leads at least 2 partitions',
  ],
  ['no partition was listed', [from('10.0.0.7', [leaders(0, [])]), member], 'at broker 1, which coordinates at least 1 group'],
  ['a client also reaches another broker', atFirstBroker(from('10.0.0.9', writes(1), { server: SECOND })), null],
  ['there is one client host', [from('10.0.0.7', [listsAll])], null],
  ['no other broker is known', [from('10.0.0.7', writes(0)), member], null],
];

for (const [title, connections, expected] of headings) {
  test.serial(`the first line of summary and describe says where the capture was taken: ${title}`, async (t) => {
    const [summary = ''] = (await outputOf(t, ['summary'], connections)).split('\n');
    const [index] = (await outputOf(t, ['describe'], connections)).split('\n');
    t.is(summary.match(/(?<=^Captured )at broker.*/)?.[0] ?? null, expected);
    t.is(index, expected === null ? 'Overview' : `Overview ${expected}`);
  });
}

test.serial('the heading of summary keeps to two lines, and its row has the capture point', async (t) => {
  for (const columns of [80, 120]) {
    const lines = (await outputOf(t, ['summary'], atFirstBroker(), columns)).split('\n');
    t.regex(lines[1] ?? '', /UTC.* packets/);
    t.is(lines[2], '');
  }
  const row = JSON.parse(await outputOf(t, ['summary', '--rows', 'capture', '-f', 'ndjson', '--redact'], atFirstBroker()));
  t.deepEqual(row.capturedAt, { broker: 1, leads: 2, partitions: 3, groups: 1, hasChanged: false });
});

test.serial('a group that is not found is explained by where the capture was taken', async (t) => {
  for (const command of ['describe', 'summary'])
    t.regex(
      await outputOf(t, [command, '--group', 'audit'], atFirstBroker()),
      /taken at broker 1, .*\n.*a broker outside the capture coordinates it.*\n.*--describe --state/,
    );
  t.notRegex(await outputOf(t, ['describe', '--topic', 'audit'], atFirstBroker()), /coordinator/);
  t.notRegex(
    await outputOf(t, ['describe', '--group', 'audit'], atFirstBroker(from('10.0.0.9', writes(1), { server: SECOND }))),
    /coordinator/,
  );
});

test.serial('the coordinator of a missing group is named if a FindCoordinator response shows it', async (t) => {
  const connections = atFirstBroker(from('10.0.0.9', [findCoordinator('audit', 2), { ...findCoordinator('typo', 1), at: 2 }]));
  t.regex(await outputOf(t, ['describe', '--group', 'audit'], connections), /names broker 2 .* capture at broker 2 \(10\.0\.0\.2:9092\)/);
  t.regex(await outputOf(t, ['describe', '--group', 'typo'], connections), /names broker 1 .*, but the capture shows no member/);
  t.notRegex(await outputOf(t, ['describe', '--group', 'audit', '--redact'], connections), /audit|10\.0\.0/);
});

async function profileOf(t: ExecutionContext, connections: readonly ScriptedConnection[]) {
  const { text, unusual } = JSON.parse(
    await outputOf(t, ['summary', '--rows', 'profile', '-f', 'ndjson', '--client', '10.0.0.9'], connections),
  );
  return { text, unusual };
}

const quietClients: readonly (readonly [title: string, client: ScriptedConnection, text: RegExp, elsewhere: string[]])[] = [
  [
    'stops writing',
    from('10.0.0.9', writes(0, 1, 2)),
    /Produce every .* to broker 1 .*Sent nothing to broker 1 .*other brokers/,
    ['silent'],
  ],
  ['closes its connection', from('10.0.0.9', writes(0, 1, 2), { closedBy: 'client' }), /Closed its connection to broker 1 /, ['ended']],
  [
    'only asks for Metadata',
    from('10.0.0.9', [apiVersions(0, 'x', '1'), leaders(1, [1, 2, 1])], { closedBy: 'client' }),
    /^(?!.*no Produce or Fetch)/,
    ['stopped-early'],
  ],
];

for (const [title, client, expected, elsewhere] of quietClients) {
  test.serial(`a client that ${title} is unusual only if the capture has all brokers`, async (t) => {
    const { text, unusual } = await profileOf(t, atFirstBroker(client));
    t.regex(text, expected);
    t.deepEqual(unusual, []);
    t.deepEqual((await profileOf(t, atFirstBroker(client, from('10.0.0.6', [leaders(1, [])], { server: SECOND })))).unusual, elsewhere);
  });
}

test.serial('a member that stops its heartbeats at its coordinator went silent', async (t) => {
  const stopping = from(
    '10.0.0.9',
    [0, 1, 2].map((second) => heartbeat(second, 'member-2')),
  );
  t.true((await profileOf(t, atFirstBroker(stopping))).unusual.includes('silent'));
});

test.serial('a pause in a trace is said to be at the captured broker', async (t) => {
  const connections = atFirstBroker(from('10.0.0.9', writes(...range(20).map((tenth) => tenth / 10), 35)));
  t.regex(await outputOf(t, ['trace', '--client', '10.0.0.9'], connections), /after a pause of [\d.]+ s at broker 1/);
});
