import test from 'ava';
import { partitionFor } from '../../../src/analysis/inference/brokers/coordinators.ts';
import { connectionFrom, exchange, ordersMetadata } from '../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { captureOf, metadata } from '../../helpers/lab.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { idOf } from '../../helpers/traffic-lab.ts';
import { pageOf, textOf } from '../queries/describe/page.ts';
import { findingsIn } from '../rules/scene.ts';
import { wordingFaults } from '../rules/wording.ts';

const NO_COORDINATOR = 'test/data/findings/group-has-no-coordinator.pcap.gz';
const OFFLINE_DIR = 'test/data/findings/one-log-dir-is-offline.pcap.gz';
const CHAIN =
  /Group "dispatch" needs the leader of partition 0 of topic "__consumer_offsets" as its coordinator, .* only replica on broker 2/;

// In Java, the hash codes are 97, -1220935195, Integer.MIN_VALUE and 1772899.
for (const [id, partition] of [
  ['a', 47],
  ['hellow', 45],
  ['polygenelubricants', 0],
  ['😀', 49],
] as const)
  test(`the id "${id}" maps to partition ${partition} of 50`, (t) => {
    t.is(partitionFor(id, 50), partition);
  });

test('a group without a coordinator is a symptom of its offline partition', async (t) => {
  const rows = await findingsIn(NO_COORDINATOR);
  const [problem, ...others] = rows.filter(({ severity }) => severity === 'problem');
  t.deepEqual(others, []);
  t.regex(problem?.title ?? '', /are offline, so group "dispatch" has no coordinator$/);
  t.regex(problem?.text ?? '', CHAIN);
  t.regex(problem?.text ?? '', /broker 2 is down or fenced/);
  t.is(rows.find(({ code }) => code === 'request-refused')?.causedBy, problem?.id);
  t.deepEqual(rows.flatMap(wordingFaults), []);
});

test("a group's page leads from the group to the broker that has its partition", async (t) => {
  t.regex((await pageOf(['--group', 'dispatch'], NO_COORDINATOR)).replace(/\s+/g, ' '), CHAIN);
});

/** Lists two partitions of a topic. Partition 1 is on the brokers `replicaNodes`, which are down. */
function listing(name: string, replicaNodes = [2]) {
  const scripted = metadata(1, [[1, '10.0.0.1', 9092]]);
  const partitions = [
    { errorCode: 0, partitionIndex: 0, leaderId: 1, leaderEpoch: 0, replicaNodes: [1], isrNodes: [1], offlineReplicas: [] },
    { errorCode: 5, partitionIndex: 1, leaderId: -1, leaderEpoch: 1, replicaNodes, isrNodes: [2], offlineReplicas: replicaNodes },
  ];
  const topics = [{ errorCode: 0, name, topicId: idOf(name), isInternal: true, topicAuthorizedOperations: 0, partitions }];
  return connectionFrom('ops', [{ ...scripted, response: { ...scripted.response, topics } }]);
}

function lookups(key: string, keyType: number) {
  const lookup = (at: number) =>
    exchange(
      at,
      'FindCoordinator',
      2,
      { key, keyType },
      { errorCode: errorCodeOf('COORDINATOR_NOT_AVAILABLE'), nodeId: -1, host: '', port: -1 },
    );
  return connectionFrom('shop', [2, 4, 6, 8, 10, 12].map(lookup));
}

for (const [about, topic, key, keyType, isSymptom] of [
  ['a group on the offline partition', '__consumer_offsets', 'a', 0, true],
  ['a group on the other partition', '__consumer_offsets', 'b', 0, false],
  ['a group whose internal topic is not listed', 'orders', 'a', 0, false],
  ["a group's pseudonym", '__consumer_offsets', 'group-000000000001', 0, false],
  ['a transactional id on the offline partition', '__transaction_state', 'a', 1, true],
  ['a transactional id, if only the offsets topic is offline', '__consumer_offsets', 'a', 1, false],
] as const)
  test(`the missing coordinator of ${about} is ${isSymptom ? 'a' : 'no'} symptom`, async (t) => {
    const rows = await findingsIn([listing(topic), lookups(key, keyType)]);
    const [offline, refused] = ['leader-changed', 'request-refused'].map((code) => rows.find((row) => row.code === code));
    t.is(refused?.causedBy, isSymptom ? offline?.id : null);
    t.is(offline?.title?.endsWith('has no coordinator'), isSymptom);
  });

test('the advice for a missing coordinator with two replicas has the start order', async (t) => {
  const rows = await findingsIn([listing('__consumer_offsets', [2, 3]), lookups('a', 0)]);
  t.regex(rows.flatMap(({ advice }) => advice ?? []).join('\n'), /majority of the controllers.*LastKnownElr.* bring back brokers 2 and 3/);
});

test('an offline log directory explains the ISR and the storage error', async (t) => {
  const [problem, ...others] = await findingsIn(OFFLINE_DIR);
  t.like(problem, { severity: 'problem', title: 'Log directory "/srv/disk2/kafka" of broker 2 is offline' });
  t.deepEqual(others.flatMap(({ code, causedBy }) => (causedBy === problem?.id ? code : [])).sort(), ['isr-shrunk', 'request-refused']);
});

test("a broker's page has its offline log directory, and counts its replicas", async (t) => {
  const page = await pageOf(['--resource', 'broker:2'], OFFLINE_DIR);
  t.regex(textOf(page, 'Findings'), /✖ +Log directory "\/srv\/disk2\/kafka" of broker 2 is offline/);
  t.regex(textOf(page, 'Leaders and load'), /Broker 2 holds a replica of all 15 known partitions; 7 of its replicas are offline\./);
});

test("a broker's page says when it holds no replica", async (t) => {
  const capture = captureOf(connectionFrom('ops', [ordersMetadata(1, { isrNodes: [1, 2], replicaNodes: [1, 2] })]));
  const page = await pageOf(['--resource', 'broker:3'], scratchFile(t, 'a.pcap', capture));
  t.regex(textOf(page, 'Leaders and load'), /Broker 3 holds no replica of the 1 known partition\./);
});
