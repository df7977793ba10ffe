import test from 'ava';
import { LeaderQuery } from '../../../../../src/analysis/queries/shared/replication/leaders.ts';
import { partitionStates } from '../../../../../src/analysis/read/replication/metadata.ts';
import { replication } from '../../../../../src/analysis/read/replication/replication.ts';
import { Scope } from '../../../../../src/analysis/scope/scope.ts';
import { captureInputs } from '../../../../../src/base/platform/given-capture.ts';
import { summary, traffic } from '../../../../../src/index.ts';
import { analysisPass, answerRows } from '../../../../../src/library/answer.ts';
import type { EncodableStruct } from '../../../../../src/protocol/encode/encode.ts';
import { connectionFrom, ordersMetadata } from '../../../../helpers/cluster-lab.ts';
import { captureOf, metadata, type ScriptedConnection, type ScriptedExchange, timeAt } from '../../../../helpers/lab.ts';
import { batch, fetchExchange, idOf, produce } from '../../../../helpers/traffic-lab.ts';

const NOT_LEADER = 6;
const at = (broker: number, ...script: ScriptedExchange[]) => connectionFrom('app', script, { server: `10.0.0.${broker}:9092` });
const write = (time: number, acks = -1, takes = 0.001) => produce(time, { 'orders-0': { records: [batch(1)] } }, { acks, takes });
const read = (time: number, replicaId = -1) => fetchExchange(time, { 'orders-0': {} }, { 'orders-0': {} }, { fields: { replicaId } });
const listed = (time: number, { leaderId, leaderEpoch }: { leaderId: number; leaderEpoch: number }) =>
  ordersMetadata(time, { leaderId, leaderEpoch });
const alone = (time: number, leaderId: number) =>
  ordersMetadata(time, { leaderId, leaderEpoch: 1, replicaNodes: [leaderId], isrNodes: [leaderId] });
const naming = (leaderId: number, leaderEpoch: number) => ({
  'orders-0': { errorCode: NOT_LEADER, currentLeader: { leaderId, leaderEpoch } },
});
const refused = (time: number, { leaderId, epoch }: { leaderId: number; epoch: number }) =>
  produce(time, naming(leaderId, epoch), { version: 10 });
const responding = (scripted: ScriptedExchange, fields: EncodableStruct) => ({
  ...scripted,
  response: { ...scripted.response, ...fields },
});
const withTopic = (scripted: ScriptedExchange, fields: EncodableStruct) =>
  responding(scripted, { topics: ((scripted.response?.['topics'] ?? []) as EncodableStruct[]).map((each) => ({ ...each, ...fields })) });
const brokers = (time: number) =>
  metadata(
    time,
    [1, 2, 3].map((id) => [id, `10.0.0.${id}`, 9092]),
  );
const nodeEndpoints = [{ nodeId: 2, host: '10.0.0.2', port: 9092, rack: null }];

async function partitionRow(connections: readonly ScriptedConnection[], until?: number) {
  const rows = await traffic(captureOf(...connections), until === undefined ? {} : { filter: { until: timeAt(until) } });
  return rows.find((row) => row.type === 'partition');
}

const ONE_TO_TWO = 'broker 1 to broker 2';
const AND_BACK = 'broker 1 to broker 2,broker 2 to broker 1';

