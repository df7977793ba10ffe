import test from 'ava';
import { summary, timeline } from '../../../src/index.ts';
import { configRecord, topicRecord } from '../../helpers/record-batch.ts';
import { alter, captureOf, describe, metadata, type ScriptedExchange } from '../lab.ts';
import { fetched } from './metadata-log-lab.ts';
import { create } from './topic-lab.ts';

const [SET, OWN, DEFAULT] = [0, 1, 5];
const KEY = 'flush.ms';

const nodes = metadata(
  0,
  [1, 2].map((id) => [id, `10.0.0.${id}`, 9092]),
);
const broker = (id: number, ...script: readonly ScriptedExchange[]) => ({
  client: `10.0.0.9:4000${id}`,
  server: `10.0.0.${id}:9092`,
  script: [nodes, ...script],
});
const read = (at: number, value: string, source = OWN) => describe(at, 'topic:orders', [{ key: KEY, value, source }]);
const write = (at: number, value: string) => alter(at, 'topic:orders', [[KEY, SET, value]]);
const listed = (at: number, id: 'A' | 'B'): ScriptedExchange => ({
  ...nodes,
  at,
  response: {
    ...nodes.response,
    topics: [
      { errorCode: 0, name: 'orders', topicId: `Q${id.repeat(20)}A`, isInternal: false, partitions: [], topicAuthorizedOperations: 0 },
    ],
  },
});

/** Each script is in a capture of its own, taken at another broker. */
async function statementsOn(...scripts: readonly ScriptedExchange[][]) {
  const captures = scripts.map((script, index) => captureOf(broker(index + 1, ...script)));
  const history = (await timeline(captures)).flatMap((row) =>
    row.type === 'history' ? `${row.from.value ?? '?'} -> ${row.to.value ?? '?'} ${row.effect}` : [],
  );
  const findings = (await summary(captures)).filter((row) => row.type === 'finding');
  return { history, codes: findings.map(({ code }) => code), text: findings.map(({ text }) => text).join(' ') };
}

test('creating a topic again does not count as overwriting its config', async (t) => {
  const codesWith = async (reset: (at: number) => ScriptedExchange) => {
    const other = (at: number) => ({ ...reset(at), clientId: 'operator' });
    return (await statementsOn([write(1, '1'), other(2), write(3, '2'), other(4)])).codes;
  };
  t.true((await codesWith((at) => write(at, '9'))).includes('change-undone'));
  t.false((await codesWith((at) => create(at, {}))).includes('change-undone'));
});

for (const [title, oldIdAt] of [
  ['before', 3],
  ['after', 0.5],
] as const) {
  test(`a write ${title} the last sign of a topic's former id is not contradicted by the new topic`, async (t) => {
    const script = (id: 'A' | 'B') =>
      [read(1, '9', DEFAULT), write(2, '1'), listed(oldIdAt, 'A'), listed(20, id), read(30, '9', DEFAULT)].sort(
        (one, other) => one.at - other.at,
      );
    t.deepEqual((await statementsOn(script('A'))).history, ['9 -> 1 not-applied']);
    const { history, codes } = await statementsOn(script('B'));
    t.deepEqual(history, ['9 -> 1 changed', '1 -> 9 changed']);
    t.false(codes.includes('change-without-effect'));
  });
}

test('a value is not said to hold at the end if the topic got a new id since', async (t) => {
  t.regex((await statementsOn([write(2, '1'), listed(3, 'A'), listed(20, 'A')])).text, /No further change/);
  t.notRegex((await statementsOn([write(2, '1'), listed(3, 'A'), listed(20, 'B')])).text, /No further change/);
});

test('writes in two captures are ordered by time only if they are further apart than the clocks may be', async (t) => {
  const first = [read(1, '9'), write(10, '1')];
  t.deepEqual((await statementsOn(first, [write(16, '2')])).history, ['9 -> 1 changed', '1 -> 2 changed']);
  const { history, text } = await statementsOn(first, [write(14, '2')]);
  t.deepEqual(history, ['? -> 1 unknown', '? -> 2 unknown']);
  t.regex(text, /unknown which write was the last/);
  t.notRegex(text, /overwr|No further change|At the end/);
});

test('the write after unordered writes has no known old value', async (t) => {
  const { history } = await statementsOn([write(10, '1'), write(40, '3')], [write(14, '2')]);
  t.is(history.at(-1), '? -> 3 unknown');
});

test('a later response shows which of two unordered writes was the last', async (t) => {
  const { history, codes } = await statementsOn([write(10, '1'), read(90, '1'), write(99, '3')], [write(14, '2')]);
  t.deepEqual(history, ['? -> 2 unknown', '? -> 1 unknown', '1 -> 3 changed']);
  t.false(codes.includes('change-without-effect'));
});

