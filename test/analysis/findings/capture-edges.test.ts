import test from 'ava';
import { connectionFrom, exchange, ordersMetadata } from '../../helpers/cluster-lab.ts';
import { connectionOnPort, endTxn, initProducerId } from '../../helpers/group-lab.ts';
import { alter, type ScriptedConnection } from '../../helpers/lab.ts';
import { fetchExchange } from '../../helpers/traffic-lab.ts';
import { eachSecond, ops, ordersConfig, shop, TOO_FEW_REPLICAS, write } from '../rules/requests/request-lab.ts';
import { findingsIn } from '../rules/scene.ts';

// Captures that begin or end inside an incident.

const OFFSET_OUT_OF_RANGE = 1;
const UNKNOWN_TOPIC = 3;
const NOT_LEADER = 6;
const PRODUCER_FENCED = 90;
const running = { handshake: false, closedBy: null } as const;

/** Each finding as `severity code`, or as `code < code of its cause`. */
async function outline(...connections: ScriptedConnection[]): Promise<string[]> {
  const rows = await findingsIn(connections);
  const codes = new Map(rows.map(({ id, code }) => [id, code]));
  return rows.map(({ severity, code, causedBy }) => (causedBy ? `${code} < ${codes.get(causedBy)}` : `${severity} ${code}`));
}

async function textOf(code: string, ...connections: ScriptedConnection[]): Promise<string> {
  return (await findingsIn(connections)).find((row) => row.code === code)?.text ?? '';
}

const refusals = eachSecond(6, (at) => write(at, TOO_FEW_REPLICAS));
const minIsr = (value: string) => ops(ordersConfig('min.insync.replicas', value));

test('a short ISR that is first listed after NOT_ENOUGH_REPLICAS explains it', async (t) => {
  const capture = [minIsr('2'), shop(...refusals), ops(ordersMetadata(20, { replicaNodes: [1, 2], isrNodes: [1] }))];
  t.deepEqual(await outline(...capture), ['problem isr-shrunk', 'records-refused < isr-shrunk']);
  t.regex(await textOf('isr-shrunk', ...capture), /Partition 0 of topic "orders" had only 1 of 2 replicas in sync\./);
});

for (const [about, required, listings] of [
  ['is long enough', '2', [ordersMetadata(20, { isrNodes: [1, 2] })]],
  ['would be too short even if it were full', '4', [ordersMetadata(20, { isrNodes: [1, 2] })]],
  ['is that of another leader', '2', [ordersMetadata(20, { leaderId: 2, isrNodes: [2] })]],
  ['was still full after the errors', '2', [ordersMetadata(30), ordersMetadata(40, { isrNodes: [1] })]],
] as const) {
  test(`NOT_ENOUGH_REPLICAS is not explained by an ISR that ${about}`, async (t) => {
    t.true((await outline(minIsr(required), shop(...refusals), ops(...listings))).includes('problem records-refused'));
  });
}

test('errors that a lowered min.insync.replicas ended are the problem, and the change follows from them', async (t) => {
  const lowered = (at: number) => ops(alter(at, 'topic:orders', [['min.insync.replicas', 0, '1']]));
  const before = [minIsr('2'), shop(...refusals, write(9), write(40))];
  t.deepEqual(await outline(...before, lowered(8.5)), ['problem records-refused', 'safety-lowered < records-refused']);
  t.regex(await textOf('records-refused', ...before, lowered(8.5)), /until client "ops" .*min\.insync\.replicas .* to 1\./);
  t.deepEqual(await outline(...before, lowered(12)), ['problem safety-lowered', 'notice records-refused']);
});

/** Client "a" is fenced before the capture shows any holder of the id, and fences "b" at `at`. */
const rivals = (at: number) => [
  connectionOnPort('a', 0, endTxn(0, 'pay', PRODUCER_FENCED), initProducerId(at, 'pay')),
  connectionOnPort('b', 1, endTxn(at + 1, 'pay', PRODUCER_FENCED)),
];

test('rivals for a transactional.id explain the errors from before the first rival was seen', async (t) => {
  t.deepEqual(await outline(...rivals(4)), ['problem clients-fenced', 'request-refused < clients-fenced']);
  t.regex(await textOf('clients-fenced', ...rivals(4)), /refused 2 requests/);
  t.regex(await textOf('clients-fenced', ...rivals(600)), /^Client "a" took over /);
});

