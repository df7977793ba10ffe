import test, { type ExecutionContext } from 'ava';
import type { EncodableStruct } from '../../../../src/protocol/encode/encode.ts';
import { commits, consumerConnection, everySecond, outOfRange, reads, writes } from '../../../helpers/consumer-lab.ts';
import {
  changed,
  connectionOnPort,
  embedded,
  heartbeat,
  int32,
  join,
  leaders,
  leave,
  offsetFetch,
  ofMember,
  sync,
  topicList,
} from '../../../helpers/group-lab.ts';
import { apiVersions, captureOf, type ScriptedConnection, type ScriptedExchange } from '../../../helpers/lab.ts';
import { runCli, runInProcess } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { fetchExchange, idOf } from '../../../helpers/traffic-lab.ts';
import { pageOf, tableOf, textOf } from './page.ts';

const BILLING = ['--group', 'billing'];
const ACTIVITY = 'Last requests of the members';

function page(t: ExecutionContext, words: readonly string[], ...connections: ScriptedConnection[]): Promise<string> {
  return pageOf(words, scratchFile(t, 'a.pcap', captureOf(...connections)), 200);
}

const exporter = (...script: ScriptedExchange[]) => connectionOnPort('exporter', 7, script);
const identity = { memberId: 'member-1', clientId: 'reader', clientHost: '/10.9.9.9', instanceId: null, rackId: null, memberEpoch: 1 };

function described(api: number, version: number, at: number, group: EncodableStruct): ScriptedExchange {
  const common = { errorCode: 0, errorMessage: null, groupId: 'billing', groupState: 'Stable', authorizedOperations: 0 };
  const groups = [{ ...common, groupEpoch: 1, assignmentEpoch: 1, assignorName: 'uniform', ...group }];
  const request = { groups: ['billing'], groupIds: ['billing'], includeAuthorizedOperations: false };
  return { api, version, at, request, response: { throttleTimeMs: 0, groups } };
}

/** DescribeGroups of a group whose only member has partition 0 of a topic. */
function classic(at: number, topic: string, groupState = 'Stable'): ScriptedExchange {
  const [memberMetadata = '', memberAssignment = ''] =
    groupState === 'Stable' ? [topicList(topic), topicList(topic) + int32(1) + int32(0)].map(embedded) : [];
  const members = [{ ...identity, groupInstanceId: null, memberMetadata, memberAssignment }];
  return described(15, 5, at, { groupState, protocolType: 'consumer', protocolData: 'range', members });
}

/** ConsumerGroupDescribe (69) or ShareGroupDescribe (77) of the same. */
function subscriber(api: 69 | 77, at: number, topicName: string, subscribedTopicRegex: string | null = null): ScriptedExchange {
  const assignment = { topicPartitions: [{ topicId: idOf(topicName), topicName, partitions: [0] }] };
  const member = { ...identity, subscribedTopicNames: [topicName], subscribedTopicRegex, assignment, targetAssignment: assignment };
  return described(api, api === 69 ? 0 : 1, at, { members: [member] });
}

function streams(at: number, topic: string): ScriptedExchange {
  const internal = { repartitionSinkTopics: [], stateChangelogTopics: [], repartitionSourceTopics: [] };
  const topology = { epoch: 0, subtopologies: [{ subtopologyId: '0', sourceTopics: [topic], ...internal }] };
  const assignment = { activeTasks: [{ subtopologyId: '0', partitions: [0] }], standbyTasks: [], warmupTasks: [] };
  const process = { topologyEpoch: 0, processId: 'p', userEndpoint: null, clientTags: [], taskOffsets: [], taskEndOffsets: [] };
  return described(89, 0, at, {
    topology,
    members: [{ ...identity, ...process, assignment, targetAssignment: assignment, isClassic: false }],
  });
}

const forms = {
  DescribeGroups: classic(1, 'orders'),
  ConsumerGroupDescribe: subscriber(69, 1, 'orders'),
  ShareGroupDescribe: subscriber(77, 1, 'orders'),
  StreamsGroupDescribe: streams(1, 'orders'),
};

