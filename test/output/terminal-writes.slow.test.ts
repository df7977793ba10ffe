import test from 'ava';
import { errorCodeOf } from '../helpers/error-codes.ts';
import {
  alter,
  apiVersions,
  captureOf,
  deleteTopics,
  describeConfigs,
  envelope,
  frame,
  replaceAll,
  type ScriptedExchange,
} from '../helpers/lab.ts';
import { linuxTest } from '../helpers/linux.ts';
import { runInProcess } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { onTerminal } from '../helpers/terminal.ts';
import { inTurn, rowsOf, screenOf, wholeScreenOf } from './terminal-screen.ts';

const [SET, DELETE, APPEND] = [0, 1, 2];
const [ON_TOPIC, DEFAULT] = [1, 5];

const write = (value: string, resource = 'topic:orders', more: Parameters<typeof alter>[3] = {}) =>
  alter(0, resource, [['x', SET, value]], more);
const read = (value: string, source = ON_TOPIC, resource = 'topic:orders') => describeConfigs(0, resource, [{ key: 'x', value, source }]);
const line = (second: number, text: string) => `22:13:${20 + second} | "tool" ${text}; from 10.0.0.9`;

function create(configs: Readonly<Record<string, string>>): ScriptedExchange {
  const list = Object.entries(configs).map(([name, value]) => ({ name, value }));
  const topic = { name: 'orders', numPartitions: 1, replicationFactor: 1, assignments: [], configs: list };
  return {
    api: 19,
    version: 4,
    at: 0,
    request: { topics: [topic], timeoutMs: 1000, validateOnly: false },
    response: { throttleTimeMs: 0, topics: [{ name: 'orders', errorCode: 0, errorMessage: null }] },
  };
}

/** One request that names the same topic once for each of these results. */
function writeRepeatedly(errorCodes: readonly number[]): ScriptedExchange {
  const topic = { resourceType: 2, resourceName: 'orders' };
  return write('1', 'topic:orders', {
    request: {
      resources: errorCodes.map(() => ({ ...topic, configs: [{ name: 'x', configOperation: SET, value: '1' }] })),
      validateOnly: false,
    },
    response: { throttleTimeMs: 0, responses: errorCodes.map((errorCode) => ({ errorCode, errorMessage: null, ...topic })) },
  });
}

const edits = [
  ['retention.ms', SET, '3600000'],
  ['y', DELETE, null],
  ['z', APPEND, 'a'],
] as const;
const secret = (value: string) => alter(0, 'broker:1', [['ssl.key.password', SET, value]]);
const SECRET = 'altered broker 1: ssl.key.password=<redacted, 7 bytes>';

const REFUSED = 'refused with INVALID_CONFIG';
const NO_RESPONSE = 'no response: connection closed, so the write may or may not have been applied';

const TOPIC_ID = 'sOgpbaFUSC6ZO716GZkW-w';
const deleteById = { ...deleteTopics(0, { orders: 0 }, 6), request: { topics: [{ name: null, topicId: TOPIC_ID }], timeoutMs: 1000 } };
const deletionRefused = deleteTopics(0, { b: errorCodeOf('TOPIC_DELETION_DISABLED') });

/** A request that sets `x` of each topic. Those with a message get the error. */
function refusal(messages: Readonly<Record<string, string | null>>, { error = 'INVALID_CONFIG', validateOnly = false } = {}) {
  const topics = Object.keys(messages).map((resourceName) => ({ resourceType: 2, resourceName }));
  const resources = topics.map((topic) => ({ ...topic, configs: [{ name: 'x', configOperation: SET, value: '1' }] }));
  const responses = topics.map((topic) => {
    const errorMessage = messages[topic.resourceName] ?? null;
    return { ...topic, errorMessage, errorCode: errorMessage === null ? 0 : errorCodeOf(error) };
  });
  return write('1', 'topic:a', { request: { resources, validateOnly }, response: { throttleTimeMs: 0, responses } });
}

