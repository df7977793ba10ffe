import test from 'ava';
import { sumOf } from '../../../../src/base/collections.ts';
import { dissect, type FilterOptions, type TrafficRow, traffic } from '../../../../src/index.ts';
import { exchange } from '../../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { captureOf, frame, metadata, type ScriptedConnection, type ScriptedExchange, timeAt } from '../../../helpers/lab.ts';
import { recordBatch } from '../../../helpers/record-batch.ts';
import {
  batch,
  commit,
  fetchExchange,
  idOf,
  legacyMessage,
  type Places,
  produce,
  topicNames,
  topicsOf,
} from '../../../helpers/traffic-lab.ts';
import { withClockAhead } from '../../two-clocks.ts';

const OUT_OF_RANGE = errorCodeOf('OFFSET_OUT_OF_RANGE');
const NOT_LEADER = errorCodeOf('NOT_LEADER_OR_FOLLOWER');
const TIMED_OUT = errorCodeOf('REQUEST_TIMED_OUT');
const TOO_LARGE = errorCodeOf('MESSAGE_TOO_LARGE');
const NOT_ENOUGH_REPLICAS = errorCodeOf('NOT_ENOUGH_REPLICAS');
const DUPLICATE_SEQUENCE = errorCodeOf('DUPLICATE_SEQUENCE_NUMBER');
const OTHER = { client: '10.0.0.9:40001', server: '10.0.0.2:9092' };

async function read(given: readonly (ScriptedExchange | ScriptedConnection)[], filter: FilterOptions = {}) {
  const script = given.filter((each) => 'api' in each).map((scripted, correlationId) => ({ ...scripted, correlationId }));
  const messages: string[] = [];
  const capture = captureOf({ script }, ...given.filter((each) => 'script' in each));
  const rows = await traffic(capture, { filter, onDiagnostic: ({ code, message }) => messages.push(`${code}: ${message}`) });
  const of = <Type extends TrafficRow['type']>(type: Type) =>
    rows.filter((row): row is Extract<TrafficRow, { type: Type }> => row.type === type);
  return { flows: of('flow'), partitions: of('partition'), lags: of('lag'), groups: of('group'), topics: of('topic'), messages };
}

const plain = batch(3);
const idempotent = (sequence: number) => batch(3, { producerId: 7, sequence });
const write = (at: number, records: Buffer | Buffer[], result = {}, more: Parameters<typeof produce>[2] = {}) =>
  produce(at, { 'orders-0': { records: [records].flat(), ...result } }, more);
const unanswered = (records: Buffer, closedAt: number): ScriptedConnection => ({
  ...OTHER,
  script: [write(1, records, {}, { response: null })],
  closedAt,
});
const wrapper = (magic: 0 | 1) =>
  legacyMessage(
    magic,
    0,
    [0, 1, 2, 3].map((offset) => legacyMessage(magic, offset)),
  );

