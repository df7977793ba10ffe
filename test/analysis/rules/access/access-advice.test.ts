import { readFileSync } from 'node:fs';
import test from 'ava';
import type { FindingCode } from '../../../../src/contract/findings.ts';
import { apiKeysOf } from '../../../../src/protocol/schema/api-keys.ts';
import { aclChange, connectionFrom, ordersMetadata } from '../../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { changed, initProducerId, join, leave, range, sync } from '../../../helpers/group-lab.ts';
import {
  apiVersions,
  captureOf,
  describeConfigs,
  type ScriptedConnection,
  type ScriptedExchange,
  saslAuthenticate,
  saslHandshake,
} from '../../../helpers/lab.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { fetchExchange } from '../../../helpers/traffic-lab.ts';
import { coordinator, DENIED, ops, shop, write } from '../requests/request-lab.ts';
import { findingsIn } from '../scene.ts';

// Cases that the simulator in ../../advice-simulator does not have.

const REJECTED = errorCodeOf('SASL_AUTHENTICATION_FAILED');
const ANN = { principal: 'User:ann' };
const DENY = { ...ANN, permissionType: 2 };
const IAM_TOKEN = Buffer.from('https://kafka.eu-west-1.amazonaws.com/?Action=kafka-cluster%3AConnect&X-Amz-Signature=f00d').toString(
  'base64url',
);

const login = (at: number, user = 'ann', errorCode = 0) => [
  saslHandshake(at, 'PLAIN'),
  saslAuthenticate(at + 0.1, `\0${user}\0secret`, '', errorCode),
];
const bearerLogin = (token: string, errorCode = 0) => [
  saslHandshake(0.1, 'OAUTHBEARER'),
  saslAuthenticate(0.2, `n,,\x01auth=Bearer ${token}\x01\x01`, '', errorCode),
];
const ann = (...script: ScriptedExchange[]) => shop(...login(0.1), ...script);
const refusedGroup = coordinator(3, { keyType: 0, errorCode: errorCodeOf('GROUP_AUTHORIZATION_FAILED') });
const refusedProducerId = changed(
  initProducerId(3, ''),
  { transactionalId: null },
  { errorCode: errorCodeOf('CLUSTER_AUTHORIZATION_FAILED') },
);
const laterTraffic = ops(ordersMetadata(60));

function offering(maxVersion: number, ...apis: string[]): ScriptedExchange {
  const apiKeys = Array.from(apiKeysOf('Metadata', 'DescribeConfigs', ...apis), (apiKey) => ({ apiKey, minVersion: 0, maxVersion }));
  return changed(apiVersions(0, 'apache-kafka-java', '4.1.0'), {}, { apiKeys });
}

async function findingOf(code: FindingCode, ...connections: ScriptedConnection[]) {
  const finding = (await findingsIn(connections)).find((each) => each.code === code);
  if (finding === undefined) throw new Error(`there is no ${code}`);
  return { ...finding, advice: finding.advice ?? '', options: finding.commands.map((line) => line.replace(/^.* BROKER /, '')) };
}

test('a Java client that lets the broker create topics and looks up a group gets READ', async (t) => {
  const lookups = [ordersMetadata(1, { allowAutoTopicCreation: true }), refusedGroup];
  const { options } = await findingOf('right-missing', shop(offering(5, 'CreateAcls'), ...login(0.1), ...lookups));
  t.deepEqual(options, ['--add --allow-principal User:ann --operation READ --group billing']);
});

test('a client that has only looked up a topic gets DESCRIBE, and both other choices in words', async (t) => {
  const { options, advice } = await findingOf('right-missing', ann(ordersMetadata(1, { errorCode: DENIED })));
  t.deepEqual(options, ['--add --allow-principal User:ann --operation DESCRIBE --topic orders']);
  t.regex(advice, /If it consumes, it needs READ on .* If it produces, it needs WRITE on/);
});

test('a client that also consumes does not get WRITE on the topics that it looked up', async (t) => {
  const read = fetchExchange(2, { 'orders-0': {} }, { 'orders-0': { highWatermark: 0 } });
  const { options, advice } = await findingOf('right-missing', ann(ordersMetadata(1), read, refusedProducerId));
  t.deepEqual(options, []);
  t.regex(advice, /WRITE on its topic/);
});