const cases: readonly (readonly [title: string, script: ScriptedExchange[], expected: string[], args?: string[]])[] = [
  [
    'each operation is named',
    [alter(0, 'topic:a', edits)],
    [line(0, 'altered topic a: retention.ms=3600000 (1 hour), delete y, append z=a')],
  ],
  ['AlterConfigs replaces all configs', [replaceAll(0, 'topic:a', { x: '1' })], [line(0, 'replaced all configs of topic a: x=1')]],
  ['a new topic is shown if it has configs', [create({}), create({ x: '1' })], [line(1, 'created topic orders: x=1')]],
  [
    'a validation has a line only if it failed',
    [write('2', 'topic:a', { validateOnly: true }), refusal({ a: 'No' }, { validateOnly: true })],
    [line(1, 'tried to alter topic a: x=1'), 'only a validation, which failed with INVALID_CONFIG: No'],
  ],
  [
    'a request may be refused in part',
    [refusal({ a: null, b: 'No' })],
    [line(0, 'altered topic a: x=1'), line(0, 'tried to alter topic b: x=1'), `${REFUSED}: No`],
  ],
  ['--topic applies to refusals', [refusal({ a: null, b: 'No' })], [line(0, 'altered topic a: x=1')], ['--topic', 'a']],
  [
    '--error selects refusals',
    [write('1'), refusal({ b: 'No' })],
    [line(1, 'tried to alter topic b: x=1'), `${REFUSED}: No`],
    ['--error', 'INVALID_CONFIG'],
  ],
  [
    'messages that differ only in the topic share a line',
    [refusal({ t1: 'Bad t1', t2: 'Bad t2', t3: 'No' })],
    [
      line(0, 'tried to alter topic t1, topic t2: x=1'),
      `${REFUSED}, for example: Bad t1`,
      line(0, 'tried to alter topic t3: x=1'),
      `${REFUSED}: No`,
    ],
  ],
  [
    'repeated refusals are counted, and a success after them is new',
    [...Array(9).fill(refusal({ a: 'No' })), write('1', 'topic:a')],
    [
      line(0, 'tried to alter topic a: x=1'),
      `${REFUSED}: No`,
      '22:13:21 to 22:13:28 | "tool" tried the same values again, 8 times: topic a; from 10.0.0.9',
      REFUSED,
      line(9, 'altered topic a: x=1'),
    ],
  ],
  [
    'a timeout is no refusal, and the write after it is no repeat',
    [write('2', 'topic:a'), refusal({ a: '' }, { error: 'REQUEST_TIMED_OUT' }), write('2', 'topic:a')],
    [
      line(0, 'altered topic a: x=2'),
      line(1, 'tried to alter topic a: x=1'),
      'REQUEST_TIMED_OUT, so the write may or may not have been applied',
      line(2, 'altered topic a: x=2'),
    ],
  ],
  ['messages are escaped', [refusal({ a: '\u001b[2J' })], [line(0, 'tried to alter topic a: x=1'), `${REFUSED}: \\u001b[2J`]],
  [
    'a forwarded refusal is printed once',
    [{ ...refusal({ a: 'No' }), correlationId: 5 }, envelope(0, { ...refusal({ a: 'No' }), correlationId: 5 }, 'User:ops', [10, 0, 0, 9])],
    [line(0, 'tried to alter topic a: x=1'), `${REFUSED}: No`],
  ],
  [
    'a secret is hidden, and another of the same length is no repeat',
    [secret('hunter2'), secret('hunter3')],
    [line(0, SECRET), line(1, SECRET)],
  ],
  ['--show-secrets prints it', [secret('hunter2')], [line(0, 'altered broker 1: ssl.key.password=hunter2')], ['--show-secrets']],
  [
    'a topic that is created again is no repeat',
    [create({ x: '1' }), create({ x: '1' })],
    [0, 1].map((at) => line(at, 'created topic orders: x=1')),
  ],
  ['deleted topics share a line', [deleteTopics(0, { a: 0, b: 0 })], [line(0, 'deleted topic a, topic b')]],
  ['a topic that is deleted by id has its name', [deleteById], [line(0, 'deleted topic orders')]],
  ['--topic applies to deletions', [deleteTopics(0, { a: 0, b: 0 })], [line(0, 'deleted topic b')], ['--topic', 'b']],
  [
    'a refused deletion has its error, and is counted when it is repeated',
    [deletionRefused, deletionRefused],
    [
      line(0, 'tried to delete topic b'),
      'refused with TOPIC_DELETION_DISABLED',
      line(1, 'tried the same deletion again: topic b'),
      'refused with TOPIC_DELETION_DISABLED',
    ],
  ],
  [
    'a deleted topic that is created again has a line even without configs, and the next write is no repeat',
    [write('1'), deleteTopics(0, { orders: 0 }), create({}), write('1')],
    ['altered topic orders: x=1', 'deleted topic orders', 'created topic orders: no configs', 'altered topic orders: x=1'].map((text, at) =>
      line(at, text),
    ),
  ],
  ['values are escaped', [write('\u001b[2J')], [line(0, 'altered topic orders: x=\\u001b[2J')]],
  [
    'a generic client id comes with its host',
    [write('1', 'topic:a', { clientId: 'adminclient-1' })],
    ['22:13:20 | "adminclient-1" at 10.0.0.9 altered topic a: x=1'],
  ],
  [
    'the same values for several resources are one line',
    [write('1', 'topic:a'), write('1', 'topic:b')],
    ['22:13:20 to 22:13:21 | "tool" altered topic a, topic b: x=1; from 10.0.0.9'],
  ],
  [
    'repeats are counted',
    [write('1'), write('1'), write('1')],
    [
      line(0, 'altered topic orders: x=1'),
      '22:13:21 to 22:13:22 | "tool" wrote the same values again, 2 times: topic orders; from 10.0.0.9',
    ],
  ],
  [
    'a write that undoes another is no repeat',
    [write('1'), write('2'), write('1')],
    ['1', '2', '1'].map((value, at) => line(at, `altered topic orders: x=${value}`)),
  ],
  [
    'a write after all configs were replaced is no repeat',
    [write('1'), replaceAll(0, 'topic:orders', {}), write('1')],
    [
      line(0, 'altered topic orders: x=1'),
      line(1, 'replaced all configs of topic orders: no configs'),
      line(2, 'altered topic orders: x=1'),
    ],
  ],
  ['--topic applies', [write('1', 'topic:a'), write('2', 'topic:b')], [line(1, 'altered topic b: x=2')], ['--topic', 'b']],
  ['--key applies', [write('1'), alter(0, 'topic:a', edits)], [line(1, 'altered topic a: delete y')], ['--key', 'y']],
  ['--since applies', [write('1'), write('2')], [line(1, 'altered topic orders: x=2')], ['--since', '+500ms']],
  ['--api leaves writes out', [write('1')], [], ['--api', 'DescribeConfigs']],
  ['-f configs leaves writes out', [write('1')], [], ['-f', 'configs']],
  [
    'a forwarded write has its client, which filters see',
    [envelope(0, write('1'), 'User:ops', [10, 0, 0, 7])],
    ['22:13:20 | "tool" (User:ops) altered topic orders: x=1; from 10.0.0.7'],
    ['--client-id', 'tool', '--principal', 'ops', '--client', '10.0.0.7'],
  ],
];

