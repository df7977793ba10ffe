import test from 'ava';
import { sumOf } from '../../../src/base/collections.ts';
import { dissect, type TraceSettings, trace } from '../../../src/index.ts';
import { observe, type Pass } from '../../../src/library/reading.ts';
import { readReport } from '../../../src/library/report.ts';
import { MAX_REPORT_STEP_TEXT, MAX_REPORT_TRACE_BYTES, MAX_TRACE_BYTES } from '../../../src/limits.ts';
import { columnsOf } from '../../../src/output/text.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { connectionOnPort, heartbeat, join, leave, range, sync } from '../../helpers/group-lab.ts';
import { captureOf, describeConfigs, frame, type Raw, type ScriptedConnection } from '../../helpers/lab.ts';
import { firstMistake } from '../../helpers/record-schema.ts';
import { runCli, runInProcess } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { scripted } from '../../helpers/tcp-script.ts';
import { batch, commit, fetchExchange, produce } from '../../helpers/traffic-lab.ts';
import { anyExchange } from '../../wording/exchanges/any-message.ts';

const INCIDENT = 'captures/incident-max-message-bytes.pcap.gz';

function write(at: number, baseOffset = at, errorCode = 0, checksum = at) {
  const records = batch(1);
  records.writeInt32BE(checksum, 17);
  return produce(at, { 'a-0': { records: [records], baseOffset, errorCode } });
}
const read = (at: number, offset = at) =>
  fetchExchange(at, { 'a-0': { fetchOffset: offset } }, { 'a-0': { records: [batch(1, { offset })] } });
const running = (...given: Parameters<typeof connectionOnPort>): ScriptedConnection => ({
  ...connectionOnPort(...given),
  handshake: false,
});
const app = (...script: Parameters<typeof connectionOnPort>[2][]) => running('app', 0, ...script);
const asking = (id: number) => ({ ...write(id / 10), correlationId: id, response: null });
const answering = (id: number): Raw => ({
  from: 'server',
  at: 0.5 - id / 10,
  bytes: frame(0, 9, 'response', { correlationId: id }, write(id).response ?? {}),
});
const retention = (at: number, value: string) => describeConfigs(at, 'topic:a', [{ key: 'k', value }]);

/** Without setup, and without what stands in parentheses. */
async function textsOf(capture: Uint8Array | string, settings?: TraceSettings): Promise<string[]> {
  return (await trace(capture, settings)).flatMap(({ kind, text }) => (kind === 'setup' ? [] : text.replace(/ \(.*?\)/g, '')));
}

