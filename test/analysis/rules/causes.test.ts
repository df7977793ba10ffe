import test from 'ava';
import { aclChange, connectionFrom, exchange, OK, ordersMetadata, unanswered } from '../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { alter, describeConfigs, type ScriptedConnection, type ScriptedExchange, timeAt } from '../../helpers/lab.ts';
import { batch, commit, fetchExchange, produce } from '../../helpers/traffic-lab.ts';
import { findingsIn } from './scene.ts';

const OUT_OF_RANGE = errorCodeOf('OFFSET_OUT_OF_RANGE');
const UNKNOWN_TOPIC = errorCodeOf('UNKNOWN_TOPIC_OR_PARTITION');
const TOO_FEW_REPLICAS = errorCodeOf('NOT_ENOUGH_REPLICAS');
const CONCURRENT = errorCodeOf('CONCURRENT_TRANSACTIONS');
const ID_DENIED = errorCodeOf('TRANSACTIONAL_ID_AUTHORIZATION_FAILED');
const INVALID_RECORD = errorCodeOf('INVALID_RECORD');
const BY_ID = { version: 13 };
const BROKER_3 = '10.0.0.3:9092';

const during = (first: number, last: number, make: (at: number) => ScriptedExchange) =>
  Array.from({ length: last - first + 1 }, (_, index) => make(first + index));
const changed = (scripted: ScriptedExchange, fields: ScriptedExchange['request']): ScriptedExchange => ({
  ...scripted,
  request: { ...scripted.request, ...fields },
  response: { ...scripted.response, ...fields },
});
const ops = (...script: ScriptedExchange[]) => connectionFrom('ops', script);
const shop = (...script: ScriptedExchange[]) => connectionFrom('shop', script, { handshake: false });
const set = (at: number, key: string, value: string, topic = 'orders') => alter(at, `topic:${topic}`, [[key, 0, value]]);
const has = (key: string, value: string) => describeConfigs(0, 'topic:orders', [{ key, value, source: 1 }]);
const write = (at: number, errorCode = 0, more: Partial<ScriptedExchange> = {}) =>
  produce(at, { 'orders-0': { records: [batch(1)], errorCode, baseOffset: at } }, more);
const read = (at: number, errorCode = 0) => fetchExchange(at, { 'orders-0': { fetchOffset: 1 } }, { 'orders-0': { errorCode } }, BY_ID);
const readsRecord = fetchExchange(1, { 'orders-0': { fetchOffset: 0 } }, { 'orders-0': { records: [batch(1)] } }, BY_ID);
const committed = commit(1.5, 'billing', { 'orders-0': { committedOffset: 1 } });

const monitor = connectionFrom('monitor', [ordersMetadata(0), ordersMetadata(60)]);
const byName = (...script: ScriptedExchange[]) => connectionFrom('monitor', [ordersMetadata(0, { host: 'kafka-N' }), ...script, write(60)]);
const stopped = [
  connectionFrom('a', [describeConfigs(5, 'topic:orders', [])], { server: BROKER_3, closedBy: 'server', closedAt: 10 }),
  connectionFrom('a', [], { server: BROKER_3, syn: 'refused', closedAt: 12 }),
];
const follower = (first: number, last: number, replicaId = 3) =>
  connectionFrom(
    'follower',
    during(first, last, (at) => fetchExchange(at, {}, {}, { fields: { replicaId } })),
  );
const shutdown = connectionFrom(
  '3',
  [
    exchange(
      8,
      'BrokerHeartbeat',
      0,
      { brokerId: 3, brokerEpoch: 1, currentMetadataOffset: 1, wantFence: false, wantShutDown: true },
      { isCaughtUp: true, isFenced: false, shouldShutDown: true },
    ),
  ],
  { server: '10.0.0.7:9093' },
);

