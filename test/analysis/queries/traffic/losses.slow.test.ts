import test from 'ava';
import { type FilterOptions, summary, traffic } from '../../../../src/index.ts';
import { MAX_ACKNOWLEDGED_BATCHES } from '../../../../src/limits.ts';
import { ordersMetadata, recreatedOrders } from '../../../helpers/cluster-lab.ts';
import { range } from '../../../helpers/group-lab.ts';
import { captureOf, captureWithDelayed, metadata, type ScriptedConnection, type ScriptedExchange, timeAt } from '../../../helpers/lab.ts';
import { type BatchOptions, batch, fetchExchange, produce, topicsOf } from '../../../helpers/traffic-lab.ts';

const NOW = 1_700_000_000_000;
const NOT_LEADER = 6;

let port = 42_000;
const at = (broker: number, ...script: ScriptedExchange[]): ScriptedConnection => ({
  client: `10.0.0.9:${port++}`,
  server: `10.0.0.${broker}:9092`,
  script: script.map((each, correlationId) => ({ ...each, correlationId })),
});

/** Two records that were created at a second of the capture, which also determines their checksum. */
function records(created: number, options: BatchOptions = {}): Buffer {
  const bytes = batch(2, { timestamp: NOW + Math.round(created * 1000), ...options });
  bytes.writeInt32BE(1, 12);
  bytes.writeInt32BE(Math.round(created * 1000), 17);
  return bytes;
}

const write = (time: number, baseOffset: number, more: Parameters<typeof produce>[2] = {}, bytes = records(time)) =>
  produce(time, { 'orders-0': { records: [bytes], baseOffset } }, { acks: 1, ...more });
const refused = (time: number) => produce(time, { 'orders-0': { records: [records(time)], errorCode: NOT_LEADER } }, { acks: 1 });
const read = (time: number, bytes: Buffer) =>
  fetchExchange(time, { 'orders-0': {} }, { 'orders-0': { records: [bytes], highWatermark: 200 } });
const diverges = (replicaId: number, endOffset: number, asked = { fetchOffset: 106, currentLeaderEpoch: 1 }) =>
  fetchExchange(6, { 'orders-0': asked }, { 'orders-0': { divergingEpoch: { epoch: 0, endOffset } } }, { fields: { replicaId } });

/** A consumer asks where epoch 1 ends. */
function epochEnds(endOffset: number, currentLeaderEpoch = 3): ScriptedExchange {
  const topics = topicsOf({ 'orders-0': { currentLeaderEpoch, leaderEpoch: 1, endOffset } });
  return { api: 23, version: 4, at: 7, request: { replicaId: -1, topics }, response: { throttleTimeMs: 0, topics } };
}

/** The client closes the connection at `closedAt`, even if a response is still to come. */
const givenUp = (closedAt: number, connection: ScriptedConnection): ScriptedConnection => ({ ...connection, closedAt, isHalfClosed: true });
const killed = (connection: ScriptedConnection): ScriptedConnection => ({ ...connection, closedBy: 'server' });

const ALL = { acks: -1 };
const listed = at(3, ordersMetadata(0));
const moved = at(3, ordersMetadata(5, { leaderId: 2, leaderEpoch: 1 }));
const writes = [write(1, 100), write(2, 102), write(3, 104)];
const failover = [listed, at(1, ...writes), moved];
const safeWrites = [write(1, 100, ALL), write(2, 102, ALL), write(3, 104, ALL)];
const listedWithoutEpoch = (time: number, state = {}) => at(3, { ...ordersMetadata(time, state), version: 5 });
const idempotent = (created: number, producerId: number) => records(created, { producerId, sequence: 0 });
const byHostName = at(2, ordersMetadata(5, { leaderId: 2, leaderEpoch: 1, host: 'kafka-N' }));

const recreated = (time: number, state = {}) => at(3, recreatedOrders(time, state));

async function lostIn(connections: readonly ScriptedConnection[], filter: FilterOptions = {}) {
  return (await traffic(captureOf(...connections), { filter })).flatMap((row) => (row.type === 'partition' ? row.recordsLost : []));
}

