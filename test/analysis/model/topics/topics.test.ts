import test from 'ava';
import { summary } from '../../../../src/index.ts';
import type { EncodableStruct } from '../../../../src/protocol/encode/encode.ts';
import { connectionFrom, exchange, ordersMetadata } from '../../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { captureOf, describeConfigs, metadata, type ScriptedConnection, type ScriptedExchange } from '../../../helpers/lab.ts';
import { batch, fetchExchange, idOf, produce } from '../../../helpers/traffic-lab.ts';
import { findingsIn } from '../../rules/scene.ts';

const texts = async (...connections: ScriptedConnection[]) => (await findingsIn(connections)).map(({ text }) => text);
const topicRows = async (...connections: ScriptedConnection[]) =>
  (await summary(captureOf(...connections))).filter((row) => row.type === 'topic');
const write = (at: number, place = 'orders-0', records = batch(1)) => produce(at, { [place]: { records: [records] } });

/** The same Metadata with other members in its topic and its response. */
function changed(scripted: ScriptedExchange, topic: EncodableStruct, response: EncodableStruct | null = null): ScriptedExchange {
  const topics = ((scripted.response?.['topics'] ?? []) as EncodableStruct[]).map((each) => ({ ...each, ...topic }));
  return { ...scripted, response: { ...scripted.response, ...response, topics } };
}

test('two clusters keep their topics of one name apart, also for one client and by host names', async (t) => {
  const state = { leaderId: 11, leaderEpoch: 3, isrNodes: [11], replicaNodes: [11] };
  const west = changed(ordersMetadata(5, state), { topicId: idOf('copy') }, metadata(0, [[11, 'west', 9092]], 'cluster-b').response);
  const connections = [
    connectionFrom('mirror', [ordersMetadata(0), write(1), write(7), ordersMetadata(9)]),
    connectionFrom('mirror', [west, write(6)], { server: '10.0.1.1:9092' }),
  ];
  t.notRegex((await texts(...connections)).join(), /leader|ISR/);
  t.like(await topicRows(...connections), [
    { topic: 'orders', topicId: idOf('orders'), clusterId: 'cluster-a', records: 2 },
    { topic: 'orders', topicId: idOf('copy'), clusterId: 'cluster-b', records: 1 },
  ]);
});

test('the leader epochs of a topic that was created again start over', async (t) => {
  const again = (at: number, leaderId: number, leaderEpoch: number) =>
    changed(ordersMetadata(at, { leaderId, leaderEpoch }), { topicId: idOf('new') });
  const found = await texts(connectionFrom('ui', [ordersMetadata(0, { leaderEpoch: 7 }), again(5, 2, 0), again(9, 3, 1)]));
  t.is(found.length, 2);
  t.regex(found[0] ?? '', /^(?!.*broker 1).*partition 0 of topic "orders" moved from broker 2 to broker 3/);
  t.regex(found[1] ?? '', /id of topic "orders" changed/);
});

test('a topic with another id behind a load balancer for two clusters was not created again', async (t) => {
  const codes = (await findingsIn('test/data/findings/load-balancer-for-two-clusters.pcap.gz')).map(({ code }) => code);
  t.deepEqual(codes, ['address-shared']);
});

test('behind a load balancer for two clusters, the topic of each keeps its own id', async (t) => {
  const rows = await summary('test/data/findings/load-balancer-for-two-clusters.pcap.gz');
  t.deepEqual(
    rows.flatMap((row) => (row.type === 'topic' ? [[row.clusterId, row.topicId]] : [])),
    [
      ['cHJvZHVjdGlvbi1zaG9wMQ', 'Ef7zOre6S_uacZeMEOIv3A'],
      ['c3RhZ2luZy1zaG9wLTAwMQ', 'e7OIisyUTiCc7gg0svzvFQ'],
    ],
  );
});

test('another leader in the same epoch is no move', async (t) => {
  t.deepEqual(await texts(connectionFrom('a', [ordersMetadata(0)]), connectionFrom('b', [ordersMetadata(5, { leaderId: 2 })])), []);
});

function decision(api: string, version: number, leader: number, errorCode = 0): ScriptedConnection {
  const epochs = { controllerEpoch: 1, leaderEpoch: 1, partitionEpoch: 1, zkVersion: 1, brokerEpoch: 1 };
  const lists = { isr: [2, 3], replicas: [1, 2, 3], offlineReplicas: [], addingReplicas: [], removingReplicas: [] };
  const partitionStates = [{ topicName: 'orders', partitionIndex: 0, leader, isNew: false, ...epochs, ...lists }];
  const states = {
    ungroupedPartitionStates: partitionStates,
    topicStates: [{ topicName: 'orders', topicId: idOf('orders'), partitionStates }],
  };
  const liveBrokers = [{ id: 1, rack: null, endpoints: [{ host: '10.0.0.1', port: 9091, listener: 'INTERNAL', securityProtocol: 0 }] }];
  const request = { controllerId: 2, type: 0, liveLeaders: [], liveBrokers, ...epochs, ...states };
  return connectionFrom('2', [exchange(5, api, version, request, { errorCode, partitionErrors: [], topics: [] })]);
}

