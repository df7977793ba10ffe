import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { type Config, captureOf, describeConfigs, describeTogether, frame, type Raw, type ScriptedExchange } from '../helpers/lab.ts';
import { linuxTest } from '../helpers/linux.ts';
import { whyMissing } from '../helpers/maven.ts';
import { runScript } from '../helpers/run-cli.ts';
import { scratchFile, scratchFolder } from '../helpers/scratch.ts';
import { examplesOf } from './console.ts';

// The sample captures mostly have one topic in each response. Here the manual's recipes run on responses with many, beside refusals, a
// withheld value, a missing response and a truncated one.

const jqTest = whyMissing('jq') === null ? linuxTest : test.skip;
const SAMPLE = /captures\/\S+/;
const TOPIC_AUTHORIZATION_FAILED = 29;

const retention = (topic: string, value: string) => describeConfigs(0, `topic:${topic}`, [{ key: 'retention.ms', value, source: 1 }]);
const refused = (resource: string) => describeConfigs(0, resource, [], { errorCode: TOPIC_AUTHORIZATION_FAILED });
const password: Config = { key: 'ssl.key.password', value: null, source: 4, isSensitive: true };
const others = ['audit', 'invoices-dlq', 'orders-dlq', '1'].map((topic) => retention(topic, '999'));

function sentBy(clientId: string, at: number, ...parts: ScriptedExchange[]): ScriptedExchange {
  return { ...describeTogether(...parts), clientId, at, correlationId: at };
}

/** The exchange as in a capture whose response ends after the name of its first resource. */
function truncated({ api, version, at, clientId = null, request, response }: ScriptedExchange): Raw[] {
  const header = { correlationId: at, clientId };
  return [
    { from: 'client', at, bytes: frame(api, version, 'request', header, request) },
    { from: 'server', at, bytes: frame(api, version, 'response', header, response ?? {}).subarray(0, 24) },
  ];
}

const CAPTURE = captureOf(
  {
    script: [
      sentBy('ui', 1, ...others, retention('invoices', '100'), retention('orders', '200')),
      sentBy('ui', 2, refused('topic:payroll'), retention('orders', '300'), ...others, describeConfigs(0, 'broker:1', [password])),
      sentBy('report', 3, ...others, refused('topic:orders'), refused('group:orders'), refused('topic:payroll')),
      { ...sentBy('ui', 4, retention('audit', '999')), response: null },
    ],
  },
  { client: '10.0.0.9:40001', script: truncated(sentBy('report', 5, ...others)) },
);

/** The lines that each recipe must print, by a part of its command. */
const ANSWERS: Readonly<Record<string, readonly string[]>> = {
  '[.clientId, .key, .value]': ['["ui","retention.ms","100"]'],
  '(sensitive)': [
    'BROKER 1 ssl.key.password=(sensitive)',
    'TOPIC 1 retention.ms=999',
    'TOPIC audit retention.ms=999',
    'TOPIC invoices retention.ms=100',
    'TOPIC invoices-dlq retention.ms=999',
    'TOPIC orders retention.ms=200',
    'TOPIC orders retention.ms=300',
    'TOPIC orders-dlq retention.ms=999',
  ],
  'group_by(.value)': [
    '{"time":"2023-11-14T22:13:21.000010Z","value":"200","clientId":"ui"}',
    '{"time":"2023-11-14T22:13:22.000010Z","value":"300","clientId":"ui"}',
  ],
  '.resourceName == "orders"': ['1 report TOPIC_AUTHORIZATION_FAILED'],
  'group_by(.clientId)': ['{"clientId":"ui","requests":3}', '{"clientId":"report","requests":2}'],
  '.errorName? // empty': ['3 report TOPIC_AUTHORIZATION_FAILED', '1 ui TOPIC_AUTHORIZATION_FAILED'],
  '-f line --topic invoices': ['1'],
};

const recipes = ['README.md', 'docs/jq.md', 'docs/reading.md']
  .flatMap((page) => examplesOf(readFileSync(page, 'utf8')))
  .map(({ command }) => command)
  .filter((command) => /^kafka-dissect .*\|\s+(jq|wc)\b/s.test(command));

function run(t: ExecutionContext, script: string, folder?: string) {
  return runScript(`set -o pipefail\n${script}`, { FILE: scratchFile(t, 'many.pcap', CAPTURE), LC_ALL: 'C' }, folder);
}

test('each expected answer belongs to one recipe, and each recipe for a topic has one', (t) => {
  const parts = Object.keys(ANSWERS);
  for (const part of parts) t.is(recipes.filter((recipe) => recipe.includes(part)).length, 1, part);
  t.deepEqual(
    recipes.filter((recipe) => recipe.includes('--topic') && !parts.some((part) => recipe.includes(part))),
    [],
  );
});

for (const recipe of recipes) {
  jqTest(`a recipe works on responses with many topics: ${recipe.replaceAll(/\s+/g, ' ')}`, async (t) => {
    const { code, stdout, stderr } = await run(t, recipe.replace('kafka-dissect', 'kafka_dissect').replace(SAMPLE, '"$FILE"'));
    t.is(code, 0, stderr);
    t.notRegex(stderr, /^jq: /m);

    const [, expected] = Object.entries(ANSWERS).find(([part]) => recipe.includes(part)) ?? [];
    if (expected !== undefined) t.deepEqual(stdout.trim().split(/\n */), expected);
  });
}

linuxTest("the library's first example prints only the values of its topic", async (t) => {
  const [, program = ''] = /```js\n(.*?)```/s.exec(readFileSync('docs/library.md', 'utf8')) ?? [];
  const folder = scratchFolder(t);
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(resolve('.'), join(folder, 'node_modules', 'kafka-dissect'));
  writeFileSync(join(folder, 'example.mjs'), program.replace(/, since: '.*?'/, ''));

  const { stdout, stderr } = await run(t, `'${process.execPath}' example.mjs "$FILE"`, folder);
  t.deepEqual(stdout.match(/\S+$/gm), ['200', '300'], stderr);
});
