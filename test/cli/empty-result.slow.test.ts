import test, { type ExecutionContext } from 'ava';
import { reads } from '../helpers/consumer-lab.ts';
import { errorCodeOf } from '../helpers/error-codes.ts';
import {
  apiVersions,
  captureOf,
  describeConfigs,
  metadata,
  missing,
  type ScriptedConnection,
  type ScriptedExchange,
} from '../helpers/lab.ts';
import { resizedBy, withChanged } from '../helpers/malformed-lab.ts';
import { runCli, runInProcess } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { batch, produce } from '../helpers/traffic-lab.ts';

const unanswered = (exchange: ScriptedExchange): ScriptedExchange => ({ ...exchange, response: null });
const METADATA = metadata(1, []);
const FETCH = reads(1, { offset: 0, highWatermark: 0 });
const PRODUCE = produce(1, { 'orders-0': { records: [batch(1)] } });

/** With this connection, the capture lasts 20 s. */
const SMALL: ScriptedConnection = { client: '10.0.0.8:40001', script: [apiVersions(20, 'tool', '1')] };
/** With this one, it is also too large to be read twice. */
const LARGE: ScriptedConnection = { ...SMALL, script: Array.from({ length: 5000 }, (_, index) => apiVersions(index / 250, 'tool', '1')) };