const produced: Record<string, [given: (ScriptedExchange | ScriptedConnection)[], accepted: number, refused: number, unconfirmed: number]> =
  {
    'an idempotent retry counts once': [
      [write(1, idempotent(0)), write(2, idempotent(3), { baseOffset: 3 }), write(3, idempotent(0))],
      6,
      0,
      0,
    ],
    'it counts once if the responses come out of order': [
      [3, 0, 3].map((sequence, at) => write(at, idempotent(sequence), { baseOffset: sequence })),
      6,
      0,
      0,
    ],
    'a late refusal of an accepted batch does not count': [
      [{ ...OTHER, script: [write(1, idempotent(0), { errorCode: NOT_LEADER }, { takes: 8 })] }, write(3, idempotent(0))],
      3,
      0,
      0,
    ],
    'a retry settles a request that ends in the next producer epoch': [
      [
        unanswered(idempotent(0), 9),
        write(3, idempotent(0)),
        write(4, batch(3, { producerId: 7, producerEpoch: 1, sequence: 0 }), { baseOffset: 3 }),
      ],
      6,
      0,
      0,
    ],
    'DUPLICATE_SEQUENCE_NUMBER is no refusal': [
      [write(1, idempotent(0)), write(2, idempotent(0), { errorCode: DUPLICATE_SEQUENCE, baseOffset: -1 })],
      3,
      0,
      0,
    ],
    'without idempotence a retry is in the log twice': [[write(1, plain), write(2, plain, { baseOffset: 3 })], 6, 0, 0],
    'refused batches are not produced': [[1, 2].map((at) => write(at, plain, { errorCode: TOO_LARGE })), 0, 6, 0],
    'a batch refused at every retry counts once': [
      [1, 2, 3].map((at) => write(at, idempotent(0), { errorCode: NOT_ENOUGH_REPLICAS })),
      0,
      3,
      0,
    ],
    'a batch that the new leader accepts is not refused': [
      [write(1, plain, { errorCode: NOT_LEADER }), { ...OTHER, script: [write(2, plain)] }],
      3,
      0,
      0,
    ],
    'acks=0 is unconfirmed': [[1, 2].map((at) => write(at, plain, {}, { acks: 0 })), 0, 0, 6],
    'a timeout is unconfirmed, also if the retry is refused': [
      [write(1, idempotent(0), { errorCode: TIMED_OUT }), write(2, idempotent(0), { errorCode: NOT_LEADER })],
      0,
      0,
      3,
    ],
    'an idempotent retry settles a request without a response': [[unanswered(idempotent(0), 2), write(3, idempotent(0))], 3, 0, 0],
    'it does so too while the old connection stays open': [[unanswered(idempotent(0), 9), write(3, idempotent(0))], 3, 0, 0],
    'without idempotence that request stays unconfirmed': [[unanswered(plain, 2), write(3, plain)], 3, 0, 3],
    'each old message is a record': [[write(1, [legacyMessage(0, 0), legacyMessage(1, 1)], {}, { version: 2 })], 2, 0, 0],
    'compressed old messages count what they hold': [
      [write(1, wrapper(0), {}, { version: 0 }), write(2, Array(20).fill(wrapper(1)), {}, { version: 2 })],
      84,
      0,
      0,
    ],
    'a topic by name and by id is one': [[write(1, plain), write(2, plain, {}, { version: 13 }), topicNames(3, 'orders')], 6, 0, 0],
  };

for (const [title, [given, ...counts]] of Object.entries(produced)) {
  test(`Produce: ${title}`, async (t) => {
    const { partitions, flows } = await read(given);
    t.deepEqual(
      partitions.map((row) => [row.recordsProduced, row.recordsRefused, row.recordsUnconfirmed]),
      [counts],
    );
    t.deepEqual(
      flows.map(({ records }) => records),
      [counts[0] + counts[2]],
    );
  });
}

test('a flow has the settings, errors and latency of its producer', async (t) => {
  const packed = batch(4, { attributes: 3 });
  const { flows, partitions } = await read([
    metadata(0, [[1, '10.0.0.1', 9092]]),
    write(1, packed, {}, { acks: 1, takes: 0.02 }),
    write(12, packed, { errorCode: TOO_LARGE }, { acks: 1 }),
  ]);
  t.like(flows[0], {
    role: 'producer',
    clientId: 'writer',
    client: '10.0.0.9',
    requests: 2,
    bytes: packed.length,
    acks: 1,
    compression: 'lz4',
  });
  t.like(flows[0], { recordsPerBatch: 4, errors: { MESSAGE_TOO_LARGE: 1 }, latencyMs: { p95: 20, max: 20 }, firstTime: timeAt(1) });
  t.like(partitions[0], { leader: 1, share: 1, bytesConsumed: null, bytesReplicated: null, highWatermark: 4 });
});

for (const valueBytes of [10, 2000]) {
  const good = batch(3, { valueBytes });
  for (const [title, bad] of [
    ['an unknown magic', Buffer.from(good).fill(9, 16, 17)],
    ['a wrong count', Buffer.from(good).fill(1, 57, 58)],
    ['no end', good.subarray(0, -5)],
  ] as const) {
    test(`a batch of ${good.length} bytes with ${title} costs only its own count, and is reported`, async (t) => {
      const { partitions, flows, messages } = await read([produce(1, { 'orders-0': { records: [bad] }, 'orders-1': { records: [good] } })]);
      t.like(partitions, [
        { partition: 1, recordsProduced: 3 },
        { partition: 0, recordsProduced: null },
      ]);
      t.like(flows, [{ requests: 1, records: 3, uncounted: 1 }]);
      t.regex(messages.join(), /^records-unreadable: .*partition 0 not fully counted/);
    });
  }
}

