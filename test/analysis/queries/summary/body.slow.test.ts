import test, { type ExecutionContext } from 'ava';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import {
  changed,
  connectionOnPort,
  heartbeat,
  initProducerId,
  join,
  leaders,
  leave,
  ofMember,
  range,
  sync,
} from '../../../helpers/group-lab.ts';
import { captureOf, describeAll, describeConfigs, type ScriptedConnection } from '../../../helpers/lab.ts';
import { runCli, runInProcess } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { batch, commit, fetchExchange, idOf, produce } from '../../../helpers/traffic-lab.ts';
import { unpackPage } from '../../../report/incident.ts';
import { FIRST_MILLIS, keyedBatch, summaryOf, writer } from '../../body-lab.ts';

const KEYS: { title: string; keyOf(index: number): string | null; says: string }[] = [
  { title: 'one key for all records', keyOf: () => 'secret-key', says: 'all with the same key' },
  { title: 'records without keys', keyOf: () => null, says: 'no keys' },
  { title: 'distinct keys', keyOf: (index) => `secret-key-${index}`, says: '40 distinct keys' },
  {
    title: 'a key that most records have',
    keyOf: (index) => `secret-key-${index % 4 === 0 ? index : 'hot'}`,
    says: '11 distinct keys (75 % have the same one)',
  },
  {
    title: 'some records without a key',
    keyOf: (index) => (index < 4 ? null : `secret-key-${index}`),
    says: '36 distinct keys (4 without a key)',
  },
];

for (const { title, keyOf, says } of KEYS) {
  test(`the body of summary counts ${title}, and prints no key`, async (t) => {
    const text = await summaryOf(t, [writer('till', 40, (index) => [keyOf(index)])]);
    t.true(text.includes(` · ${says} · `), text);
    t.notRegex(text, /secret-key/);
  });
}

test('the sample of keys says its size, and has records from the end of a long capture', async (t) => {
  const text = await summaryOf(t, [writer('till', 2000, (index) => [index < 1000 ? 'early' : 'late'])]);
  t.regex(text, /writer till +2,000 records \(1\/s\) · 2 distinct keys in 1\d\d sampled records/);
});

const distinctKeys = (batch: number, count: number) => range(count).map((index) => `${batch} ${index}`);

for (const [title, batches, keysOf] of [
  ['only the first records have', 4000, (index: number) => [`key ${Math.floor(index / 160)}`]],
  ['only the small batches have', 300, (index: number) => (index % 50 === 49 ? distinctKeys(index, 900) : ['ping'])],
  ['only the start of each batch has', 30, (index: number) => [...Array(16).fill('header'), ...distinctKeys(index, 100)]],
  ['every fourth record of a batch has', 30, () => range(64).map((index) => `key ${index % 4}`)],
] as const)
  test(`the sample of keys states no share for a key that ${title}`, async (t) => {
    const text = await summaryOf(t, [writer('till', batches, keysOf)]);
    t.regex(text, /distinct keys? in \d+ sampled records/);
    t.notRegex(text, /the same (one|key)/);
  });

test('the sample of keys states the share of a key that is frequent throughout', async (t) => {
  const text = await summaryOf(t, [writer('till', 500, (index) => [...Array(8).fill('hot'), ...distinctKeys(index, 2)])]);
  t.regex(text, /sampled records \(80 % have the same one\)/);
});

test('the sample of keys includes requests that are too large to be kept whole by default', async (t) => {
  const text = await summaryOf(t, [writer('till', 30, () => Array(300).fill('same'))]);
  t.regex(text, /9,000 records .* · the same key in all \d+ sampled records/);
});

test("a writer's interval is over all its connections", async (t) => {
  const toBroker = (node: number): ScriptedConnection => ({
    ...connectionOnPort(
      'import',
      node,
      range(10).map((round) => produce(3 * round + node, { [`orders-${node}`]: { records: [batch(1)], baseOffset: round } })),
    ),
    server: `10.0.0.${node + 1}:9092`,
  });
  const connections = range(3).map(toBroker);
  const text = await summaryOf(t, connections);
  t.regex(text, /1 per request, about 1\.0 s apart · the client sets this pace, not the broker · acks=all, median 1\.0 ms/);
  t.regex(text, /partitions 0 to 2 got 10, 10 and 10 records/);
  const page = await runInProcess([
    'describe',
    '-f',
    'table',
    '--client-id',
    'import',
    scratchFile(t, 'a.pcap', captureOf(...connections)),
  ]);
  t.regex(String(page.stdout), /Produce v9 +30 +1\.0 s /);
});

