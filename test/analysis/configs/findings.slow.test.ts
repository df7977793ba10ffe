import test from 'ava';
import { aclChange, connectionFrom } from '../../helpers/cluster-lab.ts';
import { outOfRange, reads } from '../../helpers/consumer-lab.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { range } from '../../helpers/group-lab.ts';
import {
  alter,
  describeAll,
  describeConfigs,
  metadata,
  replaceAll,
  type ScriptedConnection,
  type ScriptedExchange,
} from '../../helpers/lab.ts';
import { batch, produce } from '../../helpers/traffic-lab.ts';
import { findingsIn } from '../rules/scene.ts';
import { create } from './topic-lab.ts';

const [HOUR, WEEK] = ['3600000', '604800000'];
const SET = 0;
const MESSAGE_TOO_LARGE = 10;

const set = (at: number, configs: Readonly<Record<string, string>>) =>
  alter(
    at,
    'topic:orders',
    Object.entries(configs).map(([key, value]) => [key, SET, value]),
  );
const replace = (at: number, configs: Readonly<Record<string, string>>) => replaceAll(at, 'topic:orders', configs);
const ops = (...script: ScriptedExchange[]) => connectionFrom('ops', script);
const other = (...script: ScriptedExchange[]) => connectionFrom('other', script, { client: '10.0.0.7:40001' });

async function verdictsOf(connections: readonly ScriptedConnection[]): Promise<string[]> {
  return (await findingsIn(connections)).map(({ severity, code }) => `${severity} ${code}`).sort();
}

const created = create(1, { 'retention.ms': WEEK, 'cleanup.policy': 'delete' });
const configured = (at: number) => set(at, { 'retention.ms': HOUR, 'cleanup.policy': 'compact,delete' });
const written = (at: number) => other(produce(at, { 'orders-0': { records: [batch(2)] } }));
const AT_RISK = ['problem retention-cut', 'problem safety-lowered'];
const inCluster = (clusterId: string, host: string, ...script: ScriptedExchange[]) =>
  connectionFrom('ops', [metadata(0, [[1, host, 9092]], clusterId), ...script], { server: `${host}:9092` });

for (const [title, connections, verdicts] of [
  ['is no problem right after its creation', [ops(created, configured(1.05))], ['notice config-changed']],
  ['is no problem if its records come later', [ops(created, configured(3)), written(4)], ['notice config-changed']],
  ['is a problem once it has records', [ops(created, configured(3)), written(2)], AT_RISK],
  ['is a problem minutes later', [ops(created, configured(120))], AT_RISK],
  ['is a problem if another client created it', [other(created), ops(configured(3))], AT_RISK],
  [
    'is a problem if it was created in another cluster',
    [inCluster('a', '10.0.0.1', created), inCluster('b', '10.0.0.2', set(3, { 'unclean.leader.election.enable': 'true' }))],
    ['notice clusters-mixed', 'problem safety-lowered'],
  ],
] as const) {
  test(`configuring a new topic ${title}`, async (t) => {
    t.deepEqual(await verdictsOf(connections), [...verdicts]);
  });
}

test('only consumers in the same cluster show that a retention without a known old value was a cut', async (t) => {
  const reader = (clusterId: string, host: string) =>
    inCluster(clusterId, host, reads(1, { offset: 0, count: 10, highWatermark: 10 }), outOfRange(200, 10));
  const cutsWith = async (connection: ScriptedConnection) => {
    const verdicts = await verdictsOf([inCluster('a', '10.0.0.1', set(2, { 'retention.ms': '1000' })), connection]);
    return verdicts.includes('problem retention-cut');
  };
  t.true(await cutsWith(reader('a', '10.0.0.1')));
  t.false(await cutsWith(reader('b', '10.0.0.2')));
});

const unchanged = describeConfigs(0, 'topic:orders', [
  { key: 'segment.ms', value: WEEK, source: 5 },
  { key: 'flush.ms', value: '1', source: 1 },
]);
const withOverride = { 'flush.ms': '1', 'segment.ms': HOUR };
const withoutOverride = { 'flush.ms': '1' };

for (const [title, connections, severity] of [
  ['its own AlterConfigs', [ops(unchanged, replace(1, withOverride), replace(2, withoutOverride))], 'notice'],
  ['its own IncrementalAlterConfigs', [ops(unchanged, set(1, withOverride), replace(2, withoutOverride))], 'problem'],
  ["another client's AlterConfigs", [other(unchanged, replace(1, withOverride)), ops(replace(2, withoutOverride))], 'problem'],
] as const) {
  test(`an AlterConfigs that leaves out the override from ${title} is a ${severity}`, async (t) => {
    const resets = (await verdictsOf(connections)).filter((verdict) => verdict.endsWith('configs-reset'));
    t.deepEqual(resets, [`${severity} configs-reset`]);
  });
}

test("an AlterConfigs without configs that only takes back another client's override is a notice", async (t) => {
  const withoutOverrides = describeConfigs(0, 'topic:orders', [{ key: 'segment.ms', value: WEEK, source: 5 }]);
  const verdicts = await verdictsOf([other(withoutOverrides, set(1, { 'segment.ms': HOUR })), ops(replace(2, {}))]);
  t.deepEqual(verdicts, ['notice config-changed', 'notice configs-reset']);
});