const cases: Record<string, [lost: number, ...ScriptedConnection[]]> = {
  'the new leader continues the log': [0, ...failover, at(2, write(6, 106))],
  'the new leader reuses offsets': [4, ...failover, at(2, write(6, 102))],
  'the new leader reuses an offset within a batch': [4, ...failover, at(2, write(6, 103))],
  'the new leader appends below the offsets': [6, ...failover, at(2, write(6, 90))],
  'only an error shows the leader change': [4, at(1, ...writes, refused(4)), at(2, write(6, 102))],
  'the brokers are advertised by host name': [4, at(1, ...writes), byHostName, at(2, write(6, 102))],
  'an unclean election drops records with acks=all': [2, listed, at(1, write(1, 100, ALL)), moved, at(2, write(6, 100, ALL))],
  'a broker restarts with a shorter log': [2, listed, at(1, ...writes), moved, at(1, write(9, 104))],
  'a retry writes one of the batches again': [2, ...failover, at(2, write(6, 102), write(7, 104, {}, records(3)))],
  'a retry gets the same offsets': [0, ...failover, at(2, write(5.5, 104, {}, records(3))), at(2, diverges(1, 104))],
  'an idempotent retry gets its old offset': [0, ...failover, at(2, write(6, 98, ALL, idempotent(0, 7)))],
  'a consumer gets another batch': [2, ...failover, at(2, read(7, records(6, { offset: 104 })))],
  'a consumer gets a marker': [2, ...failover, at(2, read(7, records(3, { offset: 104, attributes: 0x30 })))],
  'a consumer gets the same batch': [0, ...failover, at(2, read(7, records(3, { offset: 104 })))],
  'a consumer gets the batch with LogAppendTime': [0, ...failover, at(2, read(7, records(4, { offset: 104, attributes: 8 })))],
  'the former leader truncates': [4, ...failover, at(2, diverges(1, 102))],
  'another follower truncates': [0, ...failover, at(2, diverges(3, 102))],
  'a deposed leader acknowledges a used offset': [2, ...failover, at(2, write(6, 106), write(7, 108)), at(1, write(8, 106))],
  'a frozen leader acknowledges a batch as old as the one that has its offset': [
    2,
    ...failover,
    at(1, write(4, 106, { takes: 3 })),
    at(2, write(6, 106, { clientId: 'other' }, records(4).fill(9, 17, 18))),
  ],
  'a deposed leader acknowledges a fetched offset': [2, ...failover, at(2, read(7, records(6, { offset: 106 }))), at(1, write(8, 106))],
  'the former leader responds late': [0, ...failover, at(1, write(4, 106, { takes: 5 })), at(2, write(6, 108))],
  'responses overtake each other': [0, listed, at(1, write(1, 100, { ...ALL, takes: 3 })), at(1, write(2, 102))],
  'the capture has both legs of a proxy': [0, ...failover, at(7, write(1.9, 102, { takes: 2, clientId: 'app' }, records(2)))],
  'a server always returns offset 0': [0, listed, at(1, write(1, 0)), at(1, write(2, 0))],
  'the topic is created again': [0, at(1, ...writes), at(2, ordersMetadata(5, { leaderId: 2 }), write(6, 0))],
  'the other server is of another cluster': [0, ...failover, at(7, write(6, 102, ALL), metadata(7, [[1, '10.0.0.7', 9092]], 'b'))],
  'two unknown servers both go on': [0, at(1, ...writes, write(8, 106)), byHostName, at(2, write(6, 102))],
  'a broker is killed, and comes back with an empty log': [6, killed(at(1, ...safeWrites)), at(1, write(9, 0, ALL))],
  'a broker that stayed up starts again at offset 0': [0, listed, at(1, ...safeWrites), at(1, write(9, 0, ALL))],
  'a leader from the ISR lacks records with acks=all': [
    0,
    listedWithoutEpoch(0),
    at(1, ...safeWrites, refused(4)),
    listedWithoutEpoch(5, { leaderId: 2 }),
    at(2, write(6, 102, ALL)),
  ],
  'a leader from outside the ISR lacks records with acks=all': [
    4,
    listedWithoutEpoch(0, { isrNodes: [1] }),
    at(1, ...safeWrites),
    listedWithoutEpoch(5, { leaderId: 2, isrNodes: [2] }),
    at(2, write(6, 102, ALL)),
  ],
  'a consumer learns that the epoch of the records has ended': [
    4,
    at(1, ...safeWrites, read(4, records(3, { offset: 104 }))),
    at(2, epochEnds(102)),
  ],
  'the old and the new topic both have an epoch 1 that only consumers show': [
    0,
    ...failover,
    at(2, read(7, records(6, { offset: 106 }))),
    recreated(20),
    at(1, write(21, 0)),
    recreated(22, { leaderId: 2, leaderEpoch: 1 }),
    at(2, read(23, records(22, { offset: 100 }))),
  ],
  'the leader gives the end of its current epoch': [
    0,
    at(1, ...safeWrites, read(4, records(3, { offset: 104 }))),
    at(2, epochEnds(102, 1)),
  ],
  'the leader gave the end of an epoch before it appended more': [
    0,
    at(1, ...safeWrites, read(4, records(3, { offset: 104 }))),
    at(1, { ...epochEnds(102, -1), at: 1.5, takes: 5 }),
  ],
  'an epoch has ended, perhaps that of a new topic with the same name': [
    0,
    at(3, ordersMetadata(0, { leaderEpoch: 1 })),
    at(1, ...safeWrites, read(4, records(3, { offset: 104 }))),
    at(2, epochEnds(102)),
  ],
  'an epoch has ended, and the topic has a later one under the same id': [
    4,
    at(3, ordersMetadata(0, { leaderEpoch: 1 }), ordersMetadata(6, { leaderId: 2, leaderEpoch: 3 })),
    at(1, ...safeWrites, read(4, records(3, { offset: 104 }))),
    at(2, epochEnds(102)),
  ],
  'the records may be of a later epoch than the one that ended': [0, listed, at(1, ...safeWrites), at(2, epochEnds(102))],
  'a truncation is captured after the follower has led again': [
    0,
    at(3, ordersMetadata(0, { leaderEpoch: 2 })),
    at(1, ...writes),
    at(2, diverges(1, 90)),
  ],
  'the follower truncates a shorter log than it later has': [
    0,
    at(1, ...writes, refused(4)),
    at(2, diverges(1, 90, { fetchOffset: 95, currentLeaderEpoch: -1 })),
  ],
  'the producer disconnects before the response': [0, ...failover, givenUp(7, at(1, write(4, 106, { takes: 5 }))), at(2, write(6, 106))],
  'the producer waits for a late response': [2, ...failover, at(1, write(4, 106, { takes: 5 })), at(2, write(6, 106))],
  'two producers lose many batches that alternate': [
    398,
    listed,
    ...[0, 1].map((k) => at(1, ...range(100).map((n) => write(1 + n * 0.02 + k * 0.01, 4 * n + 2 * k, { clientId: `writer-${k}` })))),
    moved,
    at(2, write(6, 2)),
  ],
  'a sole producer loses more batches than are kept': [
    1998,
    listed,
    at(1, ...range(1000).map((n) => write(1 + n * 0.003, 2 * n, { takes: 0.001 }))),
    moved,
    at(2, write(6, 2)),
  ],
};