for (const { title, skewMillis, says } of [
  { title: 'gives the age of records that waited in the producer', skewMillis: -120_000, says: true },
  { title: 'gives no age of fresh records', skewMillis: 0, says: false },
  { title: "gives no age if the producer's clock is ahead", skewMillis: 120_000, says: false },
]) {
  test(`the body of summary ${title}`, async (t) => {
    const script = range(5).map((at) =>
      produce(at, { 'orders-0': { records: [keyedBatch(['k'], FIRST_MILLIS + 1000 * at + skewMillis)] } }),
    );
    const text = await summaryOf(t, [connectionOnPort('till', 1, script)]);
    t.is(/records are 2 min old when sent/.test(text), says, text);
    t.is(/old when sent/.test(text), says);
  });
}

for (const { title, ageMillis, takes, says } of [
  { title: 'old records and overlapping requests', ageMillis: 120_000, takes: 1.5, says: true },
  { title: 'old records and pauses between requests', ageMillis: 120_000, takes: 0.1, says: false },
  { title: 'recent records and overlapping requests', ageMillis: 200, takes: 1.5, says: false },
]) {
  test(`the body of summary ${says ? 'mentions' : 'does not mention'} pipelining for ${title}`, async (t) => {
    const script = range(10).map((at) =>
      produce(at, { 'orders-0': { records: [keyedBatch(['k'], FIRST_MILLIS + 1000 * at - ageMillis)], baseOffset: at } }, { takes }),
    );
    const text = await summaryOf(t, [connectionOnPort('till', 1, script)]);
    t.is(/ · most requests are sent before the previous response\n/.test(text), says, text);
  });
}

/** A member of the group "billing" that fetches 10 records a second from a partition, and commits `committedPerSecond` of them. */
function member(clientId: string, partition: number, committedPerSecond = 10): ScriptedConnection {
  const place = `orders-${partition}`;
  const steps = range(20).flatMap((at) => [
    fetchExchange(
      at,
      { [place]: { fetchOffset: 10 * at } },
      { [place]: { highWatermark: 10 * at + 10, records: [batch(10, { offset: 10 * at })] } },
    ),
    ofMember(clientId, commit(at + 0.1, 'billing', { [place]: { committedOffset: committedPerSecond * (at + 1) } })),
    heartbeat(at + 0.2, clientId),
  ]);
  return connectionOnPort(clientId, 100 + partition, steps);
}

test('the body of summary lists the members of a group with their partitions, and names ids that differ', async (t) => {
  const text = await summaryOf(t, [member('invoices', 0), member('loyalty', 1)]);
  t.regex(
    text,
    /group +billing +keeps up .* · offsets: 20\/s committed, 20\/s written · lag 0 in 2 partitions · 2 members seen \(invoices and loyalty\); a record goes to only one of them · fetched 400 records \(21\/s\)\n/,
  );
  t.regex(text, /member +invoices +partition 0 · fetched 200 records\n +member +loyalty +partition 1 · fetched 200 records/);
  t.regex(await summaryOf(t, [member('billing-1', 0), member('billing-2', 1)]), /2 members seen · /);
});

test('the body of summary tells a member without partitions from one whose partitions are unknown', async (t) => {
  const spare = connectionOnPort('spare', 8, join(1, 1, 'spare'), sync(2, 'spare', []), heartbeat(19, 'spare'));
  const text = await summaryOf(t, [member('invoices', 0), spare, connectionOnPort('remote', 9, heartbeat(19, 'remote'))]);
  t.regex(text, /member +spare +assigned no partition\n/);
  t.regex(text, /member +remote +its partitions in this topic are unknown\n/);
});

test('the body of summary gives the time at which a member left, also in the report', async (t) => {
  const connections = [member('invoices', 0), member('loyalty', 1), connectionOnPort('loyalty', 9, leave(20, 'loyalty'))];
  t.regex(await summaryOf(t, connections), /member +loyalty .* · left at 22:13:40\n/);
  const report = await runCli(['report', '-o', '-', scratchFile(t, 'a.pcap', captureOf(...connections))]);
  const { everything } = unpackPage(report.stdout);
  t.regex(everything, /left at 22:13:40/);
  t.notRegex(everything, /left at (?!22:13:40)/);
});