const leavesIsr = connectionFrom('monitor', [ordersMetadata(0), ordersMetadata(15, { isrNodes: [1, 2] })]);
const ignored = ['a', 'b'].map((id) => connectionFrom(id, [unanswered(write(1))], { server: BROKER_3, closedBy: null }));
const frozen = ['a', 'b'].map((id) =>
  connectionFrom(id, [describeConfigs(9, 'topic:orders', []), describeConfigs(10, 'topic:orders', [], { takes: 30 })], {
    server: BROKER_3,
  }),
);

const compact = set(2, 'cleanup.policy', 'compact');
const keyless = (at: number) => shop(write(1, 0, BY_ID), write(at, INVALID_RECORD, BY_ID));
const entries = [
  { entity: [{ entityType: 'user', entityName: 'ann' }], ops: [{ key: 'producer_byte_rate', value: 1024, remove: false }], ...OK },
];
const userQuota = exchange(2, 'AlterClientQuotas', 1, { entries }, { entries });
const throttled = shop(write(1), changed(write(4), { throttleTimeMs: 900 }));
const minIsr = (value: string) => [set(2, 'min.insync.replicas', '3'), set(20, 'min.insync.replicas', value)];
const underMinIsr = shop(write(1), write(11, TOO_FEW_REPLICAS), write(19, TOO_FEW_REPLICAS), write(21));
const overtaken = connectionFrom('reader', [readsRecord, committed, read(200, OUT_OF_RANGE)]);
const steadyWriter = shop(...during(1, 40, write));

