import test from 'ava';
import {
  BROKER,
  DYNAMIC_BROKER_CONFIG,
  DYNAMIC_DEFAULT_BROKER_CONFIG,
  STATIC_BROKER_CONFIG,
  TOPIC,
} from '../../src/protocol/schema/enums.ts';
import { THE_END } from '../../src/request/instants.ts';
import { Server } from '../../src/request/server.ts';
import { fetched } from '../analysis/configs/metadata-log-lab.ts';
import { create } from '../analysis/configs/topic-lab.ts';
import { modelOf } from '../analysis/rules/scene.ts';
import { alter, describeConfigs, metadata, type ScriptedConnection, type ScriptedExchange } from '../helpers/lab.ts';
import { configRecord } from '../helpers/record-batch.ts';

// What a resource has without an override. Users see it as the old value of a new override, and as the new value of a deleted one.

const TOPIC_KEY = 'max.message.bytes';
const BROKER_KEY = 'message.max.bytes';
const SET = 0;
const topic = { type: TOPIC, name: 'orders' };
const broker1 = { type: BROKER, name: '1' };

const nodes = metadata(
  0,
  [1, 2].map((id) => [id, `10.0.0.${id}`, 9092]),
);
const atBroker = (id: number, ...script: ScriptedExchange[]): ScriptedConnection => ({
  client: `10.0.0.9:4000${id}`,
  server: `10.0.0.${id}:9092`,
  script: [nodes, ...script],
});
const read = (id: number, value: string, source = STATIC_BROKER_CONFIG) =>
  describeConfigs(1, `broker:${id}`, [{ key: BROKER_KEY, value, source }]);
const set = (resource: string, value: string) => alter(20, resource, [[BROKER_KEY, SET, value]]);
const created = create(
  1,
  {},
  { configs: [{ name: TOPIC_KEY, value: '100', readOnly: false, configSource: STATIC_BROKER_CONFIG, isSensitive: false }] },
);

async function levelsOf(connections: readonly ScriptedConnection[]) {
  const { model } = await modelOf(connections);
  return model.configs.history.levelsAt(new Server('10.0.0.1:9092'));
}

const topicCases: readonly (readonly [title: string, connections: ScriptedConnection[], value: string | null, source: number | null])[] = [
  ['the value on which the brokers agree', [atBroker(1, read(1, '100')), atBroker(2, read(2, '100'))], '100', STATIC_BROKER_CONFIG],
  ['an unknown value if the brokers differ', [atBroker(1, read(1, '100')), atBroker(2, read(2, '200'))], null, null],
  [
    'from an unknown source if only the sources differ',
    [atBroker(1, read(1, '100')), atBroker(2, read(2, '100', DYNAMIC_BROKER_CONFIG))],
    '100',
    null,
  ],
  ['the value for all brokers if no broker was described', [atBroker(1, set('broker:', '200'))], '200', DYNAMIC_DEFAULT_BROKER_CONFIG],
  ["the controller's value if no broker was described", [atBroker(1, created)], '100', STATIC_BROKER_CONFIG],
  [
    "an unknown value, not the controller's, if the metadata log has the key for a single broker",
    [atBroker(1, created, fetched(30, 'raft-client-2', [3, 20, configRecord(BROKER, '2', BROKER_KEY, null)]))],
    null,
    null,
  ],
];

for (const [title, connections, value, source] of topicCases) {
  test(`a topic inherits ${title}`, async (t) => {
    const levels = await levelsOf(connections);
    t.like(levels.inherited(topic, TOPIC_KEY, THE_END, []), { value, source });
  });
}

test("a broker inherits from its own file, and follows no other broker's", async (t) => {
  const levels = await levelsOf([atBroker(1, read(1, '100'), set('broker:1', '300')), atBroker(2, read(2, '200'))]);
  const followed = levels.brokersLike(broker1, null);
  t.deepEqual(followed, ['1']);
  t.like(levels.inherited(broker1, BROKER_KEY, THE_END, followed), { value: '100', source: STATIC_BROKER_CONFIG });
});
