import test, { type ExecutionContext } from 'ava';
import { connectionFrom, deleteTopic, exchange, OK, ordersMetadata, unanswered } from '../../../helpers/cluster-lab.ts';
import { commits, consumerConnection, reads, writes } from '../../../helpers/consumer-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import {
  changed,
  connectionOnPort,
  endTxn,
  heartbeat,
  initProducerId,
  join,
  leaders,
  leave,
  listOffsets,
  range,
  sync,
} from '../../../helpers/group-lab.ts';
import { captureOf, describeConfigs, type ScriptedConnection, type ScriptedExchange, timeAt } from '../../../helpers/lab.ts';
import { recordBatch } from '../../../helpers/record-batch.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { batch, commit, fetchExchange, idOf, produce } from '../../../helpers/traffic-lab.ts';
import { pageOf, tableOf } from './page.ts';

// A number on a page is exact, or says what it is.

const ORDERS = ['--topic', 'orders'];
const BILLING = ['--group', 'billing'];
const MARKER = 0x30;

const clock = (second: number) => timeAt(second).slice(11, 19);
const member = [join(0, 1), sync(0.1, 'member-1', [0])];
const shop = (...script: ScriptedExchange[]) => connectionFrom('shop', script);
const atBroker2 = (...script: ScriptedExchange[]) => connectionFrom('shop', script, { server: '10.0.0.2:9092' });
const withoutJoining = (scripted: ScriptedExchange) => changed(scripted, { memberId: '', generationIdOrMemberEpoch: -1 });
const inAudit = (scripted: ScriptedExchange) => changed(scripted, { groupId: 'audit' });
const inSession = (at: number, sessionEpoch: number, asked = {}, answered = {}) =>
  fetchExchange(at, asked, answered, { fields: { sessionId: 5, sessionEpoch } });
const notEnoughReplicas = (at: number) =>
  produce(at, { 'orders-0': { errorCode: errorCodeOf('NOT_ENOUGH_REPLICAS'), baseOffset: -1, records: [batch(10)] } });
const idempotent = (at: number, sequence: number) => writes(at, sequence, { producerId: 7, sequence });

const grows = [
  shop(leaders(0, [1, 1]), leaders(20, [1, 1, 1])),
  consumerConnection(
    member,
    range(8).flatMap((n) => [reads(3 * n + 1, { offset: 5 * n, count: 5, highWatermark: 5 * n + 5 }), commits(3 * n + 2, 5 * n + 5)]),
    leave(28),
  ),
];

function page(t: ExecutionContext, words: readonly string[], connections: readonly ScriptedConnection[]): Promise<string> {
  return pageOf(words, scratchFile(t, 'a.pcap', captureOf(...connections)), 200);
}

/** A title, the options, the capture, and cells of the first rows of sections. */
type CellCase = [string, string[], ScriptedConnection[], Record<string, Record<string, string | undefined>[]>];

