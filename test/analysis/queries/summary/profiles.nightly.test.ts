import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import test from 'ava';
import { type ProfileRow, type ReadSettings, summary } from '../../../../src/index.ts';
import { profileTitle } from '../../../../src/wording/profiles.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import {
  changed,
  connectionOnPort,
  endTxn,
  epoch,
  heartbeat,
  initProducerId,
  join,
  leave,
  range,
  streamsEpoch,
  sync,
} from '../../../helpers/group-lab.ts';
import {
  apiVersions,
  captureOf,
  describeConfigs,
  frame,
  metadata,
  type ScriptedConnection,
  type ScriptedExchange,
  saslAuthenticate,
  saslHandshake,
} from '../../../helpers/lab.ts';
import { pcapFile } from '../../../helpers/packets.ts';
import { runCli, runInProcess } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { batch, commit, fetchExchange, legacyMessage, produce } from '../../../helpers/traffic-lab.ts';
import { unpackPage } from '../../../report/incident.ts';
import * as transaction from '../../transaction-lab.ts';

async function profilesOf(connections: readonly ScriptedConnection[], settings: ReadSettings = {}): Promise<ProfileRow[]> {
  return (await summary(captureOf(...connections), settings)).filter((row) => row.type === 'profile');
}

async function profileOf(...connections: readonly ScriptedConnection[]): Promise<ProfileRow> {
  return (await profilesOf(connections)).find(({ clientId }) => clientId === 'app') as ProfileRow;
}

const app = (port: number, ...script: readonly (ScriptedExchange | readonly ScriptedExchange[])[]) =>
  connectionOnPort('app', port, ...script);
const closed = (connection: ScriptedConnection, more: Partial<ScriptedConnection> = {}): ScriptedConnection => ({
  ...connection,
  closedBy: 'client',
  ...more,
});
const brokers = (at: number, count = 1) =>
  metadata(
    at,
    range(count).map((index) => [index + 1, `10.0.0.${index + 1}`, 9092]),
  );
const write = (at: number, more: Parameters<typeof produce>[2] = {}, records = [batch(1)]) =>
  produce(at, { 'orders-0': { records } }, more);
const read = (at: number, offset: number, more: Parameters<typeof fetchExchange>[3] = {}, highWatermark = offset + 10) =>
  fetchExchange(at, { 'orders-0': { fetchOffset: offset } }, { 'orders-0': { highWatermark, records: [batch(10, { offset })] } }, more);
const joined = (at: number, member = 'member-1') => [brokers(at), join(at + 0.1, 1, member), sync(at + 0.2, member, [0])];
const described = (at: number) => describeConfigs(at, 'topic:orders', []);
const committed = (at: number, errorCode = 0) => commit(at, 'billing', { 'orders-0': { committedOffset: 10, errorCode } });
/** Another client, so that the capture goes on. */
const until = (seconds: number) =>
  connectionOnPort(
    'other',
    99,
    range(seconds + 1).map((at) => write(at)),
  );