test('a producer id needs IdempotentWrite at a broker before Kafka 2.7', async (t) => {
  const { options } = await findingOf('right-missing', shop(offering(3, 'CreateAcls', 'InitProducerId'), ...login(0.1), refusedProducerId));
  t.deepEqual(options, ['--add --allow-principal User:ann --operation IdempotentWrite --cluster']);
});

test('a deleted ALLOW is created again as it was', async (t) => {
  const acl = { principal: 'User:*', host: '10.0.0.9', resourceName: 'ord', patternType: 4, operation: 2 };
  const { options } = await findingOf('change-broke-requests', ops(aclChange(2, 'DeleteAcls', acl)), ann(write(1), write(3, DENIED)));
  t.deepEqual(options, [
    "--add --allow-principal 'User:*' --allow-host 10.0.0.9 --operation ALL --topic ord --resource-pattern-type prefixed",
  ]);
});

for (const [recording, action, permission, topic] of [
  ['cidr-allow-deleted', '--add', 'allow', 'ledger'],
  ['cidr-deny-created', '--remove --force', 'deny', 'invoices'],
  ['cidr-deny-listed', '--remove --force', 'deny', 'refunds'],
] as const)
  test(`the advice for ${recording} changes only the ACL for the range`, async (t) => {
    const findings = await findingsIn({ files: [readFileSync(`test/data/acls/${recording}.pcap.gz`)] });
    const acl = `--${permission}-principal User:reports --${permission}-host '127.0.0.0/24' --operation DescribeConfigs --topic ${topic}`;
    t.deepEqual([...new Set(findings.flatMap(({ commands }) => commands))], [`kafka-acls --bootstrap-server BROKER ${action} ${acl}`]);
  });

test('a refusal despite an ALLOW for a range of hosts leads to the release of the brokers', async (t) => {
  const listing = ops(aclChange(1, 'DescribeAcls', { ...ANN, host: '10.0.0.0/24' }));
  const { options, advice } = await findingOf('right-missing', listing, ann(write(3, DENIED)));
  t.deepEqual(options, ['--list --resource-pattern-type match --topic orders']);
  t.regex(advice, /older than Kafka 4\.4/);
});

const RANGE = { host: '10.0.0.0/24' };
const OLD_KAFKA = offering(4, 'CreateAcls');
const KAFKA_4_4 = offering(4, 'CreateAcls', 'UnregisterController');
const REMOVAL = "--remove --force --deny-principal User:ann --deny-host '10.0.0.0/24' --operation WRITE --topic orders";
const GRANT = '--add --allow-principal User:ann --operation WRITE --topic orders';

for (const [release, offer, cause, expectedOptions] of [
  ['Kafka 4.4', [KAFKA_4_4], 'DENY', [REMOVAL, GRANT]],
  ['an older broker', [OLD_KAFKA], 'no ALLOW', [GRANT]],
  ['an unknown release', [], 'unknown', [REMOVAL, GRANT]],
] as const)
  for (const api of ['CreateAcls', 'DescribeAcls'] as const)
    test(`on ${release}, the cause of a refusal after ${api} with a DENY for a range is: ${cause}`, async (t) => {
      const findings = await findingsIn([ops(...offer, aclChange(1, api, { ...DENY, ...RANGE })), ann(write(3, DENIED))]);
      const blamesDeny = findings.some((finding) => /denies "User:ann"/.test(finding.cause ?? ''));
      t.is(blamesDeny, cause === 'DENY');

      const hasCaveat = findings.some(({ text }) => text.includes('before Kafka 4.4 ignore'));
      t.is(hasCaveat, cause === 'unknown');

      const options = findings.flatMap(({ commands }) => commands).map((command) => command.replace(/^.* BROKER /, ''));
      t.deepEqual([...new Set(options)], [...expectedOptions]);
    });

test("an older broker ignores an ALLOW for a range, so the advice allows the client's address", async (t) => {
  const listing = ops(OLD_KAFKA, aclChange(1, 'DescribeAcls', { ...ANN, ...RANGE }));
  const { options, text } = await findingOf('right-missing', listing, ann(write(3, DENIED)));
  t.regex(text, /a range of hosts needs Kafka 4\.4/);
  t.deepEqual(options, ['--add --allow-principal User:ann --allow-host 10.0.0.9 --operation WRITE --topic orders']);
});

