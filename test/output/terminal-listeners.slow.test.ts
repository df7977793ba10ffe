// The default view of a cluster that is read through several brokers or listeners.

import test, { type ExecutionContext } from 'ava';
import { connectionFrom } from '../helpers/cluster-lab.ts';
import { errorCodeOf } from '../helpers/error-codes.ts';
import { deleteTopics, describeConfigs, metadata } from '../helpers/lab.ts';
import { runInProcess } from '../helpers/run-cli.ts';
import { inTurn, screenOf } from './terminal-screen.ts';

const RECORDING = 'test/data/configs/two-listeners.pcap.gz';
const [ON_TOPIC, ON_BROKER] = [1, 2];

/** `a` and `b` are listeners of broker 1, and `c` is broker 2. */
const LISTENERS = { a: [1, '10.0.0.1', 9092], b: [1, '10.0.0.1', 9094], c: [2, '10.0.0.2', 9092] } as const;

/** `a1 b2`: `a` returns the value 1, and then `b` returns 2. */
function screenOfReads(t: ExecutionContext, reads: string, source: number): Promise<string> {
  const connections = reads.split(' ').map(([name, value = ''], at) => {
    const listener = LISTENERS[name as keyof typeof LISTENERS];
    const script = [metadata(at, [listener]), describeConfigs(at + 0.5, 'topic:orders', [{ key: 'x', value, source }])];
    return connectionFrom('admin', script, { server: `${listener[1]}:${listener[2]}` });
  });
  return screenOf(t, connections, [], 200);
}

/** `#3 1 → 2` for each exchange that shows a change. */
function changesIn(screen: string): string[] {
  const [list = ''] = screen.split(/^(?:Changes seen|Differences seen|The fields of)/m);
  return list.split(/\n(?=#)/).flatMap((entry) => {
    const change = /\d → \d(?= .*changed since)|(?<=changed )as in #\d+/.exec(entry);
    return change === null ? [] : `${entry.split(' ')[0]} ${change[0]}`;
  });
}

// biome-ignore format: a table
const cases: [title: string, reads: string, source: number, changes: string[], history?: string][] = [
  ['two listeners', 'a1 b1 a2 b2', ON_TOPIC, ['#3 1 → 2']],
  ['two brokers', 'a1 c1 a2 c2', ON_TOPIC, ['#3 1 → 2']],
  ['servers that take turns to see a change first', 'a1 c1 a2 c2 c3 a3', ON_TOPIC, ['#3 1 → 2', '#5 2 → 3'], '1 → 2 in #3 → 3 in #5'],
  ['a server that missed a change', 'a1 c1 a2 a3 c3', ON_TOPIC, ['#3 1 → 2', '#4 2 → 3']],
  ['a change that is made twice', 'a1 c1 a2 c2 a1 c1 c2 a2', ON_TOPIC, ['#3 1 → 2', '#5 2 → 1', '#7 1 → 2']],
  ['a broker that lagged', 'a1 c1 a2 c1 c2', ON_TOPIC, ['#3 1 → 2', '#5 1 → 2'], '1 → 2 in #3'],
  ['a broker that is a change behind', 'a1 c1 a2 a3 c2', ON_TOPIC, ['#3 1 → 2', '#4 2 → 3', '#5 1 → 2']],
  ['a value that the other server had only differed in', 'a1 c2 a2', ON_TOPIC, ['#3 1 → 2']],
  ["one broker's own config at two listeners", 'a1 b1 a2 b2', ON_BROKER, ['#3 1 → 2']],
  ['the own configs of two brokers', 'a1 c1 a2 c2', ON_BROKER, ['#3 1 → 2', '#4 as in #3']],
  ['two containers with the same cluster id and node id', 'a1 b2 a1 b2', ON_TOPIC, []],
];

for (const [title, reads, source, changes, history] of cases) {
  test.serial(`each change is shown once: ${title}`, async (t) => {
    const screen = await screenOfReads(t, reads, source);
    t.deepEqual(changesIn(screen), changes);
    if (history !== undefined) t.is(/^Changes seen.*\n((?: .*\n)+)/m.exec(screen)?.[1], `    topic orders: x\n      ${history}\n`);
  });
}

async function recordingScreen(args: readonly string[], columns = 100): Promise<string> {
  return (await runInProcess(['-q', '--no-color', ...args, RECORDING], { columns, rows: 24 })).stdout.toString();
}

for (const columns of [60, 80, 100, 120, 200]) {
  test.serial(`the values of a resource begin in one column, and so do its sources, in ${columns} columns`, async (t) => {
    const [list = ''] = (await recordingScreen([], columns)).split(/^Changes seen/m);
    const tables = list.match(/(?:^ {6}.*\n)+/gm) ?? [];
    t.true(tables.length > 20);

    for (const table of tables) {
      const values = Array.from(table.matchAll(/^ {6}(?: {2}overridden: )?[\w.]+ {2,}/gm), ([start]) => start.length);
      // What fits nowhere else begins a line, at the indentation of 8.
      const sources = Array.from(
        table.matchAll(/^.{7,} {2}(?=set on|set for|Kafka's default|\d+ topics:|topic )/gm),
        ([start]) => start.length,
      );
      t.true(new Set(values).size <= 1 && new Set(sources).size <= 1, table);
    }
  });
}

test.serial('--error shows the failed resources, also in its tree, and counts the others', async (t) => {
  const screen = await recordingScreen(['--error']);
  t.regex(screen, /prod\.paymnets: UNKNOWN_TOPIC_OR_PARTITION\n.*TOPIC_AUTHORIZATION_FAILED\n.*\n +The filter leaves out 1 other resource/);
  t.regex(screen, /^#25 to #236 {2}8 exchanges until [\d:]+, same errors as before/m);
  t.notRegex(screen, /retention\.ms/);
  t.regex(await recordingScreen(['--error', '-f', 'ndjson']), /retention\.ms/);
});

test.serial('--error with a name leaves out the resources with other errors', async (t) => {
  const screen = await recordingScreen(['--error=TOPIC_AUTHORIZATION_FAILED']);
  t.regex(screen, /The filter leaves out 2 other resources/);
  t.notRegex(screen, /UNKNOWN_TOPIC_OR_PARTITION/);
});

test.serial('--error lists only the failed part of a write', async (t) => {
  const deletion = deleteTopics(0, { orders: errorCodeOf('TOPIC_AUTHORIZATION_FAILED'), clicks: 0 });
  const screen = await screenOf(t, inTurn([deletion]), ['--error']);
  t.regex(screen, /topic orders/);
  t.notRegex(screen, /clicks/);
});

test.serial('--key has a hint instead of trees, unless an option for trees is given', async (t) => {
  const args = ['--topic', 'prod.audit', '--key', 'retention.ms'];
  const screen = await recordingScreen(args);
  t.notRegex(screen, /DescribeConfigsResponse/);
  t.regex(screen, /^-f tree prints all fields of each exchange\.$/m);
  for (const option of [['--hex'], ['--depth', '2']]) t.regex(await recordingScreen([...args, ...option]), /DescribeConfigsResponse/);
});
