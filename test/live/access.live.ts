import { once } from 'node:events';
import { connect } from 'node:net';
import test from 'ava';
import { dissect } from '../../src/index.ts';
import { type Acl, authorize } from '../../src/protocol/schema/acls.ts';
import { aclOperations, aclPermissionTypes } from '../../src/protocol/schema/enums.ts';
import { type Quota, type QuotaEntity, quotaEntitiesOf, quotaId, quotasInOrder } from '../../src/protocol/schema/quotas.ts';
import { inputOf } from '../analysis/rules/scene.ts';
import { exchange } from '../helpers/cluster-lab.ts';
import { captureOf, frame, metadata, type Raw, type ScriptedExchange, saslAuthenticate, saslHandshake } from '../helpers/lab.ts';
import { whyMissing } from '../helpers/maven.ts';
import { batch, produce } from '../helpers/traffic-lab.ts';
import { ALICE, type Broker, startKafka4 } from './broker.ts';
import { stopAll, until } from './running.ts';

const WAIT_MS = 30_000;
const PRINCIPAL = `User:${ALICE.username}`;
const TOPIC_OPERATIONS = ['READ', 'WRITE', 'CREATE', 'DELETE', 'ALTER', 'DESCRIBE', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS'];
const TOPIC_AUTHORIZATION_FAILED = 29;
const KEY = 'producer_byte_rate';
/** Quotas in bytes per second. A single request exceeds TIGHT, and all requests together stay below AMPLE. */
const [TIGHT, AMPLE] = [1, 1e9];

const why = whyMissing('java') ?? whyMissing('mvn');
const live = why === null ? test.serial : test.skip;
const skipped = why === null ? '' : ` (skipped: ${why})`;
let broker: Broker;

test.before(async (t) => {
  t.timeout(10 * 60_000);
  // Alice is not a super user here. With `allow.everyone.if.no.acl.found`, a topic without any ACLs behaves differently from a topic whose
  // ACLs do not match.
  if (why === null) broker = await startKafka4('4.3.0', false, 'super.users=User:ANONYMOUS\nallow.everyone.if.no.acl.found=true');
});
test.after.always(stopAll);

/** Sends requests on a new connection, and returns the last response. */
async function ask<Response>(address: string, clientId: string, requests: readonly ScriptedExchange[]): Promise<Response> {
  const [host, port] = address.split(':');
  const socket = connect(Number(port), host ?? '');
  await once(socket, 'connect');
  const chunks = socket[Symbol.asyncIterator]();
  const script: Raw[] = [];
  for (const [at, { api, version, request }] of requests.entries()) {
    const sent = frame(api, version, 'request', { correlationId: at, clientId }, request);
    socket.write(sent);
    let received = Buffer.alloc(0);
    while (received.length < 4 || received.length < 4 + received.readInt32BE())
      received = Buffer.concat([received, (await chunks.next()).value]);
    script.push({ from: 'client', bytes: sent, at }, { from: 'server', bytes: received, at: at + 0.5 });
  }
  socket.destroy();
  let response: unknown;
  for await (const record of dissect(inputOf(captureOf({ script })), { apis: 'all' }))
    if (record.type === 'exchange') response = record.response;
  return response as Response;
}

const asAdmin = (request: ScriptedExchange) => ask(broker.open, 'admin', [request]);
const asAlice = <Response>(clientId: string, request: ScriptedExchange) =>
  ask<Response>(broker.secured, clientId, [
    saslHandshake(0, 'PLAIN'),
    saslAuthenticate(0, `\0${ALICE.username}\0${ALICE.password}`),
    request,
  ]);

const codeOf = (names: ReadonlyMap<number, string>, name: string) => [...names].find(([, each]) => each === name)?.[0] ?? 0;
const allow = (name: string, operation: string, more: Partial<Acl> = {}): Acl => ({
  typeName: 'TOPIC',
  name,
  isPrefixed: false,
  principal: PRINCIPAL,
  host: '*',
  operation,
  permission: 'ALLOW',
  ...more,
});
const deny = (name: string, operation: string, more: Partial<Acl> = {}) => allow(name, operation, { permission: 'DENY', ...more });

/** The operations that our ACL matching allows Alice. The broker reports no operations for a topic unless DESCRIBE is allowed. */
function expectedOperations(acls: readonly Acl[], name: string): string[] {
  const allowed = TOPIC_OPERATIONS.filter((operation) => {
    const { outcome } = authorize(acls, {
      typeName: 'TOPIC',
      name,
      operation,
      principal: PRINCIPAL,
      host: '127.0.0.1',
      appliesRanges: null,
    });
    return outcome === 'allowed' || outcome === 'no-acls';
  });
  return allowed.includes('DESCRIBE') ? allowed : [];
}

async function authorizedOperations(names: readonly string[]): Promise<Record<string, string[]>> {
  const topics = names.map((name) => ({ name }));
  const request = {
    topics,
    allowAutoTopicCreation: false,
    includeClusterAuthorizedOperations: false,
    includeTopicAuthorizedOperations: true,
  };
  type Described = { topics: { name: string; errorCode: number; topicAuthorizedOperations: number }[] };
  const response = await asAlice<Described>('shop', { ...metadata(0, []), version: 9, request });
  return Object.fromEntries(
    response.topics.map(({ name, errorCode, topicAuthorizedOperations: bits }) => [
      name,
      errorCode === TOPIC_AUTHORIZATION_FAILED ? [] : TOPIC_OPERATIONS.filter((each) => bits & (1 << codeOf(aclOperations, each))),
    ]),
  );
}

live(`a broker allows the operations that our matching of ACLs allows${skipped}`, async (t) => {
  const named = [
    ...[...TOPIC_OPERATIONS, 'ALL'].flatMap((each) => [allow(`may-${each}`, each), allow(`not-${each}`, 'ALL'), deny(`not-${each}`, each)]),
    allow('of-bob', 'READ', { principal: 'User:bob' }),
    deny('not-of-bob', 'READ', { principal: 'User:bob' }),
    allow('upper-case', 'READ', { principal: PRINCIPAL.toUpperCase() }),
    allow('of-all', 'READ', { principal: 'User:*' }),
    allow('from-here', 'READ', { host: '127.0.0.1' }),
    allow('from-there', 'READ', { host: '192.0.2.1' }),
    allow('pay', 'WRITE', { isPrefixed: true }),
    allow('payroll', 'READ'),
    deny('payr', 'WRITE', { isPrefixed: true, principal: 'User:*' }),
    allow('stock', 'READ'),
  ];
  const names = [...new Set(named.map(({ name }) => name)), 'payments', 'pa', 'stocks', 'logs', 'without-acls'];
  const acls: Acl[] = [];
  for (const added of [[...named, allow('log*', 'READ')], [allow('*', 'READ', { principal: 'User:bob' })], [allow('*', 'DELETE')]]) {
    acls.push(...added);
    const creations = added.map(({ name, isPrefixed, principal, host, operation, permission }) => ({
      resourceType: 2,
      resourceName: name,
      resourcePatternType: isPrefixed ? 4 : 3,
      principal,
      host,
      operation: codeOf(aclOperations, operation),
      permissionType: codeOf(aclPermissionTypes, permission),
    }));
    await asAdmin(exchange(0, 'CreateAcls', 2, { creations }, {}));
    const expected = Object.fromEntries(names.map((name) => [name, expectedOperations(acls, name)]));
    let actual: Record<string, string[]> = {};
    // The broker applies an ACL change shortly after it sends the response.
    await until(
      () => `the ACLs to apply: ${JSON.stringify({ expected, actual })}`,
      async () => {
        actual = await authorizedOperations(names);
        return names.every((name) => actual[name]?.join() === expected[name]?.join());
      },
      WAIT_MS,
    );
    t.deepEqual(actual, expected);
  }
});

live(`a broker applies the quota that comes first in our order${skipped}`, async (t) => {
  const entities = quotaEntitiesOf({ user: ALICE.username, clientId: 'shop' });
  const quotasOf = (set: readonly QuotaEntity[], first: number, others: number): Quota[] =>
    set.map((entity, index) => ({ entity, key: KEY, value: index === 0 ? first : others }));
  // Throttled and unthrottled cases alternate, so that a case cannot pass because the previous case's quotas are still in effect.
  const cases = [
    ...entities
      .flatMap((_, index) => [quotasOf(entities.slice(index), TIGHT, AMPLE), quotasOf(entities.slice(index), AMPLE, TIGHT)])
      .map((quotas) => ({ clientId: 'shop', quotas })),
    { clientId: '', quotas: quotasOf([[{ type: 'user', name: null }]], TIGHT, TIGHT) },
    { clientId: '', quotas: quotasOf([[{ type: 'client-id', name: null }]], TIGHT, TIGHT) },
  ];
  t.is(entities.length, 8);
  for (const { clientId, quotas } of cases) {
    const byId = new Map(quotas.map((quota) => [quotaId(quota), quota]));
    const entries = entities.map((entity) => {
      const value = byId.get(quotaId({ entity, key: KEY }))?.value;
      return {
        entity: entity.map(({ type, name }) => ({ entityType: type, entityName: name })),
        ops: [{ key: KEY, value: value ?? 0, remove: value === undefined }],
      };
    });
    await asAdmin(exchange(0, 'AlterClientQuotas', 1, { entries }, {}));
    const [applied] = quotasInOrder({ user: ALICE.username, clientId }, KEY, (target) => byId.get(quotaId(target)));
    const expected = applied?.value === TIGHT;
    // A Produce request counts against the quota even if the broker rejects it.
    const isThrottled = async () =>
      (await asAlice<{ throttleTimeMs: number }>(clientId, produce(0, { 'orders-0': { records: [batch(1)] } }))).throttleTimeMs > 0;
    await until(
      () => `client "${clientId}" to get ${JSON.stringify(applied)}`,
      async () => (await isThrottled()) === expected,
      WAIT_MS,
    );
    t.is(await isThrottled(), expected);
  }
});