test('the body of summary does not call a group empty whose coordinator redirected it', async (t) => {
  const redirected = connectionOnPort('invoices', 9, heartbeat(20, 'invoices', errorCodeOf('NOT_COORDINATOR')));
  t.regex(await summaryOf(t, [member('invoices', 0), redirected]), /group +billing .* · its members may have moved to a coordinator/);
});

test('the body of summary names no single broker if a partition was written at two', async (t) => {
  const atLeader = (node: number): ScriptedConnection => ({
    ...connectionOnPort('till', node, produce(10 * node, { 'orders-0': { records: [batch(1)], baseOffset: node } })),
    server: `10.0.0.${node}:9092`,
  });
  const replicated = fetchExchange(11, { 'orders-0': {} }, { 'orders-0': { records: [batch(1)] } }, { fields: { replicaId: 3 } });
  const follower = connectionOnPort('broker-3-fetcher-0', 9, replicated);
  t.regex(await summaryOf(t, [atLeader(1), follower]), /only those at broker/);
  t.notRegex(await summaryOf(t, [atLeader(1), follower, atLeader(2)]), /only those at broker/);
});

test('the body of summary does not deny an override that was removed during the capture', async (t) => {
  const { stdout } = await runCli(['summary', '-f', 'table', 'captures/incident-max-message-bytes.pcap.gz']);
  t.regex(stdout, /topic invoices +no override among the latest values seen/);
});

test('the body of summary does not deny the fetches of members that a filter leaves out', async (t) => {
  const text = await summaryOf(t, [member('invoices', 0), member('loyalty', 1)], ['--client-id', 'invoices']);
  t.regex(text, /the selected requests fetched 200 records/);
  t.regex(text, /member +loyalty +partition 1\n/);
});

test('the body of summary says until when a group committed at its rate', async (t) => {
  const working = member('scorer', 0);
  const later = connectionOnPort('scorer', 9, heartbeat(40, 'scorer'));
  t.regex(await summaryOf(t, [{ ...working, script: [...working.script, ...later.script] }]), /10\/s committed until 22:13:39 · /);

  // Between two connections, the member may have committed at a coordinator outside the capture.
  t.regex(await summaryOf(t, [working, later]), /may lack its latest commits/);
});

test('the body of summary does not call a writer steady that paused once', async (t) => {
  const script = range(40).map((at) => produce(at < 20 ? at : at + 8, { 'orders-0': { records: [batch(1)], baseOffset: at } }));
  t.regex(await summaryOf(t, [connectionOnPort('till', 1, script)]), /1 per request, about 1\.2 s apart · acks/);
});

test('the body of summary compares the rate of commits with that of writes if a group falls behind', async (t) => {
  t.regex(
    await summaryOf(t, [member('scorer', 0, 3)]),
    /falls behind · offsets: 3\/s committed, 10\/s written · lag 7 → 140 .* \(10\/s\) · fetched records queue inside the client\n/,
  );
});

test('the body of summary says when a reader has not reached the log end, and how old its records are', async (t) => {
  const old = batch(10, { timestamp: FIRST_MILLIS - 3 * 86_400_000 });
  const reads = [fetchExchange(0, { 'orders-0': {} }, { 'orders-0': { highWatermark: 500, records: [old] } }), heartbeat(10)];
  t.regex(await summaryOf(t, [connectionOnPort('replay', 1, reads)]), /has not fetched up to the log end · its oldest record was 3 d old/);
});

test('the body of summary does not say that a reader is behind in a partition that moved to another broker', async (t) => {
  const read = fetchExchange(0, { 'orders-0': {} }, { 'orders-0': { highWatermark: 10, records: [batch(10)] } });
  const later = { 'orders-0': { highWatermark: 50, records: [batch(40, { offset: 10 })] } };
  const replicated = fetchExchange(5, { 'orders-0': { fetchOffset: 10 } }, later, { fields: { replicaId: 3 } });
  const withLeader = (server: string) =>
    summaryOf(t, [
      connectionOnPort('replay', 1, read, heartbeat(10)),
      { ...connectionOnPort('broker-3-fetcher-0', 2, replicated), client: '10.0.0.3:40000', server },
    ]);
  t.regex(await withLeader('10.0.0.1:9092'), /has not fetched up to the log end/);
  t.notRegex(await withLeader('10.0.0.2:9092'), /up to the log end/);
});