for (const [api, exchange] of Object.entries(forms)) {
  test.serial(`the page of a group lists a member that only ${api} shows`, async (t) => {
    const shown = await page(t, BILLING, exporter(exchange));
    t.deepEqual(tableOf(shown, 'Members'), [{ client: 'reader', host: '10.9.9.9', 'subscribed to': 'orders', assigned: 'orders [0]' }]);
    t.true(textOf(shown, 'Members').includes(`from ${api} at`));
  });
}

test.serial('a member that joined before the capture has the assignment of the latest description', async (t) => {
  const connections = [consumerConnection(heartbeat(0.5)), exporter(classic(1, 'old'), classic(2, 'orders'), classic(3, 'orders'))];
  t.like(tableOf(await page(t, BILLING, ...connections), 'Members'), [{ client: 'reader', 'last assigned': 'orders [0]' }]);
  t.deepEqual(tableOf(await page(t, [...BILLING, '--until', '+1s'], ...connections), 'Members'), [
    { client: 'reader', 'at the end': 'member' },
  ]);
});

test.serial('--until leaves out a client that only later uses the id of a member', async (t) => {
  const later = connectionOnPort('later', 7, heartbeat(30));
  const file = scratchFile(t, 'a.pcap', captureOf(consumerConnection(join(0, 1), sync(0.1, 'member-1', [0]), heartbeat(1)), later));
  for (const words of [[], ['-f', 'table', ...BILLING]]) {
    t.regex((await runCli(['describe', ...words, file])).stdout, /later/);
    t.notRegex((await runCli(['describe', ...words, '--until', '+5s', file])).stdout, /"later"|^ +later /m);
  }
});

const listedToLeader = (topic: string) => {
  const metadata = embedded(topicList(topic));
  return changed(join(2, 1), { protocols: [{ name: 'range', metadata }] }, { members: [{ ...identity, groupInstanceId: null, metadata }] });
};

const subscriptions: Record<string, [script: ScriptedExchange[], isUnsubscribed: boolean]> = {
  'a description has another topic': [[classic(2, 'other')], true],
  'the JoinGroup response to the leader has another topic': [[listedToLeader('other')], true],
  'a description has that topic': [[classic(2, 'orders')], false],
  'the group is rebalancing': [[classic(2, 'other'), classic(3, 'other', 'PreparingRebalance')], false],
  'a member subscribes to a pattern': [[subscriber(69, 2, 'other', 'o.*')], false],
  'a member joined after the description': [[classic(2, 'other'), join(3, 2, 'member-2')], false],
  'the offset moved after the description': [[classic(2, 'other'), offsetFetch(3, 8)], false],
  'only a follower was seen to join': [[changed(listedToLeader('other'), {}, { leader: 'member-2', members: [] })], false],
};

for (const [title, [script, isUnsubscribed]] of Object.entries(subscriptions)) {
  test.serial(`a topic with lag is ${isUnsubscribed ? '' : 'not '}said to have no subscriber if ${title}`, async (t) => {
    const shown = await page(t, BILLING, exporter(writes(0, 10), offsetFetch(1, 5), ...script));
    t.is(/No member of group "billing" subscribes to topic "orders"/.test(shown), isUnsubscribed);
  });
}

test.serial('a partition is said to be assigned to nobody only if the capture shows all members', async (t) => {
  const follower = consumerConnection(leaders(0, [1, 1]), changed(join(1, 1), {}, { leader: 'member-2' }), sync(2, 'member-1', [0]));
  const owners = async (...others: ScriptedConnection[]) =>
    tableOf(await page(t, BILLING, follower, ...others), 'Offsets').map((row) => row['assigned to']);
  t.deepEqual(await owners(), ['nobody in the capture', 'reader']);
  t.deepEqual(await owners(exporter(classic(3, 'orders'))), ['nobody', 'reader']);
});

test.serial('each membership has its own last heartbeat, fetch and commit', async (t) => {
  const first = [heartbeat(1), reads(2, { offset: 0, count: 1, highWatermark: 1 }), commits(3, 1), heartbeat(33), leave(34)];
  const second = [join(35, 2, 'member-2'), sync(36, 'member-2', [0]), heartbeat(39, 'member-2')];
  const rows = tableOf(await page(t, BILLING, consumerConnection(first, second)), ACTIVITY);
  const [start = ''] = /\d\d:\d\d:\d\d/.exec(rows[0]?.['fetch'] ?? '') ?? [];
  const at = (second: number) => new Date(Date.parse(`1970-01-01T${start}Z`) + (second - 2) * 1000).toISOString().slice(11, 19);
  t.like(rows, [
    { heartbeat: at(33), commit: at(3), 'longest heartbeat gap': `32 s (${at(1)} to ${at(33)})` },
    { heartbeat: at(39), fetch: 'none seen', commit: 'none seen', 'longest heartbeat gap': '-' },
  ]);
});