test('a Produce that the capture cuts counts by its batch header', async (t) => {
  const bytes = frame(0, 9, 'request', { correlationId: 1, clientId: 'writer' }, write(1, batch(50)).request).subarray(0, 200);
  t.like((await read([{ ...OTHER, script: [{ from: 'client', at: 1, bytes }], closedBy: null }])).partitions, [{ recordsUnconfirmed: 50 }]);
});

test('a flow says so where a cut takes whole partitions', async (t) => {
  const partitionData = [0, 1].map((index) => ({ index, records: batch(50).toString('base64') }));
  const body = { ...write(1, plain).request, topicData: [{ name: 'orders', partitionData }] };
  const whole = frame(0, 9, 'request', { correlationId: 1, clientId: 'writer' }, body);
  for (const [end, records, uncounted] of [
    [60, null, 2],
    [200, 50, 1],
    [-200, 100, 0],
  ] as const) {
    const { flows } = await read([{ ...OTHER, script: [{ from: 'client', at: 1, bytes: whole.subarray(0, end) }], closedBy: null }]);
    t.like(flows, [{ records, uncounted }]);
  }
});

const ASKED = { 'orders-0': {} };
const answered = (highWatermark: number, ...records: Buffer[]): Places => ({ 'orders-0': { highWatermark, records } });
const watermark = (at: number, offset: number, more: Partial<ScriptedExchange> = {}) => fetchExchange(at, ASKED, answered(offset), more);

test('Fetch: a transaction marker is no record, and a partial last batch is normal', async (t) => {
  const marker = batch(1, { attributes: 0x30 });
  const { flows, partitions, messages } = await read([fetchExchange(1, ASKED, answered(9, plain, marker, plain.subarray(0, 70)))]);
  t.like(flows, [{ role: 'consumer', records: 3, uncounted: 0, acks: null, recordsRefused: null }]);
  t.like(partitions, [{ bytesConsumed: plain.length + marker.length, highWatermark: 9, recordsProduced: null, leader: null }]);
  t.deepEqual(messages, []);
});

test('Fetch: a session that began before the capture counts by its responses', async (t) => {
  const fields = { sessionId: 5, sessionEpoch: 80 };
  const script = [fetchExchange(1, {}, answered(3, plain), { fields }), fetchExchange(2, {}, {}, { fields, correlationId: 8 })];
  const { flows, partitions } = await read([{ ...OTHER, handshake: false, script }]);
  t.like(flows, [{ records: 3, requests: 1, principal: null, group: null }]);
  t.like(partitions, [{ highWatermark: 3 }]);
});

test('Fetch: an error is seen behind 40 kB of records', async (t) => {
  const { flows } = await read([
    fetchExchange(1, ASKED, { ...answered(9, batch(2, { valueBytes: 20_000 })), 'orders-1': { errorCode: OUT_OF_RANGE } }),
  ]);
  t.like(flows, [{ records: 2, errors: { OFFSET_OUT_OF_RANGE: 1 } }]);
});

test('Fetch: without responses the volume is unknown', async (t) => {
  t.like((await read([watermark(1, 0, { response: null })])).flows, [{ requests: 1, records: null, bytes: null, latencyMs: null }]);
});

for (const version of [4, 14, 15]) {
  test(`Fetch v${version}: a follower is known by its replica id`, async (t) => {
    const fields = { replicaId: 0, replicaState: { replicaId: 0, replicaEpoch: 1 } };
    const { flows, partitions } = await read([fetchExchange(1, ASKED, answered(3, plain), { version, fields })]);
    t.like(flows, [{ role: 'follower', records: 3 }]);
    t.like(partitions, [{ bytesReplicated: plain.length, bytesConsumed: null }]);
  });
}

test('ShareFetch: a member gets the records that it acquired', async (t) => {
  const acknowledged = { acknowledgementBatches: [], acknowledgeErrorCode: 0, acknowledgeErrorMessage: null };
  const acquiredRecords = [{ firstOffset: 2, lastOffset: 5, deliveryCount: 1 }];
  const topics = topicsOf(
    { 'orders-0': { records: [batch(200)] } },
    { ...acknowledged, acquiredRecords, currentLeader: { leaderId: 1, leaderEpoch: 0 } },
  );
  const member = { groupId: 'workers', memberId: 'm', shareSessionEpoch: 0, maxRecords: 4, batchSize: 4 };
  const fields = { ...member, topics, responses: topics, errorMessage: null, acquisitionLockTimeoutMs: 0, nodeEndpoints: [] };
  const { flows } = await read([fetchExchange(1, {}, {}, { api: 78, version: 1, fields })]);
  t.like(flows, [{ role: 'consumer', group: 'workers', records: 4, bytes: batch(200).length }]);
});