const settings: Record<string, [ScriptedExchange[], ProfileRow['configs']]> = {
  'an idempotent producer': [
    [write(0, {}, [batch(1, { producerId: 7, sequence: 0, attributes: 3 })])],
    { acks: 'all', 'compression.type': 'lz4', 'enable.idempotence': 'true' },
  ],
  'an unknown library that may skip compression': [[write(0, { acks: 1 })], { acks: '1', 'enable.idempotence': 'false' }],
  'the Java client without compression': [
    [apiVersions(0, 'apache-kafka-java', '4.1.0'), write(1, { acks: 0 })],
    { acks: '0', 'compression.type': 'none', 'enable.idempotence': 'false' },
  ],
  'two processes with one client id': [[write(0), write(1, { acks: 1 })], { acks: 'all or 1', 'enable.idempotence': 'false' }],
  'a transactional producer': [[initProducerId(0, 'tx')], { 'transaction.timeout.ms': '60000', 'transactional.id': 'tx' }],
  'a classic static member': [
    [changed(join(0, 1), { groupInstanceId: 'pod-0' })],
    {
      'group.id': 'billing',
      'group.instance.id': 'pod-0',
      'max.poll.interval.ms': '300000',
      'partition.assignment.strategy': 'range',
      'session.timeout.ms': '45000',
    },
  ],
  'a Connect worker': [[changed(join(0, 1), { protocolType: 'connect' })], { 'group.id': 'billing', 'session.timeout.ms': '45000' }],
  'a member of the consumer protocol': [
    [changed(epoch(0, { from: 0, to: 1 }), { rebalanceTimeoutMs: 20_000, serverAssignor: 'uniform' }), epoch(1, { from: 1, to: 1 })],
    { 'group.id': 'billing', 'group.protocol': 'consumer', 'group.remote.assignor': 'uniform', 'max.poll.interval.ms': '20000' },
  ],
  'a consumer that derives its wait from a deadline': [
    range(9).map((n) => read(n, 10 * n, { fields: { minBytes: 10_000, maxWaitMs: 8990 + ((n * 4) % 9), isolationLevel: 1 } })),
    {
      'fetch.max.bytes': '67108864',
      'fetch.max.wait.ms': '8990 to 8998',
      'fetch.min.bytes': '10000',
      'isolation.level': 'read_committed',
      'max.partition.fetch.bytes': '1048576',
    },
  ],
  'a follower': [[read(0, 0, { fields: { replicaId: 2 } })], {}],
};
for (const [name, [script, configs]] of Object.entries(settings)) {
  test(`a profile has the settings of ${name}`, async (t) => {
    t.deepEqual({ ...(await profileOf(app(1, script))).configs }, configs);
  });
}

test('a profile says who a client is, and how far it got', async (t) => {
  const login = [apiVersions(0, 'sarama', '1.62'), saslHandshake(0.1, 'PLAIN'), saslAuthenticate(0.2, '\0alice\0secret')];
  const profile = await profileOf(closed(app(1, login, joined(1), read(2, 0), committed(3), leave(4))));
  t.like(profile, {
    client: '10.0.0.9',
    principal: 'User:alice',
    software: [{ name: 'sarama', version: '1.62' }],
    starts: 1,
    endedBy: 'client',
  });
  t.deepEqual(profile.stages, ['connect', 'login', 'metadata', 'join', 'sync', 'read', 'commit', 'leave']);
  t.deepEqual(profile.reads, [
    { topic: 'orders', records: 10, compression: 'none', recordsPerBatch: 10, recordsAgain: 0, group: 'billing', commits: 1 },
  ]);
});

const every = (seconds: number, say: (at: number, index: number) => ScriptedExchange) =>
  range(6).map((index) => say(index * seconds, index));
/** Broker, asked wait, pause and throttle, in milliseconds. */
const timings: Record<string, [ScriptedExchange[], number[], string[]]> = {
  'a producer that pauses': [every(1, (at) => write(at, { takes: 0.016 })), [16, 0, 984, 0], []],
  'a slow broker': [every(1, (at) => write(at, { takes: 0.9 })), [900, 0, 100, 0], ['slow-broker']],
  'a throttled producer': [every(1, (at) => changed(write(at), {}, { throttleTimeMs: 900 })), [1, 0, 99, 900], []],
  'a consumer at the end of the log': [every(0.5, (at, n) => read(at, 10 * n, { takes: 0.4 })), [0, 400, 100, 0], []],
  'a consumer with a backlog': [every(0.5, (at, n) => read(at, 10 * n, { takes: 0.4 }, 1000)), [400, 0, 100, 0], []],
  'a consumer that pauses': [every(3, (at, n) => read(at, 10 * n, {}, 1000)), [1, 0, 2999, 0], ['long-pauses']],
  'a consumer that waits for fetch.min.bytes': [
    every(0.6, (at, n) => read(at, 10 * n, { takes: 0.502, fields: { minBytes: 1e6 } })),
    [2, 500, 98, 0],
    ['waits-for-min-bytes'],
  ],
};
for (const [name, [script, millis, unusual]] of Object.entries(timings)) {
  test(`a profile divides the time of ${name}`, async (t) => {
    const profile = await profileOf(app(1, script));
    const [{ brokerMs, askedWaitMs, pauseMs, throttledMs }] = profile.timing as [ProfileRow['timing'][number]];
    t.deepEqual(
      [brokerMs, askedWaitMs, pauseMs, throttledMs].map((each) => Math.round(each ?? -1)),
      millis,
    );
    t.deepEqual(profile.unusual, unusual);
  });
}