test.serial('a member whose heartbeats go on for 15 s after its last Fetch is pointed out', async (t) => {
  const activity = async (at: number) =>
    textOf(
      await page(t, BILLING, consumerConnection(heartbeat(1), reads(2, { offset: 0, count: 1, highWatermark: 1 }), heartbeat(at))),
      ACTIVITY,
    );
  t.regex(await activity(18), /The heartbeats of client "reader" went on for 16 s after its last Fetch/);
  t.notRegex(await activity(16), /went on/);
});

test.serial('the wait for a rebalance is no silence between heartbeats', async (t) => {
  const script = [heartbeat(1), changed(join(2, 2), { memberId: 'member-1' }), sync(40, 'member-1', [0]), heartbeat(43)];
  t.deepEqual(Object.keys(tableOf(await page(t, BILLING, consumerConnection(script)), ACTIVITY)[0] ?? {}), [
    'client',
    'heartbeat',
    'fetch',
    'commit',
  ]);
});

test.serial('members with one client id on one host share their last Fetch, but not their commits', async (t) => {
  const other = connectionOnPort('reader', 1, heartbeat(1.5, 'member-2'), ofMember('member-2', heartbeat(5)));
  const rows = tableOf(
    await page(t, BILLING, consumerConnection(heartbeat(1), reads(2, { offset: 0, count: 1, highWatermark: 1 }), commits(3, 1)), other),
    ACTIVITY,
  );
  t.deepEqual(
    rows.map((row) => [row['fetch']?.startsWith('≤ '), row['commit'] === 'none seen']),
    [
      [true, false],
      [true, true],
    ],
  );
});

test.serial('the reads of a member that never commits count although they name their topic only by id', async (t) => {
  const shown = await page(
    t,
    BILLING,
    consumerConnection(join(1, 1), sync(2, 'member-1', [0]), { ...reads(3, { offset: 0, count: 7, highWatermark: 7 }), version: 13 }),
  );
  t.like(tableOf(shown, 'Reads'), [{ client: 'reader', topic: 'orders', records: '7' }]);
});

for (const [name, timeout] of [
  ['apache-kafka-java', 'poll interval'],
  ['kafkajs', 'rebalance timeout'],
] as const) {
  test.serial(`the rebalance timeout of ${name} is called its ${timeout}`, async (t) => {
    const hello = apiVersions(0, name, '1.0.0');
    t.true((await page(t, BILLING, consumerConnection(hello, join(1, 1)))).includes(`session timeout 45 s, ${timeout} 5 min`));
  });
}

test.serial('a poll timeout shows that the rebalance timeout of an unknown library is its poll interval', async (t) => {
  const leaving = (reason: string) => page(t, BILLING, consumerConnection(join(1, 1), leave(302, 'member-1', reason)));
  t.regex(await leaving('consumer poll timeout has expired.'), /session timeout 45 s, poll interval 5 min/);
  t.regex(await leaving('the consumer is being closed'), /session timeout 45 s, rebalance timeout 5 min/);
});

test.serial('a first Fetch below the first committed offset is shown only if it came after that commit', async (t) => {
  const offsets = async (...script: ScriptedExchange[]) =>
    tableOf(await page(t, BILLING, { ...consumerConnection(script), handshake: false }), 'Offsets');
  t.like(await offsets(heartbeat(0), reads(1, { offset: 12, count: 2, highWatermark: 14 }), commits(2, 14)), [
    { 'read from': 'start not seen' },
  ]);
  t.like(await offsets(heartbeat(0), commits(1, 14), reads(5, { offset: 12, count: 2, highWatermark: 14 })), [
    { 'read from': '12 (already reading)' },
  ]);
});

