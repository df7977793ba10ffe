import test from 'ava';
import { crc32c } from '../../src/base/wire/crc32c.ts';
import { tarArchive } from '../helpers/archives.ts';
import { errorCodeOf } from '../helpers/error-codes.ts';
import { changed, endTxn, epoch, heartbeat, range } from '../helpers/group-lab.ts';
import {
  alter,
  captureOf,
  metadata,
  type ScriptedConnection,
  type ScriptedExchange,
  saslAuthenticate,
  saslHandshake,
  timeAt,
} from '../helpers/lab.ts';
import { numbered, without } from '../helpers/lost-packets.ts';
import { runCli, spawnCli, startCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { type BatchOptions, batch, commit, fetchExchange, idOf, produce } from '../helpers/traffic-lab.ts';
import { inTurn, screenOf } from './terminal-screen.ts';

// Which exchanges `--api all` only counts as routine.

const ALL = ['--api', 'all'];

function validBatch(options: BatchOptions): Buffer {
  const bytes = batch(1, options);
  bytes.writeUInt32BE(crc32c(bytes, 21, bytes.length), 17);
  return bytes;
}

const beat = heartbeat(0);
const rebalancing = heartbeat(0, 'member-1', errorCodeOf('REBALANCE_IN_PROGRESS'));
const throttled = changed(beat, {}, { throttleTimeMs: 50 });
const inEpoch = (number: number, partitions?: number[]) => epoch(0, { from: number, to: number, partitions });

const write = (baseOffset: number, { place = 'orders-0', errorCode = 0, producerEpoch = 0 } = {}) =>
  produce(0, { [place]: { records: [validBatch({ producerId: 7, producerEpoch, sequence: baseOffset })], baseOffset, errorCode } });
const refusedWrite = write(-1, { errorCode: errorCodeOf('NOT_ENOUGH_REPLICAS') });

const poll = (asked: object = {}, answered: object = {}) => fetchExchange(0, { 'orders-0': { ...asked } }, { 'orders-0': { ...answered } });
const read = (offset: number) => poll({ fetchOffset: offset }, { records: [validBatch({ offset })], highWatermark: 100 });
const inSession = (sessionEpoch: number, sessionId = 5) => fetchExchange(0, {}, {}, { fields: { sessionId, sessionEpoch } });
/** A `read_committed` consumer at the last stable offset, which gets no records. */
const heldAt = (offset: number, highWatermark = 100) =>
  changed(poll({ fetchOffset: offset }, { lastStableOffset: offset, highWatermark }), { isolationLevel: 1 });
const readCommitted = (offset: number) =>
  changed(poll({ fetchOffset: offset }, { records: [validBatch({ offset })], lastStableOffset: offset + 1, highWatermark: 100 }), {
    isolationLevel: 1,
  });
const times = (count: number, scripted: ScriptedExchange) => range(count).map(() => scripted);
const committed = (committedOffset: number, group = 'billing') => commit(0, group, { 'orders-0': { committedOffset } });

const brokerBeat = (currentMetadataOffset: number, isFenced = false): ScriptedExchange => ({
  api: 63,
  version: 0,
  at: 0,
  request: { brokerId: 1, brokerEpoch: 9, currentMetadataOffset, wantFence: false, wantShutDown: false },
  response: { throttleTimeMs: 0, errorCode: 0, isCaughtUp: true, isFenced, shouldShutDown: false },
});

const [ACCEPT, RELEASE] = [1, 2];
function acknowledge(offset: number, type: number): ScriptedExchange {
  const acknowledgementBatches = [{ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [type] }];
  const result = { errorCode: 0, errorMessage: null };
  const partitions = [{ partitionIndex: 0, acknowledgementBatches, ...result, currentLeader: { leaderId: -1, leaderEpoch: -1 } }];
  const topics = [{ topicId: idOf('orders'), partitions }];
  return {
    api: 79,
    version: 1,
    at: 0,
    request: { groupId: 'jobs', memberId: 'member-1', shareSessionEpoch: offset + 1, topics },
    response: { throttleTimeMs: 0, ...result, responses: topics, nodeEndpoints: [] },
  };
}

const login = (user: string) => [saslHandshake(0, 'PLAIN'), saslAuthenticate(0, `\0${user}\0password`)];
const adminWrite = alter(0, 'topic:orders', [['retention.ms', 0, '1000']]);

/** The numbers of the exchanges that have a heading. */
const shownIn = (screen: string) => Array.from(screen.matchAll(/^#(\d+) {2}\d{4}-/gm), ([, number]) => Number(number));

const cases: [title: string, script: ScriptedExchange[], shown: number[], remark?: string][] = [
  ['heartbeats', [beat, beat, beat], [1], '#2 to #3  routine, last at'],
  ['empty fetches', [poll(), poll(), poll()], [1], ': 2 Fetch (no records)'],
  ['fetches that advance', [read(0), read(1), read(2)], [1], ': 2 Fetch (2 records)'],
  ['fetches in a session', [inSession(1), inSession(2), inSession(3)], [1]],
  ['writes', [write(0), write(1), write(5)], [1], ': 2 Produce (2 records)'],
  ['commits', [committed(5), committed(5), committed(9)], [1]],
  ['commits of two groups', [committed(9), committed(5, 'audit'), committed(9), committed(6, 'audit')], [1, 2]],
  ['several APIs', [beat, poll(), beat, poll(), beat], [1, 2], ': 1 Fetch (no records), 2 Heartbeat'],
  ['heartbeats of KIP-848', [inEpoch(1, [0]), inEpoch(1), inEpoch(1)], [1]],
  ['heartbeats of a broker', [brokerBeat(1), brokerBeat(2), brokerBeat(3)], [1]],
  ['accepted records of a share group', [acknowledge(0, ACCEPT), acknowledge(1, ACCEPT)], [1]],
  ['a long poll that waits as it may', [poll(), { ...changed(poll(), { maxWaitMs: 900 }), takes: 1.1 }], [1], 'longest delay 200 ms'],

  ['an error and the next success', [beat, beat, rebalancing, beat, beat], [1, 3, 4], 'errorCode REBALANCE_IN_PROGRESS → NONE'],
  ['an error that repeats', [beat, rebalancing, rebalancing], [1, 2], 'same response, an error'],
  ['an error that returns', [rebalancing, beat, beat, rebalancing], [1, 2, 4]],
  [
    'the recovery of a partition, after a success of another',
    [write(0), write(0, { place: 'orders-1' }), refusedWrite, write(1, { place: 'orders-1' }), write(1), write(2)],
    [1, 2, 3, 4, 5],
  ],
  ['a lower offset after an error', [write(9), refusedWrite, write(4)], [1, 2, 3], 'baseOffset goes back from 9 to 4'],
  ['throttling and its end', [beat, throttled, throttled, beat, beat], [1, 2, 3, 4]],
  ['a late response', [beat, beat, { ...beat, takes: 1.5 }], [1, 3]],
  ['a missing response', [beat, beat, { ...beat, response: null }], [1, 3]],
  ['a malformed response', [beat, beat, { ...beat, responseVersion: 0 }, beat, beat], [1, 3, 4]],
  ['a wrong checksum', [0, 1, 2].map((baseOffset) => produce(0, { 'orders-0': { records: [batch(1)], baseOffset } })), [1, 2, 3]],
  ['a new generation', [beat, changed(beat, { generationId: 2 })], [1, 2], 'changed   generationId 1 → 2'],
  ['a new member', [beat, heartbeat(0, 'member-2')], [1, 2], 'changed   memberId'],
  ['a new member epoch', [inEpoch(1), inEpoch(2), inEpoch(2)], [1, 2]],
  ['a new assignment', [inEpoch(1), inEpoch(1, [0]), inEpoch(1), inEpoch(1, [1])], [1, 2, 4], 'changed   assignment'],
  ['a new partition', [write(0), write(1, { place: 'orders-1' }), write(2, { place: 'audit-0' }), write(3)], [1, 2, 3]],
  ['a new producer epoch', [write(0), write(1, { producerEpoch: 1 })], [1, 2], 'producer id or epoch'],
  ['a new leader epoch', [poll({ currentLeaderEpoch: 1 }), poll({ currentLeaderEpoch: 2 })], [1, 2], 'currentLeaderEpoch 1 → 2'],
  ['a new fetch session', [inSession(1), inSession(2, 6)], [1, 2], 'sessionId 5 → 6'],
  ['other settings', [write(0), changed(write(1), { acks: 1 })], [1, 2], 'acks'],
  ['another version', [beat, { ...beat, version: 3 }], [1, 2]],
  ['another client id', [beat, { ...beat, clientId: 'other' }], [1, 2]],
  ['a fetch that goes back', [poll({ fetchOffset: 9 }), poll({ fetchOffset: 4 })], [1, 2], 'fetchOffset goes back from 9 to 4'],
  ['a fetch that skips records', [read(0), read(1), read(50), read(51)], [1, 3], 'skipped   orders-0: 48 offsets from @2 on'],
  ['an open transaction', [readCommitted(0), ...times(20, heldAt(1))], [1, 9], 'since #2 at 22:13:21, because a transaction is open at @1'],
  [
    'the end of an open transaction',
    [...times(20, heldAt(1)), readCommitted(1)],
    [1, 8, 21],
    'resumed   orders-0: the first records in the 20 s',
  ],
  ['records that a broker withholds', times(20, poll({ fetchOffset: 1 }, { highWatermark: 9 })), [1, 8], 'at 22:13:20 (high watermark 9)'],
  ['short transactions', range(9).flatMap((offset) => [...times(3, heldAt(offset)), readCommitted(offset)]), [1]],
  [
    'long transactions, once they are usual',
    range(9).flatMap((offset) => [...times(9, heldAt(offset)), readCommitted(offset)]),
    [1, 8, 10, 18, 20],
  ],
  ['a consumer that has caught up', times(20, poll({ fetchOffset: 9 }, { highWatermark: 9 })), [1]],
  ['a commit that goes back', [committed(9), committed(4), committed(5)], [1, 2], 'goes back from @9 to @4'],
  ['a lower high watermark', [poll({}, { highWatermark: 9 }), poll({}, { highWatermark: 4 })], [1, 2]],
  ['records that are fetched again', [read(0), read(0), read(0)], [1, 2, 3], 'fetched again'],
  ['a first response that redirects', [fetchExchange(0, { 'orders-0': {} }, {}), poll({}, { preferredReadReplica: 2 })], [1, 2]],
  ['a diverging log', [poll(), poll({}, { divergingEpoch: { epoch: 1, endOffset: 4 } })], [1, 2]],
  ['a fenced broker', [brokerBeat(1), brokerBeat(2, true)], [1, 2], 'isFenced false → true'],
  ['released records', [acknowledge(0, ACCEPT), acknowledge(1, RELEASE), acknowledge(2, RELEASE)], [1, 2, 3]],
  ['admin writes', [adminWrite, adminWrite], [1, 2]],
  ['ends of transactions', [endTxn(0, 'txn'), endTxn(0, 'txn')], [1, 2]],
];

for (const [title, script, shown, remark] of cases) {
  test.serial(`routine: ${title}`, async (t) => {
    const screen = await screenOf(t, inTurn(script), ALL, 200);
    t.deepEqual(shownIn(screen), shown);
    if (remark !== undefined) t.true(screen.includes(remark), screen);
  });
}

const heldInSession = fetchExchange(0, {}, { 'orders-0': { lastStableOffset: 1, highWatermark: 9 } });
const forgotten = { forgottenTopicsData: [{ topic: 'orders', topicId: idOf('orders'), partitions: [0] }] };
for (const [title, second, isBlocked] of [
  ['omits the blocked partition', {}, true],
  ['has dropped the blocked partition', forgotten, false],
] as const) {
  test.serial(`routine: a fetch session that ${title}`, async (t) => {
    const script = [heldInSession, changed(inSession(0), second), ...times(20, inSession(0))].map((each, index) =>
      changed(each, { isolationLevel: 1, sessionId: 5, sessionEpoch: index + 1 }),
    );
    const screen = await screenOf(t, inTurn(script), ALL);
    t.is(/blocked +orders-0/.test(screen), isBlocked);
    t.is(/^#\d+ to #22 {2}routine, .*; a consumer is still blocked in orders-0$/m.test(screen), isBlocked);
  });
}

const readsAt = (...seconds: number[]) => seconds.map((at, offset) => ({ ...read(offset), at }));
const writesAt = (...seconds: number[]) => seconds.map((at) => ({ ...write(at), at }));
const member = { client: '10.0.1.7:40001', script: range(20).map((turn) => heartbeat(3 * turn + 0.5)) };
const silences: [title: string, connections: ScriptedConnection[], args: string[], lines: string[]][] = [
  ['a pause', [{ script: readsAt(0, 1, 2, 42, 43) }], [], ['paused no Fetch on this connection for 40 s after #3 at 22:13:22']],
  [
    'a pause under --redact',
    [{ script: readsAt(0, 1, 2, 42) }],
    ['--redact=key'],
    ['paused no Fetch on this connection for 40 s after #3 at 22:13:22'],
  ],
  ['a producer that pauses', [{ script: writesAt(0, 1, 2, 42) }], [], ['paused no Produce from this client for 40 s after #3 at 22:13:22']],
  [
    'a producer that writes to another broker in between',
    [{ script: writesAt(0, 1, 2, 12) }, { client: '10.0.0.9:40001', server: '10.0.0.2:9092', script: writesAt(5, 8, 11) }],
    [],
    [],
  ],
  ['a consumer that is always slow', [{ script: readsAt(0, 40, 80, 120) }], [], []],
  [
    'fetches that a filter hides',
    [{ script: [...readsAt(0, 1), { ...inSession(1), at: 20 }, { ...read(2), at: 40 }] }],
    ['--topic', 'orders'],
    [],
  ],
  [
    'fetches that stop',
    [{ script: readsAt(0, 1, 2), closedBy: null }, member],
    [],
    ['Stopped: no Fetch on the connection from "reader" to 10.0.0.1:9092 in the 55.5 s after #4 at 22:13:22'],
  ],
  ['a consumer that disconnects', [{ script: readsAt(0, 1, 2) }, member], [], []],
  ['a producer that has nothing to write', [{ script: writesAt(0, 1, 2), closedBy: null }, member], [], []],
];

for (const [title, connections, args, lines] of silences) {
  test.serial(`routine: ${title}`, async (t) => {
    const screen = await screenOf(t, connections, [...ALL, ...args], 200);
    t.deepEqual(screen.replaceAll(/ +/g, ' ').match(/(paused|skipped|Stopped:) .*/g) ?? [], lines);
  });
}

const twoHosts = [captureOf({ script: readsAt(0, 1, 2), closedBy: null }), captureOf(member)];

for (const [kind, bytes] of [
  ['a concatenated file', Buffer.concat(twoHosts)],
  ['an archive', tarArchive(twoHosts.map((capture, index) => ({ name: `${index}.pcap`, bytes: capture })))],
] as const)
  test.serial(`routine: fetches have not stopped if their part of ${kind} ends before another one`, async (t) => {
    const { stdout } = await runCli([...ALL, '-f', 'table', '-q', scratchFile(t, 'both', bytes)]);
    t.regex(stdout, /Fetch/);
    t.notRegex(stdout, /Stopped:/);
  });

test.serial('routine: a request that the capture lacks is neither a pause nor a skip', async (t) => {
  const script = readsAt(0, 1, 2, 20, 40, 41).map((each) => (each.at === 20 ? { ...each, clientId: 'lost' } : each));
  const { stdout } = await runCli([...ALL, '-f', 'table', '-q', scratchFile(t, 'a.pcap', without('lost', numbered({ script })))]);
  t.regex(stdout, /routine, last at 22:14:01/);
  t.notRegex(stdout, /paused|skipped {3}/);
});

test.serial('routine: the first exchange of another principal is shown', async (t) => {
  const screen = await screenOf(t, inTurn([...login('alice'), beat, beat, ...login('bob'), beat, beat]), ALL);
  t.deepEqual(screen.match(/^#\d+(?=.* UTC +Heartbeat)/gm), ['#3', '#7']);
});

test.serial('routine: clients that take turns share a line, and each has its first exchange shown', async (t) => {
  const connections = range(3).map((client) => ({
    client: `10.0.1.7:${40_000 + client}`,
    script: range(10).map((turn) => heartbeat(turn + client / 10, `member-${client}`)),
  }));
  const screen = await screenOf(t, connections, ALL);
  t.deepEqual(shownIn(screen), [1, 2, 3]);
  t.regex(screen, /^#4 to #30 {2}routine, last at [\d:]+: 27 Heartbeat\n +Routine: /m);
});

test.serial('routine: a line has the time of its latest request, although a slower exchange ends last', async (t) => {
  const slow = { client: '10.0.1.7:40000', script: [heartbeat(0), { ...heartbeat(4.9), takes: 0.5 }] };
  const quick = { client: '10.0.1.7:40001', script: [heartbeat(1), heartbeat(5.1)] };
  const screen = await screenOf(t, [slow, quick], ALL);
  t.regex(screen, new RegExp(`^#3 to #4 {2}routine, last at ${timeAt(5.1).slice(11, 19)}: 2 Heartbeat`, 'm'));
});

test.serial('routine: exchanges between the repeats of another API leave them in one line', async (t) => {
  const lookup = metadata(0, []);
  const screen = await screenOf(t, inTurn([beat, lookup, lookup, beat, lookup, beat, lookup]), ALL);
  t.deepEqual(screen.match(/^#\d+ to #\d+ {2}(\d+ )?\w+/gm), ['#3 to #7  3 repeats', '#4 to #6  routine']);
});

const writes = inTurn([write(0), write(1), write(2)]);
const choices: [args: string[], shown: number[]][] = [
  [[...ALL, '--topic', 'orders'], [1]],
  [[...ALL, '--client-id', 'writer'], [1]],
  [[...ALL, '--redact=key'], [1]],
  ...[['--full'], ['--hex'], ['--show-records'], ['--status', 'complete'], ['--slower-than', '0.1ms'], ['-f', 'configs']].map(
    (args): [string[], number[]] => [
      [...ALL, ...args],
      [1, 2, 3],
    ],
  ),
  [
    ['--api', 'Produce'],
    [1, 2, 3],
  ],
];

for (const [args, shown] of choices) {
  test.serial(`routine: ${args.join(' ')} shows ${shown.length} of 3 steady writes`, async (t) => {
    t.deepEqual(shownIn(await screenOf(t, writes, args)), shown);
  });
}

test.serial('routine: live input gets a line at once, and then every five seconds', async (t) => {
  const input = captureOf(...inTurn(range(16).map(() => beat)));
  const { stdout } = await spawnCli([...ALL, '-f', 'table', '-q', '-'], { input });
  t.deepEqual(stdout.match(/^#.*(?= {2}routine)/gm), ['#2', '#3 to #8', '#9 to #14', '#15 to #16']);
});

test.serial('routine: live input gets its last line although no further packet comes', async (t) => {
  const child = startCli([...ALL, '-f', 'table', '-q', '-']);
  t.teardown(() => child.kill());
  child.stdin?.write(captureOf({ script: range(4).map((at) => heartbeat(at)), closedBy: null }));

  let printed = '';
  for await (const chunk of child.stdout ?? []) {
    printed += chunk;
    if (printed.includes('#4')) break;
  }
  t.regex(printed, /^#3 to #4 {2}routine/m);
});