/** The findings that stand under no other, in order, each as `code: text`. */
const cases: Readonly<Record<string, readonly [readonly ScriptedConnection[], ...RegExp[]]>> = {
  'transactions that cannot complete are symptoms of a stopped broker': [
    [monitor, ...stopped, shop(write(3, CONCURRENT), write(4), ...during(11, 25, (at) => write(at, CONCURRENT)))],
    /^broker-stopped/,
  ],
  'a request that was queued before an outage waits for it too': [
    [monitor, ...stopped, shop(write(6, 0, { takes: 3.5 }), write(7, 0, { takes: 14 }))],
    /^broker-stopped.* waited 14 s/,
  ],
  "refusals at a stopped broker's other listener are its symptoms": [
    [monitor, ...stopped, connectionFrom('a', [], { server: '10.0.0.3:9093', syn: 'refused', closedAt: 13 })],
    /^broker-stopped/,
  ],
  'a broker that died before the capture refuses connections and leaves the ISR': [
    [leavesIsr, ...stopped.slice(1)],
    /^connection-refused: Broker 3 .* left the ISR.* Probably the broker was down/,
  ],
  'a broker that froze before the capture is silent and leaves the ISR': [[leavesIsr, ...ignored], /^broker-unresponsive: .* broker 3/],
  'not if it stays in the ISR': [[monitor, ...ignored], /^answer-overdue/],
  'a broker that follows again is back': [[monitor, ...stopped, follower(1, 10), follower(30, 60)], /back within 20 s\.$/],
  'a frozen broker that follows again is unresponsive until it responds': [
    [monitor, ...frozen, follower(1, 10), follower(25, 60)],
    /^broker-unresponsive: No response came from broker 3 for 30 s/,
  ],
  'NOT_ENOUGH_REPLICAS from two brokers is a symptom of a short ISR at one of them': [
    [
      leavesIsr,
      shop(write(16, TOO_FEW_REPLICAS)),
      connectionFrom('shop', [produce(17, { 'orders-1': { records: [batch(1)], errorCode: TOO_FEW_REPLICAS } })], {
        server: '10.0.0.2:9092',
        handshake: false,
      }),
    ],
    /^isr-shrunk/,
  ],
  'a broker with a host name is the follower that vanished': [[byName(), ...stopped, follower(1, 10)], /^broker-stopped: Broker 3 /],
  'a broker with a host name is the replica that left the ISR': [
    [byName(ordersMetadata(20, { host: 'kafka-N', isrNodes: [1, 2] })), ...stopped],
    /^broker-stopped: Broker 3 /,
  ],
  'a broker stays unnamed where two followers vanished': [
    [byName(), ...stopped, follower(1, 10), follower(1, 10, 2)],
    /^broker-stopped: Broker 10.0.0.3/,
  ],
  'a shutdown under a raised min.insync.replicas is no crash, and the cure is no risk': [
    [monitor, shutdown, follower(1, 9), ops(...minIsr('2')), underMinIsr, connectionFrom('other', [write(9, 0, { takes: 11 })])],
    /^change-broke-requests/,
    /^broker-stopped.* in a controlled shutdown/,
    /^config-changed/,
  ],
  'a cure that goes below the old value is a risk': [
    [ops(has('min.insync.replicas', '2'), ...minIsr('1')), underMinIsr],
    /^change-broke-requests/,
    /^safety-lowered/,
  ],
  'a risky change that breaks requests is one finding': [
    [ops(has('cleanup.policy', 'delete'), compact), shop(write(3, INVALID_RECORD))],
    /^change-broke-requests/,
  ],
  'a change is the likely cause for a topic known only by id': [
    [ops(compact), keyless(3)],
    /^change-broke-requests.*Probably the change caused this, although the requests have only a topic id/,
  ],
  'not if the errors began much later': [[ops(compact), keyless(30)], /^records-refused/, /^config-changed/],
  'not if two topics were changed': [
    [ops(compact, set(2.5, 'cleanup.policy', 'compact', 'other')), keyless(3)],
    /^records-refused/,
    /^config-changed/,
  ],
  "a user's quota is the likely cause where the login was not captured": [
    [connectionFrom('ops', [userQuota], { server: BROKER_3 }), throttled],
    /^change-broke-requests.*Probably the change caused this, although the login/,
  ],
  'not on a listener without logins': [[ops(userQuota), throttled], /^cluster-changed/, /^throttled/],
  'the first ACL of a transactional id locks its producer out': [
    [
      ops(aclChange(2, 'CreateAcls', { resourceType: 5, resourceName: 'tx', principal: 'User:ann' })),
      shop(...[write(1), write(3, ID_DENIED)].map((scripted) => changed(scripted, { transactionalId: 'tx' }))),
    ],
    /^change-broke-requests/,
  ],
  'a short retention that overtakes a consumer is a cut, whatever it was before': [
    [ops(set(2, 'retention.ms', '1000')), overtaken],
    /^retention-cut/,
  ],
  'not if it was set afterwards': [[ops(set(210, 'retention.ms', '1000')), overtaken], /^records-passed-over/, /^config-changed/],
  'a consumer that fetches by id and commits by name hangs': [
    [steadyWriter, connectionFrom('reader', [readsRecord, committed])],
    /^consumer-stopped/,
  ],
  'a backlog is a symptom of late responses that began after the producer did': [
    [
      shop(
        ...during(1, 25, (n) =>
          produce(
            n <= 8 ? n : 2 * n - 8,
            { 'orders-0': { records: [batch(1, { timestamp: Date.parse(timeAt(n)) })] } },
            { takes: n <= 8 ? 0.001 : 1.9 },
          ),
        ),
      ),
    ],
    /^answers-slow.* built up a backlog\.$/,
  ],
  'a missing topic is one finding for all APIs': [
    [
      shop(...during(1, 9, (at) => ordersMetadata(at, { errorCode: UNKNOWN_TOPIC }))),
      connectionFrom(
        'reader',
        during(2, 9, (at) => commit(at, 'billing', { 'orders-0': { committedOffset: 1, errorCode: UNKNOWN_TOPIC } })),
      ),
    ],
    /^request-refused: .* Metadata and OffsetCommit from clients "shop" and "reader" /,
  ],
};

for (const [about, [connections, ...expected]] of Object.entries(cases)) {
  test(about, async (t) => {
    const causes = (await findingsIn(connections)).filter(({ causedBy }) => causedBy === null).map(({ code, text }) => `${code}: ${text}`);
    t.is(causes.length, expected.length, causes.join('\n'));
    for (const [index, pattern] of expected.entries()) t.regex(causes[index] ?? '', pattern);
  });
}
