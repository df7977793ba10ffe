import test from 'ava';
import { MAX_MERGED_BYTES, MAX_REPEAT_BYTES } from '../../src/limits.ts';
import { columnsOf } from '../../src/output/text.ts';
import { errorCodeOf } from '../helpers/error-codes.ts';
import { type Config, describeConfigs, describeTogether, type ScriptedExchange } from '../helpers/lab.ts';
import { inTurn, rowsOf, screenOf } from './terminal-screen.ts';

const [ON_TOPIC, STATIC, DEFAULT] = [1, 4, 5];
const FULL_HINT = '--full names all topics; --topic selects one.';

const set = (key: string, value: string, source = ON_TOPIC): Config => ({ key, value, source });
const defaults = (count: number) => Array.from({ length: count }, (_, n) => set(`k${n}`, 'v', DEFAULT));
const nameOf = (n: number) => `cluster.topic-${String(n).padStart(2, '0')}`;
const topicsWith = (count: number, configsOf: (n: number) => Config[], more: Parameters<typeof describeConfigs>[3] = {}) =>
  Array.from({ length: count }, (_, n) => describeConfigs(0, `topic:${nameOf(n)}`, configsOf(n), more));
/** Topic 1 overrides what the others inherit, and every fifth topic overrides a default. */
const topics = (count: number, inherited = '2') =>
  topicsWith(count, (n) => [
    ...defaults(20),
    n === 1 ? set('x', '3') : set('x', inherited, STATIC),
    set('y', '1', n % 5 ? DEFAULT : ON_TOPIC),
  ]);
const together = (parts: readonly ScriptedExchange[]) => describeTogether(...parts);
const from = (number: number, screen: string) => rowsOf(screen.slice(screen.search(new RegExp(`^#${number} `, 'm'))));

test.serial('many topics are grouped by their overrides, after their errors', async (t) => {
  const refused = ['a', 'b'].map((name) =>
    describeConfigs(0, `topic:${name}`, [], { errorCode: errorCodeOf('TOPIC_AUTHORIZATION_FAILED') }),
  );
  t.deepEqual(rowsOf(await screenOf(t, inTurn([together([...topics(25), ...refused])]))), [
    '#1',
    'topic a: TOPIC_AUTHORIZATION_FAILED',
    'the same in 1 more resource: topic b',
    'Overrides on 6 of 25 topics',
    'x | 3 | topic cluster.topic-01',
    'y | 1 | 5 topics: cluster.topic-00, cluster.topic-05, cluster.topic-10, …',
    'no overrides | 19 topics: cluster.topic-02, cluster.topic-03, cluster.topic-04, …',
    'Inherited from the broker, unless overridden',
    'x | 2 | static broker config',
    'and 21 defaults; -f configs lists them',
    FULL_HINT,
  ]);
});

test.serial('a value that one of many topics inherits differently names that topic', async (t) => {
  const rows = rowsOf(await screenOf(t, inTurn([together([...topics(25).slice(0, -1), ...topics(25, '9').slice(-1)])])));
  t.deepEqual(rows.slice(6, 8), [
    'x | 2 | static broker config; 23 topics: cluster.topic-00, cluster.topic-02, cluster.topic-03, …',
    'x | 9 | static broker config; topic cluster.topic-24',
  ]);
});

test.serial('a table of selected keys does not say that topics have no overrides at all', async (t) => {
  t.deepEqual(rowsOf(await screenOf(t, inTurn([together(topics(25))]), ['--key', 'k0'])).slice(1, 4), [
    'No overrides of the selected keys on 25 topics: cluster.topic-00, cluster.topic-01, …',
    'Inherited from the broker',
    "k0 | v | the broker's default",
  ]);
});

test.serial('of 5,000 different overrides the lowest and the highest are listed, and a rare key keeps its row', async (t) => {
  const all = topicsWith(5000, (n) => [set('retention.ms', String(1000 * (n < 3 ? 60 : n + 100))), ...(n === 77 ? [set('z', '1')] : [])]);
  const connections = inTurn([together(all)]);
  const screen = await screenOf(t, connections);
  const rows = rowsOf(screen);
  t.is(rows[1], 'Overrides on 5,000 of 5,000 topics');
  t.regex(rows[2] ?? '', /^retention\.ms \| 60000 \(1 min\) \| 3 topics: /);
  t.regex(rows[6] ?? '', /^retention\.ms \| 5099000 .* \| topic cluster\.topic-4999$/);
  t.regex(rows[7] ?? '', /^retention\.ms \| 4,993 other values \| 4,993 topics: /);
  t.is(rows[8], 'z | 1 | topic cluster.topic-77');
  t.true(screen.split('\n').length < 100);
  t.is((await screenOf(t, connections, ['--full'])).match(/^ {6}retention\.ms /gm)?.length, 4998);
});