// biome-ignore format: a table
const scenes: readonly (readonly [title: string, connections: readonly ScriptedConnection[], ...expected: string[]])[] = [
  ['half an hour of interleaved routine is one step for each API',
    [app(...range(360).map((n) => [read(5 * n, n), heartbeat(5 * n + 1), commit(5 * n + 2, 'g', { 'a-0': { committedOffset: n + 1 } })]))],
    'Fetch ×360 a-0 → 360 records @0-359; every 5 s, answered in 1 ms', 'Heartbeat ×360 group billing, generation 1 → no error; every 5 s',
    'OffsetCommit ×360 group g a-0 @360 → committed; every 5 s'],
  ['a run spans brokers', [app(write(1)), { ...running('app', 1, write(2)), server: '10.0.0.2:9092' }],
    'Produce ×2 a-0: 2 records → offsets 1-2'],
  ['an error ends a run', [app(write(1), write(2, -1, errorCodeOf('NOT_LEADER_OR_FOLLOWER')), write(3, -1, errorCodeOf('NOT_LEADER_OR_FOLLOWER')), write(4))],
    'Produce a-0: 1 record → offset 1', 'Produce ×2 a-0: 2 records → NOT_LEADER_OR_FOLLOWER', 'Produce a-0: 1 record → offset 4'],
  ['a pause ends a run', [app(read(1), read(2), read(9, 3))],
    'Fetch ×2 a-0 → 2 records @1-2', 'Fetch a-0 @3 → 1 record @3; after a pause of 7 s'],
  ['a slow rhythm is no pause', [app(read(60, 1), read(120, 2), read(180, 3))], 'Fetch ×3 a-0 → 3 records @1-3'],
  ['an offset that goes back or skips ends a run', [app(read(1), read(2), read(3, 1), read(4, 2), read(5, 3), read(6, 50))],
    'Fetch ×2 a-0 → 2 records @1-2', 'Fetch ×2 a-0 → 2 records @1-2, fetched again', 'Fetch a-0 @3 → 1 record @3',
    'Fetch a-0 @50 → 1 record @50'],
  ['two consumers with one id do not fetch again',
    [app(read(1, 0), read(3, 1)), running('app', 1, fetchExchange(0, {}, {}), read(2, 0), read(4, 1))],
    'Fetch ×5 a-0 → 4 records @0-1; every 1 s, answered in 1 ms'],
  ['a late response stands alone, a long poll does not', [app({ ...read(1), takes: 1.4 }, { ...read(3, 2), takes: 1.6 })],
    'Fetch a-0 @1 → 1 record @1', 'Fetch a-0 @2 → 1 record @2; slow: 1.6 s'],
  ['a loop is shown three times', [app(range(100).map((n) => write(n, n, n % 2 ? errorCodeOf('NOT_LEADER_OR_FOLLOWER') : 0)))],
    'Produce a-0: 1 record → offset 0', 'Produce a-0: 1 record → NOT_LEADER_OR_FOLLOWER',
    'Produce a-0: 1 record → offset 2', 'Produce a-0: 1 record → NOT_LEADER_OR_FOLLOWER',
    'Produce ×48 a-0: 48 records → offsets 4-98; every 2 s, answered in 1 ms; recurring',
    'Produce ×48 a-0: 48 records → NOT_LEADER_OR_FOLLOWER; every 2 s, answered in 1 ms'],
  ['a lookup with another result is a new step', [app(retention(1, 'x'), retention(2, 'x'), retention(3, 'y'))],
    'DescribeConfigs ×2 topic a → k=x', 'DescribeConfigs topic a → k=y'],
  ['a close without LeaveGroup says so', [{ ...connectionOnPort('app', 0, sync(1, 'm', [0])), closedBy: 'client' }],
    'opened a connection', 'SyncGroup group billing → assigned orders-0', 'client closed a connection after SyncGroup, without LeaveGroup'],
  ['a close after LeaveGroup does not', [{ ...app(heartbeat(1), leave(2)), closedBy: 'client' }],
    'Heartbeat group billing, generation 1 → no error', 'LeaveGroup group billing → left', 'client closed a connection after LeaveGroup'],
  ['a server closes at a request', [{ ...connectionOnPort('app', 0, { ...write(1), response: null }), closedBy: 'server', closedAt: 3 }],
    'opened a connection', 'Produce a-0: 1 record → no response: connection closed', 'server closed a connection 2 s into Produce v9'],
  ['a client closes in the middle of a Fetch response',
    [{ closedAt: 1.2, script: [{ ...read(1), response: null }, { from: 'server', at: 1.1, bytes: Buffer.from('0001000000000007', 'hex') }] }],
    'opened a connection', 'client closed a connection during the response to Fetch'],
  ['a retry that is answered first shows the duplicate', [app({ ...write(1, 5), takes: 4 }), running('app', 1, write(4, 6, 0, 1))],
    'Produce a-0: 1 record → offset 5, same batch as a-0 @6', 'Produce a-0: 1 record → offset 6'],
  ['responses come out of order', [{ closedBy: null, script: [...[1, 2].map(asking), ...[2, 1].map(answering)] }],
    'opened a connection', 'Produce a-0: 1 record → offset 1; out of order: correlation id 1 was answered after 2',
    'Produce a-0: 1 record → offset 2'],
  ['a request is still unanswered at the end', [connectionOnPort('app', 0, { ...read(1), response: null }), running('other', 1, write(41))],
    'opened a connection', 'Fetch a-0 @1 → no response for 40 s: capture ended', 'Produce a-0: 1 record → offset 41'],
  ['a client gives up a long poll, and the server does not close',
    [{ ...connectionOnPort('app', 0, { ...read(1), response: null }), closedBy: 'client', closedAt: 31, isHalfClosed: true }, running('other', 1, write(41))],
    'opened a connection', 'Fetch a-0 @1 → no response: connection closed', 'client closed a connection 30 s into Fetch', 'Produce a-0: 1 record → offset 41'],
  ['connections are opened at different times', [1, 31].map((at) => connectionOnPort('app', at, retention(at, 'x'))),
    'opened 2 connections; spread over 30 s', 'DescribeConfigs ×2 topic a → k=x'],
  ['connections are refused', [1, 2].map((closedAt) => ({ ...connectionOnPort('', closedAt), syn: 'refused', closedAt })),
    'server refused 2 connections'],
  ['an API is unknown',
    [{ closedBy: null, script: [heartbeat(1), { from: 'client', at: 2, bytes: Buffer.from('0000000a00c8000000000009ffff', 'hex') }] }],
    'opened a connection', 'Heartbeat group billing, generation 1 → no error', '1 request of the unknown API 200 → in flight when the capture ended'],
];

