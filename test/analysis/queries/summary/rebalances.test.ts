import test from 'ava';
import { Model } from '../../../../src/analysis/model/model.ts';
import { summary } from '../../../../src/index.ts';
import { MAX_STORE_TEXT } from '../../../../src/limits.ts';
import { Pseudonyms } from '../../../../src/redact/pseudonyms.ts';
import { redactRow } from '../../../../src/redact/redact-record.ts';
import { Server } from '../../../../src/request/server.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import {
  changed,
  connectionOnPort,
  epoch,
  heartbeat,
  join,
  joinByPattern,
  leaders,
  leave,
  ofMember,
  range,
  streamsEpoch,
} from '../../../helpers/group-lab.ts';
import { captureOf, type ScriptedConnection, type ScriptedExchange, timeAt } from '../../../helpers/lab.ts';
import { idOf } from '../../../helpers/traffic-lab.ts';
import { asStatic, rejoin, synced } from '../../rebalance-lab.ts';
import { findingsIn } from '../../rules/scene.ts';

async function rebalancesIn(connections: readonly ScriptedConnection[], settings: Parameters<typeof summary>[1] = {}) {
  return (await summary(captureOf(...connections), settings)).filter((row) => row.type === 'rebalance');
}

const TOPICS = { a: 'orders', b: 'orders', unseen: 'audit' };
const classic = [
  connectionOnPort(
    'first',
    0,
    { ...rejoin(2, 'a', TOPICS), takes: 3 },
    synced(6, 'a', { a: ['orders', 0], b: ['orders', 1, 2], unseen: ['audit', 0] }),
  ),
  connectionOnPort(
    'second',
    1,
    heartbeat(3, 'b', errorCodeOf('REBALANCE_IN_PROGRESS')),
    { ...rejoin(4.9, 'b', TOPICS), takes: 0.2 },
    heartbeat(20, 'b'),
  ),
  connectionOnPort('third', 2, heartbeat(0, 'c'), leave(1, 'c', 'closing')),
];

test('a classic rebalance has every member, also those that only the leader names', async (t) => {
  const rows = await rebalancesIn(classic);
  t.is(rows.length, 1);
  t.like(rows[0], { group: 'billing', generation: 2, protocol: 'classic', assignor: 'range', durationMs: 4001, hasAllMembers: true });
  t.like(rows[0]?.members, [
    { clientId: 'first', isLeader: true, topics: ['orders'], assignors: ['range', 'sticky'], waitedFor: false, synced: true },
    { clientId: 'second', outcome: 'rejoined', assignment: [{ topic: 'orders', partitions: [1, 2] }], waitedFor: true, synced: false },
    { memberId: 'unseen', clientId: null, topics: ['audit'], assignment: [{ topic: 'audit', partitions: [0] }], synced: null },
    { clientId: 'third', outcome: 'left', statedReason: 'closing', waitedFor: false },
  ]);
});

test('KIP-848: an epoch keeps the subscription, and has the partitions that come later', async (t) => {
  const rows = await rebalancesIn([
    connectionOnPort(
      'worker',
      0,
      epoch(0, { from: 0, to: 1, partitions: [] }),
      epoch(5, { from: 1, to: 1, partitions: [0] }),
      epoch(9, { from: 1, to: 2 }),
      leaders(10, [1]),
    ),
  ]);
  const member = { topics: ['orders'], assignment: [{ topic: 'orders', partitions: [0] }], synced: null };
  t.like(rows, [
    { generation: 1, protocol: 'heartbeat', hasAllMembers: false, members: [{ ...member, outcome: 'joined' }] },
    { generation: 2, members: [{ ...member, outcome: 'rejoined' }] },
  ]);
});

test('KIP-848: a subscription by pattern is not one to nothing', async (t) => {
  const connection = connectionOnPort(
    'worker',
    0,
    joinByPattern(0, { to: 1, pattern: 'order.+', partitions: [] }),
    epoch(1, { from: 1, to: 2, partitions: [0] }),
  );
  const member = { topics: null, topicCount: null, topicPattern: 'order.+' };
  const rows = await rebalancesIn([connection]);
  t.like(rows, [{ members: [member] }, { members: [member] }]);
  t.notRegex(JSON.stringify(rows.map((row) => redactRow(row, new Pseudonyms('key')))), /order/);
});

test('KIP-848: a new subscription holds in the next epoch, even if a revocation comes first', async (t) => {
  const resubscribes = changed(epoch(1, { from: 1, to: 1, partitions: [] }), { subscribedTopicNames: ['audit'] });
  const rows = await rebalancesIn([
    connectionOnPort('worker', 0, epoch(0, { from: 0, to: 1, partitions: [0] }), resubscribes, epoch(2, { from: 1, to: 2 })),
  ]);
  t.like(rows, [{ members: [{ topics: ['orders'] }] }, { members: [{ topics: ['audit'] }] }]);
});

