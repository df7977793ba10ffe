import test from 'ava';
import { summary } from '../../../src/index.ts';
import { connectionFrom, ordersMetadata } from '../../helpers/cluster-lab.ts';
import { metadata, type ScriptedConnection } from '../../helpers/lab.ts';
import { batch, idOf, produce } from '../../helpers/traffic-lab.ts';
import { modelOf } from '../rules/scene.ts';
import { withClockAhead } from '../two-clocks.ts';

const [LEADER_NOT_AVAILABLE, REPLICA_NOT_AVAILABLE, LISTENER_NOT_FOUND] = [5, 9, 72];
const [INTERNAL, EXTERNAL] = [9092, 9094];
const HEALTHY = { errorCode: 0, leaderId: 2, leaderEpoch: 0, replicaNodes: [2, 1], isrNodes: [2, 1], offlineReplicas: [] as number[] };

/** Broker 1 lists some brokers and one partition on a listener. */
function listed(at: number, version: number, port: number, nodeIds: readonly number[], state: Partial<typeof HEALTHY> = {}) {
  const scripted = metadata(
    at,
    nodeIds.map((id) => [id, `10.0.0.${id}`, port]),
  );
  const partitions = [{ partitionIndex: 0, ...HEALTHY, ...state }];
  const topics = [{ errorCode: 0, name: 'orders', topicId: idOf('orders'), isInternal: false, topicAuthorizedOperations: 0, partitions }];
  const request = { ...scripted.request, includeClusterAuthorizedOperations: false };
  const response = { ...scripted.response, topics, clusterAuthorizedOperations: 0 };
  return connectionFrom('app', [{ ...scripted, version, request, response }], { server: `10.0.0.1:${port}` });
}

const healthy = listed(0, 12, INTERNAL, [1, 2]);
const onlyReplica = { replicaNodes: [2], isrNodes: [2] };
const unavailable = { errorCode: LEADER_NOT_AVAILABLE, leaderId: -1 };
const notFound = { errorCode: LISTENER_NOT_FOUND, leaderId: -1, offlineReplicas: [2] };
const withoutBroker2 = { errorCode: REPLICA_NOT_AVAILABLE, leaderId: 1, replicaNodes: [1], isrNodes: [1] };
const ledBy1 = listed(0, 12, INTERNAL, [1, 2], { leaderId: 1 });

// biome-ignore format: a table
const cases: Record<string, [connections: ScriptedConnection[], leader: number, isr: number[], replicas: number[], changes: number]> = {
  'a leader that lacks the listener': [[healthy, listed(5, 12, EXTERNAL, [1], notFound)], 2, [2, 1], [2, 1], 0],
  'a leader that lacks the only listener in the capture': [[listed(5, 12, EXTERNAL, [1], notFound)], 2, [2, 1], [2, 1], 0],
  'a follower that lacks the listener': [[ledBy1, listed(5, 12, EXTERNAL, [1], { leaderId: 1, offlineReplicas: [2] })], 1, [2, 1], [2, 1], 0],
  'a leader that lacks the listener of an old client': [[healthy, listed(5, 4, EXTERNAL, [1], unavailable)], 2, [2, 1], [2, 1], 0],
  'an only replica that lacks the listener of an old client': [[listed(0, 12, INTERNAL, [1, 2], onlyReplica), listed(5, 4, EXTERNAL, [1], { ...unavailable, ...onlyReplica })], 2, [2], [2], 0],
  'an only replica that is down, for an old client': [[listed(0, 4, INTERNAL, [1, 2], onlyReplica), listed(5, 4, INTERNAL, [1], { ...unavailable, ...onlyReplica })], -1, [2], [2], 1],
  'a leader that is down': [[healthy, listed(5, 12, EXTERNAL, [1], { ...unavailable, leaderEpoch: 1, isrNodes: [2] })], -1, [2], [2, 1], 1],
  'version 0 with a follower that is down': [[ledBy1, listed(5, 0, INTERNAL, [1], withoutBroker2)], 1, [1], [2, 1], 1],
  'version 0 with a follower that lacks the listener': [[ledBy1, listed(5, 0, EXTERNAL, [1], withoutBroker2)], 1, [2, 1], [2, 1], 0],
  'version 0 with an only replica that is down': [[listed(0, 0, INTERNAL, [1, 2], onlyReplica), listed(5, 0, INTERNAL, [1], { ...unavailable, replicaNodes: [], isrNodes: [] })], -1, [2], [2], 1],
  'version 0 alone with an omitted replica': [[listed(5, 0, INTERNAL, [1], withoutBroker2)], 1, [1], [], 0],
};

for (const [about, [connections, leader, isr, replicas, changes]] of Object.entries(cases))
  test(`the state of a partition after Metadata about ${about}`, async (t) => {
    const { topics } = (await modelOf(connections)).model;
    const state = topics.partition('orders', 0);
    t.deepEqual([state?.leader, state?.isr, state?.replicas, topics.changes.size], [leader, isr, replicas, changes]);
  });

const at = (broker: number, ...script: Parameters<typeof connectionFrom>[1]) =>
  connectionFrom('app', script, { server: `10.0.0.${broker}:9092` });

/** The clock of the second capture is 6 s ahead. */
async function textsOf(first: ScriptedConnection[], second: ScriptedConnection[]) {
  const rows = await summary(withClockAhead(6, first, second));
  return rows.flatMap((row) => (row.type === 'finding' && row.code !== 'clock-offset' ? row.text : []));
}

test('a replica does not rejoin the ISR because the clock of another capture is ahead', async (t) => {
  const shrunk = at(1, ordersMetadata(0), ordersMetadata(10, { isrNodes: [1, 2] }));
  t.regex((await textsOf([shrunk], [at(2, ordersMetadata(15.5))])).join(), /does not show .* rejoining/);
  t.regex((await textsOf([shrunk], [at(2, ordersMetadata(24))])).join(), /rejoined/);
});

test('a former leader does not lead again because the clock of its capture is ahead', async (t) => {
  const writes = [5, 8, 11, 12, 13, 14].map((time) => produce(time, { 'orders-0': { records: [batch(1)] } }));
  const moved = at(3, ordersMetadata(0), ordersMetadata(10, { leaderId: 2, leaderEpoch: 1 }));
  const found = await textsOf([moved], [at(1, ...writes)]);
  t.deepEqual(
    found.map((text) => text.match(/from broker[^.]*/g)?.join()),
    ['from broker 1 to broker 2'],
  );
});