for (const [title, [lost, ...connections]] of Object.entries(cases)) {
  test(`${lost} records are lost if ${title}`, async (t) => {
    const findings = (await summary(captureOf(...connections))).flatMap((row) =>
      row.type === 'finding' && row.code === 'records-lost' ? row.count : [],
    );
    t.deepEqual(new Set(await lostIn(connections)), new Set([lost]));
    t.deepEqual(findings, lost === 0 ? [] : [lost]);
  });
}

const findingsWith = async (capture: Uint8Array | string, ...codes: string[]) =>
  (await summary(capture)).flatMap((row) => (row.type === 'finding' && codes.includes(row.code) ? row : []));

test('the count is a close lower bound if alternating batches had to be merged', async (t) => {
  const writers = [0, 1].map((k) => at(1, ...range(2000).map((n) => write(1 + n * 0.002 + k * 0.001, 4 * n + 2 * k, { takes: 0.0005 }))));
  const [lost = 0] = await lostIn([listed, ...writers, at(3, ordersMetadata(6, { leaderId: 2, leaderEpoch: 1 })), at(2, write(7, 4000))]);
  t.true(Number(lost) > 3500 && Number(lost) <= 4000, `${lost}`);
});

for (const [what, isMissing, severity, title, lost] of [
  ['may not have been received if the capture lacks bytes', true, 'notice', 'may have lost 2 records', 0],
  ['counts as received if a close only cut off another request', false, 'problem', 'lost at least 2 acknowledged records', 2],
] as const) {
  test(`a late response ${what}`, async (t) => {
    const cutOff = { from: 'client', bytes: Uint8Array.of(0, 0, 1, 0, 0, 0, 0, 9), at: 6.5, isMissing } as const;
    const successor = at(2, write(6, 106));
    const connections = [...failover, at(1, write(4, 106, { takes: 5 })), { ...successor, script: [...successor.script, cutOff] }];
    const findings = await findingsWith(captureOf(...connections), 'records-lost', 'offsets-went-back');
    t.deepEqual(
      findings.map((finding) => [finding.severity, finding.title]),
      [[severity, `Topic "orders" ${title} written with acks=1`]],
    );
    t.deepEqual(await lostIn(connections), [lost]);
  });
}

const partitionIn = async (capture: Uint8Array) => (await traffic(capture)).find((row) => row.type === 'partition');

test('a response that is read late belongs to the leadership of its time', async (t) => {
  const connections = [
    listed,
    at(1, write(1, 100), refused(4)),
    moved,
    at(2, write(6, 102, ALL), write(7, 104, ALL), refused(8)),
    at(3, ordersMetadata(9, { leaderEpoch: 2 })),
    at(1, write(10, 106)),
  ];
  t.like(await partitionIn(captureWithDelayed(connections, at(1, write(3, 102)))), { recordsLost: 2 });
});

