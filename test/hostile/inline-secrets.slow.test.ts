import test from 'ava';
import { decodeFrame } from '../../src/protocol/decode/decode-frame.ts';
import { bodyValue } from '../../src/protocol/decode/values.ts';
import { smallestInstance } from '../../src/protocol/encode/smallest-instance.ts';
import { messages } from '../../src/protocol/schema/generated/messages.ts';
import { Schemas } from '../../src/protocol/schema/schemas.ts';
import { fetched } from '../analysis/configs/metadata-log-lab.ts';
import {
  alter,
  captureOf,
  describeConfigs,
  describeTogether,
  envelope,
  frame,
  metadata,
  replaceAll,
  type ScriptedExchange,
} from '../helpers/lab.ts';
import { planOf } from '../helpers/messages.ts';
import { configRecord } from '../helpers/record-batch.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { describeTopics, wideCapture } from '../helpers/wide-cluster.ts';
import { PASSWORD } from './misread-secrets.ts';
import { COMPLETE_VIEWS, OTHER_VIEWS, outputOf, patternOf } from './output-views.ts';

// Secrets inside the keys and values of valid messages.

const SET = 0;
const DELETE = 1;
const TOPIC = 2;
const STREAMS_GROUP_HEARTBEAT = 88;
const INVALID_CONFIG = 40;
const EXPOSED = patternOf(PASSWORD);
const JAAS = `org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="${PASSWORD}";`;

const schemas = new Schemas();
schemas.add(messages);

type Setting = readonly [key: string, value: string];

/** The exchange with an error in the first element of the response's list. */
function refused(exchange: ScriptedExchange, list: string, errorMessage: string): ScriptedExchange {
  const [first] = (exchange.response?.[list] ?? []) as object[];
  return { ...exchange, response: { ...exchange.response, [list]: [{ ...first, errorCode: INVALID_CONFIG, errorMessage }] } };
}

function createTopic([name, value]: Setting): ScriptedExchange {
  const topic = { name: 'orders', numPartitions: 1, replicationFactor: 1 };
  const created = {
    ...topic,
    errorCode: 0,
    errorMessage: null,
    configs: [{ name, value, readOnly: false, configSource: 1, isSensitive: false }],
  };
  return {
    api: 19,
    version: 5,
    at: 0,
    request: { topics: [{ ...topic, assignments: [], configs: [{ name, value }] }], timeoutMs: 1000, validateOnly: false },
    response: { throttleTimeMs: 0, topics: [created] },
  };
}

function alterQuota(key: string): ScriptedExchange {
  const entity = [{ entityType: 'user', entityName: 'alice' }];
  return {
    api: 49,
    version: 1,
    at: 0,
    request: { entries: [{ entity, ops: [{ key, value: 0, remove: true }] }], validateOnly: false },
    response: { throttleTimeMs: 0, entries: [{ errorCode: 42, errorMessage: `Invalid configuration key ${key}`, entity }] },
  };
}

/** Every kind of message that has configs, each with this one. */
function captureWith(setting: Setting): Uint8Array {
  const [key, value] = setting;
  const config = { key, value, source: 1, synonyms: [{ key, value, source: 1 }] };
  const write = alter(0, 'topic:orders', [[key, SET, value]]);
  const script = [
    describeConfigs(0, 'topic:orders', [{ key, value: 'before', source: 1 }], { keys: [key] }),
    write,
    describeConfigs(0, 'topic:orders', [config]),
    describeConfigs(0, 'topic:payments', [config], { version: 1 }),
    refused(describeConfigs(0, 'topic:orders', [], { keys: [key] }), 'results', `Unknown key ${key}`),
    refused(write, 'responses', `Invalid value ${value} for configuration ${key}`),
    refused(alter(0, 'broker:1', [[key, DELETE, null]]), 'responses', `Unknown config name: ${key}`),
    replaceAll(0, 'topic:orders', { [key]: value }),
    createTopic(setting),
    refused(createTopic(setting), 'topics', `Unknown topic config name: ${key}`),
    envelope(0, refused(write, 'responses', `Unknown topic config name: ${key}`), 'User:admin', [10, 0, 0, 7]),
    alterQuota(key),
  ];
  return captureOf(
    { script: script.map((exchange, at) => ({ ...exchange, at })) },
    { client: '10.0.0.2:42000', script: [fetched(20, 'raft-client-2', [3, 19, configRecord(TOPIC, 'orders', key, value.slice(-100))])] },
  );
}