const committed = (at: number, committedOffset: number, more: Partial<ScriptedExchange> = {}, errorCode = 0) =>
  commit(at, 'billing', { 'orders-0': { committedOffset, errorCode } }, more);
const inTransaction = (at: number, offset: number) => committed(at, offset, { api: 28, version: 3 });
const scripted = (at: number, api: number, version: number, body: ScriptedExchange['request']): ScriptedExchange => ({
  at,
  api,
  version,
  request: body,
  response: { throttleTimeMs: 0, errorCode: 0, ...body },
});
const transaction = { transactionalId: 'txn', producerId: 7, producerEpoch: 0 };
const endTxn = (at: number, committed: boolean) => scripted(at, 26, 3, { ...transaction, committed });
const listOffsets = (at: number, timestamp: number, isolationLevel = 0) =>
  scripted(at, 2, 2, { replicaId: -1, isolationLevel, topics: topicsOf({ 'orders-0': { timestamp, offset: 50 } }) });
function offsetFetch(at: number, version: number): ScriptedExchange {
  const topics = topicsOf(
    { 'orders-0': { committedOffset: 20 }, 'orders-1': { committedOffset: -1 } },
    { committedLeaderEpoch: 0, metadata: '' },
  );
  const group = { groupId: 'billing', errorCode: 0, topics: topics.map((topic) => ({ ...topic, partitionIndexes: [] })) };
  return scripted(at, 9, version, { ...group, groups: [group], requireStable: false });
}

/** Two transactions of two records and a marker each; `aborted` are their first offsets. */
function transactions(at: number, ...aborted: number[]): ScriptedExchange {
  const records = [0, 3].flatMap((offset) => [
    batch(2, { offset, attributes: 0x10, producerId: 7 }),
    batch(1, { offset: offset + 2, attributes: 0x30, producerId: 7 }),
  ]);
  const abortedTransactions = aborted.map((firstOffset) => ({ producerId: 7, firstOffset }));
  return fetchExchange(at, ASKED, { 'orders-0': { highWatermark: 6, records, abortedTransactions } });
}