for (const [when, at] of [
  ['before', 2],
  ['after', 4],
] as const) {
  test(`a classic member of a consumer group shares the epoch of the others, if it joins ${when} they reach it`, async (t) => {
    const rows = await rebalancesIn([
      connectionOnPort('new', 0, epoch(0, { from: 0, to: 1, partitions: [0] }), epoch(3, { from: 1, to: 2 })),
      connectionOnPort('old', 1, changed(join(at, 2, 'b'), {}, { leader: '' }), leave(5, 'b')),
      connectionOnPort('later', 2, ofMember('c', epoch(6, { from: 0, to: 3 }))),
    ]);
    t.like(rows, [{ generation: 1 }, { generation: 2, protocol: 'heartbeat', assignor: null }, { generation: 3 }]);
    const outcomes = rows.map(({ members }) => members.map(({ clientId, outcome }) => `${clientId} ${outcome}`).sort());
    t.deepEqual(outcomes, [['new joined'], ['new rejoined', 'old joined'], ['later joined', 'old left']]);
  });
}

test('the tasks of a Streams group are partitions of its source topics, and a member that died is absent', async (t) => {
  const rows = await rebalancesIn([
    connectionOnPort(
      'stays',
      0,
      streamsEpoch(0, 'a', { from: 0, to: 1, tasks: [0] }),
      streamsEpoch(50, 'a', { from: 1, to: 2, tasks: [0, 1] }),
    ),
    connectionOnPort('dies', 1, streamsEpoch(0, 'b', { from: 0, to: 1, tasks: [1] })),
  ]);
  t.like(rows[1]?.members, [
    { clientId: 'stays', outcome: 'rejoined', topics: ['orders'], assignment: [{ topic: 'orders', partitions: [0, 1] }] },
    { clientId: 'dies', outcome: 'absent' },
  ]);
});

test('the assignment of a Streams member is unknown without the topology', async (t) => {
  const rows = await rebalancesIn([connectionOnPort('app', 0, streamsEpoch(0, 'a', { from: 1, to: 2, tasks: [0] }))]);
  t.like(rows, [{ members: [{ topics: null, assignment: null }] }]);
});

test('the tasks of a Streams member are listed as at most 10,000 partitions', async (t) => {
  const lengthOf = async (count: number) => {
    const [row] = await rebalancesIn([connectionOnPort('app', 0, streamsEpoch(0, 'a', { from: 0, to: 1, tasks: range(count) }))]);
    return row?.members[0]?.assignment?.[0]?.partitions.length;
  };
  t.deepEqual([await lengthOf(10_000), await lengthOf(10_001)], [10_000, undefined]);
});

test('a missing source topic is the cause of Metadata errors, and the internal topics that wait for it are not reported', async (t) => {
  const topics = ['counts', 'orders'].map((name) => ({
    errorCode: 3,
    name,
    topicId: idOf(name),
    isInternal: false,
    partitions: [],
    topicAuthorizedOperations: 0,
  }));
  const asks = range(10).map((n) => changed(leaders(1 + n, [1]), {}, { topics }));
  const titlesWith = async (...heartbeats: ScriptedExchange[]) => {
    const findings = await findingsIn([connectionOnPort('app', 0, heartbeats), connectionOnPort('app', 1, asks)]);
    return findings.map(({ title }) => title);
  };
  t.deepEqual(
    await titlesWith(streamsEpoch(0, 'a', { from: 0, to: 1, tasks: [], status: 1 }), streamsEpoch(10, 'a', { from: 1, to: 1, status: 1 })),
    [
      'Streams group "billing" got no tasks because a source topic is missing',
      'Metadata for topic "orders" failed with UNKNOWN_TOPIC_OR_PARTITION',
    ],
  );
  t.regex((await titlesWith(heartbeat(0))).join(), /"counts"/);
});

test('the members of a share group have subscriptions and assignments', async (t) => {
  const rows = await rebalancesIn([
    connectionOnPort('worker', 0, { ...epoch(0, { from: 0, to: 1, partitions: [0] }), api: 76, version: 1 }, leaders(1, [1])),
  ]);
  t.like(rows, [{ members: [{ outcome: 'joined', topics: ['orders'], assignment: [{ topic: 'orders', partitions: [0] }] }] }]);
});

test('a group whose generations start over has two rebalances with the same generation', async (t) => {
  t.is((await rebalancesIn([connectionOnPort('ci', 0, join(0, 1, 'a'), leave(1, 'a'), join(600, 1, 'b'))])).length, 2);
});

