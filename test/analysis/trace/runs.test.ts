import test from 'ava';
import { summary, type TraceSettings, trace } from '../../../src/index.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { changed, connectionOnPort, epoch, heartbeat, join, leaders, leave, range, sync } from '../../helpers/group-lab.ts';
import { captureOf, metadata, type ScriptedConnection, type ScriptedExchange } from '../../helpers/lab.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { batch, commit, fetchExchange, legacyMessage, produce } from '../../helpers/traffic-lab.ts';

const GZIP = 1;
const LZ4 = 3;

const write = (at: number, records = 1, attributes = 0) =>
  produce(at, { 'a-0': { records: [batch(records, { attributes })], baseOffset: Math.round(at * 1000) } });

interface Read {
  readonly offset: number;
  readonly records?: number;
  readonly attributes?: number;
}

const read = (at: number, { offset, records = 1, attributes = 0 }: Read) =>
  fetchExchange(at, { 'a-0': { fetchOffset: offset } }, { 'a-0': { records: [batch(records, { offset, attributes })] } });
const app = (...script: (ScriptedExchange | ScriptedExchange[])[]) => connectionOnPort('app', 0, ...script);
/** A connection of client "app" that it closes after its last exchange. */
const closing = (port: number, ...script: (ScriptedExchange | ScriptedExchange[])[]): ScriptedConnection => ({
  ...connectionOnPort('app', port, ...script),
  closedBy: 'client',
});
/** Keeps the capture going. */
const bystander = connectionOnPort('other', 99, heartbeat(60, 'other'));

function offsetFetch(at: number, committedOffset: number): ScriptedExchange {
  const partitions = [{ partitionIndex: 0, committedOffset, metadata: '', errorCode: 0 }];
  const request = { groupId: 'g', topics: [{ name: 'a', partitionIndexes: [0] }] };
  return { api: 9, version: 1, at, request, response: { topics: [{ name: 'a', partitions }] } };
}

async function textsOf(connections: readonly ScriptedConnection[], pattern: RegExp, settings?: TraceSettings): Promise<string[]> {
  return (await trace(captureOf(...connections), settings)).flatMap(({ text }) => pattern.exec(text)?.[0] ?? []);
}

type Scene = readonly [title: string, connections: readonly ScriptedConnection[], ...expected: string[]];

function scenes(subject: string, pattern: RegExp, table: readonly Scene[]): void {
  for (const [title, connections, ...expected] of table)
    test(`${subject}: ${title}`, async (t) => t.deepEqual(await textsOf(connections, pattern), expected));
}

// biome-ignore format: a table
scenes('batches', /(?<=B, ).*(?=, acks)|(?<=@[\d-]+ \().*(?=\)$)/, [
  ['one uncompressed batch needs no words', [app(write(1, 5), read(2, { offset: 0, records: 5 }))]],
  ['the codec of one batch', [app(write(1, 1, LZ4), read(2, { offset: 0, records: 1, attributes: GZIP }))], 'lz4', 'gzip'],
  ['a producer of single records', [app(write(1), write(2))], '1 per batch'],
  ['a consumer of single records needs no words', [app(read(1, { offset: 0 }), read(2, { offset: 1 }))]],
  ['the mean size', [app(write(1, 1), write(2, 2), read(3, { offset: 0, records: 30 }), read(4, { offset: 30, records: 11 }))], 'about 1.5 per batch', 'about 21 per batch'],
  ['a codec that comes later', [app(read(1, { offset: 0 }), read(2, { offset: 1, records: 1, attributes: LZ4 }))], 'uncompressed, later also lz4'],
  ['a codec that Kafka lacks', [app(read(1, { offset: 0, records: 1, attributes: 7 }))], 'codec 7'],
  ['a set of old messages is one batch',
    [app([1, 2].map((at) => produce(at, { 'a-0': { records: range(3).map((n) => legacyMessage(1, n)), baseOffset: 3 * at } })))],
    'about 3 per batch'],
]);