// biome-ignore format: a table
for (const [api, version] of [['LeaderAndIsr', 1], ['LeaderAndIsr', 5], ['UpdateMetadata', 4], ['UpdateMetadata', 7]] as const) {
  test(`${api} ${version} moves a leader, unless the controller is stale or the topic is being deleted`, async (t) => {
    const before = connectionFrom('ui', [ordersMetadata(0)]);
    t.regex((await texts(before, decision(api, version, 2))).join(), /Broker 1 had left the ISR.*moved from broker 1 to broker 2/);
    for (const ignored of [decision(api, version, 2, errorCodeOf('STALE_CONTROLLER_EPOCH')), decision(api, version, -2)])
      t.notRegex((await texts(before, ignored)).join(), /ISR|leader/);
  });
}

const INTERNAL = '10.0.0.1:9091';
const listener = { brokerId: 1, name: 'INTERNAL', host: '10.0.0.1', port: 9091, rack: null, securityProtocol: 0 };
const described = { clusterId: 'cluster-a', controllerId: 1, brokers: [listener], clusterAuthorizedOperations: 0 };
const registration = { brokerId: 1, clusterId: 'cluster-a', incarnationId: idOf('1'), listeners: [listener], features: [], rack: null };
const onOneHost = (leaderId: number) =>
  changed(
    ordersMetadata(0, { leaderId }),
    {},
    metadata(
      0,
      [1, 2].map((id) => [id, '10.0.0.1', 9100 + id]),
    ).response,
  );
const ledBy2 = changed(onOneHost(2), { name: 'other', topicId: idOf('other') });

// biome-ignore format: a table
const listeners: readonly (readonly [about: string, connection: ScriptedConnection, isBroker: boolean])[] = [
  ['DescribeCluster', connectionFrom('a', [exchange(0, 'DescribeCluster', 0, { includeClusterAuthorizedOperations: false }, described)]), true],
  ['UpdateMetadata', decision('UpdateMetadata', 7, 2), true],
  ['BrokerRegistration', connectionFrom('1', [exchange(0, 'BrokerRegistration', 0, registration, { brokerEpoch: 1 })]), true],
  ["a Produce to the node's partition", connectionFrom('a', [onOneHost(1), write(1)], { server: INTERNAL }), true],
  ['Produce to the partitions of two nodes', connectionFrom('a', [onOneHost(1), ledBy2, write(1), write(2, 'other-0')], { server: INTERNAL }), false],
  ["a Produce on the host of only that node", connectionFrom('a', [write(0), ordersMetadata(1)], { server: INTERNAL }), true],
  ['its host alone', connectionFrom('a', [ordersMetadata(0)]), false],
];

for (const [about, connection, isBroker] of listeners) {
  test(`a listener is ${isBroker ? '' : 'not '}identified by ${about}`, async (t) => {
    const frozen = ['a', 'b'].map((id) =>
      connectionFrom(id, [describeConfigs(20, 'topic:orders', [], { takes: 9 })], { server: INTERNAL }),
    );
    t.regex((await texts(connection, ...frozen))[0] ?? '', isBroker ? /Broker 1 \(10.0.0.1:9091\)/ : /Broker 10.0.0.1:9091/);
  });
}

function withChecksum(checksum: number, offset = 0): Buffer {
  const bytes = batch(1, { offset });
  bytes.writeInt32BE(checksum, 17);
  return bytes;
}

const written = (at: number, topic = 'orders') => connectionFrom('shop', [write(at, `${topic}-0`, withChecksum(77))]);
const fetched = (records: Buffer) =>
  connectionFrom('reader', [fetchExchange(2, {}, { 'orders-0': { records: [records] } }, { version: 13 })]);

const batches: readonly (readonly [about: string, connections: readonly ScriptedConnection[], isNamed: boolean])[] = [
  ['that was produced by name', [written(1), fetched(withChecksum(77))], true],
  ['that is fetched before the Produce response', [written(2.1), fetched(withChecksum(77))], true],
  ['with another checksum', [written(1), fetched(withChecksum(78))], false],
  ['at another offset', [written(1), fetched(withChecksum(77, 5))], false],
  ['on another host', [{ ...written(1), server: '10.0.1.1:9092' }, fetched(withChecksum(77))], false],
  ['that was produced to two topics', [written(1, 'audit'), fetched(withChecksum(77)), written(3)], false],
];

for (const [about, connections, isNamed] of batches) {
  test(`a batch ${about} ${isNamed ? 'names' : 'does not name'} the id that it is fetched by`, async (t) => {
    const consumed = (await topicRows(...connections)).find(({ bytesConsumed }) => bytesConsumed !== null);
    t.like(consumed, { topic: isNamed ? 'orders' : idOf('orders'), topicId: idOf('orders') });
  });
}