test('--redact replaces a range of hosts, and keeps its length', async (t) => {
  const deny = ops(aclChange(2, 'CreateAcls', { ...DENY, host: '10.0.0.0/24' }));
  const file = scratchFile(t, 'range.pcap', captureOf(deny, ann(write(1), write(3, DENIED))));
  for (const args of [['summary'], ['timeline'], ['--api', 'CreateAcls'], ['--api', 'CreateAcls', '-f', 'line']]) {
    const { stdout } = await runCli([...args, '--redact', file]);
    t.regex(`${stdout}`, /host-[\da-f]+\/24/);
    t.notRegex(`${stdout}`, /10\.0\.0/);
  }
});

test('a wrong name gets no grant, and a legal one beside it does', async (t) => {
  const names = ['*', '..', 'orders ', 'x'.repeat(250), 'orders'];
  const refusals = names.map((name, index) => describeConfigs(index + 1, `topic:${name}`, [], { errorCode: DENIED }));
  const { options, advice } = await findingOf('right-missing', ann(...refusals));
  t.deepEqual(options, ['--add --allow-principal User:ann --operation DescribeConfigs --topic orders']);
  t.regex(advice, /^Correct the name/);
});

test('a user with the name * gets no grant', async (t) => {
  const { options } = await findingOf('right-missing', shop(...login(0.1, '*'), write(3, DENIED)));
  t.deepEqual(options, []);
});

test('a group whose name kafka-acls would trim is left out of the command', async (t) => {
  const { options } = await findingOf('right-missing', ann(changed(refusedGroup, { key: 'billing ', coordinatorKeys: ['billing '] })));
  t.deepEqual(options, ['--add --allow-principal User:ann --operation DESCRIBE --group GROUP']);
});

test('a client that worked until a DENY gets no further ALLOW', async (t) => {
  const { options } = await findingOf('change-broke-requests', ops(aclChange(2, 'CreateAcls', DENY)), ann(write(1), write(3, DENIED)));
  t.deepEqual(options, ['--remove --force --deny-principal User:ann --operation WRITE --topic orders']);
});

test('refused writes are no evidence that the client could write earlier', async (t) => {
  const { advice } = await findingOf('right-missing', ann(write(1, DENIED), write(2, DENIED), write(30, DENIED)));
  t.notRegex(advice, /earlier/);
});

test('an ALLOW that did not help leads to the list of ACLs', async (t) => {
  const refusals = range(30).map((index) => write(index + 1, DENIED));
  const { options, advice } = await findingOf('right-missing', ops(aclChange(5.5, 'CreateAcls', ANN)), ann(...refusals));
  t.deepEqual(options, ['--list --resource-pattern-type match --topic orders']);
  t.regex(advice, /did not help.* authorizer log/);
});

test('the number of commands is limited', async (t) => {
  const refusals = range(20).map((index) => describeConfigs(index + 1, `topic:t${index}`, [], { errorCode: DENIED }));
  const { options, advice } = await findingOf('right-missing', ann(...refusals));
  t.is(options.length, 6);
  t.regex(advice, /14 more ACLs/);
});

test('--redact replaces the names in the command that removes a DENY', async (t) => {
  const deny = aclChange(2, 'CreateAcls', { ...DENY, host: '10.0.0.9', resourceType: 5, resourceName: 'ledg', patternType: 4 });
  const refusal = changed(initProducerId(3, 'ledger'), {}, { errorCode: errorCodeOf('TRANSACTIONAL_ID_AUTHORIZATION_FAILED') });
  const path = scratchFile(t, 'denied.pcap', captureOf(ops(deny), ann(refusal)));
  const { stdout } = await runCli(['summary', '--redact', '--rows', 'finding', path]);

  t.regex(stdout, /--remove --force --deny-principal \S+ --deny-host \S+ --operation WRITE --transactional-id /);
  t.notRegex(stdout, /ledg|User:ann|10\.0\.0\.9/);
});

test('an IAM login by OAUTHBEARER gets the actions of an IAM policy, and its token stays hidden', async (t) => {
  const finding = await findingOf('right-missing', shop(...bearerLogin(IAM_TOKEN), ordersMetadata(1), refusedProducerId));
  t.deepEqual(finding.commands, []);
  t.regex(
    finding.advice,
    /kafka-cluster:WriteData with kafka-cluster:DescribeTopic on topic "orders" and \S+WriteDataIdempotently on the cluster/,
  );
  t.notRegex(JSON.stringify(finding), new RegExp(`f00d|${IAM_TOKEN.slice(0, 20)}`));
});

