import test from 'ava';
import { DEFAULT, hour, OWN, oncall, ops, read, retention, STATIC, set, topics, week } from '../../analysis/rules/configs/config-lab.ts';
import { findingsIn } from '../../analysis/rules/scene.ts';
import { captureOf, deleteTopics, metadata, replaceAll, type ScriptedConnection, type ScriptedExchange } from '../../helpers/lab.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { Source } from '../simulation/keys.ts';
import { outputOf } from '../simulation/output.ts';
import { commandsIn } from './follow-advice.ts';

const KEY = 'retention.ms';
const MONTH = '2592000000';
const DAY = '86400000';
const NODES = [1, 2, 3].map((node) => [node, `10.0.0.${node}`, 9092] as const);

const has = (at: number, value: string) => retention(at, value, OWN);
const cutsIn = async (...connections: ScriptedConnection[]) =>
  (await findingsIn(connections)).filter(({ code }) => code === 'retention-cut');

function atServer(node: number, ...script: ScriptedExchange[]): ScriptedConnection {
  return { client: `10.0.0.9:${40_000 + node}`, server: `10.0.0.${node}:9092`, script };
}

const atBroker = (node: number, ...script: ScriptedExchange[]) => atServer(node, metadata(0, NODES), ...script);

/** Reads each topic, and then cuts them all. */
function purgeOf(oldValues: readonly string[]): ScriptedConnection {
  const names = topics(oldValues.length);
  const reads = names.map((name, index) => read(1 + index / 100, { [KEY]: oldValues[index] ?? null }, OWN, name));
  return ops(...reads, ...names.map((name, index) => set(5 + index / 100, KEY, '1000', name)));
}

test('a few cut topics get a command each', async (t) => {
  const [cut] = await cutsIn(purgeOf([week, week]));
  t.deepEqual(commandsIn(cut), [`--topic t1 --add-config ${KEY}=${week}`, `--topic t2 --add-config ${KEY}=${week}`]);
});

test('many cut topics get a command each, with their own old values', async (t) => {
  const oldValues = Array.from({ length: 12 }, (_, index) => `${index + 1}00000`);
  const [cut] = await cutsIn(purgeOf(oldValues));

  t.deepEqual(
    commandsIn(cut),
    oldValues.map((value, index) => `--topic t${index + 1} --add-config ${KEY}=${value}`),
  );
});

test('the commands for several topics that had inherited their retention only restore it', async (t) => {
  const reads = topics(2).map((name) => read(1, { [KEY]: week }, DEFAULT, name));
  const [cut] = await cutsIn(ops(...reads, set(5, KEY, '1000', 'topic:t1'), set(5.1, KEY, '1000', 'topic:t2')));

  t.deepEqual(commandsIn(cut), [`--topic t1 --add-config ${KEY}=${week}`, `--topic t2 --add-config ${KEY}=${week}`]);
  t.regex(cut?.advice ?? '', /later remove the new overrides with --delete-config/);
});

test('each topic whose cut a later response contradicts gets a command that reads it again', async (t) => {
  const reads = (at: number) => topics(2).map((name, index) => read(at + index / 100, { [KEY]: week }, OWN, name));
  const [cut] = await cutsIn(ops(...reads(1), set(5, KEY, '1000', 'topic:t1'), set(5.1, KEY, '1000', 'topic:t2'), ...reads(8)));

  t.deepEqual(
    cut?.commands.map((command) => command.replace(/.* --describe/, '')),
    [' --all --topic t1', ' --all --topic t2'],
  );
});

test('one command restores the keys that AlterConfigs reset, except a retention that it would shorten', async (t) => {
  const before = { [KEY]: hour, 'segment.ms': hour, 'max.message.bytes': '5000000' };
  const after = { [KEY]: week, 'segment.ms': week, 'max.message.bytes': '1048588' };
  const findings = await findingsIn([ops(read(1, before, OWN), replaceAll(2, 'topic:orders', {}), read(20, after))]);
  const reset = findings.find(({ code }) => code === 'configs-reset');

  t.deepEqual(commandsIn(reset), [`--topic orders --add-config segment.ms=${hour},max.message.bytes=5000000`]);
  t.regex(reset?.advice ?? '', /Only if the older records may be deleted, also set retention\.ms /);
});

test('the advice does not shorten a retention that a request without a response may have set', async (t) => {
  const [cut] = await cutsIn(ops(has(1, week), set(2, KEY, hour)), oncall({ ...set(30, KEY, MONTH), response: null }));
  t.deepEqual(commandsIn(cut), [`--topic orders --add-config ${KEY}=${MONTH}`]);
});

test('a deleted topic gets no command', async (t) => {
  const [cut] = await cutsIn(ops(has(1, week), set(2, KEY, hour), deleteTopics(30, { orders: 0 })));

  t.regex(cut?.text ?? '', /was deleted/);
  t.deepEqual(commandsIn(cut), []);
});

