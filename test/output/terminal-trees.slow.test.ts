import test from 'ava';
import { OUTPUT_SPILL_BYTES } from '../../src/limits.ts';
import { columnsOf } from '../../src/output/text.ts';
import { errorCodeOf } from '../helpers/error-codes.ts';
import { range } from '../helpers/group-lab.ts';
import { captureOf, describeConfigs, describeTogether, type ScriptedExchange, saslAuthenticate, saslHandshake } from '../helpers/lab.ts';
import { linuxTest } from '../helpers/linux.ts';
import { runInProcess } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { onTerminal } from '../helpers/terminal.ts';
import { inTurn, rowsOf, screenOf, wholeScreenOf } from './terminal-screen.ts';

// The order of the list and the trees on a terminal, and what the list merges.

const read = (topic: string, more = {}, value = '1') => describeConfigs(0, `topic:${topic}`, [{ key: 'x', value, source: 1 }], more);
const failed = (topic: string, error = 'TOPIC_AUTHORIZATION_FAILED') =>
  describeConfigs(0, `topic:${topic}`, [], { errorCode: errorCodeOf(error) });
const unanswered = (topic: string) => read(topic, { response: null });

function failedWith(topic: string, errorMessage: string): ScriptedExchange {
  const result = { errorCode: errorCodeOf('INVALID_REQUEST'), errorMessage, resourceType: 2, resourceName: topic, configs: [] };
  return { ...failed(topic), response: { throttleTimeMs: 0, results: [result] } };
}