test('the time of pipelined requests counts once', async (t) => {
  const requests = range(4).map((n) => write(n / 100, { correlationId: n, takes: 0.1 * (n + 1) - n / 100 }));
  const script = requests.flatMap((scripted) => [
    { from: 'client' as const, at: scripted.at, bytes: frameOf(scripted, 'request') },
    { from: 'server' as const, at: scripted.at + (scripted.takes ?? 0), bytes: frameOf(scripted, 'response') },
  ]);
  const { timing, text } = await profileOf({ script: script.sort((one, other) => one.at - other.at), closedBy: null });
  t.deepEqual([Math.round(timing[0]?.brokerMs ?? 0), timing[0]?.pauseMs], [100, 0]);
  t.regex(text, /most are sent before the previous response/);
});

function frameOf({ api, version, correlationId = 0, ...scripted }: ScriptedExchange, side: 'request' | 'response'): Uint8Array {
  return frame(api, version, side, { correlationId, clientId: 'app' }, scripted[side] ?? {});
}

const beats = (from: number, to: number) => range((to - from) / 5).map((n) => heartbeat(from + 5 * (n + 1)));
/** The connections, what is unusual, what the text says, and what it must not say. */
const stories: Record<string, [ScriptedConnection[], ProfileRow['unusual'], RegExp, RegExp?]> = {
  'an ordinary member': [[app(1, joined(0), read(1, 0), committed(2), heartbeat(3))], [], /10 records .*; 1 commit\./],
  'a member that never commits': [[closed(app(1, joined(0), read(1, 0), leave(2)))], ['no-commit', 'ended'], /never committed/],
  'a member whose commit is not yet due': [
    [app(1, joined(0), read(1, 0), heartbeat(4))],
    [],
    /no commit in the 3 s after the first records/,
  ],
  'a member whose commit is overdue': [[app(1, joined(0), read(1, 0), beats(1, 61))], ['no-commit'], /no commit in the 1 min after/],
  'a member that may have committed before the capture': [
    [closed(app(1, heartbeat(0), read(1, 0), leave(2)), { handshake: false })],
    ['ended'],
    /no commit in the 1 s/,
    /never/,
  ],
  'a consumer whose coordinator is not captured': [[closed(app(1, brokers(0), read(1, 0)))], ['ended'], /10 records/, /commit/],
  'a member whose producer commits for it': [
    [
      closed(app(1, joined(0), read(1, 0), leave(3))),
      connectionOnPort('producer', 2, { ...committed(2), api: 28, version: 3 }, endTxn(2.1, 'txn')),
    ],
    ['ended'],
    /10 records/,
    /commit/,
  ],
  'a member whose commits are refused': [
    [app(1, joined(0), read(1, 0), committed(2, errorCodeOf('GROUP_AUTHORIZATION_FAILED')))],
    ['errors'],
    /1 commit, 1 of them refused/,
  ],
  'a member that dies of its first records': [
    [closed(app(1, joined(0), read(1, 0)), { closedAt: 1.2 }), until(30)],
    ['no-commit', 'closed-without-leaving'],
    /Closed its connection 199 ms after it last got records, without leaving its group/,
  ],
  'a member that leaves on another connection': [
    [closed(app(1, joined(0), read(1, 0), committed(2))), closed(app(2, leave(1.9)), { closedAt: 3 })],
    ['ended'],
    /Left its group and closed its connections/,
  ],
  'a member that restarts without leaving': [
    [closed(app(1, joined(0), read(1, 0), committed(2))), app(2, joined(5, 'member-2'), read(6, 10))],
    ['closed-without-leaving', 'restarted'],
    /Restarted once; disconnected once without leaving its group\./,
  ],
  'a static member that stays in its group': [
    [closed(app(1, changed(join(0, 1), { groupInstanceId: 'pod-0' }), read(1, 0), committed(2)))],
    ['ended'],
    /Closed its connection\./,
  ],
  'a member that reads everything again after a restart': [
    [closed(app(1, joined(0), read(1, 0), leave(2))), app(2, joined(5, 'member-2'), read(6, 0), read(7, 10))],
    ['no-commit', 'read-again', 'restarted'],
    /30 records .*, 10 of them read before; never committed.*Restarted once/,
  ],
  'a consumer that seeks back': [
    [app(1, read(1, 0), read(2, 10), read(3, 0, {}, 20))],
    ['read-again'],
    /30 records .*, 10 of them read before/,
  ],
  'a consumer that seeks back in a fetch session from before the capture': [
    [app(1, fetchExchange(1, {}, { 'orders-1': { records: [batch(10, { offset: 50 })] } }), read(2, 0), read(3, 0), read(4, 0))],
    ['read-again'],
    /40 records .*, 20 of them read before/,
  ],
  'a consumer that goes on after a restart': [
    [closed(app(1, brokers(0), read(1, 0))), app(2, brokers(5), read(6, 10))],
    ['restarted'],
    /Restarted once/,
    /read before/,
  ],
  'a client that knew its broker, and then started again': [
    [closed(app(1, write(1))), app(2, brokers(5), write(6))],
    ['restarted'],
    /Restarted once/,
  ],
  'an application that uses admin clients while it starts': [
    [closed(app(1, brokers(0), described(0.1))), closed(app(2, brokers(1), described(1.1))), app(3, brokers(2), write(3))],
    [],
    /Wrote/,
    /Started/,
  ],
  'an application that uses an admin client at each start': [
    [closed(app(1, brokers(0), write(1))), closed(app(2, brokers(3), described(3.1))), app(3, brokers(4), write(5))],
    ['restarted'],
    /Restarted once/,
  ],
  'a tool that runs twice': [[closed(app(1, brokers(0), described(0.1))), app(2, brokers(3), described(3.1))], [], /Restarted once/],
  'a tool that runs again at once': [
    [closed(app(1, brokers(0), described(0.1))), app(2, brokers(1), described(1.1))],
    [],
    /Bootstrapped again once/,
    /Started/,
  ],
  'a client that leaves its bootstrap connection': [[closed(app(1, brokers(0))), app(2, brokers(2), write(3))], [], /Wrote/, /Started/],
  'a client that the broker disconnected': [
    [closed(app(1, brokers(0), write(1)), { closedBy: 'server' }), app(2, brokers(2), write(3))],
    [],
    /Wrote/,
    /Started/,
  ],
  'a client that closed an idle connection': [
    [closed(app(1, brokers(0), write(1)), { closedAt: 21 }), app(2, brokers(25), write(26))],
    [],
    /Wrote/,
    /Started/,
  ],
  'a client that timed out': [
    [closed(app(1, brokers(0), write(1, { response: null })), { closedAt: 4 }), app(2, brokers(5), write(6))],
    [],
    /Wrote/,
    /Started/,
  ],
  'a producer that exits before it sends': [
    [closed(app(1, brokers(0), initProducerId(1, '')))],
    ['stopped-early'],
    /It got as far as asking for a producer id, but the capture shows no Produce or Fetch from it/,
  ],
  'a producer that may write to another broker': [
    [closed(app(1, brokers(0, 3), initProducerId(1, ''))), { ...until(2), client: '10.0.0.8:40000' }],
    [],
    /Sent Metadata/,
    /no Produce/,
  ],
  'a producer that exits before it sends, seen at its own host': [
    [closed(app(1, brokers(0, 3)))],
    ['stopped-early'],
    /It got as far as asking for metadata/,
  ],
  'a client that sends its handshake without its id': [
    [{ script: [{ ...brokers(0), clientId: 'app' }, write(1)] }],
    [],
    /Sent Metadata/,
    /no Produce/,
  ],
  'a member without partitions': [
    [app(1, join(0, 1), sync(1, 'member-1', []), beats(1, 16))],
    ['stopped-early'],
    /Joined its group, but was assigned no partition/,
  ],
  'a member that never fetches': [
    [app(1, joined(0), beats(1, 16))],
    ['stopped-early'],
    /got its assignment, but the capture shows no Fetch/,
  ],
  'a member that has just joined': [[app(1, joined(0))], [], /Was a member of group "billing"/, /no Fetch/],
  'a producer of the oldest record format': [
    [app(1, write(0, { version: 1 }, [legacyMessage(0, 0)]))],
    ['old-record-format'],
    /record format v0, which has no timestamps/,
  ],
  'a producer without acks': [[app(1, write(0, { acks: 0 }), write(1, { acks: 0 }))], ['no-acks'], /no response confirms them/],
  'a producer with several values of acks': [[app(1, write(0, { acks: 0 }), write(1))], ['no-acks'], /no response confirms some of them/],
  'a producer that repeats a sequence number': [
    [
      app(
        1,
        range(3).map((n) => write(n, {}, [batch(1, { producerId: 7, sequence: 0 })])),
      ),
    ],
    [],
    /1 record .*; 2 more repeated a sequence number, which the broker acknowledges without writing again/,
  ],
  'a producer that asks for its id before the brokers': [
    [closed(app(1, initProducerId(0, ''), brokers(1), write(2))), app(2, initProducerId(5, ''), brokers(6), write(7))],
    ['restarted'],
    /Restarted once/,
  ],
  'a producer that may have moved to another broker': [
    [app(1, brokers(0, 3), write(1)), { ...until(70), client: '10.0.0.8:40000' }],
    [],
    /Sent nothing to broker 1 in the last 69 s; it may have used other brokers/,
  ],
  'a producer that went silent at two of three brokers': [
    [
      app(1, brokers(0, 3), write(1)),
      { ...until(70), client: '10.0.0.8:40000', server: '10.0.0.2:9092' },
      { ...until(70), client: '10.0.0.7:40007' },
    ],
    ['silent'],
    /Sent nothing to the captured brokers in the last 69 s/,
  ],
  'a member that commits only for another topic': [
    [closed(app(1, joined(0), read(1, 0), commit(1.5, 'billing', { 'audit-0': { committedOffset: 1 } }), leave(2)))],
    ['ended'],
    /10 records/,
    /commit/,
  ],
  'a member that lost its partitions': [
    [app(1, joined(0), sync(1, 'member-1', []), beats(1, 16))],
    ['stopped-early'],
    /the capture shows no Fetch/,
    /assigned no partition/,
  ],
  'a member that was removed before it could leave': [
    [
      closed(
        app(
          1,
          joined(0),
          read(1, 0),
          committed(2),
          changed(
            leave(3),
            {},
            { members: [{ memberId: 'member-1', groupInstanceId: null, errorCode: errorCodeOf('UNKNOWN_MEMBER_ID') }] },
          ),
        ),
      ),
    ],
    ['ended'],
    /Was removed from its group once; closed its connection/,
    /left/i,
  ],
  'a member whose leaving heartbeat is refused': [
    [
      closed(
        app(
          1,
          epoch(0, { from: 0, to: 1, partitions: [0] }),
          read(1, 0),
          committed(2),
          changed(epoch(3, { from: -1, to: -1 }), {}, { errorCode: errorCodeOf('NOT_COORDINATOR') }),
        ),
      ),
    ],
    ['ended'],
    /Closed its connection/,
    /left/i,
  ],
  'a Streams member that is told to shut down': [
    [app(1, streamsEpoch(0, 'a', { from: 0, to: 1, tasks: [0], status: 5 }), streamsEpoch(5, 'a', { from: 1, to: 1, status: 4 }))],
    ['errors'],
    /Its Streams group reported SHUTDOWN_APPLICATION \("See topic orders"\)\./,
    /DELAYED/,
  ],
  'one response with an error for two topics': [
    [
      app(
        1,
        produce(0, {
          'orders-0': { records: [batch(1)], errorCode: errorCodeOf('NOT_LEADER_OR_FOLLOWER') },
          'audit-0': { records: [batch(1)], errorCode: errorCodeOf('NOT_LEADER_OR_FOLLOWER') },
        }),
      ),
    ],
    [],
    /Got NOT_LEADER_OR_FOLLOWER for Produce\./,
  ],
  'a producer that went silent': [[app(1, write(0)), until(70)], ['silent'], /Sent nothing to the captured brokers in the last 70 s/],
  'a producer that went silent at the only broker': [
    [app(1, brokers(0, 1), write(0)), until(70)],
    ['silent'],
    /Sent nothing in the last 70 s of the capture/,
  ],
  'a producer that followed a leader change': [
    [app(1, produce(0, { 'orders-0': { records: [batch(1)], errorCode: errorCodeOf('NOT_LEADER_OR_FOLLOWER') } }), write(1))],
    [],
    /Got NOT_LEADER_OR_FOLLOWER for Produce\./,
  ],
};
for (const [name, [connections, unusual, expected, never = /^$/]] of Object.entries(stories)) {
  test(`a profile describes ${name}`, async (t) => {
    const profile = await profileOf(...connections);
    t.regex(profile.text, expected);
    t.notRegex(profile.text, never);
    t.deepEqual(profile.unusual, unusual);
  });
}

