import { spawnSync } from 'node:child_process';
import { basename, dirname } from 'node:path';
import test from 'ava';
import { endpointsFilter } from '../../src/contract/wireshark-filter.ts';
import { summary } from '../../src/index.ts';
import type { MessageView } from '../../src/output/report/message-view.ts';
import type { Report } from '../../src/output/report/report.ts';
import { type Chart, unlinked } from '../../src/wording/report.ts';
import { aclChange } from '../helpers/cluster-lab.ts';
import { connectionOnPort, join, range } from '../helpers/group-lab.ts';
import {
  alter,
  captureOf,
  describeConfigs,
  envelope,
  frame,
  metadata,
  type ScriptedConnection,
  saslAuthenticate,
  saslHandshake,
} from '../helpers/lab.ts';
import { linuxTest } from '../helpers/linux.ts';
import { ended, runCli, startCli } from '../helpers/run-cli.ts';
import { batch, commit, fetchExchange, legacyMessage, produce, topicNames } from '../helpers/traffic-lab.ts';
import { captureFile, incident, pageOf, printedAdvice, proofOf, removeCaptures, textUnder, unpackPage, viewOf } from './incident.ts';

test.after.always(removeCaptures);

const RECORDED = 'captures/incident-orders-retention.pcap.gz';
const TLS = 'captures/kafka4.1-java-tls1.3-client-certificate';
const path = captureFile(incident());
const written = pageOf(path);

const pageOfTalks = (...connections: readonly ScriptedConnection[]) => pageOf(captureFile(captureOf(...connections)));
const fieldsOf = ({ rows }: MessageView) => rows.map(({ field, value, code }) => `${field.name} = ${code || value}`);
const visibleText = (html: string) => /<main id="app">(.*)<\/main>/s.exec(html)?.[1]?.replace(/<[^>]*>/g, '') ?? '';

function chartOf({ charts }: Report, wanted: Chart['kind']) {
  return Object.fromEntries(charts.find(({ kind }) => kind === wanted)?.series.map(({ name, values }) => [name, values]) ?? []);
}

test('charts count records, errors and lag in each second', async (t) => {
  const { report } = await written;
  const during = (inside: number, outside: number) => range(60).map((second) => (second >= 20 && second < 40 ? inside : outside));
  t.deepEqual(chartOf(report, 'produced'), { documents: during(0, 2), clicks: during(10, 10) });
  t.deepEqual(chartOf(report, 'errors'), { MESSAGE_TOO_LARGE: during(1, 0) });
  // From the second write on, each one raises the lag by 10 until the next commit.
  t.deepEqual(chartOf(report, 'lag'), { billing: during(40, 40).with(0, 30) });
});

test('topics and groups with the same name in two clusters are not added up', async (t) => {
  const cluster = (port: number, host: string, clusterId: string, records: number) => ({
    ...connectionOnPort(
      'app',
      port,
      metadata(0, [[1, host, 9092]], clusterId),
      commit(1, 'billing', { 'orders-0': { committedOffset: 0 } }),
      produce(2, { 'orders-0': { records: [batch(records)] } }),
      commit(3, 'billing', { 'orders-0': { committedOffset: 0 } }),
    ),
    server: `${host}:9092`,
  });
  const { report } = await pageOfTalks(cluster(1, '10.0.0.1', 'east', 100), cluster(2, '10.5.0.1', 'west', 7));
  const peaks = (kind: Chart['kind']) =>
    Object.entries(chartOf(report, kind)).map(([name, values]) => `${name}: ${Math.max(...values.map(Number))}`);
  t.deepEqual(peaks('lag'), ['billing of "east": 100', 'billing of "west": 7']);
  t.deepEqual(peaks('produced'), ['orders of "east": 100', 'orders of "west": 7']);
  t.deepEqual(
    report.topics.map(({ name }) => name),
    ['orders of "east"', 'orders of "west"'],
  );
});

test('a chosen time is the whole axis', async (t) => {
  const { report } = await pageOf('--since', '22:13:30', '--until', '22:13:50', path);
  t.deepEqual(chartOf(report, 'produced')['clicks'], Array(20).fill(10));
});