test('an idempotent batch counts once if its first response is read long after the retry', async (t) => {
  const sent = (time: number, n: number) => write(time, 100 + 2 * n, ALL, records(n, { producerId: 7, sequence: 2 * n }));
  const capture = captureWithDelayed([at(1, ...range(8).map((n) => sent(5 + n, n)))], at(1, sent(1, 0)));
  t.like(await partitionIn(capture), { recordsProduced: 16 });
});

test('each leader change that loses records has its own finding', async (t) => {
  const capture = captureOf(
    ...failover,
    at(2, write(6, 104)),
    at(3, ordersMetadata(7, { leaderEpoch: 2 })),
    at(1, write(8, 106), write(9, 108)),
    at(3, ordersMetadata(10, { leaderId: 2, leaderEpoch: 3 })),
    at(2, write(11, 108)),
  );
  const findings = await findingsWith(capture, 'records-lost');
  t.deepEqual(
    findings.map(({ text }) => text.match(/offsets \d+ to \d+/)?.[0]),
    ['offsets 104 to 105', 'offsets 108 to 109'],
  );
});

test('offsets do not go back if a request that was sent earlier is appended later', async (t) => {
  const capture = captureOf(at(1, write(1, 104, { ...ALL, takes: 3 })), at(1, write(2, 100), write(3, 102, { takes: 2 })));
  t.deepEqual(await findingsWith(capture, 'records-lost', 'offsets-went-back'), []);
});

test('offsets do not go back if a producer repeats a sequence number for other records', async (t) => {
  const script = [100, 102, 102].map((offset, n) => write(n + 1, offset, ALL, idempotent(n + 1, 7)));
  t.deepEqual(await findingsWith(captureOf(at(1, ...script)), 'records-lost', 'offsets-went-back'), []);
});

const retries: Record<string, [titles: string[], acks: number, retryOffset: number]> = {
  'acks=all': [['Topic "orders" received 2 duplicate records'], -1, 108],
  'acks=1': [['Topic "orders" may have received 2 duplicate records'], 1, 108],
  'acks=1 and an offset that the new leader reused': [[], 1, 105],
};

for (const [title, [titles, acks, retryOffset]] of Object.entries(retries)) {
  test(`the duplicates of a retry at another leader, with ${title}`, async (t) => {
    const retry = at(2, write(6, retryOffset, { acks }, records(4)));
    const findings = await findingsWith(captureOf(listed, moved, at(1, write(4, 106, { acks, takes: 5 })), retry), 'records-duplicated');
    t.deepEqual(
      findings.map((each) => each.title),
      titles,
    );
  });
}

test('a real unclean election loses all the records of its epoch, and the finding names who forced it', async (t) => {
  const [finding] = await findingsWith('test/data/findings/sequence-error-stops-a-producer.pcap.gz', 'records-lost');
  t.regex(finding?.text ?? '', /"ops-admin" forced an unclean .* 129 records at offsets 124 to 252/);
  t.notRegex(finding?.text ?? '', /Probably/);
});

test('the oldest leaderships beyond MAX_ACKNOWLEDGED_BATCHES are dropped and reported', async (t) => {
  const places = (fields: object) => Object.fromEntries(range(1000).map((n) => [`orders-${n}`, { records: [records(1)], ...fields }]));
  const script = range(MAX_ACKNOWLEDGED_BATCHES / 1000 + 10).flatMap((n) => [
    produce(n, places({ baseOffset: 2 * n })),
    produce(n + 0.5, places({ errorCode: NOT_LEADER })),
  ]);
  const messages: string[] = [];
  await traffic(captureOf(at(1, ...script)), { onDiagnostic: ({ message }) => void messages.push(message) });
  t.regex(messages.join(), /10000 periods of partition leaders/);
});

test('a filter selects lost records by their Produce requests', async (t) => {
  const connections = [...failover, at(2, write(6, 102))];
  t.deepEqual(await lostIn(connections, { until: timeAt(2.5) }), [2]);
  t.deepEqual(await lostIn(connections, { since: timeAt(4) }), [0]);
});

test('recordsLost is unknown for the partitions beyond a quarter of MAX_ACKNOWLEDGED_BATCHES', async (t) => {
  const all = range(MAX_ACKNOWLEDGED_BATCHES / 4 + 1).map((n) => produce(n, { [`orders-${n}`]: { records: [records(1)] } }));
  t.is((await lostIn([at(1, ...all)])).filter((lost) => lost === null).length, 1);
});

test('a real leader that was frozen loses a batch and its retry, which count once', async (t) => {
  const rows = await traffic('test/data/findings/frozen-leader-truncates.pcap.gz');
  t.deepEqual(
    rows.flatMap((row) => (row.type === 'partition' && row.recordsLost ? [row.topic, row.partition, row.recordsLost] : [])),
    ['invoices28', 1, 16],
  );
});