// biome-ignore format: a table
const cases: Record<string, [connections: ScriptedConnection[], leader: number, epoch: number | null, move?: string]> = {
  'an accepted Produce': [[at(1, listed(0, { leaderId: 1, leaderEpoch: 0 })), at(2, write(5, 1))], 2, null, ONE_TO_TWO],
  'a served follower': [[at(1, listed(0, { leaderId: 1, leaderEpoch: 0 })), at(2, read(5, 3))], 2, null, ONE_TO_TWO],
  'a served consumer': [[at(1, listed(0, { leaderId: 1, leaderEpoch: 0 })), at(2, read(5))], 1, 0],
  'a Produce with acks=0': [[at(1, listed(0, { leaderId: 1, leaderEpoch: 0 })), at(2, write(5, 0))], 1, 0],
  'a Produce error that names the leader': [[at(1, listed(0, { leaderId: 1, leaderEpoch: 0 }), refused(5, { leaderId: 2, epoch: 1 }))], 2, 1, ONE_TO_TWO],
  'a Fetch error by topic id, before any Metadata': [[at(1, write(1), fetchExchange(5, {}, naming(2, 1), { version: 16 }), listed(5.5, { leaderId: 1, leaderEpoch: 0 }))], 2, 1, ONE_TO_TWO],
  'an error with an old epoch': [[at(1, listed(0, { leaderId: 1, leaderEpoch: 4 })), at(3, refused(5, { leaderId: 2, epoch: 3 }))], 1, 4],
  'an error that knows no leader': [[at(1, listed(0, { leaderId: 1, leaderEpoch: 0 }), refused(5, { leaderId: -1, epoch: 1 }))], 1, 0],
  'an error with the address of an earlier leader': [[at(2, write(1), refused(5, { leaderId: 3, epoch: 2 })), at(1, responding(refused(6, { leaderId: 2, epoch: 1 }), { nodeEndpoints }))], 3, 2, 'broker 2 to broker 3'],
  'a Produce before the first Metadata': [[at(1, write(1), listed(5, { leaderId: 2, leaderEpoch: 1 }))], 2, 1, ONE_TO_TWO],
  'a return, with node ids that appear last': [[at(1, read(1, 3), read(9, 3), brokers(20)), at(2, read(5, 3))], 1, null, AND_BACK],
  'a return that only the epoch confirms': [[at(1, listed(0, { leaderId: 1, leaderEpoch: 0 }), listed(20, { leaderId: 1, leaderEpoch: 2 })), at(2, write(5))], 1, 2, AND_BACK],
  'a former leader that acknowledges after a freeze': [[at(1, listed(0, { leaderId: 1, leaderEpoch: 0 }), write(1, 1), write(9, 1, 5), write(14.1, 1)), at(2, listed(5, { leaderId: 2, leaderEpoch: 1 }))], 2, 1, ONE_TO_TWO],
  'a former leader that is cut off': [[at(1, listed(0, { leaderId: 1, leaderEpoch: 0 }), ...[4, 5, 6, 7, 8, 9].map((time) => write(time, 1))), at(2, listed(5.5, { leaderId: 2, leaderEpoch: 1 }))], 2, 1, ONE_TO_TWO],
  'a former leader that leads again': [[at(1, listed(0, { leaderId: 1, leaderEpoch: 0 }), write(1, 1), write(9, 1), write(15, 1)), at(2, listed(5, { leaderId: 2, leaderEpoch: 1 }))], 1, null, AND_BACK],
  'a Produce that later Metadata contradicts': [[at(1, listed(0, { leaderId: 1, leaderEpoch: 0 }), listed(9, { leaderId: 1, leaderEpoch: 0 })), at(2, write(5))], 1, 0],
  'a Produce to another partition of its former leader': [[at(1, listed(0, { leaderId: 1, leaderEpoch: 0 }), produce(1, { 'orders-0': { records: [batch(1)] }, 'orders-1': {} }), produce(20, { 'orders-1': {} })), at(2, write(5))], 2, null, ONE_TO_TWO],
  'a late acknowledgement by another replica': [[at(2, listed(0, { leaderId: 2, leaderEpoch: 1 })), at(1, write(3, 1, 8))], 2, 1],
  'a Produce to a proxy': [[at(9, listed(0, { leaderId: 1, leaderEpoch: 0 }), write(5))], 1, 0],
  'a Produce to an address of all brokers': [[at(1, ordersMetadata(0, { host: '10.0.0.1' }), write(5))], 1, 0],
  'Produce requests to any agent of a leaderless server': [[at(3, write(0)), at(1, alone(1, 1), write(2)), at(2, write(5))], 2, null],
  'the topic was created again': [[at(1, listed(0, { leaderId: 1, leaderEpoch: 7 }), write(1), refused(2, { leaderId: 1, epoch: 8 }), withTopic(listed(9, { leaderId: 2, leaderEpoch: 0 }), { topicId: idOf('new') }))], 2, 0],
};

for (const [name, [connections, leader, leaderEpoch, move]] of Object.entries(cases))
  test(`broker ${leader} leads after ${name}`, async (t) => {
    t.like(await partitionRow(connections), { leader, leaderEpoch });
    const rows = await summary(captureOf(...connections));
    const moves = rows.flatMap((row) =>
      row.type === 'finding' && row.code === 'leader-changed'
        ? Array.from(row.text.matchAll(/from (.*?)\./g), ([, move]) => move).join()
        : [],
    );
    t.deepEqual(moves, move === undefined ? [] : [move]);
  });

test("a partition's state is the last one that was seen before --until", async (t) => {
  const state = { errorCode: 0, partitionIndex: 0, leaderId: 1, leaderEpoch: 0, replicaNodes: [2, 1, 3], isrNodes: [1, 2] };
  const offline = withTopic(ordersMetadata(40), { partitions: [{ ...state, offlineReplicas: [3] }] });
  const repeated = [1, 10, 20].map((time) => ordersMetadata(time));
  const connections = [
    at(1, write(0), ...repeated, ordersMetadata(30, { replicaNodes: [2, 1, 3] }), offline, refused(50, { leaderId: 2, epoch: 1 })),
  ];
  t.like(await partitionRow(connections, 15), { replicas: [1, 2, 3], offlineReplicas: [], stateTime: timeAt(10.001) });
  t.like(await partitionRow(connections, 35), { leader: 1, replicas: [2, 1, 3], stateTime: timeAt(30.001) });
  t.like(await partitionRow(connections), { leader: 2, isr: [1, 2], offlineReplicas: [3], stateTime: timeAt(40.001) });
});

test('the known partitions are those that were listed, or served by one broker', async (t) => {
  const capture = captureOf(
    at(1, listed(0, { leaderId: 2, leaderEpoch: 0 })),
    at(8, produce(1, { 'logs-5000': {}, 'logs-1': {} })),
    at(9, produce(2, { 'logs-1': {} })),
  );
  const scope = new Scope(null);
  await answerRows(captureInputs(capture), {}, { ...analysisPass(scope, [partitionStates, replication]), rows: () => [] });
  const query = new LeaderQuery(scope);
  t.deepEqual(
    Array.from(query.partitions(), (each) => `${each.topic.name}-${each.index} ${query.leadingBroker(each)?.servers}`),
    ['orders-0 10.0.0.2:9092', 'logs-5000 10.0.0.8:9092'],
  );
});
