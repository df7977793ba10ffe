import test from 'ava';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { connectionOnPort, heartbeat, ofMember, range } from '../../../helpers/group-lab.ts';
import { captureOf, type ScriptedConnection } from '../../../helpers/lab.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { batch, commit, fetchExchange, produce } from '../../../helpers/traffic-lab.ts';
import { worsened } from '../../../helpers/worsened.ts';
import { FIRST_MILLIS, keyedBatch, summaryOf } from '../../body-lab.ts';

// What the body of `summary` may deny, and what its numbers count.

const BY_ID = { version: 13 };
type Options = Parameters<typeof fetchExchange>[3];

/** The log grows by 10 records a second. */
function read(at: number, place = 'orders-0', options: Options = {}) {
  const response = { highWatermark: 10 * at + 10, records: [batch(10, { offset: 10 * at })] };
  return fetchExchange(at, { [place]: { fetchOffset: 10 * at } }, { [place]: response }, options);
}

const write = (at: number, baseOffset: number, options: Parameters<typeof produce>[2] = {}) =>
  produce(at, { 'orders-0': { records: [batch(1)], baseOffset } }, options);
const commits = (at: number, committedOffset: number, place = 'orders-0', group = 'billing') =>
  ofMember('app', commit(at, group, { [place]: { committedOffset } }));
const app = (...script: Parameters<typeof connectionOnPort>[2][]) => connectionOnPort('app', 1, ...script);
const till = (...script: Parameters<typeof connectionOnPort>[2][]) => connectionOnPort('till', 2, ...script);

const fetchesById = app(read(0, 'orders-0', BY_ID), read(1, 'refunds-0', BY_ID), commits(2, 777), commits(3, 888, 'refunds-0'));
const idleSession = app(commits(0, 5), fetchExchange(1, {}, {}, { fields: { sessionId: 7, sessionEpoch: 90 } }));
const slowInPartition0 = (at: number) => [commits(at + 0.5, 3 * at), commits(at + 0.6, 10 * at, 'orders-1')];
const follower = (place: string) =>
  connectionOnPort(
    'broker-3-fetcher-0',
    3,
    range(20).map((at) => read(at, place, { fields: { replicaId: 3 } })),
  );
const atCoordinator = [app(range(20).flatMap((at) => [read(at), ...slowInPartition0(at)])), follower('orders-1')];