for (const columns of [60, 80, 120]) {
  test.serial(
    `with 12 keys that differ for each topic, no line of the table exceeds ${columns} columns, and a tree follows soon`,
    async (t) => {
      const all = topicsWith(50, (n) => Array.from({ length: 12 }, (_, key) => set(`some.key.${key}`, `${n}\u001b[2J`)));
      const lines = (await screenOf(t, inTurn([together(all)]), [], columns)).split('\n');
      const tree = lines.findIndex((line) => line.startsWith('DescribeConfigsRequest'));
      t.true(tree > 12 && tree < 40, String(tree));
      t.false(lines.slice(0, tree).some((line) => columnsOf(line) > columns || line.includes('\u001b')));
    },
  );
}

test.serial('topics that are asked for one by one share a table, unless they are very few', async (t) => {
  t.deepEqual(from(2, await screenOf(t, inTurn(topics(25)))).slice(0, 3), [
    '#2 to #25 | 24 responses from 10.0.0.1:9092 until 22:13:44; asked by "tool"',
    'Overrides on 5 of 24 topics',
    'x | 3 | topic cluster.topic-01',
  ]);
  t.is((await screenOf(t, inTurn(topics(4)))).match(/^ {4}topic cluster/gm)?.length, 4);
  t.is((await screenOf(t, inTurn(topics(25)), ['-f', 'configs'])).match(/^ {4}topic cluster/gm)?.length, 25);
});

test.serial('beyond MAX_MERGED_BYTES a shared table is printed, and another begins', async (t) => {
  const value = 'v'.repeat(30_000);
  // A character counts as two bytes.
  const count = Math.ceil((1.5 * MAX_MERGED_BYTES) / (2 * value.length));
  const screen = await screenOf(t, inTurn(topicsWith(count, (n) => [set('x', n + value)])));
  const sizes = Array.from(screen.matchAll(/Overrides on (\d+) of/g), ([, size]) => Number(size));
  t.deepEqual([sizes.length, sizes.reduce((sum, size) => sum + size)], [2, count - 1]);
});

test.serial('topics that are described again, in any order or alone, take one line', async (t) => {
  const [all, reversed] = [together(topics(25)), together(topics(25).reverse())];
  t.deepEqual(from(2, await screenOf(t, inTurn([all, reversed]))), ['#2 | 25 topics at 22:13:21, same values as before; from "tool"']);
  t.deepEqual(from(2, await screenOf(t, inTurn([all, ...topics(1)]))), [
    '#2 | topic cluster.topic-00 at 22:13:21, same values as before; from "tool"',
  ]);
  t.deepEqual(from(2, await screenOf(t, inTurn([all, all, reversed, ...topics(3)]))), [
    '#2 to #6 | 5 exchanges until 22:13:25, same values as before; from "tool"',
  ]);
  t.is((await screenOf(t, inTurn([all, reversed]), ['-f', 'configs'])).match(/^ {4}topic cluster/gm)?.length, 50);
});

test.serial('another server with the same values is named', async (t) => {
  const other = { client: '10.0.0.9:40001', server: '10.0.0.2:9092', script: [{ ...together(topics(25).reverse()), at: 1 }] };
  t.deepEqual(from(2, await screenOf(t, [...inTurn([together(topics(25))]), other])), [
    '#2 | 10.0.0.2:9092 at 22:13:21 gave the same values as another server for 25 topics; asked by "tool"',
  ]);
});

test.serial('a key that the broker left out is reported, although all other values are known', async (t) => {
  const again = topicsWith(1, () => defaults(5), { keys: ['k0', 'k1', 'k2', 'k3', 'k4', 'typo'] });
  t.true(from(2, await screenOf(t, inTurn([together(topics(25)), ...again]))).includes('asked for, but not in the response: typo'));
});