// biome-ignore format: a table
scenes('pace', /(every|answered in) .*/, [
  ['the client takes the time', [app(range(9).map((n) => ({ ...write(n), takes: 0.016 })))], 'every 1 s, answered in 16 ms'],
  ['the broker takes the time', [app(range(9).map((n) => ({ ...write(0.8 * n), takes: 0.79 })))], 'every 800 ms, answered in 790 ms'],
  ['one outlier changes nothing', [app([0, 1, 2, 3, 4, 7, 8].map((at) => ({ ...write(at), takes: at === 4 ? 0.9 : 0.002 })))],
    'every 1 s, answered in 2 ms'],
  ['bursts have only a mean', [app([0, 0.01, 0.02, 0.03, 4].map((at) => write(at)))], 'every 1 s on average, answered in 1 ms'],
  ['irregular heartbeats have none', [app([0, 0.01, 0.02, 0.03, 4].map((at) => heartbeat(at)))]],
  ['three requests have none', [app(write(1), write(2), write(3))]],
  ['an ordinary long poll has none', [app(range(9).map((n) => ({ ...read(n / 2, { offset: n }), takes: 0.499 })))]],
  ['a longer poll has only its response time', [app(range(9).map((n) => ({ ...read(1.3 * n, { offset: n }), takes: 1.2 })))], 'answered in 1.2 s'],
  ['a slow consumer has one', [app(range(9).map((n) => read(2 * n, { offset: n })))], 'every 2 s, answered in 1 ms'],
  ['slow commits have their response time', [app(range(5).map((n) => ({ ...commit(n, 'g', { 'a-0': { committedOffset: n } }), takes: 0.3 })))],
    'every 1 s, answered in 300 ms'],
]);

const AGAIN = (nth: string, away: string) => `connected again (${nth} time), ${away} after closing all its connections`;
const lookingUp = (port: number, at: number): ScriptedConnection => ({ ...closing(port, leaders(at, [1])), closedAt: at + 0.1 });

// biome-ignore format: a table
scenes('runs', /^connected again.*|^Metadata( ×\d+)?/, [
  ['three runs that only ask for metadata stay apart', [1, 11, 21].map((at, port) => lookingUp(port, at)),
    'Metadata', AGAIN('2nd', '9.9 s'), 'Metadata', AGAIN('3rd', '9.9 s'), 'Metadata'],
  ['many runs are counted', range(50).map((port) => lookingUp(port, 10 * port + 1)),
    'Metadata', AGAIN('2nd', '9.9 s'), 'Metadata', AGAIN('3rd', '9.9 s'), 'Metadata ×48',
    'connected again 47 times after closing all its connections (50 times in all); recurring'],
  ['a quick reconnect after a lookup is no run', [{ ...closing(0, offsetFetch(1, 5)), closedAt: 1.1 }, closing(1, write(1.2))]],
  ['a bootstrap is no run', [lookingUp(0, 1), closing(1, write(1.2))], 'Metadata'],
  ['a client with another open connection goes on', [connectionOnPort('app', 2, heartbeat(0)), closing(0, write(1)), closing(1, write(5))]],
  ['a close by the server ends no run', [{ ...closing(0, write(1)), closedBy: 'server' }, closing(1, write(5))]],
]);

// biome-ignore format: a table
scenes('offsets', /(?<=^OffsetFetch.*→ ).*/, [
  ['a second run finds none again', [closing(0, offsetFetch(1, -1)), closing(1, offsetFetch(5, -1))], 'no offset', 'no offset again'],
  ['a second run finds one', [closing(0, offsetFetch(1, -1)), closing(1, offsetFetch(5, 7))], 'no offset', '@7'],
  ['asking twice in a row is one step', [app(offsetFetch(1, -1), offsetFetch(1.1, -1))], 'no offset'],
  ['another client finds none', [app(offsetFetch(1, -1)), connectionOnPort('other', 1, offsetFetch(5, -1))], 'no offset', 'no offset'],
]);

const member = closing(0, sync(2, 'member-1', [0]));

// biome-ignore format: a table
scenes('leaving', /without (LeaveGroup|leaving its group)/, [
  ['a member only closes', [member, bystander], 'without LeaveGroup'],
  ['it left on another connection before', [{ ...member, closedAt: 4 }, closing(1, leave(3)), bystander]],
  ['it leaves on another connection afterwards', [member, closing(1, leave(3)), bystander]],
  ['another member of the same client id leaves', [member, closing(1, leave(3, 'member-2')), bystander], 'without LeaveGroup'],
  ['it goes on through another connection', [member, connectionOnPort('app', 1, heartbeat(3)), bystander]],
  ['it comes back as a new member', [member, connectionOnPort('app', 1, join(9, 2, 'member-2')), bystander], 'without LeaveGroup'],
  ['it is static', [closing(0, changed(heartbeat(2), { groupInstanceId: 'pod-0' })), bystander]],
  ['it was already out of the group', [closing(0, heartbeat(1), heartbeat(2, 'member-1', errorCodeOf('UNKNOWN_MEMBER_ID'))), bystander]],
  ['the capture ends while it has another connection', [member, connectionOnPort('app', 1, write(1))]],
  ['its last heartbeat announced a rebalance', [closing(0, heartbeat(1), heartbeat(2, 'member-1', errorCodeOf('REBALANCE_IN_PROGRESS'))), bystander], 'without LeaveGroup'],
  ['it had lost its coordinator', [closing(0, heartbeat(1), heartbeat(2, 'member-1', errorCodeOf('NOT_COORDINATOR'))), bystander]],
  ['its LeaveGroup failed', [closing(0, heartbeat(1), changed(leave(2), {}, { errorCode: errorCodeOf('COORDINATOR_LOAD_IN_PROGRESS') })), bystander]],
  ['it gives up on a silent coordinator, and goes on',
    [{ ...closing(0, heartbeat(1), { ...heartbeat(2), response: null }), closedAt: 32 }, connectionOnPort('app', 1, write(1)), bystander]],
  ['a member of the consumer protocol only closes', [closing(0, epoch(1, { from: 0, to: 1, partitions: [0] })), bystander], 'without leaving its group'],
  ['a member of the consumer protocol leaves', [closing(0, epoch(1, { from: 0, to: 1, partitions: [0] }), epoch(2, { from: -1, to: -1 })), bystander]],
]);

