import test from 'ava';
import { summary, traffic } from '../../../../src/index.ts';
import { commits, commitsAll, consumerConnection, everySecond, keepsUp, writes } from '../../../helpers/consumer-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { changed, connectionOnPort, heartbeat, join, leave, offsetFetch, sync } from '../../../helpers/group-lab.ts';
import { captureOf, type ScriptedConnection, type ScriptedExchange, timeAt } from '../../../helpers/lab.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';

// Records arrive for 100 s. The last commit in the capture is at 9.5 s, so the oldest uncommitted record arrives at 10 s.

const NOT_COORDINATOR = errorCodeOf('NOT_COORDINATOR');
const UNKNOWN_MEMBER_ID = errorCodeOf('UNKNOWN_MEMBER_ID');
const FENCED_INSTANCE_ID = errorCodeOf('FENCED_INSTANCE_ID');

const writer = connectionOnPort(
  'writer',
  9,
  everySecond(101, (n) => writes(n, 10 * n)),
);
/** Its requests show that the capture was taken at the broker. */
const remoteWriter = { ...writer, client: '10.0.0.8:40009' };
const works = everySecond(10, (n) => [keepsUp(n), commitsAll(n)]);
const beats = (until: number) => everySecond(until / 10, (n) => heartbeat(10 * n + 10.5));
const fails = (errorCode: number, at = 20.5) => heartbeat(at, 'member-1', errorCode);
const asStatic = (scripted: ScriptedExchange) => changed(scripted, { groupInstanceId: 'pod-0' });
const worksAlone = works.map((scripted) => changed(scripted, { memberId: '', generationIdOrMemberEpoch: -1 }));
const fetches = (until: number) => everySecond(until - 9, (n) => keepsUp(n + 10));
const closed = (closedBy: 'client' | 'server', closedAt: number) => ({ ...consumerConnection(works, beats(20)), closedBy, closedAt });
const away = (from: number, to: number) => [fails(NOT_COORDINATOR, from), heartbeat(to)];
const commitsAgain = (at: number) => commits(at, 100);
const rejoins = (...partitions: number[]) => [
  changed(join(20.2, 2), { memberId: 'member-1' }),
  changed(sync(20.5, 'member-1', partitions), { generationId: 2 }),
];
const waitingMember = connectionOnPort('other', 5, [
  heartbeat(21, 'member-2', errorCodeOf('REBALANCE_IN_PROGRESS')),
  { ...changed(join(21.1, 2), { memberId: 'member-2' }), response: null },
]);

/** `until` is the second of the last exchange that shows the offset to be unchanged; null for the end of the capture. */
const cases: Record<string, [connections: ScriptedConnection[], until: number | null]> = {
  'a member that stays and commits nothing': [[writer, consumerConnection(works, beats(90))], null],
  'a member that was fenced': [[writer, consumerConnection(works, fails(FENCED_INSTANCE_ID), fails(FENCED_INSTANCE_ID, 99))], 20.5],
  'a member that was fenced, at the coordinator': [[remoteWriter, consumerConnection(works, fails(FENCED_INSTANCE_ID))], null],
  'a member that was removed': [[writer, consumerConnection(works, fails(UNKNOWN_MEMBER_ID))], 20.5],
  'a member that left': [[writer, consumerConnection(works, leave(20.5))], 20.5],
  'a member that left just before the end': [[writer, consumerConnection(works, beats(90), leave(96))], null],
  'a member that left, at the coordinator': [[remoteWriter, consumerConnection(works, leave(20.5))], null],
  'a member that left, at the coordinator, while another waits for a rebalance': [
    [remoteWriter, consumerConnection(works, leave(20.5)), waitingMember],
    null,
  ],
  'a member that left, on loopback': [
    [writer, consumerConnection(works, leave(20.5))].map((connection) => ({ ...connection, server: '127.0.0.1:9092' })),
    null,
  ],
  'a member that is sent to another coordinator': [[remoteWriter, consumerConnection(works, fails(NOT_COORDINATOR))], 20.5],
  'a member that comes back from another coordinator': [
    [remoteWriter, consumerConnection(works, fails(NOT_COORDINATOR), heartbeat(98.5))],
    20.5,
  ],
  'a member that commits between a long and a short time at another coordinator': [
    [remoteWriter, consumerConnection(works, away(20.5, 60), commitsAgain(61), away(80.5, 98))],
    80.5,
  ],
  'a member that commits nothing between a short and a long time at another coordinator': [
    [remoteWriter, consumerConnection(works, away(20.5, 30), away(40.5, 98))],
    20.5,
  ],
  'a member that is at another coordinator more often than is kept': [
    [remoteWriter, consumerConnection(works, ...[20.5, 30, 40, 50, 60, 70, 80].map((at) => away(at, at + 8)))],
    20.5,
  ],
  'a member that commits after its time at another coordinator': [
    [remoteWriter, consumerConnection(works, away(20.5, 60), commitsAgain(61), heartbeat(98))],
    null,
  ],
  'a member that finds its coordinator again at once': [
    [remoteWriter, consumerConnection(works, fails(NOT_COORDINATOR, 9.9), beats(90))],
    null,
  ],
  'a member whose coordinator closes the connection': [[remoteWriter, closed('server', 22)], 20.5],
  'a member that closes the connection, at the coordinator': [[remoteWriter, closed('client', 22)], null],
  'a member whose idle connection is closed, at the coordinator': [[remoteWriter, closed('server', 90)], null],
  'a member whose coordinator stops responding': [
    [remoteWriter, consumerConnection(works, { ...heartbeat(20.501), response: null })],
    20.5,
  ],
  'a member that is silent for less than its session timeout': [[writer, consumerConnection(works, beats(60))], null],
  'a member that is silent for longer': [[writer, consumerConnection(works, beats(50))], 50.5],
  'a static member that is silent, but still connected': [[writer, consumerConnection(works, beats(60).map(asStatic))], null],
  'a static member that has exited': [
    [writer, { ...consumerConnection(works, beats(60).map(asStatic)), closedBy: 'client', closedAt: 62 }],
    60.5,
  ],
  'a member that keeps the partition in a rebalance': [[writer, consumerConnection(works, rejoins(0), beats(90))], null],
  'a member that loses the partition in a rebalance': [[writer, consumerConnection(works, rejoins(1), beats(90))], 20.2],
  'a consumer without membership that goes on fetching': [[writer, consumerConnection(worksAlone, fetches(99))], null],
  'a consumer without membership that stops fetching': [[writer, consumerConnection(worksAlone, fetches(20))], 20.2],
  'a member that left, whose offset is listed later': [
    [writer, consumerConnection(works, leave(20.5)), connectionOnPort('ui', 5, offsetFetch(70.5, 100))],
    70.5,
  ],
};