/** The headings of a screen, and `tree` for the trees of an exchange. */
function outlineOf(screen: string): string {
  const headings = screen.match(/^(#\d+( to #\d+)?|The fields of #\d+|DescribeConfigsRequest message|Changes seen)/gm) ?? [];
  return headings
    .join(', ')
    .replaceAll('DescribeConfigsRequest message', 'tree')
    .replace(/The fields (of #\d+), tree/g, 'tree $1');
}

const outlines: [title: string, script: ScriptedExchange[], expected: string, args?: string[]][] = [
  ['the list, the changes, and then the trees', [read('a'), read('a', {}, '2')], '#1, #2, Changes seen, tree of #1'],
  ['one tree for each version', [read('a'), read('b', { version: 2 }), read('c', { version: 2 })], '#1, #2, #3, tree of #1, tree of #2'],
  ['a known request that fails has a tree', [read('a'), failed('a')], '#1, #2, tree of #1, tree of #2'],
  ['errors share a tree', [failed('a'), failed('b', 'UNKNOWN_TOPIC_OR_PARTITION')], '#1, #2, tree of #1'],
  ['requests without a response share a tree', [unanswered('a'), unanswered('b')], '#1, #2, tree of #1'],
  ['equal unanswered requests are merged', ['a', 'b', 'c'].map(unanswered), '#1, #2 to #3, tree of #1'],
  ['--hex has each tree after its exchange', [read('a'), read('a')], '#1, tree, #2, tree', ['--hex']],
  ['equal errors are merged', [failed('a'), failed('b'), failed('c')], '#1, #2 to #3, tree of #1'],
  [
    'so are messages that differ in the name',
    ['a', 'b', 'c'].map((name) => failedWith(name, `Bad name: ${name}.`)),
    '#1, #2 to #3, tree of #1',
  ],
  ['other messages are not', [failedWith('a', 'one'), failedWith('b', 'two'), failedWith('c', 'three')], '#1, #2, #3, tree of #1'],
  ["another client's error is not", [failed('a'), failed('b'), { ...failed('c'), clientId: 'ui' }], '#1, #2, #3, tree of #1'],
  ['nor is an error beside values', [failed('a'), failed('b'), describeTogether(failed('c'), read('d'))], '#1, #2, #3, tree of #1'],
];

for (const [title, script, expected, args] of outlines)
  test.serial(`outline: ${title}`, async (t) => t.is(outlineOf(await screenOf(t, inTurn(script), args)), expected));

test.serial('merged errors name their resources, server and client', async (t) => {
  t.deepEqual(rowsOf(await screenOf(t, inTurn([failed('a'), failed('b'), failed('c')]))).slice(2), [
    '#2 to #3 | 2 responses from 10.0.0.1:9092 until 22:13:22; asked by "tool"',
    'TOPIC_AUTHORIZATION_FAILED, as in #1, for 2 resources: topic b, topic c',
  ]);
});

test.serial('the shortened tree of an error has the resource that failed', async (t) => {
  const screen = await screenOf(t, inTurn([describeTogether(...range(20).map((index) => read(`t${index}`)), failed('secret'))]));
  t.deepEqual(screen.match(/(?<=ResourceName string = )\S+/g), ['"secret"', '"secret"']);
});

test.serial('trees beyond OUTPUT_SPILL_BYTES are not held back, and stay whole', async (t) => {
  const keys = range(OUTPUT_SPILL_BYTES / 64).map((index) => `key.${index}`);
  const screen = await screenOf(t, inTurn([read('a', { keys }), failed('b'), read('c')]));
  t.is(outlineOf(screen), '#1, tree of #1, #2, #3, tree of #2');
  t.is(screen.slice(0, screen.indexOf('\n#2 ')).match(/string\[\d+]/g)?.length, keys.length);
});

test.serial('the trees are printed although the file is damaged', async (t) => {
  const damaged = Buffer.concat([captureOf(...inTurn([read('a'), read('b')])), Buffer.alloc(100, 0xff)]);
  const { code, stdout } = await runInProcess(['--no-color', scratchFile(t, 'a.pcap', damaged)], { columns: 80, rows: 24 });
  t.deepEqual([code, outlineOf(stdout.toString())], [1, '#1, #2, tree of #1']);
});

linuxTest('live input has each tree that --depth asks for after its exchange', async (t) => {
  const file = scratchFile(t, 'a.pcap', captureOf(...inTurn([read('a'), failed('b'), read('c')])));
  t.is(outlineOf(await onTerminal(`cat '${file}' | kafka_dissect --depth 9 --no-color -`)), '#1, tree of #1, #2, tree of #2, #3');
});

test.serial('a folded line wraps to name its clients, and says how to list more than 20', async (t) => {
  const polls = (count: number) => inTurn([read('a'), ...range(count).map((index) => read('a', { clientId: `adminclient-${index}` }))]);
  const screen = await screenOf(t, polls(20), [], 80);
  t.is(screen.match(/"adminclient-\d+"/g)?.length, 20);
  t.true(screen.split('\n').every((line) => columnsOf(line) <= 80));
  t.regex(await screenOf(t, polls(21), [], 1000), /and others \(1 request; -f line lists all\)/);
});

test.serial('a folded line names another user even after 20 clients', async (t) => {
  const polls = range(22).map((at) => read('a', { clientId: `adminclient-${at}`, at }));
  const login = [saslHandshake(30, 'PLAIN'), saslAuthenticate(30, '\0eve\0password')];
  const screen = await screenOf(t, [{ script: polls }, { client: '10.0.0.7:40001', script: [...login, read('a', { at: 31 })] }], [], 1000);
  t.regex(screen, /"tool" \(User:eve\) and others \(1 request;/);
});

test.serial('-f line shortens a client id only if that saves a line', async (t) => {
  const clientId = 'strimzi-topic-operator-of-the-east';
  for (const [columns, isWhole] of [
    [80, false],
    [110, true],
    [130, true],
  ] as const) {
    const screen = await screenOf(t, inTurn([read('orders.returned', { clientId })]), ['-f', 'line'], columns);
    t.is(screen.includes(clientId), isWhole, screen);
    t.true(columnsOf(screen.trimEnd()) <= columns, screen);
  }
});

test.serial('a long -f configs for one key points to describe', async (t) => {
  const topics = (count: number) => inTurn(range(count).map((index) => read(`t${index}`)));
  t.regex(await wholeScreenOf(t, topics(20), ['-f', 'configs', '--key', 'x']), /kafka-dissect describe --key x /);
  t.notRegex(await wholeScreenOf(t, topics(3), ['-f', 'configs', '--key', 'x']), /kafka-dissect describe/);
});