test('a change that the last response conflicts with is marked in its lane and in the list', async (t) => {
  const { report } = await pageOf('test/data/configs/reset-is-restored.pcap.gz');
  t.like(report.configs.find(({ name }) => name === 'retention.ms')?.bands.at(-1), { text: 'not confirmed: no override', tone: 'unknown' });
  t.is(report.marks.filter(({ label }) => label.includes('DescribeConfigs disagrees')).length, 1);
});

test('a write that a lagging broker has not applied is marked as not confirmed', async (t) => {
  const { report } = await pageOf('test/data/configs/broker-lags.pcap.gz');
  t.is(report.marks.filter(({ label }) => label.includes('not confirmed but may still apply')).length, 1);
  t.notRegex(JSON.stringify([report.marks, report.findings]), /no effect/);
});

test('the report has the ongoing problem first, and marks no other problem', async (t) => {
  const { report } = await pageOf('test/data/findings/ongoing-and-over.pcap.gz');
  const problems = report.findings.filter(({ severity }) => severity === 'problem');

  t.regex(problems[0]?.title ?? '', /exports-worker/);
  t.deepEqual(
    problems.map(({ endState }) => endState),
    ['ongoing', 'ended'],
  );
});

test('a frozen broker is down in its lane, and slow in its chart', async (t) => {
  const { report } = await pageOf('test/data/cluster/broker-frozen.pcap.gz');
  const [lane, ...others] = report.brokers.filter(({ bands }) => bands.some(({ tone }) => tone === 'down'));
  t.deepEqual(others, []);
  t.deepEqual(
    lane?.bands.slice(0, 3).map(({ text }) => text),
    ['up', 'not responding', 'up'],
  );
  t.true(chartOf(report, 'latency')[lane?.name ?? '']?.some((millis) => (millis ?? 0) > 5000));
});

test('charts without data are left out, and consumers stand in for missing producers', async (t) => {
  const read = fetchExchange(0, { 'a-0': {} }, { 'a-0': { highWatermark: 3, records: [batch(3)] } });
  t.deepEqual(
    (await pageOfTalks(connectionOnPort('reader', 1, read))).report.charts.map(({ kind }) => kind),
    ['consumed'],
  );
});

test('latency leaves out the wait that a Fetch or a JoinGroup asks for', async (t) => {
  const poll = (at: number, takes: number) => fetchExchange(at, { 'a-0': {} }, {}, { takes });
  const { report } = await pageOfTalks(
    connectionOnPort('reader', 1, poll(0, 0.502), poll(10, 0.3), { ...join(20, 1), takes: 3 }, poll(30, 2.5)),
  );
  t.deepEqual(
    chartOf(report, 'latency')
      ['10.0.0.1:9092']?.flatMap((value) => value ?? [])
      .map(Math.round),
    [2, 2000],
  );
});

test('the latency of a long capture stays in the interval of its request', async (t) => {
  const { report } = await pageOfTalks(
    connectionOnPort(
      'ui',
      1,
      range(1000).map((at) => ({ ...metadata(at, []), takes: at === 500 ? 0.5 : 0.001 })),
    ),
  );
  const slow = chartOf(report, 'latency')['10.0.0.1:9092']?.flatMap((value, index) => (value !== null && value < 2 ? [] : index));
  t.deepEqual(slow, [Math.floor(500 / 8)]);
});

test('a config has one lane, however many brokers describe it', async (t) => {
  const values = (at: number) =>
    ['604800000', '3600000'].map((value, index) =>
      describeConfigs(at + 10 * index, 'topic:a', [{ key: 'retention.ms', value, source: 1 }]),
    );
  const { report } = await pageOfTalks(
    connectionOnPort(
      'ui',
      1,
      metadata(0, [
        [1, '10.0.0.1', 9092],
        [2, '10.0.0.2', 9092],
      ]),
      values(1),
    ),
    { ...connectionOnPort('ui', 2, values(2)), server: '10.0.0.2:9092' },
    connectionOnPort('ops', 3, alter(5, 'topic:a', [['retention.ms', 0, '3600000']])),
  );
  t.deepEqual(
    report.configs.map(({ name, bands }) => [name, ...bands.map(({ text }) => text)]),
    [['retention.ms', '604800000 (7 days)', '3600000 (1 hour)']],
  );
  t.deepEqual(
    report.marks.map(({ by, time }) => [by && unlinked(by), time]),
    [['client "ops"', report.configs[0]?.bands[1]?.start]],
  );
});

