import test from 'ava';
import { connectionFrom, deleteTopic, ordersMetadata, unanswered } from '../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { range } from '../../helpers/group-lab.ts';
import { alter, describeConfigs, metadata, type ScriptedConnection, type ScriptedExchange } from '../../helpers/lab.ts';
import { batch, fetchExchange, produce } from '../../helpers/traffic-lab.ts';
import { findingsIn } from './scene.ts';

const server = '10.0.0.3:9092';
const UNKNOWN_TOPIC = errorCodeOf('UNKNOWN_TOPIC_OR_PARTITION');
const NOT_LEADER = errorCodeOf('NOT_LEADER_OR_FOLLOWER');
/** With further brokers, a redirected client may have gone on outside the capture. */
const onlyBroker = metadata(0, [[1, '10.0.0.1', 9092]]);
const DENIED = errorCodeOf('TOPIC_AUTHORIZATION_FAILED');
const INVALID_RECORD = errorCodeOf('INVALID_RECORD');
const monitor = connectionFrom('monitor', [ordersMetadata(0), ordersMetadata(200)]);
const write = (at: number, errorCode = 0, more = {}) => produce(at, { 'orders-0': { records: [batch(1)], errorCode } }, more);
const read = (at: number, takes = 0.001) => describeConfigs(at, 'topic:orders', [], { takes });
const shop = (...script: ScriptedExchange[]) => connectionFrom('shop', script);
const spread = (count: number, seconds: number) => range(count).map((index) => 1 + (index * seconds) / (count - 1));
const closed = (closedAt: number, ...script: ScriptedExchange[]) =>
  connectionFrom('app', [ordersMetadata(1), ...script], { server, closedBy: 'server', closedAt });
const cutOff = (count: number) => range(count).map(() => closed(50, unanswered(fetchExchange(49.9, {}, {}))));
const refused = (closedAt: number) => connectionFrom('app', [], { server, syn: 'refused', closedAt });
const served = (at: number) => connectionFrom('app', [ordersMetadata(at)], { server });
const policy = (at: number, value: string) => alter(at, 'topic:orders', [['cleanup.policy', 0, value]]);
const large = { 'orders-0': { records: [batch(1, { valueBytes: 4000 })] } };
const closesAtLarge = (at: number, after = 0.01) =>
  connectionFrom('app', [fetchExchange(at, {}, large, { fields: { maxBytes: 3000 } })], { closedAt: at + after });
const asksFor = (times: number[]) => [shop(...times.map((at) => ordersMetadata(at, { host: 'kafka-N.example' })))];

/** `expected` is matched against `severity code text`, with `symptom` as the severity of a finding that has a cause. */
type Threshold = readonly [
  about: string,
  expected: RegExp,
  trigger: number,
  nearMiss: number,
  scene: (value: number) => readonly ScriptedConnection[],
];

