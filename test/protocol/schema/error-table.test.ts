import test from 'ava';
import { apiFacts, apiKeyNamed, apiNames } from '../../../src/protocol/schema/api-keys.ts';
import { configKeys, isClientKey } from '../../../src/protocol/schema/config-keys.ts';
import { configsOfError, decidingConfigs } from '../../../src/protocol/schema/deciding-configs.ts';
import { errorNames } from '../../../src/protocol/schema/error-codes.ts';
import { errorFacts, errorsByApi, errorTable } from '../../../src/protocol/schema/error-table.ts';
import { messages } from '../../../src/protocol/schema/generated/messages.ts';
import { operationsByApi, requiredAcl } from '../../../src/protocol/schema/required-acls.ts';
import { Schemas } from '../../../src/protocol/schema/schemas.ts';
import { asMessage, messageText } from '../../../src/wording/message.ts';

const keyOf = (api: string): number => apiKeyNamed(api) ?? -1;

test('every error code has an entry', (t) => {
  t.deepEqual(Object.keys(errorTable), [...errorNames.values()]);
});

test('every API has its ACLs', (t) => {
  t.deepEqual(Object.keys(operationsByApi), [...apiNames.values()]);
});

test('overrides name real errors, and fields of their request', (t) => {
  const schemas = new Schemas();
  schemas.add(messages);
  for (const [api, errors] of Object.entries(errorsByApi)) {
    const plan = schemas.plan(keyOf(api), apiFacts(keyOf(api))?.lastVersion ?? 0, 'request');
    t.truthy(plan, api);
    for (const [name, { fields = [] }] of Object.entries(errors)) {
      t.true(name in errorTable, name);
      for (const field of fields)
        t.true(
          plan?.nodes.some(({ jsonName }) => jsonName === field),
          `${api} ${field}`,
        );
    }
  }
});

// The findings for these errors name a routine case.
const routineFailures = ['OFFSET_OUT_OF_RANGE', 'MESSAGE_TOO_LARGE', 'INVALID_PRODUCER_EPOCH', 'FENCED_INSTANCE_ID', 'PRODUCER_FENCED'];

test('a meaning is a clause, and every error has a routine case except most failures', (t) => {
  for (const api of Object.keys(errorsByApi))
    for (const [code, name] of errorNames) {
      const { kind, meaning, routineWhen } = errorFacts(keyOf(api), code);
      t.regex(meaning, /^[a-z].*[^.]$/);
      const isRoutineFailure = routineFailures.includes(name) && meaning === errorFacts(keyOf('ApiVersions'), code).meaning;
      t.is(routineWhen === null, kind === 'failure' && !isRoutineFailure, `${api} ${name}`);
    }
});

for (const [api, code, kind] of [
  ['JoinGroup', 79, 'success'],
  ['ConsumerGroupDescribe', 69, 'success'],
  ['DeleteGroups', 69, 'failure'],
  ['ApiVersions', 35, 'success'],
  ['Produce', 35, 'failure'],
  ['Produce', 6, 'retriable'],
  ['Produce', 9999, 'failure'],
] as const)
  test(`error ${code} of ${api} is of kind ${kind}`, (t) => t.is(errorFacts(keyOf(api), code).kind, kind));

for (const [api, code, expected, circumstance] of [
  ['Fetch', 29, 'READ on TOPIC'],
  ['Fetch', 29, 'CLUSTER_ACTION on CLUSTER', 'follower'],
  ['Metadata', 29, 'DESCRIBE on TOPIC'],
  ['Metadata', 29, 'CREATE on TOPIC', 'auto-create'],
  ['InitProducerId', 31, 'WRITE on TOPIC'],
  ['InitProducerId', 53, 'WRITE on TRANSACTIONAL_ID'],
  ['OffsetDelete', 30, 'DELETE on GROUP'],
  ['WriteTxnMarkers', 31, 'CLUSTER_ACTION on CLUSTER'],
  ['WriteTxnMarkers', 31, 'ALTER on CLUSTER', 'operator'],
  ['Fetch', 30, null],
  ['Fetch', 1, null],
] as const)
  test(`error ${code} of ${api} asks for ${expected ?? 'no ACL'}`, (t) => {
    const acl = requiredAcl(keyOf(api), code, circumstance);
    t.is(acl && `${acl.operation} on ${acl.resourceType}`, expected);
  });

for (const [api, code, precondition, step] of [
  ['DeleteRecords', 44, 'retention.ms=-1 and retention.bytes=-1', 'add "delete"'],
  ['DeleteRecords', 1, 'cannot be restored', '-1'],
  ['CreateAcls', 54, 'super.users', 'authorizer.class.name'],
  ['CreateAcls', 54, 'allow.everyone.if.no.acl.found', 'authorizer.class.name'],
  ['DeleteGroups', 68, 'Save its offsets', 'stop its consumers'],
  ['DeleteGroups', 68, 'only if it should lose', 'stop its consumers'],
  ['OffsetDelete', 86, 'Only if this group should lose', 'stop its consumers'],
  ['EndTxn', 48, 'duplicates', 'resend'],
  ['EndTxn', 49, 'duplicates', 'resend'],
  ['SaslHandshake', 33, 'JAAS', 'sasl.enabled.mechanisms'],
  ['ElectLeaders', 83, 'Only if losing acknowledged records', 'repeat the election'],
] as const)
  test(`the advice for error ${code} of ${api} names ${precondition} before ${step}`, (t) => {
    const [before = '', after] = messageText(asMessage(errorFacts(keyOf(api), code).action)).split(step);
    t.true(before.includes(precondition) && after !== undefined);
  });

test('the deciding configs of an error are the broker and topic configs that its meaning names', (t) => {
  const isServerKey = (key: string) => configKeys().get(key)?.some(isClientKey) === false;
  for (const apiKey of apiNames.keys())
    for (const code of errorNames.keys()) {
      const { meaning } = errorFacts(apiKey, code);
      const named = meaning.match(/[a-z]+(\.[a-z\d]+)+/g) ?? [];
      t.deepEqual<unknown, unknown>(configsOfError(apiKey, code), named.filter(isServerKey), meaning);
    }
});

test('every deciding config is in the catalogue', (t) => {
  const unknown = Object.values(decidingConfigs)
    .flat()
    .filter((key) => !configKeys().has(key));
  t.deepEqual(unknown, []);
});