test('a profile says that records usually wait for fetch.min.bytes, unless all do', async (t) => {
  const textOf = async (lastTakes: number) =>
    (
      await profileOf(
        app(
          1,
          every(0.6, (at, n) => read(at, 10 * n, { takes: n === 5 ? lastTakes : 0.502, fields: { minBytes: 1e6 } })),
        ),
      )
    ).text;
  t.regex(await textOf(0.502), /records come only when/);
  t.regex(await textOf(0.1), /records usually come only when/);
});

test('a profile has the aborted records that a consumer got with read_uncommitted', async (t) => {
  const readAfter = (end: ScriptedExchange) => profileOf(transaction.job(transaction.write(0, { baseOffset: 0 }), end), app(1, read(5, 0)));
  const [aborted, committed] = [await readAfter(transaction.abort(1)), await readAfter(transaction.commit(1))];
  t.regex(aborted.text, /10 records .*, at least 3 of them aborted\./);
  t.deepEqual([aborted.unusual, committed.unusual], [['aborts'], []]);
  t.regex(profileTitle(aborted), /: read aborted records$/);
});

test('a profile claims no missing commit where packets of the coordinator are missing', async (t) => {
  const capture = captureOf(closed(app(1, joined(0), read(1, 0), committed(2), heartbeat(3), leave(4))));
  const packets = packetsOfPcap(capture);
  // Three of the handshake, and four exchanges.
  const lossy = pcapFile(packets.toSpliced(3 + 8, 2));
  const [profile] = (await summary(lossy)).filter((row) => row.type === 'profile');
  t.like(profile?.reads[0], { records: 10, commits: null });
  t.notRegex(profile?.text ?? '', /commit/);
});