for (const [name, [connections, until]] of Object.entries(cases))
  test(`the lag of ${name} is known until ${until === null ? 'the end' : `second ${until}`}`, async (t) => {
    const capture = captureOf(...connections);
    const rows = await traffic(capture);
    const group = rows.find((row) => row.type === 'group');
    const lag = rows.find((row) => row.type === 'lag');
    for (const row of [group, lag]) {
      const knownLag = until === null ? 910 : 10 * Math.floor(until) - 90;
      t.is(row?.lag, knownLag);
      t.deepEqual(row?.lastKnown, until === null ? null : { time: timeAt(until + 0.001), lag: knownLag, writtenSince: 910 - knownLag });
      t.is(row?.lagSeconds, until === null ? 90 : null);
      t.is(row?.lagSecondsAtLeast, Math.max(0, Math.round(10 * (until ?? 100) - 100) / 10));
    }
    t.is(group?.lagOverTime?.at(-1), until === null ? 910 : null);
    t.deepEqual(
      (await summary(capture)).find((row) => row.type === 'group'),
      group,
    );
  });

test('a lag is not called last known where no record is left, or where the chosen time ends before', async (t) => {
  const lastKnown = async (connections: ScriptedConnection[], filter = {}) =>
    (await traffic(captureOf(...connections), { filter })).find((row) => row.type === 'lag')?.lastKnown;
  const finished = { ...writer, script: writer.script.slice(0, 10), closedBy: 'client', closedAt: 100 } as const;
  t.is(await lastKnown([finished, consumerConnection(works, leave(20.5))]), null);
  t.is(await lastKnown([writer, consumerConnection(works, leave(20.5))], { until: timeAt(19) }), null);
  t.is((await lastKnown([writer, consumerConnection(works, leave(20.5))], { until: timeAt(50) }))?.lag, 110);
});

test('the tables say as of when a lag is known, and what was written since', async (t) => {
  const path = scratchFile(t, 'fenced.pcap', captureOf(writer, consumerConnection(works, fails(FENCED_INSTANCE_ID))));
  const { stdout } = await runCli(['traffic', '-f', 'table', path]);
  t.regex(
    stdout,
    /Consumer lag\n.* latest lag +time lag +as of +written since.*\n.*\n +"as of": the capture can't show the group's commits/,
  );
  t.regex(stdout, /billing +progress unknown +orders +\d+ +110 +≥ 10\.5 s +22:13:40\S* +800 /);
  t.regex(stdout, /billing +orders-0 +110 +≥ 10\.5 s +22:13:40\S* +800 /);
});

// The Fetch of 00:32:08.6 gets the record that is written at 00:32:12.1, and the client resets the connection. The capture ends at 00:32:30.
test('the log end in a response that never ends dates from that response, and not from its request', async (t) => {
  const rows = await traffic('test/data/cluster/broker-killed.pcap.gz');
  const lag = rows.find((row) => row.type === 'lag' && row.group === 'alarms' && row.partition === 1);
  t.like(lag, { lagSeconds: 17.867 });
});