const CASES: { title: string; connections: ScriptedConnection[]; says: RegExp; omits?: RegExp }[] = [
  { title: 'denies the fetches of a group that only commits', connections: [app(commits(0, 5))], says: /no fetch seen from this host/ },
  { title: 'denies the commits of a group that only fetches', connections: [app(read(0), heartbeat(1))], says: /no commit seen/ },
  {
    title: 'does not deny a commit that was refused',
    connections: [
      app(
        read(0),
        heartbeat(1, 'app'),
        ofMember('app', commit(2, 'billing', { 'orders-0': { committedOffset: 5, errorCode: errorCodeOf('OFFSET_METADATA_TOO_LARGE') } })),
      ),
    ],
    says: /no successful commit seen/,
  },
  {
    title: 'denies nothing if a group fetches by id and commits by name',
    connections: [fetchesById],
    says: /listed twice/,
    omits: /no (fetch|commit|write) seen/,
  },
  {
    title: 'does not deny the fetches of two groups with one client id',
    connections: [app(read(0), commits(1, 10), commits(2, 10, 'orders-0', 'audit'))],
    says: /in several groups/,
    omits: /no fetch seen/,
  },
  { title: 'does not deny the fetches of an idle session', connections: [idleSession], says: /group +billing/, omits: /no fetch seen/ },
  {
    title: 'says where the writers of a growing log are',
    connections: [app(read(0), read(1))],
    says: /orders +its writers are outside the capture/,
  },
  {
    title: 'does not deny writers that may have used the name of an id',
    connections: [app(read(0, 'orders-0', BY_ID), read(1, 'orders-0', BY_ID)), till(write(0, 500))],
    says: /\n {2}id \S+\n/,
  },
  {
    title: 'counts unconfirmed records separately',
    connections: [till(write(0, 0), write(1, 1), write(2, 2, { response: null }))],
    says: /got ≥ 2 records · 1 more unconfirmed\n.* up to 3 records \S+ · 1 of them unconfirmed/,
  },
  {
    title: 'does not say that a partition got records with acks=0',
    connections: [till(write(0, 0, { acks: 0 }), write(1, 1, { acks: 0 }))],
    says: /partition 0 was sent 2 records, none confirmed\n +writer till +2 records/,
  },
  {
    title: 'gives a lower bound if other hosts write too',
    connections: [till(write(0, 0), write(1, 50))],
    says: /only those of host 10\.0\.0\.9\n +orders +partition 0 got ≥ 2 records/,
  },
  { title: 'does not rely on an old log end', connections: [app(read(0), heartbeat(30))], says: /fetched 10 records/, omits: /log end/ },
  {
    title: 'does not take a failed Fetch for one at the log end',
    connections: [
      till(write(0, 0), write(3, 1)),
      app(fetchExchange(2, { 'orders-0': { fetchOffset: 90 } }, { 'orders-0': { errorCode: errorCodeOf('OFFSET_OUT_OF_RANGE') } })),
    ],
    says: /fetched 0 records · a Fetch failed with OFFSET_OUT_OF_RANGE/,
  },
  {
    title: 'keeps the fetches of one partition apart from the commits of all',
    connections: atCoordinator,
    says: /falls behind · offsets in partition 0: 3\/s committed, 10\/s written · lag 20 → 153 in 2 partitions .*\n +in +partition 0 +fetched 200 records /,
  },
  {
    title: 'names only the partition whose commits fall behind',
    connections: [app(range(20).flatMap((at) => [read(at), { ...read(at, 'orders-1'), at: at + 0.1 }, ...slowInPartition0(at)]))],
    says: / · offsets in partition 0: 3\/s committed, 10\/s written · /,
  },
  {
    title: 'gives no wait beside the lag of an earlier time',
    connections: [
      app(
        range(20).flatMap((at) => [read(at), commits(at + 0.5, 5)]),
        heartbeat(20, 'app', errorCodeOf('NOT_COORDINATOR')),
      ),
      till(write(60, 200)),
    ],
    says: /lag .* at 22:13:\d\d/,
    omits: /time lag/,
  },
  {
    title: 'explains a count of topics that have no block',
    connections: [till(write(0, 0)), follower('refunds-0')],
    says: /2 topics \(1 with client traffic\)/,
  },
  {
    title: 'gives a lower bound for an age beyond its histogram',
    connections: [till(produce(0, { 'orders-0': { records: [keyedBatch(['k'], FIRST_MILLIS - 3 * 86_400_000)] } }))],
    says: /records are at least (24 h|1 d) old when sent/,
  },
  {
    title: 'does not call requests steady that sometimes come in pairs',
    connections: [till(range(30).map((index) => write(Math.floor((2 * index) / 3) + index / 200, index)))],
    says: /about 6\d\d ms apart/,
  },
  {
    title: 'does not mix the intervals of two processes with one client id',
    connections: range(2).map((port) =>
      connectionOnPort(
        'till',
        port,
        range(10).map((at) => write(at + port / 10, 2 * at + port)),
      ),
    ),
    says: /about 1\.0 s apart on each connection/,
  },
];

for (const { title, connections, says, omits } of CASES) {
  test(`the body of summary ${title}`, async (t) => {
    const text = await summaryOf(t, connections);
    t.regex(text, says);
    if (omits) t.notRegex(text, omits);
  });
}

test('the body of summary gives a lower bound if the capture lacks a response, as the pages do', async (t) => {
  let responses = 0;
  const capture = captureOf(app(range(5).map((at) => read(at))));
  const lossy = await worsened(capture, ({ isRequest, hasData }) => isRequest || !hasData || ++responses !== 3);
  const { stdout } = await runCli(['summary', '-f', 'table', scratchFile(t, 'a.pcap', lossy)]);
  t.regex(stdout, /fetched at least 40 records/);
});

test('--redact replaces the host in the heading of the topics, and keeps the line of fetches', async (t) => {
  t.notRegex(await summaryOf(t, [till(write(0, 0))], ['--redact']), /10\.0\.0\.9/);
  t.regex(await summaryOf(t, atCoordinator, ['--redact']), /in +partition 0 +fetched 200 records/);
});

for (const [option, name] of [
  ['--group', 'billing'],
  ['--client-id', 'app'],
] as const) {
  test(`describe ${option} does not deny the reads of an idle fetch session`, async (t) => {
    const { stdout } = await runCli(['describe', '-f', 'table', option, name, scratchFile(t, 'a.pcap', captureOf(idleSession))]);
    t.regex(stdout, /reads +unknown, since a fetch session that began before the capture/i);
  });
}