test("a profile doesn't blame the broker for a firewall's reset", async (t) => {
  const packets = packetsOfPcap(gunzipSync(readFileSync('test/data/network/idle-reset-at-client.pcap.gz')));
  // Packet 202 begins the client's next connection.
  const [profile] = (await summary(pcapFile(packets.slice(0, 201)))).filter((row) => row.type === 'profile');
  t.regex(profile?.text ?? '', /A firewall or proxy reset its last connection/);
});

function packetsOfPcap(file: Uint8Array) {
  const bytes = Buffer.from(file);
  const packets = [];
  for (let at = 24; at < bytes.length; at += 16 + bytes.readUInt32LE(at + 8)) {
    const [seconds, nanos] = [bytes.readUInt32LE(at), bytes.readUInt32LE(at + 4) * 1000];
    packets.push({ seconds, nanos, bytes: bytes.subarray(at + 16, at + 16 + bytes.readUInt32LE(at + 8)) });
  }
  return packets;
}

test('a profile lists the 1,000 largest topics, and sums all', async (t) => {
  const places = Object.fromEntries(range(1001).map((n) => [`topic${n}-0`, { records: [batch(n === 500 ? 1 : 2)] }]));
  const { writes, text } = await profileOf(
    app(1, ...range(11).map((n) => produce(n, Object.fromEntries(Object.entries(places).slice(100 * n, 100 * n + 100))))),
  );
  t.deepEqual([writes.length, writes.some(({ topic }) => topic === 'topic500')], [1000, false]);
  t.regex(text, /^Wrote 1,001 topics: 2,001 records/);
});

