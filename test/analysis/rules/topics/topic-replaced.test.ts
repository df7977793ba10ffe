import test from 'ava';
import { connectionFrom, createTopic, deleteTopic, ordersMetadata, recreatedOrders } from '../../../helpers/cluster-lab.ts';
import { range } from '../../../helpers/group-lab.ts';
import { describeConfigs, type ScriptedConnection, type ScriptedExchange } from '../../../helpers/lab.ts';
import { batch, produce } from '../../../helpers/traffic-lab.ts';
import { findingsIn } from '../scene.ts';
import { wordingFaults } from '../wording.ts';

const UNKNOWN_TOPIC = 3;

const at = (broker: number, ...script: ScriptedExchange[]) => connectionFrom('shop', script, { server: `10.0.0.${broker}:9092` });
const ops = (...script: ScriptedExchange[]) => connectionFrom('ops', script);
const write = (time: number, errorCode = 0) => produce(time, { 'orders-0': { records: [batch(1)], errorCode } });
const asked = (time: number) => ordersMetadata(time, { errorCode: UNKNOWN_TOPIC, allowAutoTopicCreation: true });

const [listedOld, listedNew] = [ordersMetadata, recreatedOrders];
const used = at(1, listedOld(0), write(1));

// biome-ignore format: a table
const cases: Record<string, [connections: ScriptedConnection[], codes: string[], text?: RegExp]> = {
  'a new id': [[used, at(1, listedNew(9))], ['problem topic-replaced'], /does not show who deleted it.* CreateTopics request/],
  'a new id of a topic that nobody uses': [[at(1, listedOld(0), listedNew(9))], ['notice topic-replaced']],
  'a broker that lags behind': [[used, at(1, listedNew(9), listedNew(11)), at(2, listedOld(10))], ['problem topic-replaced']],
  'two ids that alternate for long': [[used, at(1, listedNew(9), listedOld(30), listedNew(60))], []],
  'both requests and the new id': [[used, ops(deleteTopic(3), createTopic(5)), at(1, listedNew(9))], ['problem topic-replaced'], /created it again 2 s later/],
  'only the creation': [[used, ops(createTopic(5)), at(1, listedNew(9))], ['problem topic-replaced'], /"ops" created .* who deleted it/],
  'a client that asks while somebody else replaces the topic': [[used, at(1, asked(6), listedNew(9))], ['problem topic-replaced']],
  'a client that asks after a deletion': [[used, ops(deleteTopic(3)), at(1, asked(6), listedNew(7))], ['problem topic-replaced', 'notice topic-by-asking'], /not show a CreateTopics request.* Probably a broker auto-created it/],
  'writes to the deleted topic': [[used, at(1, ...range(8).map((n) => write(2 + n, UNKNOWN_TOPIC)), listedNew(11))], ['problem topic-replaced', 'notice records-refused'], /had been deleted, and was created again later/],
  'a config whose old value is unknown': [[used, ops(deleteTopic(3), createTopic(5, { 'min.insync.replicas': '2' }))], ['problem topic-replaced'], /min.insync.replicas was set to 2/],
};

for (const [about, [connections, codes, text]] of Object.entries(cases))
  test(`a replaced topic: ${about}`, async (t) => {
    const rows = await findingsIn(connections);
    t.deepEqual(
      rows.map(({ severity, code }) => `${severity} ${code}`),
      codes,
    );
    if (text) t.regex(rows.map((row) => row.text).join(' '), text);
    t.deepEqual(rows.flatMap(wordingFaults), []);
  });

for (const [about, script, hint] of [
  ['before its creation', [createTopic(30)], /did not exist yet/],
  ['after its deletion', [deleteTopic(3)], /The topic had been deleted\./],
  ['between its deletion and its creation', [deleteTopic(3), createTopic(30)], /had been deleted, and was created again later/],
] as const)
  test(`the error about a topic ${about} says so`, async (t) => {
    const rows = await findingsIn([ops(...script), at(1, describeConfigs(20, 'topic:orders', [], { errorCode: UNKNOWN_TOPIC }))]);
    t.regex(rows.find(({ code }) => code === 'request-refused')?.text ?? '', hint);
  });