test('a cut is not undone while a stale broker keeps it', async (t) => {
  const [cut] = await cutsIn(
    atBroker(1, has(1, MONTH), set(10, KEY, hour), set(100, KEY, MONTH), has(200, MONTH)),
    atBroker(2, has(210, MONTH)),
    atBroker(3, has(50, hour), has(220, hour)),
  );

  t.notRegex(cut?.title ?? '', /undone/);
  t.regex(cut?.text ?? '', /still 3600000 \(1 hour\) on broker 3; back at 2592000000 \(30 days\) on brokers 1 and 2\./);
  t.regex(cut?.advice ?? '', /no effect on broker 3/);
});

for (const [about, laterReads, isDoubted] of [
  ['another broker confirms the write afterwards', [has(150, hour)], false],
  ['no other broker is asked again', [], true],
] as const) {
  test(`a broker that lacks a write for minutes disagrees if ${about}`, async (t) => {
    const findings = await findingsIn([
      atBroker(1, has(1, week), set(10, KEY, hour), ...laterReads),
      atBroker(2, has(30, hour)),
      atBroker(3, has(2, week), has(100, week), has(200, week)),
    ]);
    const disagreement = findings.find(({ code }) => code === 'brokers-disagree');

    t.regex(disagreement?.advice ?? '', /whether broker 3 still receives metadata/);
    t.is(disagreement?.text.includes('may have undone'), isDoubted);
  });
}

test('an undo that only the first response of one broker shows is not certain', async (t) => {
  const [cut] = await cutsIn(atBroker(1, has(1, week), set(10, KEY, hour)), atBroker(2, has(30, hour)), atBroker(3, has(100, week)));

  t.regex(cut?.title ?? '', /\(probably undone\)$/);
  t.regex(cut?.text ?? '', /was probably undone .* again on broker 3\./);
  t.regex(cut?.advice ?? '', /^Read the config again .* Only broker 3 /);
});

test('a cut is reported although a stale broker had left the old value in doubt', async (t) => {
  const [cut] = await cutsIn(
    atBroker(1, has(1, week), set(10, KEY, MONTH), set(200, KEY, hour)),
    atBroker(2, has(30, MONTH)),
    atBroker(3, has(2, week), has(100, week)),
  );

  t.regex(cut?.cause ?? '', /from 2592000000 .* the one that broker 2 reported\./);
  t.deepEqual(commandsIn(cut), [`--topic orders --add-config ${KEY}=${MONTH}`]);
});

test('a cut that two brokers show is not blamed on a stale broker', async (t) => {
  const [cut] = await cutsIn(atBroker(1, has(1, week)), atBroker(2, has(30, hour)), atBroker(3, has(60, hour)));
  t.notRegex(cut?.text ?? 'stale', /stale/);
});

test('two servers that may be in two clusters each get their own old value, if both are read before either is cut', async (t) => {
  const cuts = await cutsIn(atServer(1, has(1, MONTH), set(20, KEY, hour)), atServer(2, has(2, DAY), set(21, KEY, hour)));

  t.deepEqual(cuts.map(commandsIn), [[`--topic orders --add-config ${KEY}=${MONTH}`], [`--topic orders --add-config ${KEY}=${DAY}`]]);
  t.regex(cuts[1]?.advice ?? '', /--bootstrap-server 10\.0\.0\.2:9092 /);
});

test('the undo at one of two such servers does not undo the cut at the other', async (t) => {
  const cuts = await cutsIn(
    atServer(1, has(1, MONTH), set(20, KEY, hour), has(40, hour), has(100, hour)),
    atServer(2, has(2, DAY), has(41, DAY), set(60, KEY, hour), set(80, KEY, DAY), has(101, DAY)),
  );

  t.deepEqual(cuts.map(commandsIn), [[`--topic orders --add-config ${KEY}=${MONTH}`], []]);
  t.regex(cuts[1]?.title ?? '', /later undone/);
});

test('a cut is undone at another server without Metadata, if the servers have not differed', async (t) => {
  const [cut] = await cutsIn(atServer(1, has(1, week), set(20, KEY, hour)), atServer(2, has(2, week), set(60, KEY, week)));
  t.regex(cut?.title ?? '', /later undone/);
});

test('an address does not become the name of a broker resource', async (t) => {
  const connections = [ops(retention(1, week, STATIC), retention(60, hour, Source.broker))];
  const [cut] = await cutsIn(...connections);
  const { history } = await outputOf(scratchFile(t, 'unnamed.pcap', captureOf(...connections)));

  t.like(cut, { resourceTypeName: 'BROKER', resourceName: undefined, server: '10.0.0.1:9092' });
  t.regex(cut?.title ?? '', /of broker 10\.0\.0\.1:9092 was cut/);
  t.deepEqual(
    history.map(({ resourceName }) => resourceName),
    ['orders'],
  );
});

test("a broker's cut is repaired with the safer old value, if the default may have been raised before it", async (t) => {
  const before = [1, 2].map((node) => atBroker(node, retention(1, week)));
  const write = ops(set(100, 'log.retention.ms', hour, 'broker:1'));
  const after = [
    { ...atBroker(1, retention(200, hour, Source.broker)), client: '10.0.0.9:41001' },
    { ...atBroker(2, retention(200, MONTH, Source.allBrokers)), client: '10.0.0.9:41002' },
  ];

  const [cut] = await cutsIn(...before, write, ...after);
  t.deepEqual(commandsIn(cut), [`--broker 1 --add-config log.retention.ms=${MONTH}`]);
});