test('a write may precede a deletion that another capture has a moment earlier', async (t) => {
  const deletion: ScriptedExchange = {
    api: 20,
    version: 4,
    at: 8,
    request: { topicNames: ['orders'], timeoutMs: 1000 },
    response: { throttleTimeMs: 0, responses: [{ name: 'orders', errorCode: 0 }] },
  };
  const codesWith = async (writtenAt: number) =>
    (await statementsOn([read(1, '9', DEFAULT), write(writtenAt, '1'), read(90, '9', DEFAULT)], [deletion, create(8.1, {})])).codes;
  t.true((await codesWith(20)).includes('change-without-effect'));
  t.false((await codesWith(10)).includes('change-without-effect'));
});

test('a response in another capture may show a write before its request', async (t) => {
  t.deepEqual((await statementsOn([write(20, '1')], [read(1, '9'), read(17, '1')])).history, ['9 -> 1 changed']);
});

test('a response that shows a write of another capture early is no change of its own, even with a write in between', async (t) => {
  const { history } = await statementsOn([write(20, '1')], [read(1, '9'), read(17, '1'), write(18, '2')]);
  t.deepEqual(history, ['? -> 2 unknown', '? -> 1 unknown']);
});

test('a response that shows a write of another capture early gives no old value', async (t) => {
  t.deepEqual((await statementsOn([write(20, '1')], [read(18, '1')])).history, ['? -> 1 unknown']);
  t.deepEqual((await statementsOn([write(20, '2')], [write(10, '1'), read(18, '2')])).history, ['? -> 1 unknown', '1 -> 2 changed']);
});

test('a response is no change of its own if the log of another capture puts its write after a recreation of the topic', async (t) => {
  const TOPIC = 2;
  const record = (value: string) => configRecord(TOPIC, 'orders', KEY, value);
  const log = [
    [1, topicRecord('orders', 1)],
    [15, record('1')],
    [16, topicRecord(null, 1)],
    [16.5, topicRecord('orders', 2)],
    [17, record('2')],
  ] as const;
  const { history } = await statementsOn(
    [read(8, '9', DEFAULT), write(10, '1'), write(12, '2'), read(12.5, '2')],
    log.map(([at, each], index) => fetched(at, 'raft', [index * 10, at, each])),
  );
  t.deepEqual(history, ['9 -> 1 changed', '1 -> 9 changed', '9 -> 2 changed']);
});

test('a response after unordered writes does not give them an old value', async (t) => {
  const { history } = await statementsOn([write(10, '1'), write(17, '3'), read(18, '7')], [write(11, '2')]);
  t.deepEqual(history, ['? -> 1 unknown', '? -> 2 unknown', '? -> 3 unknown']);
});

test('two brokers in two captures show a change only if their responses are further apart than the clocks may be', async (t) => {
  t.deepEqual((await statementsOn([read(10, '1')], [read(16, '2')])).history, ['1 -> 2 changed']);
  t.deepEqual((await statementsOn([read(10, '1')], [read(13, '2')])).history, []);
  t.deepEqual((await statementsOn([read(10, '1')], [read(13, '2'), read(30, '2')])).history, ['1 -> 2 changed']);
});

test('a late response with the previous override is not taken for one of the new topic', async (t) => {
  const { history } = await statementsOn([listed(1, 'A'), write(2, '1'), write(20, '2'), read(21, '1'), listed(40, 'B')]);
  t.deepEqual(history, ['? -> 1 unknown', '? -> 2 unknown']);
});

test('an unknown value that another capture shows just after a write may be from before it', async (t) => {
  t.deepEqual((await statementsOn([write(1, '1'), write(40, '3'), read(41, '3')], [read(43, '2')])).history, [
    '? -> 1 unknown',
    '1 -> 3 changed',
  ]);
});

test('a value that another capture first shows just before a write is its old value only if the new one is described later', async (t) => {
  const historyOf = async (...reads: ScriptedExchange[]) => (await statementsOn([write(20, '1')], reads)).history;
  t.deepEqual(await historyOf(read(10, '7'), read(18, '7')), ['7 -> 1 changed']);
  t.deepEqual(await historyOf(read(18, '7')), ['? -> 1 unknown']);
  t.deepEqual(await historyOf(read(17, '1'), read(18, '7')), ['? -> 1 unknown']);
  t.deepEqual(await historyOf(read(1, '9'), read(18, '7')), ['9 -> 7 changed', '? -> 1 unknown']);
  t.deepEqual(await historyOf(read(18, '7'), read(30, '1')), ['7 -> 1 changed']);
});

test("a response with a write's result proves its old value only if the clocks leave no doubt that it came after that value", async (t) => {
  const historyOf = async (describedAt: number) => (await statementsOn([write(20, '1'), read(describedAt, '1')], [read(18, '7')])).history;
  t.deepEqual(await historyOf(20.5), ['? -> 1 unknown']);
  t.deepEqual(await historyOf(30), ['7 -> 1 changed']);
});