test.serial('auto.offset.reset is said not to apply only if the committed offset was in range', async (t) => {
  const offsets = async (...script: ScriptedExchange[]) =>
    textOf(await page(t, BILLING, consumerConnection(join(1, 1), offsetFetch(2, 5), script)), 'Offsets');
  t.regex(
    await offsets(reads(3, { offset: 5, count: 4, highWatermark: 9 })),
    /resumed from the committed offsets, so .* did not apply\.(?! These)/,
  );
  t.notRegex(await offsets(outOfRange(3, 5), reads(4, { offset: 20, count: 4, highWatermark: 24 })), /did not apply/);
});

const readsOnly = (clientId: string, partition: number) =>
  connectionOnPort(
    clientId,
    partition,
    everySecond(10, (n) => fetchExchange(n + 1, { [`orders-${partition}`]: {} }, { [`orders-${partition}`]: { highWatermark: 0 } })),
  );
const onOtherHost = { ...connectionOnPort('writer', 8, writes(1, 0)), client: '10.7.7.7:40000' };
const toOtherBroker = { ...connectionOnPort('broker-1', 6, leaders(1, [1, 2])), client: '10.0.0.1:40000', server: '10.0.0.2:9092' };
const fromReaderToOtherBroker = { ...connectionOnPort('first', 7, leaders(1, [1, 2])), server: '10.0.0.2:9092' };

const consumers: Record<string, [connections: ScriptedConnection[], isPartial: boolean]> = {
  'the same broker leads the other partition': [[exporter(leaders(0, [1, 1])), onOtherHost], true],
  "the capture is of the reader's host": [[exporter(leaders(0, [1, 2])), fromReaderToOtherBroker], true],
  "the capture may be of the reader's host or of one broker's": [[exporter(leaders(0, [1, 2]))], false],
  "the capture lacks the other partition's leader": [[exporter(leaders(0, [1, 2])), onOtherHost], false],
  "only this broker's own requests to the other leader are captured": [[exporter(leaders(0, [1, 2])), onOtherHost, toOtherBroker], false],
  'another reader takes the other partition': [[exporter(leaders(0, [1, 1])), readsOnly('second', 1)], false],
};

for (const [title, [connections, isPartial]] of Object.entries(consumers)) {
  test.serial(`a reader of one of two partitions is ${isPartial ? '' : 'not '}pointed out if ${title}`, async (t) => {
    const shown = textOf(await page(t, ['--topic', 'orders'], readsOnly('first', 0), ...connections), 'Readers');
    t.is(
      shown.includes('Client "first" on 10.0.0.9 fetches partition 0 of topic "orders", which has 2 partitions, but not partition 1.'),
      isPartial,
    );
  });
}

test.serial('the state Dead, which old versions of DescribeGroups give a live consumer group, does not replace its members', async (t) => {
  const dead = described(15, 5, 2, { groupState: 'Dead', protocolType: '', protocolData: '', members: [] });
  const shown = await page(t, BILLING, exporter(subscriber(69, 1, 'orders'), dead));
  t.like(tableOf(shown, 'Members'), [{ client: 'reader' }]);
  t.notRegex(shown, /Dead/);
});

test.serial('the IPv6 host of a described member is shortened like any other', async (t) => {
  const rest = { groupInstanceId: null, memberMetadata: '', memberAssignment: '' };
  const hosts = ['/2001:db8:0:0:0:0:0:18', 'pod/fe80:0:0:0:0:0:0:1%2'];
  const members = hosts.map((clientHost) => ({ ...identity, ...rest, memberId: clientHost, clientHost }));
  const shown = await page(t, BILLING, exporter(described(15, 5, 1, { protocolType: 'consumer', protocolData: '', members })));
  t.like(tableOf(shown, 'Members'), [{ host: '2001:db8::18' }, { host: 'fe80::1' }]);
});

test.serial('a redacted capture and a redacted page keep the state and the assignments of a described group', async (t) => {
  const original = scratchFile(t, 'a.pcap', captureOf(exporter(classic(1, 'orders'))));
  const { stdout } = await runInProcess(['--api=all', '--redact', '--write=-', original]);
  const shown = await pageOf(['--group', 'group-*', '--redact'], scratchFile(t, 'b.pcapng', stdout), 200);
  t.regex(textOf(shown, 'Members'), /state was Stable/);
  t.regex(shown, /topic-\w+ \[0\]/);
});