const neverCommits = closed(app(1, joined(0), read(1, 0), leave(2)));

test('a filter chooses profiles, and changes none of their facts', async (t) => {
  const connections = [neverCommits, until(3)];
  const whole = await profileOf(...connections);
  t.deepEqual(await profilesOf(connections, { filter: { clientId: 'app', since: '+1.5s' } }), [whole]);
});

test('--redact hides the names in a profile, and keeps its settings', async (t) => {
  const member = changed(join(0, 1), { groupInstanceId: 'pod-0' });
  const path = scratchFile(
    t,
    'a.pcap',
    captureOf(closed(connectionOnPort('mailer', 1, member, initProducerId(0.5, 'all'), read(1, 0), leave(2)))),
  );
  for (const args of [['summary'], ['summary', '-f', 'table', '--rows', 'profile'], ['trace', '-f', 'table'], ['report', '-o', '-']]) {
    const { stdout } = await runCli([...args, '--redact', path]);
    const text = args[0] === 'report' ? unpackPage(stdout).everything : stdout;
    t.notRegex(text, /mailer|billing|orders|pod-0|10\.0\.0\.9|transactional\.id\W+all/, args.join(' '));
    t.regex(text, /session\.timeout\.ms\W+45000/, args.join(' '));
  }
});

test('without a problem, summary names the one client of 5,000 that is unlike the others', async (t) => {
  const steady = range(4000).map((n) => connectionOnPort(`steady-${n}`, 2000 + n, write(n / 4000), write(2)));
  const brief = range(999).map((n) =>
    closed(connectionOnPort(`job-${n}`, 1, write(n / 1000)), { closedBy: 'server', client: `10.1.${n >> 8}.${n & 255}:${30_000 + n}` }),
  );
  const path = scratchFile(t, 'a.pcap', captureOf(neverCommits, ...steady, ...brief));
  const { stdout } = await runInProcess(['summary', '--no-color', path], { columns: 80, rows: 24 });
  const [screen = ''] = String(stdout).split(/\n\nTopics/);
  t.regex(screen, /The checks found no known problem.*\n\nBusiest clients {2}5,000 clients seen/s);
  t.regex(screen, /\n\nUnusual clients\n {2}• {2}app on 10.0.0.9: did not commit\n[^•]*$/);
});