const cellCases: CellCase[] = [
  [
    'a lag that is known for some partitions says for how many',
    ORDERS,
    [consumerConnection(leaders(0, [1, 1]), member, reads(1, { offset: 0, count: 5, highWatermark: 5 }), commits(2, 5))],
    { Groups: [{ group: 'billing', lag: '0 (known for 1 of 2 partitions)' }] },
  ],
  [
    'a lag without the number of partitions says how many it has',
    [],
    [consumerConnection(member, reads(1, { offset: 0, count: 5, highWatermark: 9 }), commits(2, 5))],
    { Groups: [{ lag: '4 (known for 1 partition)' }] },
  ],
  [
    'an old log end has its time, and makes the lag a lower bound',
    BILLING,
    [consumerConnection(member, listOffsets(1, { timestamp: -1, offset: 100 }), commits(40, 90))],
    { Offsets: [{ 'log end': `100 at ${clock(1)}`, lag: '≥ 10' }] },
  ],
  [
    'a log end that a fetch session leaves out is current',
    BILLING,
    [
      consumerConnection(
        member,
        inSession(1, 0, { 'orders-0': { fetchOffset: 9 } }, { 'orders-0': { highWatermark: 9 } }),
        inSession(40, 1),
        commits(41, 9),
      ),
    ],
    { Offsets: [{ 'log end': '9', lag: '0' }] },
  ],
  [
    'a committed offset beyond the log end has no lag',
    BILLING,
    [consumerConnection(member, listOffsets(1, { timestamp: -1, offset: 40 }), commits(2, 5000))],
    { Offsets: [{ committed: '5000', 'log end': `40 at ${clock(1)}`, lag: undefined }] },
  ],
  [
    'a lag after the last member left is as of that time',
    BILLING,
    [consumerConnection(member, reads(1, { offset: 0, count: 10, highWatermark: 10 }), commits(2, 8), leave(3)), shop(writes(20, 10))],
    { Offsets: [{ lag: `2 at ${clock(3)}`, 'written since': '10' }] },
  ],
  [
    'an offset that was committed in transactions without an outcome is a lower bound',
    BILLING,
    [
      consumerConnection(
        member,
        commits(1, 5),
        [2, 3].map((at) => commit(at, 'billing', { 'orders-0': { committedOffset: 10 * at } }, { api: 28, version: 3 })),
      ),
    ],
    { Offsets: [{ committed: '≥ 5' }] },
  ],
  [
    'two retried batches are written once',
    ORDERS,
    [shop(idempotent(0, 0), idempotent(1, 10), idempotent(2, 0), idempotent(3, 10))],
    { Partitions: [{ written: '20' }], Writers: [{ sent: '40', acknowledged: '40' }] },
  ],
  [
    'a batch without a response makes the written records a lower bound',
    ORDERS,
    [shop(writes(0, 0), unanswered(writes(1, 10))), connectionFrom('till', [writes(2, 20)])],
    { Partitions: [{ written: '≥ 20', unconfirmed: '10' }], Records: [{ sent: '30', acknowledged: '20', appended: '≥ 20' }] },
  ],
  [
    'a log that grew by more than was written has other writers',
    ORDERS,
    [shop(writes(0, 0), writes(1, 50))],
    { Partitions: [{ written: '≥ 20' }] },
  ],
  [
    'a new leader appends at an offset that the old one had used',
    ORDERS,
    [shop(writes(0, 100)), atBroker2(writes(1, 100))],
    { Partitions: [{ written: '20' }] },
  ],
  [
    'records that were refused and retried have a column',
    ORDERS,
    [shop(notEnoughReplicas(0), writes(1, 0))],
    { Writers: [{ sent: '20', acknowledged: '10', 'refused, then retried': '10', refused: undefined }] },
  ],
  [
    'of a batch that every attempt fails to write, only the last attempt counts as refused',
    ORDERS,
    [shop(notEnoughReplicas(0), notEnoughReplicas(1)), atBroker2(notEnoughReplicas(2))],
    { Writers: [{ sent: '30', acknowledged: '0', 'refused, then retried': '20', refused: '10' }] },
  ],
  [
    'a topic that is asked for by id has the records written by name',
    ['--topic', idOf('orders')],
    [shop(writes(0, 0), ordersMetadata(1))],
    { Writers: [{ sent: '10' }] },
  ],
  [
    'the log start is that of DeleteRecords',
    ORDERS,
    [
      shop(
        reads(0, { offset: 990, count: 10, highWatermark: 1000 }),
        exchange(
          1,
          'DeleteRecords',
          1,
          { topics: [], timeoutMs: 0 },
          { topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, lowWatermark: 500, ...OK }] }] },
        ),
      ),
    ],
    { Partitions: [{ 'log start': '500' }] },
  ],
  [
    'the log start is the latest one, not the greatest',
    ORDERS,
    [shop(listOffsets(0, { timestamp: -2, offset: 900 }), deleteTopic(1), writes(2, 0))],
    { Partitions: [{ 'log start': '0' }] },
  ],
  [
    'the leader is the broker that last accepted a Produce',
    ORDERS,
    [shop(ordersMetadata(0)), atBroker2(writes(5, 0))],
    { Partitions: [{ leader: '2' }] },
  ],
  [
    'a leader that was seen only later has its time',
    [...ORDERS, '--until', '+3s'],
    [shop(reads(0, { offset: 0, count: 5, highWatermark: 5 }), ordersMetadata(9))],
    { Partitions: [{ leader: `1 at ${clock(9)}` }] },
  ],
  [
    'a partition without a leader comes first',
    ORDERS,
    [
      shop(
        leaders(
          0,
          range(30).map((index) => (index === 27 ? -1 : 1)),
        ),
        ...range(27).map((index) => produce(index + 1, { [`orders-${index}`]: { records: [batch(index + 1)] } })),
      ),
    ],
    { Partitions: [{ partition: '27', leader: 'none' }] },
  ],
  [
    'a partition without an owner comes first',
    BILLING,
    [consumerConnection(leaders(0, [1, 1]), member, reads(1, { offset: 0, count: 5, highWatermark: 900 }), commits(2, 5))],
    { Offsets: [{ partition: '1', 'assigned to': 'nobody' }, { lag: '895' }] },
  ],
  [
    'the records before the fetch offset are counted apart',
    ORDERS,
    [
      consumerConnection(
        fetchExchange(0, { 'orders-0': { fetchOffset: 95 } }, { 'orders-0': { highWatermark: 100, records: [batch(100)] } }),
      ),
    ],
    { Readers: [{ records: '100', 'of which discarded': '95' }] },
  ],
  [
    'the last offset read is not that of a transaction marker',
    BILLING,
    [
      consumerConnection(
        member,
        fetchExchange(
          1,
          { 'orders-0': {} },
          { 'orders-0': { highWatermark: 6, records: [batch(5), batch(1, { offset: 5, attributes: MARKER })] } },
        ),
      ),
    ],
    { Offsets: [{ 'last offset read': '4' }] },
  ],
  [
    'a client id in two groups has the offsets of each',
    ['--client-id', 'reader'],
    [
      consumerConnection(member, reads(1, { offset: 990, count: 10, highWatermark: 1000 }), commits(2, 1000)),
      connectionOnPort('reader', 1, member.map(inAudit), reads(3, { offset: 10, count: 5, highWatermark: 1000 }), inAudit(commits(4, 15))),
    ],
    {
      Offsets: [
        { group: 'billing', lag: '0' },
        { group: 'audit', lag: '985' },
      ],
      Reads: [{ group: 'billing and audit', records: '15' }],
    },
  ],
  [
    'the reads of a client id in two groups are an upper bound for each',
    BILLING,
    [
      consumerConnection(member, reads(1, { offset: 0, count: 10, highWatermark: 10 })),
      connectionOnPort('reader', 1, member.map(inAudit), reads(3, { offset: 0, count: 5, highWatermark: 10 })),
    ],
    { Reads: [{ records: '≤ 15' }] },
  ],
  [
    'a consumer that commits without joining is a reader of its group',
    BILLING,
    [consumerConnection(reads(1, { offset: 100, count: 5, highWatermark: 105 }), withoutJoining(commits(2, 105)))],
    { Reads: [{ client: 'reader', records: '5' }], Offsets: [{ 'read from': '100', committed: '105' }] },
  ],
  [
    '--until gives the partitions and members of that time',
    ['--until', '+10s'],
    grows,
    { Topics: [{ partitions: '2' }], Groups: [{ 'members seen at the end': '1' }] },
  ],
  [
    '--until gives the last offset read of that time',
    [...BILLING, '--until', '+9s'],
    grows,
    { Offsets: [{ 'assigned to': 'nobody in the capture' }, { 'last offset read': '14' }] },
  ],
  [
    '--since gives the offsets of that time',
    [...BILLING, '--since', '+15s'],
    grows,
    { Offsets: [{ 'read from': '25 (already reading)', committed: '25 → 40' }], Reads: [{ records: '15' }] },
  ],
];

