import test from 'ava';
import { errorCodeOf } from '../helpers/error-codes.ts';
import {
  alter,
  captureOf,
  describeAll,
  describeConfigs,
  describeTogether,
  metadata,
  type ScriptedConnection,
  type ScriptedExchange,
} from '../helpers/lab.ts';
import { spawnCli } from '../helpers/run-cli.ts';
import { inTurn, screenOf } from './terminal-screen.ts';

const ON_TOPIC = 1;
const STATIC = 4;
const WIDE = 400;

const topics = (count: number) => Array.from({ length: count }, (_, index) => `topic:t${index}`);
const inherits = (topic: string, value: string) => describeAll(0, topic, [{ key: 'retention.ms', value, source: STATIC }]);
const overrides = (topic: string, value: string) => describeAll(0, topic, [{ key: 'retention.ms', value, source: ON_TOPIC }]);
const countIn = (screen: string, pattern: RegExp) => screen.match(pattern)?.length ?? 0;

/** Each exchange goes to the broker with this number. */
function toBrokers(steps: readonly (readonly [broker: number, exchange: ScriptedExchange])[]): ScriptedConnection[] {
  return steps.map(([broker, exchange], at) => ({
    client: `10.0.1.1:${40_000 + at}`,
    server: `10.0.0.${broker}:9092`,
    script: [{ ...exchange, at }],
  }));
}

// Broker 2 has another default, which only the topics with an odd number inherit.
const answerOf = (broker: number, topic: string) => (/[02468]$/.test(topic) ? overrides(topic, '9') : inherits(topic, `${broker}`));
const orders = {
  'one broker after the other': [1, 2].flatMap((broker) => topics(8).map((topic) => [broker, answerOf(broker, topic)] as const)),
  'both brokers for each topic': topics(8).flatMap((topic) => [1, 2].map((broker) => [broker, answerOf(broker, topic)] as const)),
  'several topics in a request': [1, 2].flatMap((broker) =>
    [topics(2), topics(8).slice(2)].map((some) => [broker, describeTogether(...some.map((topic) => answerOf(broker, topic)))] as const),
  ),
};

for (const [order, steps] of Object.entries(orders)) {
  test(`a difference between two brokers has one table, with ${order}`, async (t) => {
    const screen = await screenOf(t, toBrokers(steps), [], WIDE);
    t.is(countIn(screen, /differs from #/g), 1);
    const folded = screen.match(/^#.*retention\.ms differs between the servers as in #\d+$/gm)?.join();
    t.deepEqual(folded?.match(/(?<=topic )t\d/g), ['t3', 't5', 't7']);
  });
}

test('a difference with another value, or of another server, has its own table', async (t) => {
  const first = topics(3).map((topic) => [1, inherits(topic, '1')] as const);
  const others = [
    [2, inherits('topic:t0', '2')],
    [2, inherits('topic:t1', '3')],
    [3, inherits('topic:t2', '2')],
  ] as const;
  t.is(countIn(await screenOf(t, toBrokers([...first, ...others]), [], WIDE), /differs from #/g), 3);
});

test('a line names the resource that it refers to, if that exchange has several changes', async (t) => {
  const both = (one: string, other: string) => describeTogether(overrides('topic:a', one), overrides('topic:b', other));
  const script = [both('1', '2'), overrides('topic:c', '2'), both('5', '6'), overrides('topic:c', '6')];
  t.regex(await screenOf(t, inTurn(script), [], WIDE), /^#4 {2}topic c: retention\.ms changed as for topic b in #3$/m);
});

test('keys whose source alone changed are one line, and one entry of the changes', async (t) => {
  const keys = ['flush.ms', 'preallocate', 'segment.bytes', 'segment.ms'];
  const described = (source: number) =>
    describeAll(
      0,
      'topic:a',
      keys.map((key) => ({ key, value: '1', source })),
    );
  const script = inTurn([described(STATIC), described(ON_TOPIC)]);

  const screen = await screenOf(t, script, [], WIDE);
  t.is(countIn(screen, /changed since/g), 1);
  t.regex(screen, /4 keys with the same values, but now set on the topic \(changed since #1; was static broker config\): flush\.ms, /);
  t.regex(
    screen,
    /topic a: the source of flush\.ms, preallocate, segment\.bytes and 1 more\n +the same values, but set on the topic in #2\n\n/,
  );
  t.is(countIn(await screenOf(t, script, ['--full'], WIDE), /changed since/g), 4);
});

test('a default that a refused write names is shown in the next response, and only there', async (t) => {
  const read = describeAll(0, 'topic:a');
  const refused = alter(0, 'topic:a', [['cleanup.policy', 0, 'compact']], { errorCode: errorCodeOf('POLICY_VIOLATION') });
  const [list = ''] = (await screenOf(t, inTurn([read, refused, read, read]))).split('The fields of');
  t.is(countIn(list, /cleanup\.policy +delete/g), 1);
  t.regex(list, /^#2 .*cleanup\.policy +delete.*^#3 +repeat/ms);
});

test('the table of many topics has a default that a write names', async (t) => {
  const deletion = alter(0, 'topic:t2', [['cleanup.policy', 1, null]]);
  const all = describeTogether(...topics(5).map((topic) => describeAll(0, topic)));
  t.regex(await screenOf(t, inTurn([deletion, all])), /cleanup\.policy +delete +Kafka's default; topic t2\n/);
});

test('the changes that are not listed at the end are counted by resource', async (t) => {
  const before = topics(20).map((topic, index) => overrides(topic, `${100 + Math.min(index, 8)}`));
  const after = topics(20).map((topic) => overrides(topic, '1'));
  const screen = await screenOf(t, inTurn([describeTogether(...before), describeTogether(...after)]));
  t.regex(screen, /and more configs of 12 resources; search above for "changed"/);
});

test('a wait behind another request is mentioned only if it is long', async (t) => {
  const behind = (takes: number) => [
    { script: [{ ...metadata(0, []), takes }, describeConfigs(0.0001, 'topic:a', [], { takes: takes + 0.001 })] },
  ];
  t.regex(await screenOf(t, behind(0.5)), /queued 500 ms behind an earlier Metadata/);
  t.notRegex(await screenOf(t, behind(0.005)), /queued/);
});

test('piped input has a tree only if one is asked for', async (t) => {
  const input = captureOf({ script: [overrides('topic:a', '1')] });
  const { stdout } = await spawnCli(['-f', 'table', '-'], { input });
  t.regex(stdout, /retention\.ms/);
  t.notRegex(stdout, /DescribeConfigsRequest message/);
  t.regex((await spawnCli(['-f', 'table', '--depth', '2', '-'], { input })).stdout, /DescribeConfigsRequest message/);
});