const lookup = changed(leaders(1, [1]), { topics: [{ name: 'orders', topicId: 'AAAAAAAAAAAAAAAAAAAAAA' }] });
const idleClient = { ...connectionOnPort('export', 1, lookup, initProducerId(1.1, '')), closedBy: 'client' } as const;

test('the body of summary lists a client that only asked for a topic', async (t) => {
  t.regex(await summaryOf(t, [idleClient]), /sent no Produce or Fetch to the captured brokers, but may have to others/);

  // Requests to a second broker's host show that the capture is from the client's host.
  const atOtherBroker = { ...idleClient, client: '10.0.0.9:41000', server: '10.0.0.2:9092' };
  const text = await summaryOf(t, [idleClient, atOtherBroker]);
  t.regex(
    text,
    /orders +1 partition, 2 replicas · no write seen\n +client +export .*sent no Produce or Fetch · then closed its connections\n/,
  );
});

test('the body of summary counts the runs of a client that never wrote', async (t) => {
  const runs = range(3).map((run) => ({
    ...connectionOnPort('export', run, { ...lookup, at: 10 * run }, initProducerId(10 * run + 0.1, '')),
    closedBy: 'client' as const,
  }));
  const text = await summaryOf(t, runs);
  t.regex(text, /then closed its connections \(3 times\)/);
  t.regex(text, /It used 3 connections and got as far as asking for a producer id/);
});

test('the body of summary lists such a client at one broker too, and says that it may have used others', async (t) => {
  const text = await summaryOf(t, [idleClient, { ...writer('till', 3, () => ['k']), client: '10.0.0.8:40000' }]);
  t.regex(text, /client +export .*sent no Produce or Fetch to broker 1, but may have to others/);
});

const RETENTION = { key: 'retention.ms', value: '2592000000', source: 1 };
const BROKER_RETENTION = { key: 'log.retention.hours', value: '72', source: 4 };
const described = (...script: Parameters<typeof connectionOnPort>[2][]) => [connectionOnPort('admin', 9, ...script)];

