import test, { type ExecutionContext } from 'ava';
import { summary } from '../../../src/index.ts';
import { connectionFrom, createTopic, deleteTopic, exchange, OK, ordersMetadata } from '../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { range } from '../../helpers/group-lab.ts';
import { captureOf, type ScriptedConnection, type ScriptedExchange } from '../../helpers/lab.ts';
import { recordBatch } from '../../helpers/record-batch.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { idOf, produce } from '../../helpers/traffic-lab.ts';
import { pageOf, textOf } from '../queries/describe/page.ts';

function topicsWith(count: number, id = 'orders', leaderEpoch = 0) {
  const state = { errorCode: 0, leaderId: 1, leaderEpoch, replicaNodes: [1], isrNodes: [1], offlineReplicas: [] };
  const partitions = range(count).map((partitionIndex) => ({ ...state, partitionIndex, eligibleLeaderReplicas: [], lastKnownElr: [] }));
  return [{ errorCode: 0, name: 'orders', topicId: idOf(id), isInternal: false, topicAuthorizedOperations: 0, partitions }];
}

function listing(at: number, count: number, { id = 'orders', version = 12, leaderEpoch = 0 } = {}): ScriptedExchange {
  const scripted = ordersMetadata(at);
  const request = { ...scripted.request, includeClusterAuthorizedOperations: false };
  const response = { ...scripted.response, clusterAuthorizedOperations: 0, topics: topicsWith(count, id, leaderEpoch) };
  return { ...scripted, version, request, response };
}

const withoutId = (at: number, count: number, leaderEpoch = 0) => listing(at, count, { version: 9, leaderEpoch });
const atBroker = (id: number, ...script: ScriptedExchange[]) => connectionFrom('shop', script, { server: `10.0.0.${id}:9092` });
const createPartitions = (at: number, count: number) =>
  exchange(
    at,
    'CreatePartitions',
    2,
    { topics: [{ name: 'orders', count, assignments: null }], timeoutMs: 1000, validateOnly: false },
    { results: [{ name: 'orders', ...OK }] },
  );
const firstPage = (at: number, count: number) =>
  exchange(
    at,
    'DescribeTopicPartitions',
    0,
    { topics: [{ name: 'orders' }], responsePartitionLimit: count, cursor: null },
    { topics: topicsWith(count), nextCursor: { topicName: 'orders', partitionIndex: count } },
  );

const fileOf = (t: ExecutionContext, connections: readonly ScriptedConnection[]) => scratchFile(t, 'a.pcap', captureOf(...connections));
const UNSEEN =
  'Brokers listed 3 partitions for topic "orders", and later 4. The capture does not show a CreatePartitions request that made this change.';

const CASES: readonly (readonly [about: string, connections: ScriptedConnection[], texts: string[]])[] = [
  ['a higher count in Metadata', [atBroker(1, listing(0, 3), listing(5, 4))], [UNSEEN]],
  [
    'a higher count, then a stale response',
    [atBroker(1, listing(0, 3), listing(5, 4)), atBroker(2, listing(6, 3), listing(7, 4))],
    [UNSEEN],
  ],
  [
    'a higher count without topic ids',
    [atBroker(1, withoutId(0, 3), withoutId(5, 4))],
    [`${UNSEEN} Without topic ids to compare, a topic that was deleted and created again would look the same.`],
  ],
  [
    'a CreatePartitions request',
    [atBroker(1, listing(0, 3), createPartitions(2, 4), listing(5, 4))],
    ['Client "shop" increased topic "orders" from 3 to 4 partitions.'],
  ],
  ['a lagging broker', [atBroker(1, listing(0, 4), listing(5, 4)), atBroker(2, listing(1, 3), listing(6, 4))], []],
  ['a lagging broker without topic ids', [atBroker(1, withoutId(0, 4)), atBroker(2, withoutId(1, 3), withoutId(6, 4))], []],
  ['a new topic id', [atBroker(1, listing(0, 3), listing(5, 4, { id: 'again' }))], []],
  ['a leader epoch that starts over', [atBroker(1, withoutId(0, 3, 7), withoutId(5, 4))], []],
  [
    'a topic that was unknown in between',
    [atBroker(1, withoutId(0, 3), ordersMetadata(2, { errorCode: errorCodeOf('UNKNOWN_TOPIC_OR_PARTITION') }), withoutId(5, 4))],
    [],
  ],
  ['a topic that was deleted in between', [atBroker(1, withoutId(0, 3), deleteTopic(1), createTopic(2), withoutId(5, 4))], []],
  ['the first page of DescribeTopicPartitions', [atBroker(1, firstPage(0, 3), listing(5, 4))], []],
];

for (const [about, connections, texts] of CASES)
  test.serial(`${about} is ${texts.length > 0 ? 'one' : 'no'} change of the partition count`, async (t) => {
    const rows = await summary(fileOf(t, connections));
    t.deepEqual(
      rows.flatMap((row) => (row.type === 'finding' && row.code === 'cluster-changed' ? row.text : [])),
      texts,
    );
  });

test.serial("a stale response doesn't lower the partition count on a topic's page", async (t) => {
  const file = fileOf(t, [atBroker(1, listing(0, 4)), atBroker(2, listing(1, 3))]);
  t.regex(await pageOf(['--topic', 'orders'], file), /^4 partitions/m);
});

function write(at: number, partition: number, ...keys: string[]): ScriptedExchange {
  const records = keys.map((key) => ({ key: Buffer.from(key), value: Buffer.from('v') }));
  return produce(at, { [`orders-${partition}`]: { records: [Buffer.from(recordBatch(0, -1, records), 'base64')] } });
}

for (const [about, change] of [
  ['Metadata', []],
  ['CreatePartitions', [createPartitions(3, 4)]],
] as const)
  test.serial(`a topic's page counts the keys that moved after the increase that ${about} shows`, async (t) => {
    const before = [write(0, 0, 'a', 'b', 'c', 'd'), write(1, 1, 'd'), listing(2, 3)];
    const file = fileOf(t, [atBroker(1, ...before, ...change, listing(5, 4), write(6, 3, 'a', 'b'), write(7, 0, 'c'))]);
    t.regex(
      textOf(await pageOf(['--topic', 'orders'], file), 'Changes'),
      /from 3 to 4 partitions\. After that, 2 of the 4 keys in the capture moved .* 1 key had been in several partitions even before\./,
    );
  });