for (const [title, words, connections, sections] of cellCases) {
  test.serial(title, async (t) => {
    const text = await page(t, words, connections);
    for (const [section, rows] of Object.entries(sections))
      for (const [index, cells] of rows.entries()) {
        const row = tableOf(text, section)[index] ?? {};
        t.deepEqual(Object.fromEntries(Object.keys(cells).map((heading) => [heading, row[heading]])), cells, text);
      }
  });
}

const refused = (at: number) =>
  produce(at, { 'orders-0': { errorCode: errorCodeOf('NOT_ENOUGH_REPLICAS'), baseOffset: -1, records: [batch(2)] } });
const inTransaction = (at: number, topic: string) =>
  changed(produce(at, { [`${topic}-0`]: { records: [batch(1, { attributes: 0x10, producerId: 7, producerEpoch: 0, sequence: 0 })] } }), {
    transactionalId: 'txn',
  });
const transactions = shop(initProducerId(0, 'txn'), inTransaction(1, 'orders'), endTxn(2, 'txn'), inTransaction(3, 'refunds'));
const readsById = (at: number) =>
  fetchExchange(at, { 'refunds-0': {} }, { 'refunds-0': { highWatermark: 5, records: [batch(5)] } }, { version: 13 });
const coordinator = exchange(0, 'FindCoordinator', 2, { key: 'billing', keyType: 0 }, { ...OK, nodeId: 2, host: '10.0.0.2', port: 9092 });
const withOldRecord = Buffer.from(recordBatch(0, Date.UTC(2022, 9, 10), [{ key: null, value: null }]), 'base64');
withOldRecord.writeBigInt64BE(BigInt(Date.UTC(2024, 11, 18)), 35);
const logDirs = { results: [{ errorCode: 0, logDir: '/data', topics: [{ name: 'scans', partitions: [] }] }] };