for (const [title, connections, ...expected] of scenes)
  test(title, async (t) => t.deepEqual(await textsOf(captureOf(...connections)), expected));

test('a stall shows without a readable request', async (t) => {
  const resent = [1200, 1600, 2400, 5100].map((at) => `${at} > 100 back=100`);
  const texts = await textsOf(scripted(['0 > 0 SYN', '1 < 0 SYN', '2 > 100', '3 < 100', '1000 > 100', ...resent, '5101 < 100']));
  t.deepEqual(texts, [
    'opened a connection',
    "network stall: the client's data was not acknowledged for 4.1 s, 4 retransmissions; Wireshark: tcp.port == 40000 and frame.number in {5..10}",
  ]);
});

test('logins and TLS alerts are steps', async (t) => {
  t.regex((await textsOf('captures/kafka2.8-franz-scram-v3.pcap')).join('\n'), /SaslAuthenticate.* SCRAM-SHA-\d+ user \w+ → logged in/);
  t.regex((await textsOf('captures/kafka4.1-tls-failing-handshakes.pcap')).join('\n'), /TLS alert \w+: the (client|server) /);
});

test('a filter changes no fact', async (t) => {
  const capture = captureOf(app(read(0), read(1), read(2, 0)), connectionOnPort('other', 1, write(3)));
  t.deepEqual(await textsOf(capture, { filter: { since: '+1.5s', clientId: 'app' } }), ['Fetch a-0 @0 → 1 record @0, fetched again']);
});

for (const filter of [{}, { error: 'MESSAGE_TOO_LARGE' }, { topic: 'orders', since: '+10s' }]) {
  test(`each exchange that ${JSON.stringify(filter)} chooses counts in one step, in order of time`, async (t) => {
    const steps = await trace(INCIDENT, { filter });
    let exchanges = 0;
    for await (const _ of dissect(INCIDENT, { apis: 'all', filter })) exchanges++;
    t.true(exchanges > 0);
    t.is(
      sumOf(steps, ({ apiName, count }) => (apiName === null ? 0 : count)),
      exchanges,
    );
    const times = steps.map(({ firstTime }) => firstTime);
    t.deepEqual(times, times.toSorted());
    t.falsy(await firstMistake(steps.map((step) => `${JSON.stringify(step)}\n`).join('')));
  });
}

