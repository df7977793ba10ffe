import test from 'ava';
import { decodeFrame } from '../../../src/protocol/decode/decode-frame.ts';
import { secretFields } from '../../../src/protocol/decode/secret-fields.ts';
import { mayHoldSecrets, secretEntries } from '../../../src/protocol/decode/secrets.ts';
import type { StructValue } from '../../../src/protocol/decode/values.ts';
import { encodeFrame } from '../../../src/protocol/encode/encode.ts';
import { messages } from '../../../src/protocol/schema/generated/messages.ts';
import { type MessageSide, Schemas } from '../../../src/protocol/schema/schemas.ts';
import { planOf } from '../../helpers/messages.ts';

const DESCRIBE_CONFIGS = 32;
const INCREMENTAL_ALTER_CONFIGS = 44;
const SASL_AUTHENTICATE = 36;

const schemas = new Schemas();
schemas.add(messages);

function fieldsOf(apiKey: number, version: number, body: StructValue, side: MessageSide = 'request'): string[] {
  const plan = planOf(apiKey, version, side, schemas);
  const frame = encodeFrame(plan, { correlationId: 1, clientId: 'c' }, body);
  return Array.from(secretFields(decodeFrame(plan, frame, 0, frame.length)), ({ path, key }) => `${path} ${key}`);
}

const alterations: StructValue = {
  resources: ['1', '2'].map((resourceName) => ({
    resourceType: 4,
    resourceName,
    configs: ['log.dir', 'ssl.key.password', 'sasl.jaas.config'].map((name) => ({ name, configOperation: 0, value: 'x' })),
  })),
  validateOnly: false,
};

test('secret configs are listed with their path and key, in wire order', (t) => {
  const expected = [
    'resources[0].configs[1].value ssl.key.password',
    'resources[0].configs[2].value sasl.jaas.config',
    'resources[1].configs[1].value ssl.key.password',
    'resources[1].configs[2].value sasl.jaas.config',
  ];
  t.deepEqual(fieldsOf(INCREMENTAL_ALTER_CONFIGS, 1, alterations), expected);
});

test('a plain key that a server marks as sensitive is hidden, but is no secret', (t) => {
  const names = ['num.partitions', 'retention.ms', 'listener.name.a.num.network.threads', 'ssl.key.password', 'plugin.login'];
  const configs = names.map((name) => ({ name, value: '1', readOnly: false, isDefault: false, isSensitive: true }));
  const body = { throttleTimeMs: 0, results: [{ errorCode: 0, errorMessage: null, resourceType: 4, resourceName: '1', configs }] };
  t.deepEqual(fieldsOf(DESCRIBE_CONFIGS, 0, body, 'response'), [
    'results[0].configs[3].value ssl.key.password',
    'results[0].configs[4].value plugin.login',
  ]);
  const plan = planOf(DESCRIBE_CONFIGS, 0, 'response');
  const frame = encodeFrame(plan, { correlationId: 1 }, body);
  t.is(secretEntries(decodeFrame(plan, frame, 0, frame.length), false)?.size, names.length);
});

test('a secret that is no config has no key', (t) => {
  t.deepEqual(fieldsOf(SASL_AUTHENTICATE, 2, { authBytes: 'AGEAYg==' }), ['authBytes null']);
});

test('a message without a secret has none', (t) => {
  t.deepEqual(fieldsOf(INCREMENTAL_ALTER_CONFIGS, 1, { resources: [], validateOnly: true }), []);
});

const apis = [
  { apiKey: SASL_AUTHENTICATE, name: 'SaslAuthenticate', hidden: true, shown: true },
  { apiKey: INCREMENTAL_ALTER_CONFIGS, name: 'IncrementalAlterConfigs', hidden: true, shown: false },
  { apiKey: 19, name: 'CreateTopics', hidden: true, shown: false },
  { apiKey: 32, name: 'DescribeConfigs', hidden: true, shown: false },
  { apiKey: 3, name: 'Metadata', hidden: false, shown: false },
];
for (const { apiKey, name, hidden, shown } of apis) {
  test(`undecoded bytes of ${name} are ${hidden ? 'hidden' : 'shown'}, and ${shown ? 'hidden' : 'shown'} with showSecrets`, (t) => {
    t.is(mayHoldSecrets(apiKey, false), hidden);
    t.is(mayHoldSecrets(apiKey, true), shown);
  });
}