test('of two simultaneous changes, only the one that is a problem is drawn as one, and it keeps its title in the timeline', async (t) => {
  const week = (topic: string) => describeConfigs(1, `topic:${topic}`, [{ key: 'retention.ms', value: '604800000', source: 1 }]);
  const set = (topic: string, value: string) => alter(5, `topic:${topic}`, [['retention.ms', 0, value]]);
  const { report } = await pageOfTalks(
    connectionOnPort('ops', 1, week('cut'), week('raised'), set('cut', '3600000'), set('raised', '1209600000'), metadata(60, [])),
  );

  t.deepEqual(
    report.configs.map(({ detail, bands }) => [detail, bands[1]?.tone, bands[1]?.briefText]),
    [
      ['topic "cut"', 'harmful', '1 hour'],
      ['topic "raised"', 'changed', '14 days'],
    ],
  );
  t.deepEqual(
    report.findings.map(({ code, isInLane }) => [code, isInLane]),
    [
      ['retention-cut', undefined],
      ['config-changed', true],
    ],
  );
});

test('a report lists the topics of an override, and suggests no option for seeing more', async (t) => {
  const { html, report } = await pageOf('captures/incident-orders-retention.pcap.gz');

  t.regex(visibleText(html), /3 topics: customers\s*, payments\s*, incident-new/);
  t.notRegex(JSON.stringify(report), /with --full/);
});

test('a harmful change without a lane keeps its label among others', async (t) => {
  const unchanged = (at: number) => describeConfigs(at, 'topic:a', [{ key: 'retention.ms', value: '9000', source: 1 }]);
  const { html } = await pageOfTalks(
    connectionOnPort('mirror', 1, ...[1, 2, 3, 60].map((at) => alter(at, 'topic:b', [['flush.ms', 1, null]]))),
    connectionOnPort('ops', 2, unchanged(0), alter(1.1, 'topic:a', [['retention.ms', 0, '2000']]), unchanged(100)),
  );
  t.regex(html, /class="flag"[^>]*><bdi>retention\.ms from 9000 \(9 s\) to 2000 \(2 s\), [^<]*, by [^<]*ops[^<]*<\/bdi><\/div>/);
});

test("an operation is not harmful because a problem cites its packet's number in another capture", async (t) => {
  const retention = (at: number, value: string) => alter(at, 'topic:a', [['retention.ms', 0, value]]);
  const withCut = captureOf(connectionOnPort('ops', 1, retention(0, '9000'), retention(1, '2000')));
  const withAcl = captureOf(connectionOnPort('admin', 2, metadata(2, []), aclChange(3, 'CreateAcls')));
  const { report } = await pageOf(captureFile(withCut), captureFile(withAcl));

  t.like(report.marks.slice(1), [
    { at: { capture: 0, number: 6 }, isHarmful: true },
    { at: { capture: 1, number: 6 }, isHarmful: false },
  ]);
});