test('without a problem, summary shows the unusual clients of 24 on one screen', async (t) => {
  const steady = range(8).map((n) => connectionOnPort(`steady-${n}`, 2000 + n, write(n / 8), write(2)));
  const brief = range(15).map((n) =>
    closed(connectionOnPort(`job-${n}`, 1, write(n / 15)), { closedBy: 'server', client: `10.1.0.${n}:${30_000 + n}` }),
  );
  const path = scratchFile(t, 'a.pcap', captureOf(neverCommits, ...steady, ...brief));
  const { stdout } = await runInProcess(['summary', '--no-color', path], { columns: 80, rows: 24 });
  const [screen = ''] = String(stdout).split(/\n\nTopics/);
  t.regex(
    screen,
    /The checks found no known problem.*\n\nUnusual clients\n {2}• {2}app on 10.0.0.9: did not commit\n.*never\s+committed.*• {2}job-/s,
  );
  t.regex(screen, /and 14 more with --rows profile$/);
  t.regex(String(stdout), /\nNext steps\n.*trace\s[\s\\]*--client-id app\s/s);
  t.notRegex(screen, /steady-/);
  t.true(screen.split('\n').length <= 24, screen);
});

test('summary leaves an ordinary client to its page and its profile row', async (t) => {
  const path = scratchFile(t, 'a.pcap', captureOf(connectionOnPort('steady', 1, write(0), write(1))));
  const screenOf = async (...args: string[]) => (await runCli([...args, '-f', 'table', path])).stdout;
  const timing = /One Produce every 1.0 s \(mean\): 1.0+ ms at the broker, 999 ms until the next one/;
  t.notRegex(await screenOf('summary'), /Unusual clients|One Produce every/);
  t.regex(await screenOf('summary', '--rows', 'profile'), timing);
  t.regex(await screenOf('describe', 'client', 'steady'), /acks +all/);
});