test('a repeated write that the last response contradicts is not given as the last value', async (t) => {
  const oldValue = (at: number) => describeConfigs(at, 'topic:orders', [{ key: 'segment.ms', value: WEEK, source: 1 }]);
  const write = (at: number) => set(at, { 'segment.ms': HOUR });
  const [finding] = await findingsIn([ops(oldValue(0), write(2), oldValue(22), write(40), oldValue(60))]);

  t.is(finding?.code, 'change-without-effect');
  t.regex(finding?.text ?? '', /The change is not confirmed/);
});

test('an internal key is not expected in a later DescribeConfigs response', async (t) => {
  const setAndRead = (key: string) => [ops(set(1, { [key]: '1048576' }), describeAll(2, 'topic:orders'))];
  t.deepEqual(await verdictsOf(setAndRead('internal.segment.bytes')), ['notice config-changed']);
  t.deepEqual(await verdictsOf(setAndRead('compression.zstd.level')), ['notice change-without-effect', 'notice config-changed']);
});

const pods = (hosts: number, requests: number) =>
  range(hosts).map((host) =>
    connectionFrom(
      'adminclient-1',
      range(requests).map((round) => describeConfigs(round + host / 100, 'topic:orders', [])),
      { client: `10.1.0.${host + 1}:40000` },
    ),
  );

test('many hosts that share a client id and ask for all configs once each are no storm', async (t) => {
  t.deepEqual(await verdictsOf(pods(100, 1)), []);
});

test('a storm from several hosts is not attributed to the first of them', async (t) => {
  const [storm] = await findingsIn(pods(10, 10));
  t.like(storm, { code: 'config-storm', clientId: 'adminclient-1', client: undefined, count: 100 });
  t.regex(storm?.text ?? '', /10 hosts/);
  t.notRegex(storm?.text ?? '', /10\.1\.0\.1/);
});

test('a finding names the principal that changed a config', async (t) => {
  const cut = (await findingsIn('captures/incident-orders-retention.pcap.gz')).find(({ code }) => code === 'retention-cut');
  t.regex(
    cut?.text ?? '',
    /"terraform-provider" \(User:ops\) cut retention.ms of topic "orders" from 604800000 \(7 days\) to 3600000 \(1 hour\)\./,
  );
});

test("a finding at a listener that is not advertised has the configs of that listener's broker", async (t) => {
  const limit = (nodeId: number, value: string) => describeConfigs(1, `broker:${nodeId}`, [{ key: 'message.max.bytes', value, source: 4 }]);
  const write = (at: number, errorCode: number) => produce(at, { 'orders-0': { records: [batch(1)], errorCode } });
  const nodes = metadata(0, [
    [1, '10.0.0.1', 9092],
    [2, '10.0.0.2', 9092],
  ]);
  const found = await findingsIn([
    ops(nodes, limit(1, '900')),
    connectionFrom('ops', [limit(2, '20')], { server: '10.0.0.2:9092' }),
    connectionFrom('app', [write(2, 0), write(3, MESSAGE_TOO_LARGE)], { server: '10.0.0.2:9094' }),
  ]);
  t.regex(found.find(({ code }) => code === 'records-refused')?.text ?? '', /broker 2, message.max.bytes was 20 \(/);
});

const adminOn = (host: string, port: number, ...script: ScriptedExchange[]) =>
  connectionFrom('adminclient-1', script, { client: `${host}:${port}` });

test('a topic differs from its creation even if a client with the same id on another host alters it later', async (t) => {
  const exists = [
    create(1, { 'retention.ms': WEEK }, { errorCode: errorCodeOf('TOPIC_ALREADY_EXISTS') }),
    describeConfigs(2, 'topic:orders', [{ key: 'retention.ms', value: HOUR, source: 1 }]),
  ];
  const alteredFrom = (host: string) =>
    verdictsOf([adminOn('10.0.0.9', 40_000, ...exists), adminOn(host, 40_001, set(9, { 'retention.ms': WEEK }))]);
  t.deepEqual(await alteredFrom('10.0.0.9'), ['notice config-changed']);
  t.deepEqual(await alteredFrom('10.0.0.7'), ['notice config-changed', 'notice topic-differs']);
});

test('an ACL is not blamed for locking out a client whose namesake on another host had access', async (t) => {
  const firstAcl = other(aclChange(2, 'CreateAcls', { principal: 'User:bob', resourceName: '*' }));
  const refused = adminOn(
    '10.0.0.9',
    40_000,
    describeConfigs(3, 'topic:orders', [], { errorCode: errorCodeOf('TOPIC_AUTHORIZATION_FAILED') }),
  );
  const describedFrom = (host: string) => verdictsOf([adminOn(host, 40_002, describeConfigs(1, 'topic:orders', [])), firstAcl, refused]);
  t.deepEqual(await describedFrom('10.0.0.9'), ['notice right-missing', 'problem change-broke-requests']);
  t.deepEqual(await describedFrom('10.0.0.8'), ['notice cluster-changed', 'problem right-missing']);
});

test('the records that two hosts with the same client id skipped are not added up', async (t) => {
  const skips = (host: string, port: number, from: number) =>
    connectionFrom('rdkafka', [outOfRange(1, from), reads(2, { offset: 100, count: 1, highWatermark: 101, logStartOffset: 100 })], {
      client: `${host}:${port}`,
    });
  const findings = await findingsIn([skips('10.0.0.8', 40_000, 10), skips('10.0.0.9', 40_001, 70)]);
  t.deepEqual(
    findings.map(({ title }) => title),
    [
      'Client "rdkafka" on 10.0.0.8 skipped up to 90 records of topic "orders"',
      'Client "rdkafka" on 10.0.0.9 skipped up to 30 records of topic "orders"',
    ],
  );
});