/** A title, the options, the capture, what the page says, and what it doesn't. */
const textCases: [string, string[], ScriptedConnection[], RegExp, RegExp?][] = [
  [
    'reads that have only a topic id are not denied on the page of a group',
    BILLING,
    [consumerConnection(heartbeat(0), readsById(1), heartbeat(2))],
    /^Reads\n.*\n +reader +id \S+ +5 /m,
  ],
  [
    'reads that have only a topic id are not denied on the page of a topic',
    ORDERS,
    [shop(writes(0, 0)), consumerConnection(readsById(1))],
    /Readers +unknown: the reads of client "reader" have only a topic id/,
  ],
  [
    'a space at the end of a name is pointed out',
    [],
    [shop(produce(0, { 'orders -0': { records: [batch(1)] } }))],
    /"orders " \(ends with a space\)/,
  ],
  [
    'the keys of a reader that is far behind another are counted',
    ORDERS,
    [
      consumerConnection(reads(0, { offset: 90, count: 5, highWatermark: 95 })),
      connectionOnPort('backfill', 1, reads(1, { offset: 0, count: 40, highWatermark: 95 })),
    ],
    /45 records \w+; none has a key$/m,
  ],
  [
    'the keys of two retried batches are counted once',
    ORDERS,
    [shop(idempotent(0, 0), idempotent(1, 10), idempotent(2, 0), idempotent(3, 10))],
    /20 records [^;]+; none has a key$/m,
  ],
  [
    'the lag in time of a record that is older than the capture is unknown',
    BILLING,
    [consumerConnection(member, reads(1, { offset: 0, count: 5, highWatermark: 900 }), commits(2, 5), heartbeat(9), commits(10, 5))],
    / 895 +≥ 9 s/,
  ],
  [
    'a page has no caveat if all leaders are in the capture',
    ORDERS,
    [shop(leaders(0, [1, 2])), atBroker2(heartbeat(1))],
    /^Capture: .*\n\nFindings/m,
  ],
  [
    'a page says which leader is not in the capture',
    ORDERS,
    [shop(leaders(0, [1, 2]))],
    /The capture has no request to broker 2 \(partition leader\)\./,
  ],
  ['a page says that the leaders are not known', ORDERS, [shop(writes(0, 0))], /may not show all partitions and their leaders\./],
  [
    'a page says that the coordinator is not in the capture',
    BILLING,
    [shop(leaders(0, [1]), coordinator, describeConfigs(1, 'group:billing', []))],
    /no request to broker 2 \(coordinator\)\./,
  ],
  [
    'the page of a broker outside the capture says so',
    ['--resource', 'broker:2'],
    [shop(ordersMetadata(0))],
    /The capture has no request to this broker\./,
  ],
  [
    'a broker that may have been reached at another address is not called absent',
    ORDERS,
    [shop(ordersMetadata(0, { host: 'kafka-N' }), heartbeat(1))],
    /may be missing: the capture doesn't show which broker is at 10\.0\.0\.1:9092/,
  ],
  [
    'a client that reaches several brokers by other addresses has all its requests in the capture',
    ORDERS,
    [shop(ordersMetadata(0, { host: 'kafka-N' })), atBroker2(heartbeat(1))],
    /^Capture: .*\n\nFindings/m,
  ],
  [
    'a capture at a broker may lack requests, even if it has only one client host',
    ORDERS,
    [
      shop(ordersMetadata(0, { host: 'kafka-N', leaderId: 2 })),
      connectionFrom('broker-1-fetcher-0', [fetchExchange(1, { 'audit-0': {} }, {}, { fields: { replicaId: 1 } })], {
        client: '10.0.0.1:40000',
        server: '10.0.0.3:9092',
      }),
    ],
    /Requests to broker 2 \(partition leader\) may be missing/,
  ],
  [
    'a broker that fetches from several others is not taken for the host of all clients',
    ORDERS,
    ['10.0.0.2:9092', '10.0.0.3:9092'].map((server, at) =>
      connectionFrom(
        'broker-1-fetcher-0',
        [fetchExchange(0, { 'audit-0': {} }, {}, { fields: { replicaId: 1 } }), ordersMetadata(1, { host: 'kafka-N' })],
        { client: `10.0.0.1:4000${at}`, server },
      ),
    ),
    /Requests to broker 1 \(partition leader\) may be missing/,
  ],
  [
    'the partitions of one topic do not make up for the unknown ones of another',
    BILLING,
    [consumerConnection(leaders(0, [1, 1, 1]), member, commits(1, 5), commit(2, 'billing', { 'audit-0': { committedOffset: 1 } }))],
    /may not show all partitions and their leaders\./,
  ],
  [
    'a log that grows without a writer says that the writer is not in the capture',
    ORDERS,
    [consumerConnection(reads(0, { offset: 0, count: 5, highWatermark: 5 }), reads(1, { offset: 5, count: 7, highWatermark: 12 }))],
    /Writers +not in the capture, though the log grew by 7 offsets/,
  ],
  [
    'errors are counted in the time window',
    [...ORDERS, '--until', '+3.5s'],
    [shop(...range(30).map(refused))],
    /: 4 responses from broker \S+ to client "shop"\. They refused 8 records, including any retries/,
  ],
  ['the head has the partitions of the time window', [...ORDERS, '--until', '+10s'], grows, /^2 partitions, 2 replicas/m],
  ['an open transaction is named in its own topic', ['--topic', 'refunds'], [transactions], /one open at the end/],
  ['an open transaction is not named in another topic', ORDERS, [transactions], /1 committed, 0 aborted\./, /open at the end/],
  [
    'the range of timestamps includes the first record of a batch',
    ORDERS,
    [shop(produce(0, { 'orders-0': { records: [withOldRecord] } }))],
    /shop +sent +2022-10-10 00:00:00 +2024-12-18/,
  ],
  [
    'the commits of a consumer that calls assign() are no reset, though the group had members',
    BILLING,
    [
      connectionOnPort('old', 1, member, leave(1)),
      consumerConnection(
        range(2).flatMap((n) => [
          reads(n + 2, { offset: 5 * n, count: 5, highWatermark: 10 }),
          withoutJoining(commits(n + 2.5, 5 * n + 5)),
        ]),
      ),
    ],
    /Client "reader" committed offsets without joining/,
    /reset/,
  ],
  [
    'a commit of an offset that the client has not read up to is a reset',
    BILLING,
    [
      connectionOnPort('old', 1, member, commits(0.5, 90), leave(1)),
      consumerConnection(reads(2, { offset: 0, count: 5, highWatermark: 90 }), withoutJoining(commits(3, 0))),
    ],
    /Client "reader" reset the offsets/,
  ],
  [
    'a topic that only DescribeLogDirs names has a page',
    ['--topic', 'scans'],
    [shop(exchange(0, 'DescribeLogDirs', 1, { topics: null }, logDirs))],
    /^Topic "scans"/,
  ],
  [
    'a resource that has only configs has its own title',
    ['--resource', 'broker-logger:1'],
    [shop(describeConfigs(0, 'logger:1', [{ key: 'root', value: 'INFO', source: 6 }]))],
    /^Broker logger 1\n/,
  ],
];

