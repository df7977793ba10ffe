import test, { type ExecutionContext } from 'ava';
import { connectionFrom, exchange, ordersMetadata, quota, unanswered } from '../../../helpers/cluster-lab.ts';
import { commits, consumerConnection, everySecond, keepsUp, reads, writer, writes } from '../../../helpers/consumer-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { connectionOnPort, heartbeat, join, leave, listOffsets, offsetFetch, range, sync } from '../../../helpers/group-lab.ts';
import {
  alter,
  apiVersions,
  captureOf,
  describeAll,
  describeConfigs,
  metadata,
  type ScriptedConnection,
  timeAt,
} from '../../../helpers/lab.ts';
import { recordBatch } from '../../../helpers/record-batch.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { batch, commit, fetchExchange, produce } from '../../../helpers/traffic-lab.ts';
import { pageOf, sectionOf, tableOf, textOf } from './page.ts';

const ERRORS = 'Errors and closed connections';
const ORDERS = ['--topic', 'orders'];

function page(t: ExecutionContext, words: readonly string[], ...connections: ScriptedConnection[]): Promise<string> {
  return pageOf(words, scratchFile(t, 'a.pcap', captureOf(...connections)), 120);
}

const set = (key: string, value: string, source = 1) => ({ key, value, source });

test.serial('the index has each override once, with its last value, and topics with the same overrides share a row', async (t) => {
  const polls = range(3).flatMap((second) => [
    describeAll(second, 'topic:a', [set('retention.ms', second < 2 ? '1000' : '60000')]),
    describeAll(second + 0.1, 'topic:b', [set('cleanup.policy', 'compact')]),
    describeAll(second + 0.2, 'topic:c', [set('cleanup.policy', 'compact')]),
    describeConfigs(second + 0.3, 'topic:d', [set('cleanup.policy', 'delete', 5)]),
  ]);
  const index = await page(t, ['--key', 'retention.ms,cleanup.policy'], { script: polls });
  t.regex(textOf(index, 'Configs'), /topic d cleanup\.policy delete Kafka's default/);
  const overrides = textOf(await page(t, [], { script: polls }), 'Overrides');
  t.regex(overrides, /source: set on the topic.* topic a retention\.ms 60000 \(1 min\) topics b, c cleanup\.policy compact/);
  t.notRegex(overrides, /1000|topic d/);
});

test.serial('a value that was set after the last response is marked, and --until gives the value before', async (t) => {
  const script = [
    describeConfigs(0, 'topic:orders', [set('retention.ms', '1000')]),
    alter(5, 'topic:orders', [['retention.ms', 0, '2000']]),
  ];
  t.regex(textOf(await page(t, ORDERS, { script }), 'Configs'), /retention\.ms 2000 \(2 s\) set on the topic, not read back/);
  const earlier = await page(t, [...ORDERS, '--until', '+3s'], { script });
  t.regex(textOf(earlier, 'Configs'), /retention\.ms 1000 \(1 s\) set on the topic How long records are kept/);
  t.regex(
    earlier,
    /^Findings +none, which does not rule out a problem.*\nNo unusual errors were seen\. No writes, reads or admin changes were seen\.$/m,
  );
});

test.serial('NDJSON has a lastValue row for each resource and key', async (t) => {
  const script = [
    describeConfigs(0, 'topic:orders', [set('retention.ms', '1000')]),
    describeConfigs(4, 'topic:orders', [set('retention.ms', '1000')]),
  ];
  const file = scratchFile(t, 'a.pcap', captureOf({ script: [...script, describeConfigs(5, 'topic:other', [set('retention.ms', '5')])] }));
  const { stdout } = await runCli(['describe', '-q', ...ORDERS, '--rows', 'lastValue', file]);
  const { lastSeen, ...row } = JSON.parse(stdout);
  t.like(row, { type: 'lastValue', resourceTypeName: 'TOPIC', resourceName: 'orders', key: 'retention.ms', value: '1000' });
  t.like(row, { sourceName: 'DYNAMIC_TOPIC_CONFIG', isDefault: false, isSensitive: false });
  t.is(lastSeen.slice(0, 19), timeAt(4).slice(0, 19));
});

test.serial('a refused change is listed with its error', async (t) => {
  const script = [alter(1, 'topic:orders', [['retention.ms', 0, 'forever']], { errorCode: errorCodeOf('INVALID_CONFIG') })];
  t.regex(
    textOf(await page(t, ORDERS, { script }), 'Changes'),
    /asked to alter topic "orders" \(retention\.ms=forever\)\. .* INVALID_CONFIG/,
  );
});

test.serial('the sizes on disk are folded and added up', async (t) => {
  const partitions = range(3).map((partitionIndex) => ({ partitionIndex, partitionSize: 2 ** 20, offsetLag: 0, isFutureKey: false }));
  const future = { partitionIndex: 0, partitionSize: 2 ** 30, offsetLag: 0, isFutureKey: true };
  const results = [{ errorCode: 0, logDir: '/data', topics: [{ name: 'orders', partitions: [...partitions, future] }] }];
  const script = [ordersMetadata(0), exchange(1, 'DescribeLogDirs', 1, { topics: null }, { results })];
  const text = textOf(await page(t, ORDERS, { script }), 'Partitions');
  t.regex(text, /1, 2 .* 1 MiB each The 3 partitions have 3 MiB on disk together\./);
});

const keyed = (offset: number, ...records: [key: string | null, value: string | null][]) => {
  const bytes = (text: string | null) => (text === null ? null : Buffer.from(text));
  const plain = records.map(([key, value]) => ({ key: bytes(key), value: bytes(value) }));
  return [Buffer.from(recordBatch(offset, -1, plain), 'base64')];
};
const FIRST = keyed(0, ['secret-key', 'secret-value'], ['b', null], [null, '']);
const SECOND = keyed(0, ['secret-key', 'v'], ['c', 'v']);
const KEY_COUNTS =
  /; 1 has no key, 1 has a null value, 1 has an empty value; they have 3 distinct keys, and 1 key occurred in more than one partition$/;

test.serial(
  'the keys and values that were written are counted, without those of other topics or refused batches, and none is printed',
  async (t) => {
    const script = [
      produce(0, { 'orders-0': { records: FIRST }, 'other-0': { records: FIRST } }),
      produce(1, { 'orders-1': { records: SECOND } }),
      produce(2, { 'orders-2': { records: FIRST, errorCode: errorCodeOf('MESSAGE_TOO_LARGE') } }),
    ];
    const text = await page(t, ORDERS, { script });
    t.regex(textOf(text, 'Keys and values'), KEY_COUNTS);
    t.like(tableOf(text, 'Writers')[0], { sent: '8', acknowledged: '5', refused: '3' });
    t.notRegex(text, /secret/);
  },
);

test.serial('without a producer, each fetched offset is counted once', async (t) => {
  const answered = { 'orders-0': { highWatermark: 3, records: FIRST }, 'orders-1': { highWatermark: 2, records: SECOND } };
  const script = range(2).map((second) => fetchExchange(second, { 'orders-0': {}, 'orders-1': {} }, answered));
  const text = await page(t, ORDERS, { script });
  t.regex(textOf(text, 'Keys and values'), KEY_COUNTS);
  t.regex(textOf(text, 'Keys and values'), / 5 records read;/);
});

test.serial('new batches with a used sequence number are told apart from an idempotent retry', async (t) => {
  const sent = (at: number, checksum: number) => {
    const records = batch(2, { producerId: 7, sequence: 0 });
    records.writeInt32BE(checksum, 17);
    return produce(at, { 'orders-0': { baseOffset: 40, records: [records] } });
  };
  const [retried, reused] = [
    await page(t, ORDERS, { script: [sent(0, 1), sent(1, 1)] }),
    await page(t, ORDERS, { script: [sent(0, 1), sent(1, 2)] }),
  ];
  for (const text of [retried, reused]) {
    t.like(tableOf(text, 'Writers')[0], { sent: '4', acknowledged: '4' });
    t.like(tableOf(text, 'Partitions')[0], { written: '2' });
  }
  t.notRegex(retried, /sequence number/);
  t.regex(textOf(reused, 'Writers'), /All of those were new records, but had the sequence number of that earlier batch/);
});

const member = [join(0, 1), sync(0.1, 'member-1', [0])];
const beginnings = [
  ['its committed offset', [offsetFetch(0.2, 20)], '20 (committed)'],
  ['the start of the log', [offsetFetch(0.2, -1), listOffsets(0.3, { timestamp: -2, offset: 20 })], '20 (earliest)'],
  ['the end of the log', [offsetFetch(0.2, -1), listOffsets(0.3, { timestamp: -1, offset: 20 })], '20 (latest)'],
  ['an offset that nothing explains', [offsetFetch(0.2, 5), listOffsets(0.3, { timestamp: -1, offset: 30 })], '20'],
  ['an offset that it was told only later', [offsetFetch(2, 20)], '20'],
] as const;

for (const [title, asked, began] of beginnings) {
  test.serial(`a group that began at ${title}`, async (t) => {
    const text = await page(
      t,
      ['--group', 'billing'],
      consumerConnection(member, [...asked], reads(1, { offset: 20, count: 5, highWatermark: 30 }), commits(3, 25)),
    );
    t.like(tableOf(text, 'Offsets')[0], {
      'read from': began,
      'last offset read': '24',
      'log end': '30',
      lag: '5',
      'assigned to': 'reader',
    });
  });
}

test.serial('a committed offset that went back or disappeared is reported, and one that only grew is not', async (t) => {
  const offsets = async (...script: ReturnType<typeof commits>[]) =>
    textOf(await page(t, ['--group', 'billing'], consumerConnection(member, script)), 'Offsets');
  t.regex(await offsets(commits(1, 25), commits(2, 10)), /committed offset of partition 0 of topic "orders" went back from 25 to 10\./);
  t.regex(
    await offsets(commits(1, 25), offsetFetch(2, -1)),
    /committed offset of partition 0 of topic "orders" was gone; it had been 25\./,
  );
  t.notRegex(await offsets(offsetFetch(0.5, -1), commits(1, 10), commits(2, 25)), /went back|gone/);
});

test.serial('members have their state at the end, and a client that commits without joining is named', async (t) => {
  const outsider = connectionOnPort('tool', 2, commit(4, 'billing', { 'orders-0': { committedOffset: 3 } }));
  const tool = {
    ...outsider,
    script: outsider.script.map((each) =>
      'request' in each ? { ...each, request: { ...each.request, memberId: '', generationIdOrMemberEpoch: -1 } } : each,
    ),
  };
  const text = await page(t, ['--group', 'billing'], consumerConnection(member, heartbeat(1), leave(2, 'member-1', 'done')), tool);
  t.like(tableOf(text, 'Members')[0], { client: 'reader', 'subscribed to': 'orders', 'last assigned': 'orders [0]' });
  t.regex(
    textOf(text, 'Members'),
    /left at .* Client "reader" left with the reason "done"\. Client "tool" committed offsets without joining/,
  );
});

test.serial('a member that fell silent is not called a member', async (t) => {
  const text = await page(
    t,
    ['--group', 'billing'],
    consumerConnection(member, heartbeat(1)),
    connectionOnPort('writer', 1, writes(100, 0)),
  );
  t.regex(tableOf(text, 'Members')[0]?.['at the end'] ?? '', /^last seen at /);
});

const CLIENT = ['--client-id', 'shop'];

test.serial('a setting that differs between the hosts of a client id has a row for each', async (t) => {
  const host = (client: string, acks: number) => ({
    ...connectionFrom('shop', [
      apiVersions(0, 'apache-kafka-java', '4.1.0'),
      produce(1, { 'orders-0': { records: [batch(1)] } }, { acks }),
    ]),
    client,
  });
  const rows = tableOf(await page(t, CLIENT, host('10.0.0.8:4001', 1), host('10.0.0.9:4000', -1)), 'Settings');
  t.deepEqual(rows.filter(({ key }) => key === 'acks').map(Object.values), [
    ['acks', '1', 'all', '10.0.0.8'],
    ['acks', 'all', 'all', '10.0.0.9'],
  ]);
});

test.serial('the head of a page names both versions of a client id', async (t) => {
  const host = (client: string, version: string) => ({
    ...connectionFrom('shop', [apiVersions(0, 'librdkafka', version), heartbeat(1)]),
    client,
  });
  t.regex(
    await page(t, CLIENT, host('10.0.0.8:4001', '2.3.0'), host('10.0.0.9:4000', '2.12.0')),
    /librdkafka 2\.3\.0 and librdkafka 2\.12\.0/,
  );
});

test.serial("settings are compared with the defaults of the client's own library", async (t) => {
  const committedOnly = fetchExchange(1, { 'orders-0': {} }, {}, { fields: { isolationLevel: 1, maxWaitMs: 250 } });
  const settings = async (name: string, version: string) =>
    tableOf(await page(t, CLIENT, connectionFrom('shop', [apiVersions(0, name, version), committedOnly])), 'Settings').map(
      ({ key }) => key,
    );
  t.deepEqual(await settings('apache-kafka-java', '4.1.0'), ['fetch.max.bytes', 'fetch.max.wait.ms', 'isolation.level']);
  t.deepEqual(await settings('librdkafka', '2.12.0'), ['fetch.max.bytes', 'fetch.wait.max.ms']);
  t.deepEqual(await settings('sarama', 'v1.62.0'), ['isolation.level', 'fetch.max.bytes', 'fetch.max.wait.ms']);
  // The version may be the application's, so the default of 250 ms in sarama 1.30 can't be assumed.
  t.deepEqual(await settings('sarama', 'v1.30.0'), ['isolation.level', 'fetch.max.bytes', 'fetch.max.wait.ms']);
});

test.serial('a close is shown with the wait before it and the wait that the Fetch allowed, unless the client just shut down', async (t) => {
  const errors = async (maxWaitMs: number, closedAt: number) => {
    const script = [unanswered(fetchExchange(0, { 'orders-0': { fetchOffset: 15 } }, {}, { fields: { maxWaitMs } }))];
    return textOf(await page(t, CLIENT, connectionFrom('shop', script, { closedAt })), ERRORS);
  };
  t.regex(
    await errors(60_000, 30),
    /The client closed 1 connection .* 30 s after Fetch v\d+, before any response\. That Fetch allowed the broker to wait 1 min\./,
  );
  t.is(await errors(500, 0.2), '');
});

test.serial("the request before a close is compared with the client's other requests", async (t) => {
  const sent = (at: number, valueBytes: number) => produce(at, { 'orders-0': { records: [batch(1, { valueBytes })] } }, { acks: 0 });
  const errors = async (lastBytes: number) =>
    textOf(
      await page(t, CLIENT, connectionFrom('shop', [sent(0, 2000), sent(1, 2000), sent(2, lastBytes)], { closedBy: 'server' })),
      ERRORS,
    );
  t.regex(
    await errors(30_000),
    /closed 1 connection, .* after Produce v9 with acks=0\. That request had 29\.\d KiB; the other 2 Produce requests averaged 2\.1 KiB\./,
  );
  t.notRegex(await errors(2100), /request had/);
});

test.serial('connections are counted by what became of them', async (t) => {
  const text = await page(
    t,
    CLIENT,
    connectionFrom('shop', [writes(0, 0)]),
    connectionFrom('shop', [writes(1, 10)], { closedBy: 'server' }),
    connectionFrom('shop', [writes(2, 20)], { closedBy: null }),
    connectionFrom('shop', [writes(3, 30)], { closedBy: null, handshake: false }),
    connectionFrom('shop', [], { syn: 'refused', closedAt: 4 }),
  );
  t.like(tableOf(text, 'Connections')[0], {
    total: '5',
    'newly opened': '3',
    refused: '1',
    'closed by client': '1',
    'closed by server': '1',
    'still open': '2',
  });
});

test.serial('below a finding, a page does not read as if nothing were wrong', async (t) => {
  const text = await page(t, ['--client-id', 'reader'], writer, consumerConnection(everySecond(10, keepsUp)));
  t.regex(text, /stopped fetching .*\n+Apart from these findings, no unusual errors were seen\. No admin changes were seen\.$/m);
});

test.serial('a client that neither wrote nor read says so, and the quota that applies to it is shown', async (t) => {
  const text = await page(
    t,
    CLIENT,
    connectionFrom('admin', [quota(0, 'request_percentage', 5)]),
    connectionFrom('shop', [ordersMetadata(1)]),
  );
  t.regex(text, /^Apart from these findings, no unusual errors were seen\. No writes or reads were seen\.$/m);
  t.regex(textOf(text, 'ACLs and quotas'), /quota request_percentage of client-id "shop" is 5.* Of those seen, this one applies\./);
});

test.serial('loggers are folded under the nearest ancestor with their level', async (t) => {
  const levels = {
    root: 'WARN',
    kafka: 'INFO',
    'kafka.log': 'INFO',
    'kafka.log.LogCleaner': 'INFO',
    'kafka.request.logger': 'WARN',
    other: 'WARN',
  };
  const script = [
    metadata(0, [[1, '10.0.0.1', 9092]]),
    describeConfigs(
      1,
      'logger:1',
      Object.entries(levels).map(([key, value]) => set(key, value, 6)),
    ),
  ];
  const rows = tableOf(await page(t, ['--resource', 'broker:1'], { script }), 'Loggers');
  t.deepEqual(rows.map(Object.values), [
    ['root', 'WARN', '1', '-'],
    ['kafka', 'INFO', '2', 'root (WARN)'],
    ['kafka.request.logger', 'WARN', '0', 'kafka (INFO)'],
  ]);
});

test.serial('a long page keeps the busiest partition, says what it left out, and --full prints all', async (t) => {
  const script = range(80).map((index) =>
    produce(index, { [`orders-${index}`]: { baseOffset: index, records: [batch(index === 70 ? 50 : 1)] } }),
  );
  const short = await page(t, ORDERS, { script });
  const shown = tableOf(short, 'Partitions').map(({ partition }) => partition);
  t.is(shown.length, 20);
  t.true(shown.includes('70'));
  t.regex(textOf(short, 'Partitions'), new RegExp(`${80 - shown.length} more lines with --full`));
  t.is(tableOf(await page(t, [...ORDERS, '--full'], { script }), 'Partitions').length, 80);
});

test.serial('several matches give an index, and an unknown name gives the nearest ones', async (t) => {
  const script = [
    produce(0, { 'orders-0': { records: [batch(1)] }, 'orders-eu-0': { records: [batch(2)] }, 'other-0': { records: [batch(3)] } }),
  ];
  const index = await page(t, ['--topic', 'orders*'], { script });
  t.regex(index, /^Several subjects match.*\n2 topics\n/);
  t.deepEqual(
    tableOf(index, 'Topics').map(({ topic }) => topic),
    ['orders-eu', 'orders'],
  );
  t.regex(await page(t, ['--topic', 'odrers'], { script }), /^Nothing matches --topic odrers\.\nSimilar names: "orders"/);
  const { stdout, stderr } = await runCli(['describe', '--client-id', 'writr', scratchFile(t, 'a.pcap', captureOf({ script }))]);
  t.is(stdout, '');
  t.regex(stderr, /Nothing matches --client-id writr\.\s+Similar client ids: "writer"/);
});

test.serial('a topic that two clusters have gets a page for each', async (t) => {
  const cluster = (id: string, host: string, records: number) => ({
    ...connectionFrom('shop', [metadata(0, [[1, host, 9092]], id), produce(1, { 'orders-0': { records: [batch(records)] } })]),
    server: `${host}:9092`,
  });
  const pages = (await page(t, ORDERS, cluster('east', '10.0.0.1', 3), cluster('west', '10.0.0.2', 4))).split(/^(?=Topic )/m);
  t.deepEqual(
    pages.map((each) => [each.split('\n')[0], tableOf(each, 'Writers')[0]?.['sent']]),
    [
      ['Topic "orders" of cluster "east"', '3'],
      ['Topic "orders" of cluster "west"', '4'],
    ],
  );
});

test.serial('--since and --until limit the counts', async (t) => {
  const shop = connectionFrom(
    'shop',
    range(10).map((second) => writes(second, 10 * second)),
  );
  const text = await page(t, [...CLIENT, '--since', '+2.5s', '--until', '+5.5s'], shop);
  t.is(tableOf(text, 'Writes')[0]?.['sent'], '30');
  t.is(tableOf(text, 'Requests')[0]?.['count'], '3');
  t.is(sectionOf(text, 'Activity')[0], 'Activity  over the whole capture');
});

test.serial('a client and a resource together are refused', async (t) => {
  const { code, stderr } = await runCli(['describe', ...ORDERS, ...CLIENT, 'captures/kafka2.8-franz-v4.pcap']);
  t.is(code, 2);
  t.regex(stderr, /describe takes one subject/);
});

test.serial("a broker's page says when it was unavailable, and whether it was back in sync", async (t) => {
  const availability = async (name: string) =>
    textOf(await pageOf(['--resource', 'broker:1'], `test/data/cluster/${name}.pcap.gz`), 'Availability');
  t.regex(
    await availability('broker-killed'),
    /was not seen to come back\..* out of the ISR of \d+ partitions\. It was not seen to return to any of them/,
  );
  t.regex(await availability('healthy-rolling-restart'), /was seen back [\d.]+ s later\..* back in all of them/);
  t.is(await availability('healthy-steady'), '');
});

test.serial('a broker whose configs a client described is not counted among the topics', async (t) => {
  const reads = [
    describeConfigs(0, 'topic:a', [set('retention.ms', '1000')]),
    describeConfigs(1, 'broker:1', [set('num.io.threads', '8', 4)]),
  ];
  const text = await page(t, ['--client-id', 'ops'], connectionOnPort('ops', 1, reads));
  t.regex(text, /Described the configs of topic "a", as well as broker 1\./);
});