const VIEWS = [
  ...COMPLETE_VIEWS,
  ...OTHER_VIEWS,
  ['--api', 'all', '-f', 'tree', '--full', '--show-records'],
  ['--api', 'all', '-f', 'ndjson', '--show-records'],
  ['describe', '--full', '-f', 'table', '--resource', 'topic:orders'],
  ['timeline', '--full', '-f', 'table', '--resource', 'topic:orders'],
  ['diff', '--left', 'topic:orders', '--right', 'topic:payments', '-f', 'ndjson'],
  ['summary', '-f', 'csv'],
];

const secrets: Readonly<Record<string, Setting>> = {
  'KEY=VALUE in the place of a key': [`ssl.keystore.password=${PASSWORD}`, ''],
  'a JAAS config in the place of a key': [JAAS.slice(-100), 'x'],
  'a value after a key that ends with =': ['ssl.keystore.password=', PASSWORD],
  'a JAAS config under a mistyped key': ['sasl.jaas.conf', JAAS],
  'a password in the value of a known key': ['cleanup.policy', `delete,ssl.key.password=${PASSWORD}`],
};

for (const [about, setting] of Object.entries(secrets)) {
  test(`no command prints ${about}`, async (t) => {
    const file = scratchFile(t, 'a.pcap', captureWith(setting));
    for (const view of VIEWS) t.notRegex(await outputOf(t, view, file), EXPOSED, view.join(' '));
    t.true((await runCli(['--api', 'all', '--show-secrets', file])).stdout.includes(PASSWORD));
  });
}

test('decode masks inline secrets and their echoes too', async (t) => {
  const key = `ssl.keystore.password=${PASSWORD}`;
  const { api, version, ...bodies } = refused(alter(0, 'topic:orders', [[key, DELETE, null]]), 'responses', `Unknown name ${PASSWORD}`);
  const lines = (['request', 'response'] as const).map((side) =>
    Buffer.from(frame(api, version, side, { correlationId: 1, clientId: 'tool' }, bodies[side] ?? {})).toString('hex'),
  );
  const file = scratchFile(t, 'paste.txt', lines.join('\n'));
  for (const format of ['tree', 'ndjson']) {
    const output = await outputOf(t, ['decode', '-f', format], file);
    t.notRegex(output, EXPOSED);
    t.regex(output, /ssl\.keystore\.password=\*{20}.*Unknown name \*{20}/s);
  }
});

test('an ordinary unknown key and its value stay readable', async (t) => {
  const file = scratchFile(t, 'a.pcap', captureWith(['team.owner', 'name=payments, on call: required']));
  for (const line of ['--api all', '--api all -f tree --full', '-f csv', '-f table --full', 'timeline -f ndjson']) {
    const { stdout } = await runCli([...line.split(' '), file]);
    t.true(stdout.includes('team.owner') && stdout.includes('name=payments, on call: required'), line);
    t.false(stdout.includes('***'), line);
  }
});

test('the text before an inline secret stays readable, and the secret is reported', async (t) => {
  const write = alter(0, 'topic:orders', [
    ['ssl.key.password=hunter2', DELETE, null],
    ['sasl.jaas.conf', SET, 'Module required a="b";'],
    ['retention.ms', SET, '1000'],
  ]);
  const file = scratchFile(t, 'a.pcap', captureOf({ script: [write] }));
  const { stdout, stderr } = await runCli(['--api', 'all', '--verbose', file]);
  t.like(JSON.parse(stdout).request.resources[0].configs, [
    { name: 'ssl.key.password=*******', value: null },
    { name: 'sasl.jaas.conf', value: 'Module required ******' },
    { name: 'retention.ms', value: '1000' },
  ]);
  t.regex(stderr, /sensitive-value-exposed: .*2 sensitive values.*configs\[0\]\.name$/m);
});