const lags: Record<string, [given: (ScriptedExchange | ScriptedConnection)[], expected: object]> = {
  'is the last high watermark minus the last commit, and as old as the oldest record': [
    [watermark(1, 10), committed(2, 8), watermark(3, 20), watermark(5, 30), committed(9, 15)],
    {
      committed: 15,
      committedTime: timeAt(9.001),
      highWatermark: 30,
      highWatermarkTime: timeAt(5.001),
      lag: 15,
      firstLag: 2,
      lagSeconds: 6,
    },
  ],
  'has only a least age if the record came before the capture': [
    [watermark(1, 10), committed(5, 8)],
    { lag: 2, lagSeconds: null, lagSecondsAtLeast: 4 },
  ],
  'is 0 seconds when all is committed': [[watermark(1, 10), committed(5, 10)], { lag: 0, lagSeconds: 0 }],
  'is unknown where another broker leads': [[committed(1, 8)], { committed: 8, highWatermark: null, lag: null, lagSeconds: null }],
  'is unknown, not negative, once the high watermark is stale': [[watermark(1, 10), committed(5, 99)], { lag: null }],
  'ignores a refused commit': [[watermark(1, 10), committed(2, 5), committed(3, 9, {}, errorCodeOf('REBALANCE_IN_PROGRESS'))], { lag: 5 }],
  'follows a reset of offsets': [[watermark(1, 10), committed(2, 9), committed(3, 0)], { lag: 10 }],
  'grows by acks=all where nobody fetches': [
    [committed(1, 10), write(2, plain, { baseOffset: 10 }), write(4, plain, { baseOffset: 13 })],
    { lag: 6, lagSeconds: 2 },
  ],
  'ignores a response that a newer one overtook': [
    [watermark(1, 10, { takes: 2 }), { client: OTHER.client, script: [watermark(2, 20)] }, committed(4, 5)],
    { lag: 15 },
  ],
  'follows the partition to its new leader': [
    [watermark(1, 10), { ...OTHER, script: [watermark(2, 20), committed(5, 7)] }, committed(4, 5)],
    { lag: 13 },
  ],
  'joins an id with a name that comes last': [
    [watermark(1, 10, { version: 13 }), committed(2, 4), topicNames(3, 'orders')],
    { lag: 6, topicId: idOf('orders') },
  ],
  'counts offsets of committed transactions only': [
    [inTransaction(1, 4), endTxn(2, true), inTransaction(3, 6), endTxn(4, false), inTransaction(5, 8)],
    { committed: 4 },
  ],
  'is unknown where transactions end at another broker': [
    [offsetFetch(0, 8), inTransaction(1, 30), inTransaction(2, 40), watermark(3, 40)],
    { committed: 20, lag: null, lagSeconds: null },
  ],
  'is unknown also where such a commit has the topic by id': [
    [topicNames(0, 'orders'), offsetFetch(0.5, 8), { ...inTransaction(1, 30), version: 6 }, watermark(3, 40)],
    { committed: 20, lag: null },
  ],
  'counts a marker, which has not waited': [[transactions(1), committed(9, 5)], { lag: 1, lagSeconds: 0 }],
  'counts aborted records, which have not waited': [[transactions(1, 3), committed(9, 2)], { lag: 4, lagSeconds: 0 }],
  'ends an aborted transaction at its marker': [[transactions(1, 0), committed(9, 3)], { lag: 3, lagSecondsAtLeast: 8 }],
  'is as old as the record after a marker': [[transactions(1), watermark(7, 9), committed(9, 5)], { lag: 4, lagSeconds: 2 }],
  'sees a transaction end by its marker': [
    [inTransaction(1, 4), scripted(2, 27, 1, { markers: [{ ...transaction, transactionResult: true, coordinatorEpoch: 0, topics: [] }] })],
    { committed: 4 },
  ],
  'is known from the requests of a monitor': [[offsetFetch(1, 8), listOffsets(2, -1)], { lag: 30 }],
  'takes neither the log start nor the last stable offset for the end': [
    [offsetFetch(1, 5), listOffsets(2, -2), listOffsets(3, -1, 1)],
    { committed: 20, lag: null },
  ],
  'keeps two clusters apart': [
    [
      metadata(0, [[1, '10.0.0.1', 9092]]),
      watermark(1, 10),
      committed(2, 4),
      { ...OTHER, script: [metadata(0, [[1, '10.0.0.2', 9092]], 'mirror'), watermark(3, 9000)] },
    ],
    { lag: 6, clusterId: 'cluster-a' },
  ],
};

for (const [title, [given, expected]] of Object.entries(lags)) {
  test(`lag ${title}`, async (t) => {
    const rows = (await read(given)).lags;
    t.is(rows.length, 1);
    t.like(rows[0], expected);
  });
}

test("a group's row says of how many partitions the lag is known", async (t) => {
  const { groups, flows } = await read([
    watermark(1, 10),
    commit(2, 'billing', { 'orders-0': { committedOffset: 4 }, 'orders-1': { committedOffset: 4 } }),
  ]);
  t.like(groups, [{ lag: 6, partitions: 2, partitionsKnown: 1 }]);
  t.like(flows, [{ group: 'billing' }]);
});

const byId = [produce(1, { 'orders-0': { records: [plain] }, 'audit-0': { records: [plain] } }, { version: 13 }), topicNames(2, 'orders')];

for (const [resource, topics, expected] of [
  ['topic:*', ['orders', idOf('audit')], /1 topic is shown by its id .*kafka-topics --bootstrap-server BROKER --describe/],
  ['topic:orders', ['orders'], /could not judge 1 exchange,/],
  [`topic:${idOf('orders')}`, ['orders'], /^$/],
  [idOf('audit'), [idOf('audit')], /shown by its id/],
  [`topic:${idOf('audit').slice(0, 3)}*`, [], /could not judge/],
  ['group:billing', [], /^$/],
] as const) {
  test(`--resource ${resource} chooses topics by name or id`, async (t) => {
    const { flows, messages } = await read(byId, { resource });
    t.deepEqual(
      flows.map(({ topic }) => topic),
      [...topics],
    );
    t.regex(messages.join(), expected);
  });
}

test('--until ends the time that a record has waited', async (t) => {
  const { lags } = await read([watermark(0, 0), watermark(1, 5), committed(4, 0), watermark(60, 9)], { until: timeAt(5) });
  t.like(lags, [{ lag: 5, lagSeconds: 3.999 }]);
});

