import { readFileSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import test, { type ExecutionContext } from 'ava';
import type { ExchangeRecord } from '../../src/contract/records.ts';
import { summary, timeline } from '../../src/index.ts';
import {
  alter,
  captureOf,
  describeAll,
  describeConfigs,
  describeTogether,
  missing,
  type Raw,
  type ScriptedExchange,
} from '../helpers/lab.ts';
import { runCli, runInProcess } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { pageOf, viewOf } from '../report/incident.ts';

const [WEEK, HOUR] = ['604800000', '3600000'];
const SET_ON_TOPIC = 1;
const TOPIC_AUTHORIZATION_FAILED = 29;

const retention = (at: number, value: string, topic = 'orders') =>
  describeConfigs(at, `topic:${topic}`, [{ key: 'retention.ms', value, source: SET_ON_TOPIC }], { correlationId: at });

function withoutRequest(scripted: ScriptedExchange): Raw[] {
  return missing(scripted).map((each) => ({ ...each, isMissing: each.from === 'client' }));
}

function withoutLastBytes(scripted: ScriptedExchange, count: number): Raw[] {
  const [request, response] = missing(scripted) as [Raw, Raw];
  return [
    { ...request, isMissing: false },
    { ...response, bytes: response.bytes.subarray(0, -count), isMissing: false },
    { ...response, bytes: response.bytes.subarray(-count) },
  ];
}

const lostRequest = captureOf({ script: [retention(1, WEEK), ...withoutRequest(retention(60, HOUR))] });

async function recordsOf(args: readonly string[]): Promise<ExchangeRecord[]> {
  const { stdout } = await runCli(args);
  return stdout.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)));
}

async function screenOf(t: ExecutionContext, capture: Uint8Array, ...args: string[]): Promise<string> {
  const { stdout } = await runInProcess([...args, scratchFile(t, 'a.pcap', capture)], { columns: 120, rows: 40 });
  return stripVTControlCharacters(stdout.toString());
}

async function changesIn(capture: Uint8Array): Promise<string[]> {
  const rows = await timeline(capture);
  return rows.flatMap((row) => (row.type === 'history' ? `${row.resourceName} ${row.from?.value} ${row.to.value}` : []));
}

test('a response without its request is a partial record that claims nothing about the request', async (t) => {
  const [, record] = await recordsOf([scratchFile(t, 'a.pcap', lostRequest)]);
  t.like(record, { status: 'partial', reason: 'request-missing', request: null, clientId: null, latencyMs: null, fittingVersions: [4] });
  t.like(record?.requestFrame, { bytes: 0, lastPacket: null, packet: record?.responseFrame?.packet });
});

test('show has no time for a missing request', async (t) => {
  const [record, detail] = await recordsOf(['show', '2', '-f', 'ndjson', scratchFile(t, 'a.pcap', lostRequest)]);
  t.like(detail, { times: { requestFirst: null, requestLast: null, responseFirst: record?.responseFrame?.time } });
});

test('a response that fits several versions gets the last of them', async (t) => {
  const script = withoutRequest({ ...retention(1, WEEK), version: 1 });
  const [record] = await recordsOf([scratchFile(t, 'a.pcap', captureOf({ script }))]);
  t.like(record, { reason: 'request-missing', apiVersion: 2, fittingVersions: [1, 2] });
});