test("the body of summary and the topic's page name the broker's value that a topic overrides", async (t) => {
  const connections = described(describeAll(1, 'topic:logs', [RETENTION]), describeAll(2, 'broker:1', [BROKER_RETENTION]));
  const text = await summaryOf(t, connections);
  t.regex(text, /topic logs +sets retention\.ms=2592000000 \(30 days\), which overrides the broker's log\.retention\.hours=72 \(3 days\)/);
  t.regex(text, /inherits cleanup\.policy=delete, segment\.ms=604800000 \(7 days\) and segment\.bytes=1073741824 \(1 GiB\)/);
  const page = await runInProcess(['describe', '-f', 'table', '--topic', 'logs', scratchFile(t, 'a.pcap', captureOf(...connections))]);
  t.regex(String(page.stdout), /retention\.ms overrides the broker's log\.retention\.hours=72/);
});

test('the body of summary begins its configs with the topic of a problem', async (t) => {
  const errorCode = errorCodeOf('MESSAGE_TOO_LARGE');
  const refused = range(20).map((at) => produce(at, { 'orders-0': { records: [batch(1)], errorCode } }));
  const requests = ['logs', 'orders'].map((topic, at) => describeConfigs(at, `topic:${topic}`, [RETENTION]));
  const text = await summaryOf(t, [...described(requests), connectionOnPort('till', 1, refused)]);
  t.regex(text, /\nConfigs .*\n +topic orders .*\n +topic logs /);
});

test('the body of summary counts the overrides of many topics', async (t) => {
  const requests = range(12).map((at) => describeConfigs(at, `topic:t${at}`, [{ ...RETENTION, source: at < 5 ? 1 : 5 }]));
  t.regex(await summaryOf(t, described(requests)), /12 topics +5 set retention\.ms\n/);
});

test('the body of summary hides a secret that a broker describes', async (t) => {
  const text = await summaryOf(t, described(describeConfigs(1, 'broker:1', [{ key: 'ssl.key.password', value: 'hunter2', source: 2 }])));
  t.regex(text, /ssl\.key\.password=\(sensitive\)/);
  t.notRegex(text, /hunter2/);
});

for (const [requests, options, isShown] of [
  [1, [], false],
  [1, ['--full'], true],
  [10, [], true],
] as const) {
  test(`a terminal ${isShown ? 'has' : 'lacks'} the table of a client with ${requests} DescribeConfigs [${options}]`, async (t) => {
    const script = range(requests).map((at) => describeConfigs(10 * at, 'topic:logs', [RETENTION]));
    t.is(/DescribeConfigs by client/.test(await summaryOf(t, described(script), options, 100)), isShown);
  });
}

/** Twenty topics, of which the smallest has one key for all its records. */
const crowd = [
  ...range(19).map((index) => writer(`app${index}`, 40, (at) => [`k${at}`], `topic${index}`, index)),
  writer('skewed', 25, () => ['k'], 'small', 19),
  member('reader', 0),
];

async function blockNames(t: ExecutionContext, ...options: string[]) {
  const text = await summaryOf(t, crowd, options, 80);
  return { text, names: Array.from(text.matchAll(/^ {2}(topic\d+|small|orders) /gm), ([, name]) => name) };
}

test('on a terminal the unusual topic comes first, and those that do not fit are counted', async (t) => {
  const { text, names } = await blockNames(t);
  t.is(names[0], 'small');
  t.regex(text, new RegExp(`\\n {2}${21 - names.length} more topics`));
  t.true(text.split('\n').length <= 45, text);
  t.true(text.split('\n').every((line) => line.length <= 80 || line.includes('a.pcap')));
});

for (const [option, value, topic] of [
  ['--topic', 'topic7', 'topic7'],
  ['--client-id', 'app3', 'topic3'],
  ['--group', 'billing', 'orders'],
] as const) {
  test(`${option} selects the blocks of summary`, async (t) => {
    t.deepEqual((await blockNames(t, option, value)).names, [topic]);
  });
}

test('summary --full has the blocks of all topics', async (t) => {
  t.is((await blockNames(t, '--full')).names.length, 21);
});

test('--redact replaces all names and values in the body of summary', async (t) => {
  const connections = [member('invoices', 0), member('loyalty', 1), idleClient, ...described(describeAll(1, 'topic:logs', [RETENTION]))];
  const text = await summaryOf(t, connections, ['--redact']);
  t.regex(text, /\n +group +group-\w+ +keeps up .* 2 members seen/);
  t.notRegex(text, /invoices|loyalty|billing|orders|export|logs|admin/);
});

test('the body of summary is a nested list in Markdown, in which names stay text', async (t) => {
  const text = await summaryOf(t, [writer('<b>till', 3, () => ['k'])], ['-f', 'markdown']);
  t.regex(text, /## Topics\n[^#]*\n- orders: .*\n {2}- writer &lt;b\\>till: 3 records/);
});

for (const [name, says] of [
  ['one-broker-broker-frozen', true],
  ['one-broker-rolling-restart', false],
] as const) {
  test(`the body of summary ${says ? 'says' : 'does not say'} that the rates of ${name} include an outage`, async (t) => {
    const { stdout } = await runCli(['summary', '-f', 'table', `test/data/answers/brokers/${name}.pcap.gz`]);
    t.is(/only those at broker \S+; rates include the time of its outage/.test(stdout), says);
  });
}

test('the body of summary says when it saw that replicas were out of sync', async (t) => {
  const partition = {
    errorCode: 0,
    partitionIndex: 0,
    leaderId: 1,
    leaderEpoch: 0,
    replicaNodes: [1, 2],
    isrNodes: [1],
    offlineReplicas: [],
  };
  const topic = {
    errorCode: 0,
    name: 'orders',
    topicId: idOf('orders'),
    isInternal: false,
    partitions: [partition],
    topicAuthorizedOperations: 0,
  };
  t.regex(
    await summaryOf(t, [connectionOnPort('till', 1, changed(lookup, {}, { topics: [topic] })), writer('till', 30, () => ['k'])]),
    /only 1 in sync in partition 0 as of 22:13:21/,
  );
});
