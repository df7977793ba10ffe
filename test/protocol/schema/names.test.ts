import test from 'ava';
import { apiKeyNamed } from '../../../src/protocol/schema/api-keys.ts';
import { errorNames } from '../../../src/protocol/schema/error-codes.ts';
import { errorCodeNamed } from '../../../src/protocol/schema/error-names.ts';
import { runCli } from '../../helpers/run-cli.ts';

test('every error is found by its own name', (t) => {
  t.deepEqual([...errorNames.values()].map(errorCodeNamed), [...errorNames.keys()]);
});

for (const [text, code] of [
  ['TopicAuthorizationException', 29],
  ['TopicAuthorizationFailedError', 29],
  ['org.apache.kafka.common.errors.RecordTooLargeException', 10],
  ['RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART', 3],
  ['KafkaStorageException', 56],
  ['NotLeaderForPartitionException', 6],
  ['NullPointerException', null],
  ['', null],
] as const)
  test(`"${text}" is error ${code}`, (t) => t.is(errorCodeNamed(text), code));

for (const [text, key] of [
  ['DESCRIBE_CONFIGS', 32],
  ['describe-configs', 32],
  ['FetchRequest', 1],
  ['ALTER_ISR', 56],
  ['-1', null],
] as const)
  test(`"${text}" is API ${key}`, (t) => t.is(apiKeyNamed(text), key));

test('--error takes an exception with its package as its value, not as a capture', async (t) => {
  const run = (error: string) => runCli(['--error', error, 'captures/kafka4.1-refused-bob-v1.pcap']);
  const byCode = await run('29');
  t.not(byCode.stdout, '');
  t.deepEqual(await run('org.apache.kafka.common.errors.TopicAuthorizationException'), byCode);
});