test('the verdict does not take the largest topics and groups for all of them', async (t) => {
  const verdictOf = async (count: number) => {
    const script = range(count).flatMap((n) => [
      produce(n, { [`topic${n}-0`]: { records: [batch(1)] } }),
      commit(n + 0.5, `group${n}`, { [`topic${n}-0`]: { committedOffset: 1 } }),
    ]);
    const { stdout } = await runCli(['summary', '-f', 'table', scratchFile(t, `${count}.pcap`, captureOf(app(1, script)))]);
    return /Checked for known faults: \d+ requests, (.* groups)/.exec(stdout)?.[1];
  };
  t.deepEqual([await verdictOf(9), await verdictOf(25)], ['9 topics, 9 groups', '25 topics, 25 groups']);
});

for (const type of ['topic', 'group']) {
  test(`summary --rows ${type} prints all rows, as traffic does`, async (t) => {
    const rowsOf = async (command: string) => (await runCli([command, '--rows', type, 'test/data/progress/six-states.pcap.zst'])).stdout;
    const rowCount = (ndjson: string) => ndjson.trimEnd().split('\n').length;

    const expectedCount = rowCount(await rowsOf('traffic'));
    t.true(expectedCount > 30);
    t.is(rowCount(await rowsOf('summary')), expectedCount);
  });
}

test('max.partition.fetch.bytes comes from the first Fetch that names a partition', async (t) => {
  const unchanged = fetchExchange(0, {}, {}, { fields: { sessionId: 7, sessionEpoch: 3 } });
  const { configs } = await profileOf({ ...app(1, unchanged, read(1, 0)), handshake: false });
  t.is(configs['max.partition.fetch.bytes'], '1048576');
});

// biome-ignore format: a table
for (const [name, version, expected] of [
  ['apache-kafka-java', '4.1.0', /fetch\.max\.wait\.ms=321[^(]*$/],
  ['librdkafka', '2.3.0', /fetch\.wait\.max\.ms=321[^(]*$/],
  ['confluent-kafka-python', '2.16.2-rdkafka-2.16.0', /fetch\.wait\.max\.ms=321[^(]*$/],
  ['sarama', 'v1.45.0', /fetch\.max\.wait\.ms=321.* \(Java client keys\)$/],
] as const) {
  test(`the settings of ${name} have keys that it accepts, or say whose keys they are`, async (t) => {
    const connection = app(1, apiVersions(0, name, version), read(1, 0, { fields: { maxWaitMs: 321 } }));
    const path = scratchFile(t, 'a.pcap', captureOf(connection));
    for (const command of [['trace'], ['summary', '--rows', 'profile']])
      t.regex(/Settings.*/.exec((await runCli([...command, '-f', 'table', path])).stdout)?.[0] ?? '', expected);
    t.is((await profileOf(connection)).configs['fetch.max.wait.ms'], '321');
  });
}

test('trace begins with the profile of a single client', async (t) => {
  const alone = scratchFile(t, 'alone.pcap', captureOf(neverCommits));
  const both = scratchFile(t, 'both.pcap', captureOf(neverCommits, { ...until(3), client: '10.0.0.8:40000' }));
  const hasProfile = async (...args: string[]) => /never committed.*Settings: /.test((await runCli(['trace', ...args])).stdout);
  t.true(await hasProfile('-f', 'table', alone));
  t.true(await hasProfile('-f', 'table', '--client-id', 'app', both));
  t.true(await hasProfile('-f', 'table', '--client', '10.0.0.9', both));
  t.false(await hasProfile('-f', 'table', both));
  t.false(await hasProfile('-f', 'ndjson', alone));
});