test.serial('of topics that are described again, only the changed and the new ones are listed', async (t) => {
  const changed = describeConfigs(0, `topic:${nameOf(1)}`, [...defaults(20), set('x', '4'), set('y', '1', DEFAULT)]);
  const later = topics(26).map((topic, n) => (n === 1 ? changed : topic));
  const rows = from(2, await screenOf(t, inTurn([together(topics(25)), together(later.reverse())])));
  t.deepEqual(rows.slice(1, 6), [
    'topic cluster.topic-01: 22 configs',
    'x | 3 → 4 | set on the topic | (changed since #1)',
    '21 other configs unchanged',
    'Overrides on 1 of 1 topic',
    'y | 1 | topic cluster.topic-25',
  ]);
  t.true(rows.includes('24 topics with the same values as before'));
});

test.serial('a change that many topics inherit has its rows once', async (t) => {
  const rows = from(2, await screenOf(t, inTurn([together(topics(25)), together(topics(25, '1'))]), [], 200));
  const names = [2, 3, 4, 5, 6, 7].map((n) => `topic ${nameOf(n)}`).join(', ');
  t.deepEqual(rows.slice(1, 5), [
    'topic cluster.topic-00: 22 configs',
    'x | 2 → 1 | static broker config | (changed since #1)',
    '21 other configs unchanged',
    `the same in 23 more resources: ${names} and 17 more`,
  ]);
  const oneByOne = await screenOf(t, inTurn([...topics(25).slice(2), ...topics(25, '1').slice(2)]), [], 200);
  t.regex(oneByOne, /^#25 to #46 {2}topic cluster\.topic-03, .* and 16 more: x changed as in #24$/m);
});

test.serial('a long first tree has the first resource that matches the filter, and later long trees are omitted', async (t) => {
  const broker = describeConfigs(0, 'broker:1', defaults(300));
  const connections = inTurn([together(topics(100)), broker]);
  const screen = await screenOf(t, connections);
  t.deepEqual(screen.match(/ResourceName string = \S+/g), Array(2).fill('ResourceName string = "cluster.topic-00"'));
  t.regex(screen, /The tree below is shortened.*Results .* = 100 elements, 99 not shown/s);
  t.regex(await screenOf(t, connections, ['--topic', nameOf(42)]), /ResourceName string = "cluster\.topic-42"/);
  t.regex(await screenOf(t, inTurn([broker])), /Configs .* = 300 elements, 260 not shown/);
  t.regex(await screenOf(t, connections, ['--depth', '4']), /\+--.*"cluster\.topic-99"/);
  t.notRegex(await screenOf(t, connections, ['-f', 'tree']), /not shown/);
});

test.serial('a change is marked among 10,000 topics', async (t) => {
  const polls = (value: string) =>
    Array.from({ length: 100 }, (_, part) =>
      describeTogether(
        ...Array.from({ length: 100 }, (_, at) =>
          describeConfigs(0, `topic:t${100 * part + at}`, [...defaults(33), set('x', part + at === 198 ? value : '1')]),
        ),
      ),
    );
  const script = [...polls('1'), ...polls('2').slice(-1)];
  t.regex(await screenOf(t, inTurn(script), ['--depth', '0']), /Changes seen in these responses\n +topic t9999: x\n +1 → 2 in #101\n/);
});

test.serial('beyond MAX_REPEAT_BYTES a note says so, exchanges are printed in full, and earlier ones still fold', async (t) => {
  const value = 'v'.repeat(30_000);
  const topic = (index: number) => describeConfigs(0, `topic:t${index}`, [set('x', value + index)]);
  // A character counts as two bytes.
  const count = Math.ceil(MAX_REPEAT_BYTES / (2 * value.length));
  const all = Array.from({ length: count }, (_, index) => topic(index));
  const text = await screenOf(t, inTurn([...all, topic(0), topic(count - 1), topic(0)]), ['--depth', '0']);
  const lines = from(count + 2, text);
  t.is(text.match(/The memory limit for comparing responses is reached/g)?.length, 1);
  t.is(lines[1], `topic t${count - 1}: 1 config`);
  t.regex(lines.at(-2) ?? '', /repeat of #1 /);
  t.is(lines.at(-1), 'A memory limit was reached, so there may be more changes than are marked.');
});
