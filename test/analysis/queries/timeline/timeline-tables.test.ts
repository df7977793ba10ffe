import test, { type ExecutionContext } from 'ava';
import { alter, captureOf, describeConfigs, type ScriptedExchange, timeAt } from '../../../helpers/lab.ts';
import { configRecord, topicRecord } from '../../../helpers/record-batch.ts';
import { runInProcess } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { fetched } from '../../configs/metadata-log-lab.ts';
import { create } from '../../configs/topic-lab.ts';

/** The lines that begin with a time, as the second of the capture and the rest. */
async function timedLines(t: ExecutionContext, script: readonly ScriptedExchange[], columns: number | null = 200): Promise<string[]> {
  const args = ['timeline', '-f', 'table', '--no-color', '--no-pager', scratchFile(t, 'lab.pcap', captureOf({ script }))];
  const { stdout } = await runInProcess(args, columns === null ? null : { columns, rows: 100 });
  const text = stdout
    .toString()
    .replaceAll(/\s\(packet\s\d+\)/g, '')
    .replaceAll(/ +/g, ' ');
  const secondOf = (clock: string) => (Date.parse(`${timeAt(0).slice(0, 11)}${clock}Z`) - Date.parse(timeAt(0))) / 1000;
  return Array.from(
    text.replaceAll(/\d\d:\d\d:\d\d(\.\d+)?/g, (clock) => `@${secondOf(clock)}`).matchAll(/^ ?(@.*|and \d+ more.*)$/gm),
    ([, line = '']) => line,
  );
}

const KEY = 'min.insync.replicas';
const set = (at: number, value: string, resource = 'topic:orders') => alter(at, resource, [[KEY, 0, value]]);
const logged = (value: string) => configRecord(2, 'orders', KEY, value);
const deletion = (at: number): ScriptedExchange => ({
  api: 20,
  version: 4,
  at,
  request: { topicNames: ['orders'], timeoutMs: 1000 },
  response: { throttleTimeMs: 0, responses: [{ name: 'orders', errorCode: 0 }] },
});

const withSource = (at: number, value: string, source: number) => describeConfigs(at, 'topic:orders', [{ key: KEY, value, source }]);
const unset = (at: number) => alter(at, 'topic:orders', [[KEY, 1, null]]);

const stories: readonly (readonly [title: string, script: readonly ScriptedExchange[], lines: readonly string[]])[] = [
  [
    'the value that a deleted override leaves',
    [withSource(1, '2', 1), unset(2), withSource(9, '1', 5)],
    ["@2 1 client tool deleted the override; new source: Kafka's default"],
  ],
  [
    'that a deleted override was equal to the default',
    [withSource(1, '1', 1), unset(2), withSource(9, '1', 5)],
    ["@2 1 client tool deleted the override; same value, new source: Kafka's default"],
  ],
  [
    'a deletion between the changes before and after it',
    [create(1, { [KEY]: '1' }), set(2, '2'), deletion(3), create(4, { [KEY]: '3' })],
    [
      '@1 1 client tool created the topic',
      '@2 2 client tool set it',
      '@3 - client tool deleted the topic',
      '@4 3 client tool created the topic again',
    ],
  ],
  [
    'the deletion of a topic that is older than the capture',
    [set(1, '2'), deletion(3)],
    ['@1 2 client tool set it', '@3 - client tool deleted the topic'],
  ],
  [
    'a topic that only the metadata log shows as created again',
    [
      fetched(
        40,
        'raft',
        [1, 10, topicRecord('orders', 1), logged('1')],
        [3, 20, topicRecord(null, 1)],
        [4, 40, topicRecord('orders', 2), logged('2')],
      ),
    ],
    [
      '@10 1 the topic was created, seen in the metadata log',
      '@20 - the topic was deleted, seen in the metadata log',
      '@40 2 the topic was created again, seen in the metadata log',
    ],
  ],
  [
    'a topic that only a response shows as created again',
    [set(1, '2'), deletion(3), describeConfigs(30, 'topic:orders', [{ key: KEY, value: '1', source: 5 }])],
    [
      '@1 2 client tool set it',
      '@3 - client tool deleted the topic',
      "@30 1 the topic was created again, between @3 and @30; new source: Kafka's default",
    ],
  ],
];
for (const [title, script, lines] of stories)
  test.serial(`timeline shows ${title}`, async (t) => t.deepEqual(await timedLines(t, script), lines));

test.serial('timeline in a pipe has a line for a deletion, in order of time', async (t) => {
  t.deepEqual(await timedLines(t, [set(1, '2'), deletion(3), set(5, '2', 'topic:other')], null), [
    `@1 topic orders ${KEY} ? 2 client tool set it`,
    '@3 topic orders - - - client tool deleted the topic',
    `@5 topic other ${KEY} ? 2 client tool set it`,
  ]);
});

test.serial('timeline keeps apart the writes to different resources that changed nothing', async (t) => {
  const lines = await timedLines(t, [set(1, '2'), set(2, '2', 'broker:1'), set(3, '2'), set(4, '2', 'broker:1'), set(5, '2')]);
  t.deepEqual(lines.slice(2), [
    `@3 client tool set ${KEY} of topic orders, 2 times until @5; that left this key unchanged`,
    `@4 client tool set ${KEY} of broker 1; that left this key unchanged`,
  ]);
});

test.serial('timeline on a terminal counts the last of many writes that changed nothing', async (t) => {
  const round = (start: number) => Array.from({ length: 13 }, (_, index) => set(start + index, '2', `topic:t${index}`));
  t.is((await timedLines(t, [...round(0), ...round(20)])).at(-1), 'and 3 more, which --topic or a pipe shows');
});

test.serial('a note on a config is one sentence that names the key and the topic', async (t) => {
  const script = [
    alter(0, 'topic:orders', [['retention.ms', 0, '60000']]),
    describeConfigs(1, 'topic:orders', [
      { key: 'retention.ms', value: '60000', source: 1 },
      { key: 'cleanup.policy', value: 'compact', source: 1 },
    ]),
  ];
  const { stdout } = await runInProcess(['timeline', '--no-color', scratchFile(t, 'a.pcap', captureOf({ script }))], {
    columns: 100,
    rows: 50,
  });
  t.regex(
    String(stdout),
    /^Notes on configs\n {2}retention\.ms of topic orders: this setting has no effect without cleanup\.policy=delete$/m,
  );
});