test.serial('a terminal shows the values of a response without its request, and neither a request nor a lack of schemas', async (t) => {
  const screen = await screenOf(t, lostRequest);
  t.regex(screen, /unknown client at .*\n +partial: request not found in the capture\n.*\n.*→ 3600000 .*changed since #1/);
  t.regex(screen, /The fields of #2\n\nDescribeConfigsRequest not found in the capture\n/);
  t.notRegex(screen, /update|schema|without an id/);
  t.regex(await screenOf(t, lostRequest, '-f', 'line'), /\(unknown\) .* topic orders/);
});

test.serial('a terminal folds repeated responses without a request, and has one table for many topics', async (t) => {
  const manyTopics = describeTogether(...Array.from({ length: 40 }, (_, index) => retention(9, WEEK, `t${index}`)));
  const script = [...[1, 2, 3, 4].map((at) => retention(at, WEEK)), manyTopics].flatMap(withoutRequest);
  const screen = await screenOf(t, captureOf({ script }));

  t.regex(screen, /#2 to #4 {2}3 repeats .* from an unknown client/);
  t.regex(screen, /Overrides of the selected keys on 40 of 40 topics/);
});

for (const options of [[], ['--redact']]) {
  test(`a response without its request is the same exchange after -w ${options}`, async (t) => {
    const extract = scratchFile(t, 'extract.pcapng', new Uint8Array());
    await runCli(['-w', extract, ...options, scratchFile(t, 'a.pcap', lostRequest)]);
    const reasons = (await recordsOf([extract])).map(({ reason }) => reason);
    t.deepEqual(reasons, [undefined, 'request-missing']);
  });
}

test('the report has a response without its request, and no request for it', async (t) => {
  const page = await pageOf(scratchFile(t, 'a.pcap', lostRequest));
  const [, exchange] = page.report.exchanges;

  t.like(exchange, { request: null, clientId: null, subject: 'topic orders' });
  t.true(viewOf(page, exchange, 'response').rows.some(({ value }) => value.includes(HOUR)));
});

test('a secret in a response without its request is masked', async (t) => {
  const secret = 'made-up-keystore-password';
  const configs = [{ key: 'ssl.keystore.password', value: secret, source: 2, isSensitive: true }];
  const file = scratchFile(t, 'a.pcap', captureOf({ script: withoutRequest(describeConfigs(1, 'broker:1', configs)) }));

  for (const args of [[], ['-f', 'tree', '--hex'], ['-f', 'line'], ['--rows', 'config'], ['show', '1'], ['timeline', '--key', '*']]) {
    const { stdout } = await runCli([...args, file]);
    t.true(stdout.includes('ssl.keystore.password') && !stdout.includes('made-up'), args.join(' '));
  }
  t.true((await runCli(['--show-secrets', file])).stdout.includes(secret));

  const extract = scratchFile(t, 'extract.pcapng', new Uint8Array());
  await runCli(['-w', extract, '--redact', file]);
  t.false(readFileSync(extract).includes('made-up'));
});

test('the analysis uses the values of a response without its request, and counts neither a request nor a client', async (t) => {
  t.deepEqual(await changesIn(lostRequest), [`orders ${WEEK} ${HOUR}`]);

  const rows = await summary(lostRequest);
  t.deepEqual(
    rows.flatMap((row) => (row.type === 'api' ? row.requests : [])),
    [1],
  );
  t.deepEqual(
    rows.flatMap((row) => (row.type === 'client' ? [row.clientId] : [])),
    ['tool'],
  );
});

test.serial('a key that a response without its request lacks is not taken to be deleted', async (t) => {
  const all = describeAll(1, 'topic:orders', [{ key: 'retention.ms', value: HOUR, source: SET_ON_TOPIC }]);
  const capture = captureOf({
    script: [all, ...withoutRequest(describeConfigs(60, 'topic:orders', [{ key: 'preallocate', value: 'false' }]))],
  });

  t.deepEqual(await changesIn(capture), []);
  t.notRegex(await screenOf(t, capture), /Changes seen/);
});

test.serial('the summary lists a refusal without its request, for each host, unless the filter rejects it', async (t) => {
  const refused = withoutRequest(describeConfigs(1, 'topic:orders', [], { errorCode: TOPIC_AUTHORIZATION_FAILED }));
  const capture = captureOf(...['10.0.0.8:40000', '10.0.0.9:40001', '10.0.0.9:40002'].map((client) => ({ client, script: refused })));
  const refusalsOf = async (client?: string) => {
    const rows = await summary(capture, client === undefined ? {} : { filter: { client } });
    return rows.flatMap((row) => (row.type === 'refusal' ? [[row.address, row.count, row.clientId, row.isRequestMissing]] : []));
  };

  t.deepEqual(await refusalsOf(), [
    ['10.0.0.8', 1, null, true],
    ['10.0.0.9', 2, null, true],
  ]);
  t.deepEqual(await refusalsOf('10.0.0.8'), [['10.0.0.8', 1, null, true]]);
  t.regex(await screenOf(t, capture, 'summary'), /DescribeConfigs errors\n.*TOPIC_AUTHORIZATION_FAILED/s);
});

test.serial("a topic's page doesn't deny errors if requests are missing", async (t) => {
  const refused = withoutRequest(describeConfigs(60, 'topic:orders', [], { errorCode: TOPIC_AUTHORIZATION_FAILED }));
  const page = await screenOf(t, captureOf({ script: [retention(1, WEEK), ...refused] }), 'describe', 'topic', 'orders');

  t.regex(page, /Errors {2}unknown, since some requests are missing/);
  t.notRegex(page, /no unusual errors/i);
});

const bothTopics = (at: number, value: string) => describeTogether(retention(at, value), retention(at, value, 'payments'));

for (const [lostBytes, where, topics] of [
  [2, 'only its tagged fields', ['orders', 'payments']],
  [10, 'the end of its last config', ['orders']],
  [38, 'the name of its last resource', ['orders']],
  [44, 'exactly its last result', ['orders']],
  [60, 'a part of each result', []],
] as const) {
  test(`the analysis uses the whole results of a response that lacks ${where}`, async (t) => {
    const capture = captureOf({ script: [bothTopics(1, WEEK), ...withoutLastBytes(bothTopics(60, HOUR), lostBytes)] });
    t.deepEqual(
      await changesIn(capture),
      topics.map((topic) => `${topic} ${WEEK} ${HOUR}`),
    );
  });
}

test('a slow response that lacks its end shows the values at its own time, after a write that overtook its request', async (t) => {
  const slow = withoutLastBytes({ ...bothTopics(30, HOUR), takes: 30 }, 10);
  const write = alter(45, 'topic:orders', [['retention.ms', 0, HOUR]]);
  const rows = await timeline(captureOf({ script: [bothTopics(1, WEEK), ...slow] }, { client: '10.0.0.8:41000', script: [write] }));

  t.deepEqual(
    rows.flatMap((row) => (row.type === 'history' ? [[row.to.value, row.clientId]] : [])),
    [[HOUR, 'tool']],
  );
});
