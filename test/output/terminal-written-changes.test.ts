import test, { type ExecutionContext } from 'ava';
import { connectionFrom } from '../helpers/cluster-lab.ts';
import { errorCodeOf } from '../helpers/error-codes.ts';
import { alter, captureOf, deleteTopics, describeConfigs, replaceAll, type ScriptedExchange } from '../helpers/lab.ts';
import { runInProcess } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

// kafka-configs asks any broker, so the responses before and after a write often come from different servers.

const ON_TOPIC = 1;
const FOR_BROKERS = 3;
const STATIC = 4;
const DEFAULT = 5;
const SET = 0;
const DELETE = 1;
const APPEND = 2;
const KEY = 'max.message.bytes';
const CHANGES = 'Changes seen in these responses';
const DIFFERENCES = 'Differences seen between servers (a change, or they disagree)';

type Step = readonly [broker: number, exchange: ScriptedExchange];
const reports = (broker: number, value: string, source = ON_TOPIC): Step => [
  broker,
  describeConfigs(0, 'topic:orders', [{ key: KEY, value, source }]),
];
const inFile = (value: string) => ({ key: 'message.max.bytes', value, source: STATIC });
const inherits = (value: string): Step => [
  1,
  describeConfigs(0, 'topic:orders', [{ key: KEY, value, source: STATIC, synonyms: [inFile(value)] }]),
];
const overrides = (fileValue: string): Step => [
  2,
  describeConfigs(0, 'topic:orders', [
    { key: KEY, value: '2', source: ON_TOPIC, synonyms: [{ key: KEY, value: '2', source: ON_TOPIC }, inFile(fileValue)] },
  ]),
];
const sets = (value: string, more: Parameters<typeof alter>[3] = {}): Step => [1, alter(0, 'topic:orders', [[KEY, SET, value]], more)];
const setsForAll = (value: string | null): Step => [1, alter(0, 'broker:', [['message.max.bytes', value === null ? DELETE : SET, value]])];

/** The lists that follow the exchanges, in one line. */
async function closingLists(t: ExecutionContext, steps: readonly Step[]): Promise<string> {
  const connections = steps.map(([broker, exchange], at) =>
    connectionFrom('admin', [{ ...exchange, at }], { server: `10.0.0.${broker}:9092` }),
  );
  const path = scratchFile(t, 'a.pcap', captureOf(...connections));
  const { stdout } = await runInProcess(['--no-color', path], { columns: 120, rows: 24 });
  const lists = stdout.toString().match(/^(Changes|Differences) seen.*(\n.+)*/gm) ?? [];
  return lists.join(' ').replace(/\s+/g, ' ');
}

const changed = (values: string) => `${CHANGES} topic orders: ${KEY} ${values}`;
const differs = `${DIFFERENCES} topic orders: ${KEY} 1 at 10.0.0.1:9092 in #1, 2 at 10.0.0.2:9092 in #2`;

// biome-ignore format: a table
const cases: readonly (readonly [about: string, steps: readonly Step[], lists: string])[] = [
  ['a write of the new value', [reports(1, '1'), sets('2'), reports(2, '2')], changed('1 → 2 in #2')],
  ['a write in another spelling', [reports(1, '1', DEFAULT), sets('+2'), reports(2, '2')], changed('1 → 2 in #2')],
  ['a deletion', [reports(1, '1'), [1, alter(0, 'topic:orders', [[KEY, DELETE, null]])], reports(2, '2', DEFAULT)], changed('1 → 2 in #2')],
  ['an AlterConfigs without the key', [reports(1, '1'), [1, replaceAll(0, 'topic:orders', { x: '1' })], reports(2, '2', DEFAULT)], changed('1 → 2 in #2')],
  ['an appended item', [reports(1, 'a'), [1, alter(0, 'topic:orders', [[KEY, APPEND, 'b']])], reports(2, 'a,b')], changed('a → a,b in #2')],
  ["a write of all brokers' default", [reports(1, '1', DEFAULT), setsForAll('2'), reports(2, '2', FOR_BROKERS)], changed('1 → 2 in #2')],
  ["a deletion of all brokers' default", [reports(1, '1', FOR_BROKERS), setsForAll(null), reports(2, '2', DEFAULT)], changed('1 → 2 in #2')],
  ["a write of another default", [reports(1, '1', DEFAULT), setsForAll('3'), reports(2, '2', FOR_BROKERS)], differs],
  ["a write of the default, and an override that is gone", [reports(1, '1'), setsForAll('2'), reports(2, '2', FOR_BROKERS)], differs],
  ["a write of the default, and a new override", [reports(1, '1', DEFAULT), setsForAll('2'), reports(2, '2')], differs],
  ['a write that the server calls a default', [reports(1, '1', DEFAULT), sets('2'), reports(2, '2', DEFAULT)], changed('1 → 2 in #2')],
  ['a deletion of the topic', [reports(1, '1'), [1, deleteTopics(0, { orders: 0 })], reports(2, '2', DEFAULT)], changed('1 → 2 in #2')],
  ["a write over the same value in both brokers' files", [inherits('1'), sets('2'), overrides('1')], changed('1 → 2 in #2')],
  ["a write over different values in the brokers' files", [inherits('1'), sets('2'), overrides('3')], differs],
  ["a write over a value in the first broker's file, without synonyms", [reports(1, '1', STATIC), sets('2'), reports(2, '2')], differs],
  ['two writes, and the first broker again', [reports(1, '1'), sets('2'), reports(2, '2'), sets('3'), reports(1, '3')], changed('1 → 2 in #2 → 3 in #3')],
  ['a write that is undone', [reports(1, '1'), sets('2'), reports(2, '2'), sets('1'), reports(1, '1')], changed('1 → 2 in #2 → 1 in #3')],
  ['a write that both brokers then report', [reports(1, '1'), sets('2'), reports(2, '2'), reports(1, '2')], changed('1 → 2 in #2')],
  ['a write of another value', [reports(1, '1'), sets('3'), reports(2, '2')], differs],
  ['a write to another topic', [reports(1, '1'), [1, alter(0, 'topic:other', [[KEY, SET, '2']])], reports(2, '2')], differs],
  ['a refused write', [reports(1, '1'), sets('2', { errorCode: errorCodeOf('TOPIC_AUTHORIZATION_FAILED') }), reports(2, '2')], differs],
  ['a validation', [reports(1, '1'), sets('2', { validateOnly: true }), reports(2, '2')], differs],
  ['a write before both responses', [sets('2'), reports(1, '1'), reports(2, '2')], differs],
];

for (const [about, steps, lists] of cases) {
  test.serial(`the closing lists for two brokers' responses with ${about}`, async (t) => t.is(await closingLists(t, steps), lists));
}