test('the value of a secret key among the topic configs of Kafka Streams is hidden', async (t) => {
  const topicConfigs = [
    { key: 'ssl.key.password', value: 'hunter2' },
    { key: 'cleanup.policy', value: 'compact' },
  ];
  const changelog = { name: 'counts-changelog', partitions: 0, replicationFactor: 1, topicConfigs };
  const lists = { sourceTopics: [], sourceTopicRegex: [], repartitionSinkTopics: [], repartitionSourceTopics: [], copartitionGroups: [] };
  const topology = { epoch: 0, subtopologies: [{ subtopologyId: '0', stateChangelogTopics: [changelog], ...lists }] };
  const plan = planOf(STREAMS_GROUP_HEARTBEAT, 0, 'request', schemas);
  const smallest = smallestInstance(plan);
  const request = { ...bodyValue(decodeFrame(plan, smallest, 0, smallest.length), null), topology };

  const script = [metadata(0, []), { api: STREAMS_GROUP_HEARTBEAT, version: 0, at: 1, request, response: null }];
  const { stdout } = await runCli(['--api', 'all', scratchFile(t, 'a.pcap', captureOf({ script }))]);
  t.true(stdout.includes(JSON.stringify([{ key: 'ssl.key.password', value: '*******' }, topicConfigs[1]])));
});

test('an inline secret is hidden in a response that is repeated, or so large that its configs are decoded on demand', async (t) => {
  const secret = describeConfigs(0, 'topic:orders', [{ key: 'sasl.jaas.conf', value: JAAS, source: 1 }]);
  const repeated = describeTogether(describeTopics(2, 4), secret);
  const file = scratchFile(t, 'a.pcap', wideCapture(repeated, repeated, repeated, describeTogether(describeTopics(6000, 4), secret)));
  for (const line of ['--count 3', 'describe -f ndjson --resource topic:orders']) {
    const { stdout } = await runCli([...line.split(' '), file]);
    t.true(stdout.includes('PlainLoginModule required ***'), line);
    t.false(EXPOSED.test(stdout), line);
  }
});

// Secrets in the frame that a wrong size prefix includes.

const BINARY_SECRET = Buffer.from(PASSWORD).toString('base64');
const credential = { name: 'alice', mechanism: 1, iterations: 4096, salt: 'c2FsdA==', saltedPassword: BINARY_SECRET };
const header = { correlationId: 2, clientId: 'tool' };
const scram = frame(51, 0, 'request', header, { deletions: [], upsertions: [credential] });
const heartbeat = frame(12, 0, 'request', header, { groupId: 'g', generationId: 1, memberId: 'm' });
const token = { errorCode: 0, principalType: 'User', principalName: 'alice', tokenId: 'id', hmac: BINARY_SECRET, throttleTimeMs: 0 };
const times = { issueTimestampMs: 1, expiryTimestampMs: 2, maxTimestampMs: 3 };

/** A Metadata exchange, in which the size prefix of one side includes these bytes. */
function including(side: 'request' | 'response', ...following: Uint8Array[]): Uint8Array {
  const exchange = metadata(1, []);
  const script = (['request', 'response'] as const).map((each) => {
    const own = frame(exchange.api, exchange.version, each, { ...header, correlationId: 1 }, exchange[each] ?? {});
    const bytes = Buffer.concat(each === side ? [own, ...following] : [own]);
    bytes.writeInt32BE(bytes.length - 4);
    return { from: each === 'request' ? ('client' as const) : ('server' as const), bytes, at: 1 };
  });
  return captureOf({ script: [{ ...metadata(0, []), correlationId: 0 }, ...script] });
}

for (const [about, capture] of Object.entries({
  'SCRAM credentials': including('request', scram),
  'SCRAM credentials after another request': including('request', heartbeat, scram),
  'a part of SCRAM credentials': including('request', scram.subarray(0, -8)),
  'a delegation token to renew': including('request', frame(39, 1, 'request', header, { hmac: BINARY_SECRET, renewPeriodMs: 1 })),
  'a new delegation token': including('response', frame(38, 1, 'response', header, { ...token, ...times })),
})) {
  test(`no command prints ${about} that the size prefix of the previous frame includes`, async (t) => {
    const file = scratchFile(t, 'a.pcap', capture);
    for (const view of [...COMPLETE_VIEWS, ['report']]) t.notRegex(await outputOf(t, view, file), EXPOSED, view.join(' '));
    t.regex(await outputOf(t, ['--api', 'all', '-f', 'tree', '--full', '--show-secrets'], file), EXPOSED);
  });
}

test('a request without secrets that the size prefix of the previous frame includes stays readable', async (t) => {
  const file = scratchFile(t, 'a.pcap', including('request', heartbeat));
  const { stdout } = await runCli(['--api', 'all', '-f', 'tree', '--full', file]);
  t.true(stdout.replaceAll(' ', '').includes(Buffer.from(heartbeat).toString('hex')));
});