test('another bearer token is no IAM login', async (t) => {
  t.regex((await findingOf('right-missing', shop(...bearerLogin('eyJhbGciOiJub25lIn0.e30.'), write(3, DENIED)))).advice, /kafka-acls/);
});

test('a refused IAM login by OAUTHBEARER is about the AWS credentials', async (t) => {
  t.regex((await findingOf('login-refused', shop(...bearerLogin(IAM_TOKEN, REJECTED)))).advice, /kafka-cluster:Connect/);
});

test('a server without CreateAcls gets no command', async (t) => {
  const { commands, advice } = await findingOf('right-missing', shop(offering(5), ...login(0.1), write(3, DENIED)));
  t.deepEqual(commands, []);
  t.regex(advice, /service's own access control/);
});

test('a login with a corrected user name ends the failures', async (t) => {
  const finding = await findingOf('login-refused', shop(...login(1, 'an', REJECTED)), shop(...login(5)), laterTraffic);
  t.true(finding.hasEnded);
  t.regex(finding.text, /logged in as user "ann"/);
});

test('logins between the failures may be those of another process', async (t) => {
  const attempts = range(6).map((index) => shop(...login(index + 1, 'ann', index % 2 === 0 ? REJECTED : 0)));
  const finding = await findingOf('login-refused', ...attempts, laterTraffic);
  t.falsy(finding.hasEnded);
  t.regex(finding.advice, /correct its user name and password/);
});

test('a login at another broker does not end the failures', async (t) => {
  const elsewhere = connectionFrom('shop', login(5), { server: '10.0.0.2:9092' });
  t.falsy((await findingOf('login-refused', shop(...login(1, 'ann', REJECTED)), elsewhere, laterTraffic)).hasEnded);
});

test('a mechanism that was corrected gets no advice, although the login still fails', async (t) => {
  const handshake = changed(
    saslHandshake(1, 'GSSAPI'),
    {},
    { errorCode: errorCodeOf('UNSUPPORTED_SASL_MECHANISM'), mechanisms: ['PLAIN'] },
  );
  const findings = await findingsIn([shop(handshake), shop(...login(5, 'ann', REJECTED))]);
  t.false(findings.some(({ advice, hasEnded }) => hasEnded || advice?.includes('sasl.mechanism')));
});

/** A consumer that joins its group, sends one more request, and exits, ten times. */
function restarts(request: (at: number) => ScriptedExchange): ScriptedConnection[] {
  return range(10).map((run) => {
    const at = 3 * run + 1;
    const member = `member-${run}`;
    const assignment = changed(sync(at + 0.1, member, [0]), { generationId: run + 1 });
    return shop(join(at, run + 1, member), assignment, request(at + 0.2), leave(at + 0.3, member));
  });
}

test('a rejoin loop is the symptom of refused fetches, but not of refused admin requests', async (t) => {
  const fetches = restarts((at) => fetchExchange(at, { 'orders-0': {} }, { 'orders-0': { errorCode: DENIED } }));
  t.not((await findingOf('group-unsettled', ...fetches)).causedBy, null);

  const descriptions = restarts((at) => describeConfigs(at, 'topic:orders', [], { errorCode: DENIED }));
  t.is((await findingOf('group-unsettled', ...descriptions)).causedBy, null);
});

test('a rejoin loop that goes on after the refusals have ended is no symptom of them', async (t) => {
  const fetches = restarts((at) => fetchExchange(at, { 'orders-0': {} }, { 'orders-0': { errorCode: at < 18 ? DENIED : 0 } }));
  t.is((await findingOf('group-unsettled', ...fetches)).causedBy, null);
  t.true((await findingOf('right-missing', ...fetches)).hasEnded);
});

test('what a client id could do as another user is no earlier access', async (t) => {
  const adviceAfterWriteAs = async (user: string) => {
    const earlier = connectionFrom('shop', [...login(0.1, user), write(1)]);
    const later = connectionFrom('shop', [...login(5), write(6, DENIED)], { client: '10.0.0.9:40001' });
    return (await findingOf('right-missing', earlier, later)).advice;
  };

  t.regex(await adviceAfterWriteAs('ann'), /could use topic "orders" earlier/);
  t.notRegex(await adviceAfterWriteAs('admin'), /earlier/);
});
