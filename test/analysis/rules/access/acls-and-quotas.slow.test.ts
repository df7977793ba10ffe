import test from 'ava';
import * as library from '../../../../src/index.ts';
import { MAX_LISTINGS } from '../../../../src/limits.ts';
import type { EncodableStruct } from '../../../../src/protocol/encode/encode.ts';
import { quotaKeys } from '../../../../src/protocol/schema/quotas.ts';
import { aclChange, connectionFrom, createTopic, exchange, OK, quota } from '../../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { captureOf, describeConfigs, type ScriptedConnection, type ScriptedExchange } from '../../../helpers/lab.ts';
import { runCli, spawnCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { batch, produce } from '../../../helpers/traffic-lab.ts';
import { testAdvice } from '../advice-cases.ts';
import { findingsIn } from '../scene.ts';
import { wordingFaults } from '../wording.ts';

const DENIED = errorCodeOf('TOPIC_AUTHORIZATION_FAILED');
const KEY = 'producer_byte_rate';
const DENY = { permissionType: 2 };
const ops = (...script: ScriptedExchange[]) => connectionFrom('ops', script);
const write = (at: number, errorCode = 0) => produce(at, { 'orders-0': { records: [batch(2, { valueBytes: 1500 })], errorCode } });
const throttled = connectionFrom('shop', [{ ...write(3), response: { ...write(3).response, throttleTimeMs: 4000 } }]);
const refused = connectionFrom('shop', [write(3, DENIED)]);
const stopped = connectionFrom('shop', [write(1), write(3, DENIED)]);
const writerWithRefusedConfigs = connectionFrom('shop', [write(1), describeConfigs(3, 'topic:orders', [], { errorCode: DENIED })]);
const listed = (fields: EncodableStruct, at = 0) => aclChange(at, 'DescribeAcls', fields);

/** The same client on a connection that is older than the capture, at a listener that nobody uses without a login. */
const withUnseenLogin = (connection: ScriptedConnection): ScriptedConnection => ({
  ...connection,
  handshake: false,
  server: '10.0.0.1:9093',
});
const BOB = { principal: 'User:bob' };
const CREATE_ON_CLUSTER = { resourceType: 4, resourceName: 'kafka-cluster', operation: 5 };
const CREATE_ON_TOPIC = { operation: 5 };
const deployer = connectionFrom('shop', [createTopic(1), createTopic(3, {}, DENIED)]);
const producerId = connectionFrom('shop', [
  exchange(
    3,
    'InitProducerId',
    1,
    { transactionalId: null, transactionTimeoutMs: 1 },
    { errorCode: errorCodeOf('CLUSTER_AUTHORIZATION_FAILED'), producerId: -1, producerEpoch: -1 },
  ),
]);

/** A DescribeClientQuotas with one quota. It asks for all of them, or only for those of this type. */
function listedQuota(at: number, entityType: string, entityName: string | null, value: number, isAll = true): ScriptedExchange {
  const components = isAll ? [] : [{ entityType, matchType: 2, match: null }];
  const entries = [{ entity: [{ entityType, entityName }], values: [{ key: KEY, value }] }];
  return exchange(at, 'DescribeClientQuotas', 1, { components, strict: !isAll }, { entries, ...OK });
}

/** The pattern is matched against `code: text` of the findings, one a line. */
const cases: readonly (readonly [about: string, connections: ScriptedConnection[], expected: RegExp, isBlamed: boolean])[] = [
  [
    'a default user precedes a new quota of a client id',
    [ops(quota(2, KEY, 100), listedQuota(60, 'user', null, 2048, false)), throttled],
    /of the default user applies to the client, and is 2048 .* precedence over the quota of client-id "shop".* only some of the quotas/,
    false,
  ],
  [
    'a complete list of quotas needs no caveat',
    [ops(listedQuota(0, 'client-id', 'shop', 1024)), throttled],
    /is 1024 bytes per second\.$/,
    false,
  ],
  [
    'a new quota above the default is a raise',
    [ops(listedQuota(0, 'client-id', null, 512), quota(2, KEY, 1024)), throttled],
    /"shop" applies/,
    false,
  ],
  [
    'a new quota below the default is a cut',
    [ops(listedQuota(0, 'client-id', null, 4096), quota(2, KEY, 1024)), throttled],
    /to 1024/,
    true,
  ],
  [
    'a removed quota exposes a lower default',
    [ops(quota(0, KEY, 9000), quota(2, KEY, null), listedQuota(60, 'client-id', null, 512)), throttled],
    /left the client with the quota producer_byte_rate of the default client-id/,
    true,
  ],
  ['a quota far above what was sent is not the cause', [ops(quota(2, KEY, 10_000_000)), throttled], /sent far less/, false],
  [
    'the nearest quota is for another client id',
    [ops(listedQuota(0, 'client-id', 'Shop', 1024)), throttled],
    /None of the cluster's quotas applies.* most similar one is .*"Shop", but the client's id is "shop"/,
    false,
  ],
  ['the nearest quota has another key', [ops(quota(2, 'consumer_byte_rate', 1024)), throttled], /does not limit Produce/, false],
  [
    'a DENY decides',
    [ops(listed({ ...DENY, principal: 'User:*', resourceName: '*' })), refused],
    /was denied WRITE .* An ACL denies any principal WRITE on any topic/,
    false,
  ],
  [
    'the nearest ACL is for another operation',
    [ops(listed({ operation: 3 })), refused],
    /READ does not include WRITE(?!.*only some)/,
    false,
  ],
  ['the nearest ACL is for another host', [ops(listed({ host: '10.0.0.8' })), refused], /connects from 10\.0\.0\.9/, false],
  ['the nearest ACL is no prefix', [ops(listed({ resourceName: 'ord' })), refused], /has no ACL at all.* LITERAL, not PREFIXED/, false],
  [
    'the nearest ACL is for another principal',
    [ops(aclChange(2, 'CreateAcls', { principal: 'User:bob' })), refused],
    /principal is "User:ANONYMOUS"\. The capture shows only some of the ACLs/,
    false,
  ],
  ['an ALLOW is too new', [ops(aclChange(2.9, 'CreateAcls')), refused], /had just been created/, false],
  [
    'a deleted ALLOW changes nothing while a DENY exists',
    [ops(aclChange(0, 'CreateAcls', DENY), aclChange(2, 'DeleteAcls')), refused],
    /^change-broke-requests: .* "ops" created an ACL that denies/m,
    true,
  ],
  [
    'a deleted ALLOW changes nothing while another remains',
    [ops(aclChange(0, 'CreateAcls', { operation: 2 }), aclChange(2, 'DeleteAcls')), stopped],
    /An ACL allows "User:ANONYMOUS" all operations/,
    false,
  ],
  [
    'a DENY changes nothing for a client without an ALLOW',
    [ops(listed({ principal: 'User:bob' }), aclChange(2, 'CreateAcls', DENY)), refused],
    /An ACL denies/,
    false,
  ],
  [
    'a DENY may apply to an unseen login',
    [ops(listed({ ...DENY, ...BOB })), withUnseenLogin(refused)],
    /was denied .* its user is unknown\. An ACL denies "User:bob" WRITE on topic "orders", which applies if the client is that user/,
    false,
  ],
  [
    'a DENY of another operation does not apply to an unseen login',
    [ops(listed({ ...DENY, ...BOB, operation: 3 })), withUnseenLogin(refused)],
    /^(?!.*denie).* is not allowed WRITE on topic "orders"/,
    false,
  ],
  [
    'a DENY for another user does not apply to a known login',
    [ops(listed({ ...DENY, ...BOB })), refused],
    /^(?!.*denie).* is not allowed WRITE on topic "orders"/,
    false,
  ],
  [
    'an ALLOW may be for an unseen login',
    [ops(listed(BOB)), withUnseenLogin(refused)],
    /its user is unknown\. ACLs allow this to "User:bob"\..* Probably the client is another user\.$/,
    false,
  ],
  [
    "a user's quota may apply to an unseen login",
    [ops(listedQuota(0, 'user', 'bob', 1024)), withUnseenLogin(throttled)],
    /its user is unknown\. The quota producer_byte_rate of user "bob" is 1024 bytes per second, and applies if the client is that user\.$/,
    false,
  ],
  [
    'the login does not matter if no user has a quota',
    [ops(listedQuota(0, 'client-id', null, 1024)), withUnseenLogin(throttled)],
    /applies to the client, and is 1024 bytes per second\.$/,
    false,
  ],
  [
    'the login may matter if the quotas of users are not listed',
    [ops(listedQuota(0, 'client-id', null, 1024, false)), withUnseenLogin(throttled)],
    /only some of the quotas/,
    false,
  ],
  [
    'CREATE on the cluster is revoked',
    [ops(aclChange(2, 'DeleteAcls', CREATE_ON_CLUSTER)), deployer],
    /CreateTopics failed .* deleted .* CREATE on the cluster/,
    true,
  ],
  [
    'CREATE on the cluster is revoked from a client with an unseen login',
    [ops(aclChange(2, 'DeleteAcls', { ...CREATE_ON_CLUSTER, ...BOB })), withUnseenLogin(deployer)],
    /CreateTopics failed .* deleted .* CREATE on the cluster/,
    true,
  ],
  [
    'CREATE on the cluster is revoked while CREATE on the topic remains',
    [ops(aclChange(0, 'CreateAcls', CREATE_ON_TOPIC), aclChange(2, 'DeleteAcls', CREATE_ON_CLUSTER)), deployer],
    /An ACL allows/,
    false,
  ],
  [
    'ALTER on the cluster does not permit CreateTopics',
    [ops(aclChange(2, 'DeleteAcls', { ...CREATE_ON_CLUSTER, operation: 7 })), deployer],
    /is not allowed CREATE/,
    false,
  ],
  [
    "a producer's only WRITE is revoked",
    [ops(aclChange(2, 'DeleteAcls')), producerId],
    /InitProducerId failed .* deleted .* WRITE on topic "orders"/,
    true,
  ],
  [
    'a producer keeps WRITE on another topic',
    [ops(aclChange(0, 'CreateAcls', { resourceName: 'other' }), aclChange(2, 'DeleteAcls')), producerId],
    /^right-missing/,
    false,
  ],
  [
    'the first ACL locks out a reader of configs',
    [
      ops(
        describeConfigs(1, 'topic:orders', []),
        aclChange(2, 'CreateAcls', { principal: 'User:bob', resourceName: '*' }),
        describeConfigs(3, 'topic:orders', [], { errorCode: DENIED }),
      ),
    ],
    /allow\.everyone\.if\.no\.acl\.found.* Probably the new ACL was the first on topic "orders"/,
    true,
  ],
  [
    'writing to a topic does not show that its configs could be read before an ACL for another user',
    [ops(aclChange(2, 'CreateAcls', BOB)), writerWithRefusedConfigs],
    /^right-missing: .* is not allowed DESCRIBE_CONFIGS on topic "orders"/,
    false,
  ],
  [
    'writing to a topic does not show that an unseen login is the user who lost DESCRIBE_CONFIGS',
    [ops(aclChange(2, 'DeleteAcls', { ...BOB, operation: 10 })), withUnseenLogin(writerWithRefusedConfigs)],
    /^right-missing: .* is not allowed DESCRIBE_CONFIGS on topic "orders"/,
    false,
  ],
];

for (const [about, connections, expected, isBlamed] of cases) {
  test(`ACLs and quotas: ${about}`, async (t) => {
    const findings = await findingsIn(connections);
    t.regex(
      findings
        .map(({ code, text }) => `${code}: ${text}`)
        .sort()
        .join('\n'),
      new RegExp(expected, 'm'),
    );
    t.is(
      findings.some(({ code }) => code === 'change-broke-requests'),
      isBlamed,
    );
    t.deepEqual(findings.flatMap(wordingFaults), []);
  });
}

const changes = captureOf(
  ops(
    listedQuota(0, 'client-id', 'shop', 4096),
    quota(2, KEY, 1024),
    aclChange(3, 'CreateAcls', { principal: 'User:*', resourceName: 'ord', patternType: 4 }),
    listedQuota(60, 'client-id', 'shop', 2048),
  ),
);
const timeline = async (...options: string[]) => String((await spawnCli(['timeline', '-q', ...options, '-'], { input: changes })).stdout);

test('timeline shows the changes of ACLs and quotas, also between two listings', async (t) => {
  t.regex(
    await timeline('-f', 'table'),
    /changed producer_byte_rate of client-id shop from 4096 to 1024.* ops .*\n.*created the ACL ALLOW any principal WRITE on topic ord \(a prefix\).*\n.*changed .* to 2048.* by a request that is not in the capture, between/,
  );
});

test('timeline chooses ACLs by the topics that they cover, and quotas by key', async (t) => {
  const types = async (...options: string[]) => (await timeline(...options)).match(/aclChange|quotaChange/g);
  t.deepEqual(await types('--topic', 'orders'), ['aclChange']);
  t.deepEqual(await types('--key', KEY), ['quotaChange', 'quotaChange']);
  t.is(await types('--topic', 'payments'), null);
});

test('timeline redacts the names in ACLs and quotas', async (t) => {
  const rows = await timeline('--redact');
  t.regex(rows, /"operationName":"WRITE"/);
  t.notRegex(rows, /shop|"ord"|"ops"|10\.0\.0\.9|"4096"/);
});

test("the library's timeline returns the changes of ACLs and quotas too", async (t) => {
  const types = (await library.timeline(changes)).map(({ type }) => type);
  t.deepEqual(types, ['unseen', 'quotaChange', 'aclChange', 'quotaChange']);
});

test('explain knows each key of a quota', async (t) => {
  for (const key of quotaKeys.keys()) t.regex(String((await runCli(['explain', key])).stdout), /a quota\n[\s\S]*1\. the (user|IP)/);
});

test('listings beyond MAX_LISTINGS are dropped and reported, and repetitions take no room', async (t) => {
  const dropped = async (rateOf: (index: number) => number) => {
    const script = Array.from({ length: MAX_LISTINGS + 2 }, (_, index) => listedQuota(index, 'user', 'ann', rateOf(index)));
    const path = scratchFile(t, 'listings.pcap', captureOf(connectionFrom('ui', script)));
    const { stdout } = await runCli(['timeline', '-q', '--key', 'retention.ms', path]);
    return /(\d+) lists of quotas were dropped/.exec(String(stdout))?.[1];
  };
  t.is(await dropped((index) => index + 1), '2');
  t.is(await dropped(() => 1), undefined);
});

test('the CSV of timeline has a table for each type of row', async (t) => {
  t.deepEqual([...new Set((await timeline('-f', 'csv')).match(/^(?!type)\w+/gm))], ['unseen', 'quotaChange', 'aclChange']);
});

testAdvice([
  [
    'right-missing',
    'asks whether the client should have access',
    [withUnseenLogin(refused)],
    /^If client "shop" should .* WRITE on topic "orders"/,
    /DENY/,
  ],
  ['right-missing', 'warns of an ACL for clients without a login', [refused], /^If .* login .* WRITE on topic "orders".* everybody/],
  ['right-missing', 'asks who set a DENY', [ops(listed(DENY)), refused], /^Ask who set the DENY/, /grant/],
  [
    'right-missing',
    'asks for the user if a DENY may apply',
    [ops(listed({ ...DENY, ...BOB })), withUnseenLogin(refused)],
    /which user/,
    /grant/,
  ],
  ['right-missing', 'is to retry after a new ACL', [ops(aclChange(2.9, 'CreateAcls')), refused], /try again/, /grant/],
  [
    'right-missing',
    'is to look for a DENY beside an ALLOW',
    [ops(aclChange(0, 'CreateAcls')), connectionFrom('shop', [write(60, DENIED)])],
    /for a DENY on topic "orders"/,
  ],
  ['right-missing', 'names the log if all ACLs allow the request', [ops(listed({})), refused], /authorizer log/],
  ['right-missing', 'grants nothing after a success', [connectionFrom('shop', [write(3, DENIED), write(5)])], /no further ACL/],
  [
    'throttled',
    'gives the client a quota that takes precedence over the one that applies',
    [ops(listedQuota(0, 'client-id', 'shop', 1024)), throttled],
    /^If .* --user ANONYMOUS --client shop --add-config producer_byte_rate=RATE/,
  ],
  [
    'throttled',
    'doubts a quota far above the rate',
    [ops(quota(2, KEY, 10_000_000)), throttled],
    /^List the more specific quotas .* other clients share the quota/,
  ],
  ['throttled', 'names the provider if no quota applies', [ops(listedQuota(0, 'client-id', 'Shop', 1024)), throttled], /provider/],
]);