for (const columns of [80, 120]) {
  test(`hostile and long names fit ${columns} columns, escaped`, async (t) => {
    const file = scratchFile(
      t,
      'a.pcap',
      captureOf(connectionOnPort('\u001b[2J'.repeat(40), 0, leave(1, 'm', '\u001b顧客'.repeat(99))), connectionOnPort('b', 1, join(2, 1))),
    );
    const text = String((await runInProcess(['trace', '--no-color', '--no-pager', file], { columns, rows: 24 })).stdout);
    t.regex(text, /^2 clients → 10.0.0.1:9092/);
    t.deepEqual(
      text.split('\n').filter((line) => columnsOf(line) > columns || line.includes('\u001b')),
      [],
    );
  });
}

test('a summary without findings leads to the trace of an unusual client', async (t) => {
  const file = scratchFile(
    t,
    'a.pcap',
    captureOf(
      connectionOnPort('steady', 0, write(1)),
      connectionOnPort('CN=a,OU=b', 1, produce(2, { 'orders-0': { records: [batch(1)] } }, { acks: 0 })),
    ),
  );
  const { stdout } = await runCli(['summary', '-f', 'table', file]);
  t.regex(stdout, /The checks found no known problem.*\n\nUnusual clients\n.*CN=a,OU=b on 10.0.0.9: wrote with acks=0/);
  const [, clientId = ''] = /kafka-dissect trace --client-id '(.*)' /.exec(stdout) ?? [];
  t.regex((await textsOf(file, { filter: { clientId } })).join(), /^opened a connection,Produce .*acks=0/);
  t.notRegex((await runCli(['summary', '-f', 'table', '--redact', file])).stdout, /CN=a/);
});

const ID_BYTES = 32_000;
const manyClients = (count: number) =>
  captureOf({ script: range(count).map((at) => ({ ...anyExchange('ListGroups', 0), at, clientId: `${at}`.padEnd(ID_BYTES, 'x') })) });

test('a trace ends at MAX_TRACE_BYTES, and says when', async (t) => {
  const count = Math.ceil(MAX_TRACE_BYTES / (2 * ID_BYTES));
  const messages: string[] = [];
  const steps = await trace(manyClients(count), { onDiagnostic: ({ message }) => messages.push(message) });
  t.true(steps.length > count / 2 && steps.length < count);
  t.true(messages.some((message) => message.includes(`the trace ends at ${steps.at(-1)?.firstTime}`)));
});

async function pageOf(file: string) {
  const source = {
    captures: [file],
    dependsOn: () => [],
    clockOf: () => String,
    read: (pass: Pass) => observe([file], {}, pass),
    readAgain: null,
  };
  return (await readReport(source, () => ({ exchange() {}, prove() {}, preview() {}, skips: () => false }))).contents;
}

test("a page's trace ends at MAX_REPORT_TRACE_BYTES, and says when", async (t) => {
  const { stepsNote } = await pageOf(scratchFile(t, 'a.pcap', manyClients(Math.ceil(MAX_REPORT_TRACE_BYTES / (2 * ID_BYTES)))));
  t.regex(stepsNote, /nothing after \S+Z is counted/);
});

test('a page keeps steps up to MAX_REPORT_STEP_TEXT, and says so', async (t) => {
  const count = Math.ceil(MAX_REPORT_STEP_TEXT / ID_BYTES);
  const overview = await pageOf(scratchFile(t, 'a.pcap', manyClients(count)));
  t.true(overview.steps.length > count / 2 && overview.steps.length < count);
  t.regex(overview.stepsNote, /left out/);
});

test('in Markdown the steps are a table, and names stay text', async (t) => {
  const path = scratchFile(t, 'x.pcap', captureOf(running('<img src=x>', 0, write(1)), running('[a](b)', 1, write(2))));
  const { stdout } = await runCli(['trace', '-q', '-f', 'markdown', path]);
  t.regex(stdout, /^## 2 clients .*\n\n\| time \| client \| step \| lasted \|\n/);
  t.true(stdout.includes('| &lt;img src=x\\> | Produce a-0: 1 record'), stdout);
  t.true(stdout.includes('| \\[a\\](b) |'), stdout);
});