// biome-ignore format: a table
const thresholds: readonly Threshold[] = [
  ['connections that a stop cuts off', /broker-stopped/, 3, 2, (n) => [monitor, ...cutOff(n)]],
  ['seconds until a broker is back', /broker-stopped/, 3.1, 2.9, (s) => [monitor, ...cutOff(3), served(50 + s)]],
  ['seconds in which all connections close', /broker-stopped/, 1.9, 2.1, (s) => [monitor, ...cutOff(2), closed(50 + s)]],
  ['seconds from a handover to the stop', /was a controlled shutdown/, 29, 31, (s) => [monitor, closed(50, write(50 - s, NOT_LEADER)), refused(51)]],
  ['seconds from a redirect to the last Produce', /was a controlled shutdown/, 3.9, 4.1,
    (s) => [monitor, closed(50, write(40, NOT_LEADER), write(40 + s)), refused(51)]],
  ['seconds from the last Produce to a stop', /no sign of/, 1.9, 2.1, (s) => [monitor, closed(50, write(50 - s)), refused(51)]],
  ['seconds of capture before a stop', /began too late/, 4.9, 5.1, (s) => [monitor, { ...closed(s), handshake: false }, refused(6)]],
  ['seconds from a stop to a wait for the ISR', /symptom answers-slow/, 44, 46,
    (s) => [monitor, ...cutOff(3), shop(write(50 + s, 0, { takes: 6 }))]],
  ['seconds from a wait to the stop behind it', /symptom answers-slow/, 1.9, 2.1,
    (s) => [monitor, ...cutOff(3), shop(write(50 - s, 0, { takes: 6 }))]],
  ['seconds from a restart to a smaller ISR', /symptom isr-shrunk/, 9.9, 10.1,
    (s) => [monitor, ...cutOff(3), served(60), shop(ordersMetadata(60 + s, { isrNodes: [1, 2] }))]],
  ['seconds from a change to its contradiction by another broker', /rejoined/, 2.1, 1.9,
    (s) => [shop(ordersMetadata(0), ordersMetadata(9, { isrNodes: [1, 2] })), connectionFrom('shop', [ordersMetadata(9 + s)], { server: '10.0.0.2:9092' })]],
  ['the broker that contradicts its own listing at once', /rejoined/, 1, 2,
    (id) => [shop(ordersMetadata(0), ordersMetadata(9, { isrNodes: [1, 2] })), connectionFrom('shop', [ordersMetadata(9.5)], { server: `10.0.0.${id}:9092` })]],
  ['seconds of a freeze', /broker-unresponsive/, 4.1, 3.9, (s) => [monitor, shop(read(9, s)), shop(read(9, s))]],
  ['connections that wait in a freeze', /broker-unresponsive/, 2, 1, (n) => [monitor, ...range(n).map(() => shop(read(9, 8)))]],
  ['late responses', /answers-slow/, 5, 4, (n) => [shop(...spread(n, 20).map((at) => read(at, 2)))]],
  ['seconds that a response is late', /answers-slow/, 1.05, 0.95, (s) => [shop(...spread(5, 20).map((at) => read(at, s)))]],
  ['seconds until a client gives up', /given-up/, 5.1, 4.9, (s) => [connectionFrom('app', [read(1), unanswered(read(2))], { closedAt: 2 + s })]],
  ['seconds unanswered at the end', /answer-overdue/, 5.1, 4.9,
    (s) => [monitor, connectionFrom('app', [read(1), unanswered(read(200 - s))], { closedBy: null })]],
  ['retriable errors in a row', /problem records-refused/, 5, 4, (n) => [shop(onlyBroker, ...spread(n, 8).map((at) => write(at, NOT_LEADER)))]],
  ['seconds of retries that never succeed', /problem records-refused/, 5.1, 4.9,
    (s) => [shop(onlyBroker, ...spread(5, s).map((at) => write(at, NOT_LEADER)))]],
  ['seconds of retries until a Produce succeeds', /problem records-refused/, 10.1, 9.9,
    (s) => [shop(...spread(5, s).map((at) => write(at, NOT_LEADER)), write(12))]],
  ['seconds of retries until Metadata succeeds', /problem request-refused/, 30.1, 29.9,
    (s) => [shop(...spread(5, s).map((at) => ordersMetadata(at, { errorCode: errorCodeOf('LEADER_NOT_AVAILABLE') })), ordersMetadata(32))]],
  ['seconds between the errors of one episode', /problem records-refused/, 9.9, 10.1,
    (s) => [shop(...spread(5, 4 * s).map((at) => write(at, NOT_LEADER)))]],
  ['seconds from acks=0 to the closing', /acks=0/, 0.9, 1.1, (s) => [closed(2 + s, write(2, 0, { acks: 0 }))]],
  ['seconds from undoing a change to an error', /change-broke-requests/, 9.9, 10.1,
    (s) => [connectionFrom('ops', [policy(2, 'compact'), policy(4, 'delete')]), shop(write(4 + s, INVALID_RECORD))]],
  ['errors after a topic was deleted', /change-broke-requests/, 3, 2,
    (n) => [connectionFrom('ops', [deleteTopic(0)]), shop(...spread(n, 2).map((at) => ordersMetadata(at, { errorCode: UNKNOWN_TOPIC })))]],
  ['seconds until a requested topic exists', /topic-by-asking/, 9.9, 10.1,
    (s) => [shop(ordersMetadata(1, { errorCode: UNKNOWN_TOPIC, allowAutoTopicCreation: true }), ordersMetadata(1 + s))]],
  ['clients that lack an ACL, to be one finding', /right-missing.* more/, 6, 5,
    (n) => range(n).map((index) => connectionFrom(`app-${index}`, [produce(1, { [`t${index}-0`]: { errorCode: DENIED } })]))],
  ['seconds from a large response to the closing', /response-too-large/, 0.24, 0.26, (s) => [closesAtLarge(1, s), closesAtLarge(2, s)]],
  ['seconds between two such closings', /response-too-large/, 19, 21, (s) => [closesAtLarge(1), closesAtLarge(1 + s)]],
  ['KiB of a request whose size is mentioned', /The request had/, 32, 31,
    (n) => [closed(3, unanswered(produce(2, { 'orders-0': { records: [batch(1, { valueBytes: n << 10 })] } })))]],
  ['Metadata requests without a connection', /advertised-unreachable/, 5, 4, (n) => asksFor(spread(n, 4))],
  ['seconds that five such requests take', /advertised-unreachable/, 24, 26, (s) => asksFor(spread(5, s))],
];

async function linesOf(connections: readonly ScriptedConnection[]): Promise<string> {
  const rows = await findingsIn(connections);
  return rows.map(({ causedBy, severity, code, text }) => `${causedBy ? 'symptom' : severity} ${code} ${text}`).join('\n');
}

for (const [about, expected, trigger, nearMiss, scene] of thresholds) {
  test(`${about}: ${trigger}, but not ${nearMiss}`, async (t) => {
    t.regex(await linesOf(scene(trigger)), expected);
    t.notRegex(await linesOf(scene(nearMiss)), expected);
  });
}