for (const [title, script, expected, args] of cases)
  test.serial(`write lines: ${title}`, async (t) => t.deepEqual(rowsOf(await screenOf(t, inTurn(script), args)), expected));

test.serial('a write that the capture has before and after it was forwarded is printed once', async (t) => {
  const sent = write('1', 'topic:orders', { correlationId: 5, takes: 0.5 });
  const toController = {
    client: '10.0.0.1:40001',
    server: '10.0.0.5:9093',
    script: [envelope(0.1, sent, 'User:ANONYMOUS', [10, 0, 0, 9])],
  };
  t.deepEqual(rowsOf(await screenOf(t, [{ script: [sent] }, toController])), [line(0, 'altered topic orders: x=1')]);
});

test.serial('--redact replaces the client, host, principal, topic and value of a write', async (t) => {
  const script = [write('private'), envelope(0, write('private', 'topic:clicks'), 'User:ops', [10, 0, 0, 7])];
  const screen = await screenOf(t, inTurn(script), ['--redact'], 200);
  t.is(screen.match(/altered topic topic-\w+: .*=value-\w+; from /g)?.length, 2);
  t.notRegex(screen, /private|orders|clicks|tool|ops|10\.0\.0/);
});

test.serial('a tool that keeps writing and polling the same value takes two more lines', async (t) => {
  const rounds = Array.from({ length: 10 }, () => [write('1'), read('1')]).flat();
  t.deepEqual(rowsOf(await screenOf(t, inTurn(rounds))).slice(4), [
    '#2 to #10 | 9 repeats until 22:13:39, same responses; from "tool"',
    '22:13:22 to 22:13:38 | "tool" wrote the same values again, 9 times: topic orders; from 10.0.0.9',
  ]);
});