test('generations stay in order when the earlier JoinGroup is handled later', async (t) => {
  const rows = await rebalancesIn([
    connectionOnPort('slow', 0, { ...join(1, 2, 'b'), takes: 0.5 }),
    connectionOnPort('quick', 1, join(1.1, 1, 'a')),
  ]);
  t.like(rows, [{ generation: 1 }, { generation: 2 }]);
});

test('under a filter, the trace suggested for a wrong assignment begins before the subscriptions', async (t) => {
  const connection = connectionOnPort(
    'first',
    0,
    leaders(0, [1]),
    { ...rejoin(2, 'a', TOPICS), takes: 3 },
    synced(6, 'a', { a: ['audit', 0] }),
    heartbeat(20, 'a'),
  );
  const finding = (await summary(captureOf(connection), { filter: { group: 'billing' } }))
    .filter((row) => row.type === 'finding')
    .find(({ code }) => code === 'assignment-mismatch');
  const since = finding?.see[finding.see.indexOf('--since') + 1];
  t.true(Date.parse(`${finding?.firstTime?.slice(0, 11)}${since}Z`) <= Date.parse(finding?.firstTime ?? ''));
});

test('a filter selects or drops a rebalance as a whole', async (t) => {
  const all = await rebalancesIn(classic);
  for (const filter of [{ clientId: 'second' }, { group: 'billing' }, { topic: 'audit' }])
    t.deepEqual(await rebalancesIn(classic, { filter }), all);
  for (const filter of [{ clientId: 'other' }, { group: 'other' }, { since: '+10s' }])
    t.deepEqual(await rebalancesIn(classic, { filter }), []);
});

test('--redact leaves no name in a rebalance row', async (t) => {
  const redacted = (await rebalancesIn(classic)).map((row) => redactRow(row, new Pseudonyms('key')));
  t.notRegex(JSON.stringify(redacted), /billing|orders|audit|second|unseen|closing|10\.0\.0\.9/);
  t.like(redacted, [{ protocol: 'classic', generation: 2 }]);
});

test('a shared subscription counts once towards MAX_STORE_TEXT, and beyond it the oldest members are dropped', (t) => {
  const { groups, clients, limits } = new Model();
  const at = { capture: 0, number: 1, seconds: 1, nanos: 0, fine: false };
  const request = {
    client: clients.ensure('worker', ''),
    endpoint: '',
    principal: null,
    server: new Server(''),
    apiKey: 11,
    sentAt: at,
    answeredAt: at,
    responseState: 'answered' as const,
  };
  const subscribe = (id: string, letter: string) =>
    groups.participants.record(request, 'billing', 1, id, { topics: [letter.repeat(MAX_STORE_TEXT / 2)] });
  for (const id of ['a', 'b', 'c']) subscribe(id, 'x');
  t.is(limits.dropped.size, 0);
  subscribe('d', 'y');
  t.is(limits.dropped.get('members in rebalances'), 1);
});

test('the trace suggested for a finding about a group begins at its cause', async (t) => {
  const sinceOf = async (code: string, ...connections: ScriptedConnection[]) => {
    const { see = [] } =
      (await findingsIn([connectionOnPort('early', 9, leaders(0, [1])), ...connections])).find((row) => row.code === code) ?? {};
    return Date.parse(`${timeAt(0).slice(0, 11)}${see[see.indexOf('--since') + 1]}Z`) - Date.parse(timeAt(0));
  };
  const gone = await sinceOf(
    'rebalance-slow',
    connectionOnPort('old', 0, heartbeat(2, 'a')),
    connectionOnPort('new', 1, { ...join(9, 2, 'b'), takes: 20 }),
  );
  t.true(gone > 1000 && gone <= 2000);
  // The rival joins on one connection, and sends heartbeats on another.
  const rival = [connectionOnPort('b', 1, asStatic(join(2, 1, 'b'), 'pod')), connectionOnPort('b', 2, asStatic(heartbeat(5, 'b'), 'pod'))];
  const fenced = await sinceOf(
    'clients-fenced',
    ...rival,
    connectionOnPort('a', 0, asStatic(heartbeat(6, 'a', errorCodeOf('FENCED_INSTANCE_ID')), 'pod')),
  );
  t.true(fenced > 1000 && fenced <= 2000);
});

test('a member that gets the previous epoch joins in the rebalance that brings its assignment', async (t) => {
  const rows = (await summary('test/data/findings/members-join-within-a-second.pcap.gz')).filter((row) => row.type === 'rebalance');
  t.deepEqual(
    rows.map(({ generation, members }) => [generation, ...members.map(({ clientId, outcome }) => `${clientId} ${outcome}`)]),
    [
      [2, 'search-1 joined'],
      [4, 'search-3 joined', 'search-2 joined', 'search-1 rejoined'],
    ],
  );
});