/** The note on stderr, and the APIs of the exchanges that the suggested command with `--status` lists. */
async function answerFor(t: ExecutionContext, ...connections: ScriptedConnection[]) {
  const file = scratchFile(t, 'a.pcap', captureOf(...connections));
  const { stderr } = await runCli([file]);
  const options = /--api \S+ --status \S+/.exec(stderr)?.[0].split(' ');
  const listed = options === undefined ? '' : (await runCli([...options, file])).stdout;
  return { note: stderr.replaceAll(file, 'FILE'), listedApis: listed.match(/(?<="apiName":")\w+/g) ?? [] };
}

test('a capture without DescribeConfigs gets the number of requests of each API, largest first', async (t) => {
  const { note } = await answerFor(t, { script: [apiVersions(0, 'tool', '1'), METADATA, metadata(2, [])] });
  t.regex(note, /The capture has 3 requests: 2 Metadata and 1 ApiVersions\. Try:/);
  t.notRegex(note, /malformed|no response|headers/);
});

test('the closing statistics say which APIs they found no exchange of', async (t) => {
  const file = 'test/data/progress/job.pcap.gz';
  t.regex((await runCli([file])).stderr, /exchanges +0 complete, 0 partial, 0 unanswered \(only DescribeConfigs is counted here; /);
  t.regex((await runCli(['--api', 'CreateAcls,DeleteAcls', file])).stderr, /exchanges .*\(only CreateAcls or DeleteAcls is counted /);
});

test('the rarest of many APIs of a capture without DescribeConfigs are added up', async (t) => {
  const { stderr } = await runCli(['--api', 'DeleteAcls', 'captures/incident-max-message-bytes.pcap.gz']);
  const [, total = '', counts = ''] = /The capture has ([\d,]+) requests: (.* and \d+ other requests)\./.exec(stderr) ?? [];
  const numbers = counts.replaceAll(',', '').match(/\b\d+/g) ?? [];
  t.is(numbers.length, 6);
  t.is(
    numbers.reduce((sum, count) => sum + Number(count), 0),
    Number(total.replaceAll(',', '')),
  );
});

test('a small capture without DescribeConfigs names its malformed exchanges, but not padded requests', async (t) => {
  const script = [...withChanged('request', resizedBy(3), apiVersions(0, 'tool', '1')), ...withChanged('response', resizedBy(3), METADATA)];
  const { note, listedApis } = await answerFor(t, { script });
  t.regex(note, /1 Metadata exchange is malformed\./);
  t.deepEqual(listedApis, ['Metadata']);
});

test('a large capture without DescribeConfigs is not read again, and the note says what was not checked', async (t) => {
  const { note } = await answerFor(t, LARGE, { script: withChanged('response', resizedBy(3), METADATA) });
  t.regex(note, /The capture has 5,001 requests: 5,000 ApiVersions and 1 Metadata\. Only their headers were read/);
  t.notRegex(note, /malformed/);
});

/** The APIs of the requests that count as unanswered in a small capture, and in a large one. */
const endings: Record<string, readonly [ScriptedConnection, small: readonly string[], large: readonly string[]]> = {
  'the server closes at once': [{ script: [unanswered(FETCH)], closedBy: 'server' }, ['Fetch'], ['Fetch']],
  'the client gives up': [{ script: [unanswered(METADATA)], closedAt: 4 }, ['Metadata'], ['Metadata']],
  'the client gives up, and the server stays silent': [
    { script: [unanswered(METADATA)], closedAt: 4, isHalfClosed: true },
    ['Metadata'],
    ['Metadata'],
  ],
  'the response is overdue at the end': [{ script: [unanswered(PRODUCE)], closedBy: null }, ['Produce'], ['Produce']],
  'a long poll is overdue at the end': [{ script: [unanswered(FETCH)], closedBy: null }, ['Fetch'], []],
  'the server skips a request': [{ script: [unanswered(METADATA), { ...FETCH, at: 2, correlationId: 8 }] }, ['Metadata'], []],
  'the client closes during a long poll': [{ script: [unanswered(FETCH)], closedAt: 1.4 }, [], []],
  'the client closes just after a request': [{ script: [unanswered(METADATA)], closedAt: 1.1 }, [], []],
  'a request is in flight at the end': [{ script: [unanswered({ ...METADATA, at: 19 })], closedBy: null }, [], []],
  'a request is queued behind a long poll that may still wait': [
    {
      script: [
        unanswered({ ...FETCH, request: { ...FETCH.request, maxWaitMs: 60_000 } }),
        unanswered({ ...METADATA, at: 2, correlationId: 8 }),
      ],
      closedBy: null,
    },
    [],
    [],
  ],
  'a Produce has acks=0': [
    { script: [unanswered(produce(1, { 'orders-0': { records: [batch(1)] } }, { acks: 0 }))], closedAt: 15 },
    [],
    [],
  ],
  'the capture lacks the response': [
    {
      script: [METADATA, ...missing({ ...METADATA, at: 2 }).map((raw) => ({ ...raw, isMissing: raw.from === 'server' }))],
      closedBy: 'server',
    },
    [],
    [],
  ],
};

for (const [name, [connection, small, large]] of Object.entries(endings)) {
  test(`a capture without DescribeConfigs names only the requests that wrongly got no response: ${name}`, async (t) => {
    for (const [other, apis] of [
      [SMALL, small],
      [LARGE, large],
    ] as const) {
      const { note, listedApis } = await answerFor(t, connection, other);
      t.deepEqual(note.match(/\w+(?= requests? got no response)/g) ?? [], apis);
      t.deepEqual(listedApis, apis);
    }
  });
}

const ORDERS = describeConfigs(2, 'topic:orders', [{ key: 'retention.ms', value: '1000' }]);
const REFUSAL = describeConfigs(1, 'topic:payments', [], { errorCode: errorCodeOf('TOPIC_AUTHORIZATION_FAILED') });
const SIMILAR = /No config matches --key retention\.sm\.\s+Similar config keys: "retention\.ms"/;

for (const command of ['-f ndjson', '-f table', '-f line', '--rows config', 'trace', 'trace -f ndjson']) {
  test.serial(`a mistyped key gets its hint beside a refusal: ${command}`, async (t) => {
    const file = scratchFile(t, 'a.pcap', captureOf({ script: [REFUSAL, ORDERS] }));
    for (const terminal of [null, { columns: 80, rows: 24 }]) {
      const { stdout, stderr } = await runInProcess([...command.split(' '), '--no-color', '--key', 'retention.sm', file], terminal);
      t.regex(`${stdout}${stderr}`, SIMILAR);
      if (command !== '--rows config') t.regex(stdout.toString(), /TOPIC_AUTHORIZATION_FAILED/);
    }
  });
}

for (const [situation, script, options, hint] of [
  ['a mistyped key, if all configs were refused', [REFUSAL], '--key retention.sm', /Kafka has a similar key: "retention\.ms"/],
  ["one of Kafka's keys that the capture lacks", [REFUSAL, ORDERS], '--key log.retention.ms', /No config matches/],
  ['a key that matches', [REFUSAL, ORDERS], '--key retention.ms', null],
  ['a right key of a refused topic', [REFUSAL, ORDERS], '--topic payments --key retention.ms', null],
  ['a right key after the last exchange that is read', [REFUSAL, ORDERS], '-c 1 --key retention.ms', null],
] as const) {
  test(`${situation} gets ${hint === null ? 'no' : 'a'} hint beside a refusal`, async (t) => {
    const { stderr } = await runCli([...options.split(' '), scratchFile(t, 'a.pcap', captureOf({ script }))]);
    if (hint === null) t.notRegex(stderr, /No config matches/);
    else t.regex(stderr, hint);
  });
}