for (const [title, words, connections, said, unsaid] of textCases) {
  test.serial(title, async (t) => {
    const text = await page(t, words, connections);
    t.regex(text, said);
    if (unsaid) t.notRegex(text, unsaid);
  });
}

test.serial('the head has the range of replicas where partitions differ', async (t) => {
  const partitions = [[1, 2, 3], [1]].map((nodes, partitionIndex) => ({
    errorCode: 0,
    partitionIndex,
    leaderId: 1,
    leaderEpoch: 0,
    replicaNodes: nodes,
    isrNodes: nodes,
    offlineReplicas: [],
  }));
  const topics = [{ errorCode: 0, name: 'orders', topicId: idOf('orders'), isInternal: false, topicAuthorizedOperations: 0, partitions }];
  t.regex(await page(t, ORDERS, [shop(changed(ordersMetadata(0), {}, { topics }))]), /^2 partitions, 1 to 3 replicas/m);
});

test.serial('summary --rows notKafka prints TLS connections as a table too', async (t) => {
  const { stdout } = await runCli([
    'summary',
    '-q',
    '--rows',
    'notKafka',
    '-f',
    'table',
    'captures/kafka4.1-java-tls1.3-client-certificate.pcap',
  ]);
  t.regex(stdout, /^Non-Kafka connections\n.*\n.* TLS /m);
});