test.serial('a change whose write the filter hides is followed by a hint', async (t) => {
  const script = [read('1'), write('2', 'topic:orders', { clientId: 'other' }), read('2')];
  t.regex(
    await wholeScreenOf(t, inTurn(script), ['--client-id', 'tool']),
    /The capture has requests that write configs\.\n\nNext steps\n {2}Who changed what/,
  );
});

test.serial("a written value that the server calls a default is not blamed on the broker's file", async (t) => {
  const described = describeConfigs(0, 'topic:orders', [{ key: 'retention.ms', value: '1000', source: DEFAULT }]);
  const written = (value: string) => alter(0, 'topic:orders', [['retention.ms', SET, value]]);
  t.notRegex(await screenOf(t, inTurn([written('1000'), described])), /Check the broker's configuration/);
  t.regex(await screenOf(t, inTurn([written('2000'), described])), /Check the broker's configuration/);
});

test.serial('one error among the results for a resource refuses all its writes', async (t) => {
  const screen = await screenOf(t, inTurn([writeRepeatedly([...Array(30_000).fill(0), 42])]), [], 200);
  t.regex(screen, /^.* tried to alter topic orders: .* and 29,989 more .*\n +refused with INVALID_REQUEST\n*$/);
});

test.serial('a long error message is shortened unless --full is given', async (t) => {
  const connections = inTurn([refusal({ a: `${'word '.repeat(200)}end` })]);
  t.regex(await screenOf(t, connections, [], 2000), /word … \(--full shows all\)/);
  t.regex(await screenOf(t, connections, ['--full'], 2000), /word end/);
});

test.serial('the message of a refusal shows no secret, and no name with --redact', async (t) => {
  const result = { errorCode: errorCodeOf('INVALID_CONFIG'), errorMessage: 'Invalid value hunter2', resourceType: 4, resourceName: '1' };
  const echoes = ['ssl.key.password', 'plugin.pin'].map((key) =>
    alter(0, 'broker:1', [[key, SET, 'hunter2']], { response: { throttleTimeMs: 0, responses: [result] } }),
  );
  const direct = [...echoes, refusal({ orders: 'Not for orders' })];
  for (const script of [direct, direct.map((each) => envelope(0, each, 'User:ops', [10, 0, 0, 7]))]) {
    t.is((await screenOf(t, inTurn(script))).match(/Invalid value \*{7}/g)?.length, 2);
    const redacted = await screenOf(t, inTurn(script), ['--redact']);
    t.is(redacted.match(/refused with INVALID_CONFIG/g)?.length, 3);
    t.notRegex(redacted, /hunter2|orders|tool|ops/);
  }
});

test.serial('no hint follows writes that all have a result', async (t) => {
  const script = [read('1'), write('2'), refusal({ a: 'No' }), write('3', 'topic:a', { validateOnly: true, response: null })];
  t.notRegex(await wholeScreenOf(t, inTurn(script)), /Who changed what|summary/);
});

for (const [title, unanswered, expected] of [
  ['write', write('7'), line(0, 'tried to alter topic orders: x=7')],
  ['creation', create({ x: '7' }), line(0, 'tried to create topic orders: x=7')],
  ['deletion', deleteTopics(0, { orders: 0 }), line(0, 'tried to delete topic orders')],
  ['deletion by id', deleteById, line(0, `tried to delete topic ${TOPIC_ID}`)],
  ['forwarded write', envelope(0, write('7'), 'User:ANONYMOUS', [10, 0, 0, 9]), line(0, 'tried to alter topic orders: x=7')],
] as const)
  test.serial(`an unanswered ${title} has a line, which says that it may have been applied`, async (t) => {
    t.deepEqual(rowsOf(await screenOf(t, inTurn([{ ...unanswered, response: null }]))), [expected, NO_RESPONSE]);
  });

test.serial('a client that retries an unanswered write on new connections takes one more line', async (t) => {
  const tries = [0, 1, 2].map((at) => ({ client: `10.0.0.9:4000${at}`, script: [{ ...write('7'), at, response: null }] }));
  t.deepEqual(rowsOf(await screenOf(t, tries)).slice(2), [
    '22:13:21 to 22:13:22 | "tool" tried the same values again, 2 times: topic orders; from 10.0.0.9',
    NO_RESPONSE,
  ]);
});

test.serial('a write that the controller accepted is not in doubt because its client got no response', async (t) => {
  const sent = write('1', 'topic:orders', { correlationId: 5 });
  const toController = {
    client: '10.0.0.1:40001',
    server: '10.0.0.5:9093',
    script: [envelope(0.1, sent, 'User:ANONYMOUS', [10, 0, 0, 9])],
  };
  const fromClient = { script: [{ ...sent, response: null }], closedAt: 5 };
  t.deepEqual(rowsOf(await screenOf(t, [fromClient, toController])), [line(0, 'altered topic orders: x=1')]);
});

for (const [missingBytes, expected] of [
  [6, 'topic orders: a=1 (the rest of the request could not be read)'],
  [20, 'topic orders: its values could not be read'],
] as const)
  test.serial(`a write whose last ${missingBytes} bytes were not captured has a line, without a false value`, async (t) => {
    const { request, response } = alter(
      0,
      'topic:orders',
      ['a', 'b'].map((key) => [key, SET, '1'] as const),
    );
    const header = { correlationId: 8, clientId: 'tool' };
    const bytes = frame(44, 1, 'request', header, request);
    const script = [
      apiVersions(0, 'tool', '1'),
      { from: 'client', at: 1, bytes: bytes.subarray(0, -missingBytes) },
      { from: 'client', at: 1, bytes: bytes.subarray(-missingBytes), isMissing: true },
      { from: 'server', at: 1.1, bytes: frame(44, 1, 'response', header, response ?? {}) },
    ] as const;
    t.deepEqual(rowsOf(await screenOf(t, [{ script }], [], 200)), [
      line(1, `tried to alter ${expected}`),
      'accepted, but perhaps only as a validation, so the write may or may not have been applied',
    ]);
  });

test.serial('a narrow terminal wraps the line of a write, and keeps its host', async (t) => {
  for (const columns of [40, 50, 60]) t.regex(await screenOf(t, inTurn([write('1')]), [], columns), /from 10\.0\.0\.9/);
});

test.serial('--redact replaces the name and the id of a deleted topic', async (t) => {
  const screen = await screenOf(t, inTurn([deleteTopics(0, { orders: 0 }), { ...deleteById, response: null }]), ['--redact']);
  t.is(screen.match(/delete.? topic /g)?.length, 2);
  t.notRegex(screen, new RegExp(`orders|${TOPIC_ID}`));
});

test.serial('write lines change neither the numbers of exchanges, nor the diagnostics, nor the exit code', async (t) => {
  const file = scratchFile(
    t,
    'a.pcap',
    captureOf(...inTurn([secret('hunter2'), read('1'), write('2', 'topic:a', { responseVersion: 0 })])),
  );
  const piped = await runInProcess(['--strict', file]);
  const shown = await runInProcess(['--strict', '--no-color', file], { columns: 100, rows: 24 });
  t.deepEqual([shown.code, shown.stderr.toString()], [piped.code, piped.stderr.toString()]);
  t.regex(shown.stdout.toString(), /altered broker 1.*\n\n#1 /);
});

linuxTest('a pipe shows a write and its first repeat before it ends', async (t) => {
  const capture = scratchFile(t, 'a.pcap', captureOf(...inTurn([write('1'), write('1')])));
  const seen = scratchFile(t, 'seen.txt', new Uint8Array());
  const writer = `cat ${capture}; for i in $(seq 600); do grep -q "agai[n]" ${seen} && echo shown >&2 && break; sleep 0.1; done`;
  const text = await onTerminal(`script -qfec '(${writer}) | kafka_dissect -q' ${seen}`, { NO_COLOR: '1' });
  t.regex(text, /altered topic orders: x=1.*same values again.*shown/s);
});