test('a topic id gets its name from the metadata log', async (t) => {
  // Frame version 1, TopicRecord version 0.
  const value = Buffer.from([1, 2, 0, 7, ...Buffer.from('orders'), ...Buffer.from(idOf('orders'), 'base64url'), 0]);
  const log = { '__cluster_metadata-0': { records: [Buffer.from(recordBatch(0, 0, Array(50).fill({ key: null, value })), 'base64')] } };
  const { flows } = await read([write(1, plain, {}, { version: 13 }), { ...OTHER, script: [fetchExchange(2, log, log)] }]);
  t.deepEqual(
    flows.map(({ topic }) => topic),
    ['orders'],
  );
});

test('on real traffic the scan counts what decoding every record finds', async (t) => {
  const capture = 'captures/incident-max-message-bytes.pcap.gz';
  let decoded = 0;
  for await (const exchange of dissect(capture, { apis: ['Produce', 'Fetch'] }))
    decoded += JSON.stringify(exchange).split('"headers":').length - 1;
  const flows = (await traffic(capture)).filter((row) => row.type === 'flow');
  t.true(decoded > 100);
  t.is(
    sumOf(flows, ({ records, recordsRefused }) => (records ?? 0) + (recordsRefused ?? 0)),
    decoded,
  );
});

test('logStartOffset is the latest from Produce, Fetch, ListOffsets or DeleteRecords, at any broker', async (t) => {
  const topics = topicsOf({ 'orders-0': { timestamp: -2, offset: 3, lowWatermark: 4 } });
  const steps = [
    write(1, plain, { logStartOffset: 1 }),
    fetchExchange(2, {}, { 'orders-0': { highWatermark: 9, logStartOffset: 2 } }),
    exchange(3, 'ListOffsets', 1, { replicaId: -1, topics }, { topics }),
    { ...OTHER, script: [exchange(4, 'DeleteRecords', 1, { topics }, { topics })] },
  ];
  for (const count of [1, 2, 3, 4]) t.is((await read(steps.slice(0, count))).partitions[0]?.logStartOffset, count);
});

test('timestampType comes from Produce responses, or else from fetched batches', async (t) => {
  const fetched = (attributes: number) => fetchExchange(2, {}, { 'orders-0': { records: [batch(1, { attributes })] } });
  const cases = [
    ['CreateTime', write(1, plain), fetched(0x08)],
    ['LogAppendTime', write(1, plain, { logAppendTimeMs: 5 })],
    ['LogAppendTime', fetched(0x08)],
    ['CreateTime', fetched(0)],
    [null, fetched(0x30)],
    [null, write(1, batch(1, { producerId: 7, sequence: 0, timestamp: 5 }), { logAppendTimeMs: 5 })],
  ] as const;
  for (const [type, ...script] of cases) t.is((await read(script)).partitions[0]?.timestampType, type);
});

test('markers counts each marker in the lag once, and no aborted record', async (t) => {
  const records = [0x10, 0x30, 0x10, 0x30, 0x10, 0x30].map((attributes, offset) => batch(1, { offset, attributes, producerId: 7 }));
  const answered = { 'orders-0': { records, highWatermark: 6, abortedTransactions: [{ producerId: 7, firstOffset: 4 }] } };
  const { lags, groups } = await read([
    fetchExchange(1, {}, answered),
    fetchExchange(2, {}, answered),
    commit(3, 'g', { 'orders-0': { committedOffset: 2 } }),
  ]);
  t.like(lags[0], { lag: 4, markers: 2 });
  t.like(groups[0], { lag: 4, markers: 2, assignor: null });
});

test('a group row has the assignor of the latest rebalance', async (t) => {
  const rows = await traffic('test/data/cluster/healthy-deployment.pcap.gz');
  t.true(rows.some((row) => row.type === 'group' && row.assignor === 'range'));
});

for (const [where, server] of [
  ['the same broker', '10.0.0.1:9092'],
  ['the former leader', OTHER.server],
] as const) {
  test(`a capture at ${where} whose clock is ahead does not lower the high watermark`, async (t) => {
    const behind = { script: [watermark(1, 10), { ...watermark(3, 30), correlationId: 1 }] };
    const ahead = { client: OTHER.client, server, script: [watermark(2 + 4, 20)] };
    t.like(
      (await traffic(withClockAhead(4, [behind], [ahead]))).filter((row) => row.type === 'partition'),
      [{ highWatermark: 30 }],
    );
  });
}