test('a broker that verifies the transaction of a fenced producer is called a broker, and its error is a symptom', async (t) => {
  const producer = { transactionalId: 'pay', producerId: 7, producerEpoch: 0, verifyOnly: true };
  const topicResults = [{ name: 'orders', resultsByPartition: [{ partitionIndex: 0, partitionErrorCode: PRODUCER_FENCED }] }];
  const request = { transactions: [{ ...producer, topics: [{ name: 'orders', partitions: [0] }] }] };
  const verify = exchange(6, 'AddPartitionsToTxn', 4, request, { resultsByTransaction: [{ transactionalId: 'pay', topicResults }] });
  const rows = await findingsIn([...rivals(4), connectionFrom('AddPartitionsManager-client-2', [verify])]);
  t.like(
    rows.find(({ text }) => /^AddPartitionsToTxn .* broker 2 /i.test(text)),
    { causedBy: rows[0]?.id },
  );
});

const missing = (at: number) => ordersMetadata(at, { errorCode: UNKNOWN_TOPIC, allowAutoTopicCreation: true });
const failedFetch = (at: number, errorCode: number) =>
  fetchExchange(at, { 'orders-0': { fetchOffset: 26 } }, { 'orders-0': { errorCode } });

for (const [about, script] of [
  ['was fetched while it was missing', [failedFetch(0, UNKNOWN_TOPIC), missing(1), missing(3), ordersMetadata(4)]],
  ['has offsets that are out of range', [missing(1), ordersMetadata(2), failedFetch(3, OFFSET_OUT_OF_RANGE)]],
] as const) {
  test(`a topic that ${about} was created again, and is not called auto-created`, async (t) => {
    t.regex(await textOf('topic-by-asking', shop(...script)), /Clients had used it before, so it was deleted and created again\.$/);
  });
}

test('a topic that a running client misses as the capture begins may have existed before', async (t) => {
  const asks = (at: number) => connectionFrom('shop', [missing(at), ordersMetadata(at + 1)], running);
  t.regex(await textOf('topic-by-asking', ops(initProducerId(0, 'pay')), asks(1)), /the topic existed\.$/);
  t.regex(await textOf('topic-by-asking', ops(initProducerId(0, 'pay')), asks(9)), /Probably a broker auto-created it/);
});

test('a redirect and a close are a shutdown only if the capture goes on long enough to show that the broker is gone', async (t) => {
  const redirected = connectionFrom('shop', [write(1), write(8, NOT_LEADER)], { closedBy: 'server', closedAt: 10 });
  const until = (at: number) => connectionFrom('ops', [ordersMetadata(at, { leaderId: 2 })], { server: '10.0.0.2:9092' });
  t.deepEqual(await outline(redirected, until(11)), []);
  t.deepEqual(await outline(redirected, until(20)), ['notice broker-stopped']);
});

test('redirects up to the end are a possible problem if the new leader is outside the capture', async (t) => {
  const redirects = [10, 11, 12, 13, 14, 15, 16].map((at) => write(at, NOT_LEADER));
  const [finding] = await findingsIn([shop(write(1), ...redirects)]);
  t.like(finding, { code: 'records-refused', severity: 'notice' });
  t.regex(finding?.text ?? '', /A retry may have succeeded at a broker that the capture does not show/);
});

for (const [code, syn] of [
  ['connection-refused', 'refused'],
  ['server-silent', 'ignored'],
] as const) {
  test(`${code} is a possible problem if no Metadata shows whether clients need the address`, async (t) => {
    const attempts = [5, 15].map((closedAt) => connectionFrom('shop', [], { server: '10.0.0.3:9092', syn, closedAt, retransmissions: 2 }));
    const writer = connectionFrom('shop', [write(1), write(30)], running);
    t.regex(await textOf(code, writer, ...attempts), /The capture lacks the Metadata to tell a broker that clients need from an old entry/);
  });
}

test('a broker that refuses connections from the start may be down, if others respond at their advertised addresses', async (t) => {
  const refused = [1, 2].map((closedAt) => connectionFrom('shop', [], { server: '10.0.0.3:9092', syn: 'refused', closedAt }));
  const bootstrap = (server: string) => connectionFrom('shop', [ordersMetadata(0)], { server });
  t.regex(await textOf('connection-refused', bootstrap('10.0.0.1:9092'), ...refused), /Probably the broker is down, or does not listen/);
  t.notRegex(await textOf('connection-refused', bootstrap('10.0.0.7:9092'), ...refused), /down/);
});