const run = (port: number, at: number): ScriptedConnection => ({ ...closing(port, leaders(at, [1]), write(at + 0.1)), closedAt: at + 0.2 });

// biome-ignore format: a table
scenes('restarts', /^(restarted|connected again|opened).*/, [
  ['a producer starts again', [run(0, 1), run(1, 5)], 'opened a connection', `restarted and ${AGAIN('2nd', '3.8 s')}`, 'opened a connection'],
  ['it starts again at once, with two connections', [run(0, 1), run(1, 1.3), closing(2, write(1.35))],
    'opened a connection', `restarted and ${AGAIN('2nd', '100 ms')}`, 'opened 2 connections'],
  ['it still knows its broker', [run(0, 1), closing(1, write(5))], 'opened a connection', AGAIN('2nd', '3.8 s'), 'opened a connection'],
]);

const httpRequestTo = (server: string): ScriptedConnection => ({
  client: '10.0.0.8:50000',
  server,
  script: [{ from: 'client', at: 2, bytes: Buffer.from('GET / HTTP/1.1\r\nHost: example.org\r\n\r\n') }],
});

// biome-ignore format: a table
scenes('unreadable connections', /.*no readable request.*/, [
  ['one to a broker is shown', [app(write(1)), httpRequestTo('10.0.0.1:9092')], 'opened a connection (no readable request)'],
  ['one to a web server is left out', [app(write(1)), httpRequestTo('10.0.0.5:80')]],
]);

// biome-ignore format: a table
scenes('records', /(?<=^Fetch.*→ ).*/, [
  ['a Fetch in the middle of a batch gets all of it', [app(fetchExchange(1, { 'a-0': { fetchOffset: 95 } }, { 'a-0': { records: [batch(100)] } }))],
    '100 records (95 skipped) @95-99'],
  ['the same offsets in two clusters are other records',
    [1, 2].map((n) => ({ ...connectionOnPort('app', n, metadata(n, [[1, `10.0.${n}.1`, 9092]], `cluster-${n}`), read(10 * n, { offset: 0, records: 5 })), server: `10.0.${n}.1:9092` })),
    '5 records @0-4', '5 records @0-4'],
]);

test('a filter hides no LeaveGroup on another connection', async (t) => {
  t.deepEqual(await textsOf([member, closing(1, leave(3)), bystander], /client closed.*/, { filter: { until: '+0.5s' } }), [
    'client closed a connection after SyncGroup',
  ]);
});

test('routine errors count in NDJSON, but not in the table or as steps of kind error', async (t) => {
  const failing = (at: number, errorCode: number) => changed(join(at, -1), {}, { errorCode });
  const capture = captureOf(
    app(
      failing(1, errorCodeOf('MEMBER_ID_REQUIRED')),
      join(2, 1),
      failing(3, errorCodeOf('MEMBER_ID_REQUIRED')),
      failing(4, errorCodeOf('INCONSISTENT_GROUP_PROTOCOL')),
    ),
  );
  t.like(
    (await summary(capture)).find(({ type }) => type === 'api'),
    { errors: 3, routineErrors: 2 },
  );
  const { stdout } = await runCli(['summary', '--rows', 'api', '-f', 'table', scratchFile(t, 'a.pcap', capture)]);
  t.regex(stdout, /requests +errors .*\n +JoinGroup +4 +1 /);
  t.deepEqual(
    (await trace(capture)).flatMap(({ kind, errorName }) => (kind === 'error' ? errorName : [])),
    ['INCONSISTENT_GROUP_PROTOCOL'],
  );
});