test('repeats are one mark, and a change with a lane has no flag, and a bar only if it is a problem', async (t) => {
  const unwanted = ['flush.ms', 'segment.ms'].map((key) => [key, 1, null] as const);
  const { report, html } = await pageOfTalks(
    connectionOnPort('mirror', 1, ...[1, 2, 3, 60].map((at) => alter(at, 'topic:b', unwanted))),
    connectionOnPort('ops', 2, alter(0, 'topic:a', [['retention.ms', 0, '9000']]), alter(1.1, 'topic:a', [['retention.ms', 0, '2000']])),
  );
  t.deepEqual(
    report.marks.map(({ isHarmful }) => isHarmful),
    [false, false, true, false],
  );
  t.regex(unlinked(report.marks[3]?.text ?? []), /3 times.*nothing changed/);
  t.regex(html, /class="band harmful"[^>]*><span class="whole">2000 \(2 s\)</);
  t.regex(html, /<label for="span-[^>]*><bdi>Retention/);
  t.notRegex(html, /class="flag[^>]*><bdi>retention|<label for="span-[^>]*><bdi>Config retention/);
  t.deepEqual(
    report.configs.map(({ name }) => name),
    ['retention.ms'],
  );
});

test('a change is by a broker only if both the client id and the host are that broker', async (t) => {
  const change = (at: number) => alter(at, 'topic:a', [['retention.ms', 0, `${at}000`]], { clientId: '1' });
  const { report } = await pageOfTalks(
    { client: '10.0.0.1:5000', script: [metadata(0, [[1, '10.0.0.1', 9092]]), change(1)] },
    { client: '10.0.0.8:5000', script: [change(2)] },
  );
  t.deepEqual(
    report.marks.map(({ by }) => by && unlinked(by)),
    ['broker 1', 'client "1"'],
  );
});

test('a topic whose name the capture lacks is marked as an id', async (t) => {
  const { report, html } = await pageOfTalks(
    connectionOnPort('app', 1, produce(1, { 'orders-0': { records: [batch(3)] } }, { version: 13 })),
  );
  t.regex(report.topics[0]?.name ?? '', /^topic id [\w-]{22}$/);
  t.true(html.includes('are shown by their ids'));
  t.false((await written).html.includes('topic id '));
});

test('the config table of a response is sorted, and has units, sources and no secret', async (t) => {
  const page = await pageOf(RECORDED);
  const exchange = page.report.exchanges.find(({ api, result }) => api === 'DescribeConfigs' && result.startsWith('318 configs'));
  const [table] = viewOf(page, exchange, 'response').configs?.tables ?? [];
  t.deepEqual(
    table?.rows.filter(({ key }) => /^(node\.id|log\.segment\.bytes|ssl\.key\.password)$/.test(key)),
    [
      {
        key: 'log.segment.bytes',
        value: '1073741824 (1 GiB)',
        source: "Kafka's default",
        isOverride: false,
        indexed: ['log.segment.bytes', '1073741824'],
      },
      { key: 'node.id', value: '1', source: 'static broker config', isOverride: true, indexed: ['node.id', '1'] },
      { key: 'ssl.key.password', value: '(sensitive)', source: "Kafka's default", isOverride: false, indexed: ['ssl.key.password'] },
    ],
  );
  t.is(viewOf(page, exchange, 'request').configs, null);
});

test('a broker that nobody asks is not called up or down', async (t) => {
  const { report } = await pageOfTalks(
    connectionOnPort(
      'ui',
      1,
      [0, 100].map((at) => metadata(at, [[1, '10.0.0.1', 9092]])),
    ),
  );
  t.deepEqual(
    report.brokers.map(({ name, bands }) => [name, ...bands.map(({ tone }) => tone)]),
    [['broker 1', 'up', 'unknown', 'up']],
  );
});

test('a small topic in trouble is drawn before large ones', async (t) => {
  const write = (topic: number, at: number) =>
    produce(at, { [`t${topic}-0`]: { records: [batch(1 + 10 * topic)], errorCode: topic === 0 ? 10 : 0 } });
  const { report } = await pageOfTalks(
    ...range(8).map((topic) =>
      connectionOnPort(
        `p${topic}`,
        topic,
        range(5).map((at) => write(topic, at)),
      ),
    ),
  );
  t.deepEqual(Object.keys(chartOf(report, 'produced')), ['t0', 't7', 't6', 't5', 't4']);
  t.is(report.charts[0]?.omitted, 3);
});

test('the findings are those of summary, with notices by cost and plaintext passwords last, each with its exchange', async (t) => {
  const { report } = await pageOf(RECORDED);
  const found = (await summary(RECORDED)).filter((row) => row.type === 'finding');
  const problems = found.filter(({ severity }) => severity === 'problem');
  const withCodes = (rows: typeof found, ...codes: string[]) => codes.flatMap((code) => rows.filter((row) => row.code === code));
  const notices = found.filter((row) => !problems.includes(row));
  const rows = [
    ...problems.filter(({ code }) => code !== 'secrets-readable'),
    ...withCodes(notices, 'config-storm', 'topic-differs', 'kafka4-refuses', 'config-changed', 'request-refused', 'not-a-kafka-client'),
    ...withCodes(problems, 'secrets-readable'),
  ];
  t.deepEqual(
    report.findings.map((each) => [each.id, each.title, textUnder('Cause', each), textUnder('Probably', each), textUnder('Do', each)]),
    rows.map((row) => [row.id, row.title, row.cause, row.probableCause, printedAdvice(row)]),
  );
  const apis = report.findings.map((finding) => proofOf(report, finding)?.api);
  for (const api of ['IncrementalAlterConfigs', 'SaslAuthenticate', 'DescribeConfigs']) t.true(apis.includes(api), api);
});

for (const [name, code, proof] of [
  ['slow-consumer', 'lag-growing', { api: 'OffsetCommit' }],
  ['broker-killed', 'broker-stopped', { response: null, isBad: true }],
] as const) {
  test(`${code} leads to an exchange, though it has no packet of one`, async (t) => {
    const { report } = await pageOf(`test/data/cluster/${name}.pcap.gz`);
    t.like(
      proofOf(
        report,
        report.findings.find((finding) => finding.code === code),
      ),
      proof,
    );
  });
}

test('an exchange has the name of its topic, also where that comes later than the id', async (t) => {
  const page = await pageOfTalks(
    connectionOnPort('p', 1, produce(0, { 'orders-3': { records: [batch(1)] } }, { version: 13 }), topicNames(5, 'orders')),
  );
  const [exchange] = page.report.exchanges;
  t.regex(exchange?.subject ?? '', /^orders-3/);
  t.is(viewOf(page, exchange, 'request').rows.find(({ field }) => field.name === 'TopicId')?.note, ' (orders)');
});

test('a Produce shows the headers of its batches, and none of its records', async (t) => {
  const page = await pageOfTalks(
    connectionOnPort('p', 1, produce(0, { 'a-0': { records: [batch(7)] }, 'b-0': { records: [legacyMessage(1, 0)] } })),
  );
  const view = viewOf(page, page.report.exchanges[0], 'request');
  t.true(fieldsOf(view).includes('RecordsCount = 7'));
  t.false(view.rows.some(({ remark, field }) => remark?.includes('CHECKSUM') || field.name === 'Value'));
  t.false(page.everything.includes('v'.repeat(10)));
});

test('secrets are not in the page: of a login, in an Envelope, in a malformed or an unknown message', async (t) => {
  const secret = alter(2, 'broker:1', [['ssl.key.password', 0, 'hunter2-hunter2']]);
  const raw = () => Buffer.from(frame(44, 1, 'request', { correlationId: 9, clientId: 'ops' }, secret.request));
  const [malformed, newer, unfitting] = [raw(), raw(), raw()];
  malformed[malformed.indexOf('hunter2') - 1] = 0x7f;
  unfitting[unfitting.indexOf('hunter2') - 1] = 0x7f;
  for (const bytes of [newer, unfitting]) bytes.writeInt16BE(9, 6);
  const page = await pageOfTalks(
    connectionOnPort('ops', 1, saslHandshake(0, 'PLAIN'), saslAuthenticate(1, '\0bob\0hunter2'), secret),
    connectionOnPort('1', 2, envelope(3, secret, 'bob', [10, 0, 0, 9])),
    ...[malformed, newer, unfitting].map((bytes, index) => ({
      client: `10.0.0.8:${5000 + index}`,
      script: [metadata(0, []), { from: 'client' as const, bytes, at: 4 + index }],
    })),
  );
  t.false(page.everything.includes('hunter2'));
  const [direct, forwarded, broken, decodedAsOlder, undecoded] = page.report.exchanges
    .slice(-5)
    .map((exchange) => fieldsOf(viewOf(page, exchange, 'request')));
  for (const fields of [direct, forwarded, decodedAsOlder]) t.true(fields?.includes('Value = <redacted, 15 bytes>'));
  t.deepEqual(broken?.slice(-3), ['Name = "ssl.key.password"', 'ConfigOperation = SET', 'not decoded = ']);
  t.deepEqual(undecoded, []);
});

test("the page's trees have the fields and spans of the terminal's", async (t) => {
  const capture = 'captures/kafka2.8-gap-in-response-v4.pcap';
  const page = await pageOf(capture);
  const { stdout } = await runCli(['-q', '-f', 'tree', '--api', 'all', capture]);
  const printed = [...stdout.matchAll(/^[ |+-]*(\w+).* \[0x(\w+), (\d+)/gm)].map(
    ([, name, at, size]) => `${name} ${Number(`0x${at}`)} ${size}`,
  );
  const drawn = page.report.exchanges
    .flatMap((exchange) =>
      (['request', 'response'] as const).flatMap((side) => (exchange[side] === null ? [] : viewOf(page, exchange, side).rows)),
    )
    .map(({ field, start, end }) => `${field.name.split(' ')[0]} ${start} ${end - start}`);
  t.true(drawn.length > 100);
  t.deepEqual(drawn.sort(), printed.sort());
});

test('the title is the name of the file, and commands keep its path and the key log', async (t) => {
  const { html, report } = await pageOf('--keylog', `${TLS}.keys`, `${TLS}.pcap`);
  t.true(html.includes(`<title>${basename(TLS)}.pcap – kafka-dissect</title>`));
  const id = report.exchanges[0]?.id ?? '';
  t.true((await runCli(['show', id, ...(report.inputArguments ?? [])])).stdout.includes(id));
});

test('with several captures, each finding is proved in its own file', async (t) => {
  const { report } = await pageOf(RECORDED, path);
  const proof = proofOf(
    report,
    report.findings.find(({ title }) => title.includes('max.message.bytes')),
  );
  t.like(proof, { clientId: 'terraform', first: [1] });
});

const hasTshark = spawnSync('tshark', ['--version']).status === 0;
(hasTshark ? test : test.skip)('with several captures, a Wireshark filter finds its exchange in its own file (needs tshark)', async (t) => {
  const files = ['captures/kafka2.8-franz-v4.pcap', 'captures/kafka2.8-ipv6-v0-v4.pcap'];
  const { report } = await pageOf(...files);
  for (const [index, file] of files.entries()) {
    const exchange = report.exchanges.findLast(({ first, last }) => first[0] === index && last !== null);
    if (exchange === undefined) return t.fail(file);
    const args = [
      '-n',
      '-r',
      file,
      '-d',
      `tcp.port==${exchange.server.split(':').at(-1)},kafka`,
      '-Y',
      endpointsFilter(exchange, exchange.correlationId),
    ];
    const { stdout } = spawnSync('tshark', [...args, '-T', 'fields', '-e', 'frame.number'], { encoding: 'utf8' });
    t.is(stdout, `${exchange.first[1]}\n${exchange.last?.[1]}\n`);
  }
});

test('a redacted page has no name, address, file name, folder or command, and still connects findings to charts', async (t) => {
  const { everything, html, report } = await pageOf('--redact', RECORDED, path);
  const names = ['kafka-ui', 'terraform', 'orders-projector', '127.0.0.21', '10.0.0.', 'documents', 'uploader', 'billing', dirname(path)];
  names.push(basename(RECORDED), basename(path));
  t.deepEqual(
    names.filter((name) => everything.includes(name)),
    [],
  );
  t.notRegex(html, /<code[^>]*>kafka-dissect/);
  t.deepEqual(report.files, ['capture 1', 'capture 2']);
  const cause = report.findings.find(({ title }) => title.includes('max.message.bytes'));
  const produced = report.charts.find(({ kind }) => kind === 'produced');
  t.true(produced?.series.some(({ subject }) => cause?.subjects.includes(subject)));
});

test('the page advises to restore a value only if it was not restored, and tells a static value from a default', async (t) => {
  const undone = visibleText((await pageOf(RECORDED)).html);
  t.regex(undone, /retention.ms was 604800000 \(7 days\) again.*The old value is back/);
  t.regex(undone, /static broker config/);
  t.notRegex(undone, /If this was a mistake/);
  const week = describeConfigs(1, 'topic:orders', [{ key: 'retention.ms', value: '604800000' }]);
  const standing = await pageOfTalks(connectionOnPort('ops', 1, week, alter(2, 'topic:orders', [['retention.ms', 0, '1000']])));
  t.regex(visibleText(standing.html), /set retention.ms .{0,40} back to 604800000 \(7 days\)/);
});

const healthy = captureFile(captureOf(connectionOnPort('ui', 1, describeConfigs(0, 'topic:a', []))));
for (const [what, args, isClear] of [
  ['a healthy capture', [healthy], true],
  ['a capture without packets', [captureFile(captureOf())], false],
  ['a capture of TLS alone', [`${TLS}.pcap`], false],
  ['a capture with a gap', ['captures/kafka2.8-gap-in-response-v4.pcap'], false],
  ['plain text beside TLS', [healthy, `${TLS}.pcap`], false],
  ['a filtered capture without a problem', ['--since', '+0s', healthy], true],
  ['a filtered incident', ['--client-id', 'tracker', path], false],
] as const) {
  test(`${what} gets ${isClear ? 'an' : 'no'} all-clear`, async (t) => {
    t.is(visibleText((await pageOf(...args)).html).includes('no known problem, but that does not rule out'), isClear);
  });
}

linuxTest('a page of a pipe has its proofs, and says at its top that it was interrupted', async (t) => {
  const child = startCli(['report', '-q', '-']);
  // More than a pipe holds: once it is written, the command is reading.
  const filler = captureOf(
    connectionOnPort(
      'p',
      9,
      range(40).map((at) => produce(61 + at, { 'a-0': { records: [batch(1, { valueBytes: 60_000 })] } })),
    ),
  );
  child.stdin?.write(Buffer.concat([incident(), filler.subarray(24)]), () => child.kill('SIGINT'));
  const { code, stdout } = await ended(child);
  const { report } = unpackPage(stdout);
  t.is(code, 130);
  t.regex(visibleText(stdout), /^Reading was interrupted/);
  t.is(proofOf(report, report.findings[0])?.clientId, 'terraform');
  t.is(report.inputArguments, null);
});

test('a page without data is smaller than 1.5 MB', async (t) => {
  const { stdout } = await runCli(['report', '--empty']);
  t.true(stdout.length < 1_500_000, String(stdout.length));
});

test('a report lists the failures that no finding covers, in place of its verdict', async (t) => {
  const text = visibleText((await pageOf('test/data/findings/rewind-while-a-member-runs.pcap.gz')).html);
  t.regex(text, /Other failed requests and connections.*ops-script.*UNKNOWN_MEMBER_ID/s);
  t.notRegex(text, /no known problem/);
});

test('equal findings about three brokers are one, which links to all three, and plaintext passwords follow it', async (t) => {
  const { report } = await pageOf('test/data/findings/plain-client-on-a-sasl-listener.pcap.gz');
  t.deepEqual(
    report.findings.map(({ code }) => code),
    ['login-wanted', 'secrets-readable'],
  );
  t.is(report.findings[0]?.subjects.filter((subject) => subject.startsWith('broker ')).length, 3);
});

test('a report with only notices has the same verdict, unless one of them is unsure', async (t) => {
  const { report, html } = await pageOf('test/data/findings/alterconfigs-without-reading.pcap.gz');
  t.deepEqual([...new Set(report.findings.map(({ severity }) => severity))], ['notice']);
  t.regex(visibleText(html), /The checks found no known problem/);

  const unsure = visibleText((await pageOf('test/data/progress/hung-for-100-seconds.pcap.gz')).html);
  t.regex(unsure, /1 possible problem.*possible problem\s+Group .*claims-readers/s);
  t.notRegex(unsure, /no known problem/);
});

test('a filtered report counts the problem outside its filter in place of an all-clear, and has a page for each of its brokers', async (t) => {
  const { report, html } = await pageOf('--topic', 'orders', 'captures/incident-max-message-bytes.pcap.gz');
  t.regex(visibleText(html), /No problem matches the filter, but the capture has 1 problem outside it/);
  t.notRegex(visibleText(html), /no known problem|could not be checked/);

  const keys = report.pages.map(({ subjects: [own] }) => own);
  t.deepEqual(keys.filter((key) => /^(broker|topic) /.test(key)).sort(), ['broker 1', 'broker 2', 'broker 3', 'topic orders']);
});
