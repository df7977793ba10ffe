import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { recordSchema } from '../../src/contract/json-schema/record-schema.ts';
import { firstMistake, validate } from '../helpers/record-schema.ts';
import { runCli } from '../helpers/run-cli.ts';

const GOLDEN = 'test/golden/captures';
const INCIDENT = 'captures/incident-orders-retention.pcap.gz';

const smallCaptures = readdirSync('captures')
  .map((name) => join('captures', name))
  .filter((path) => path.includes('.pcap') && path !== INCIDENT);
const goldenFiles = readdirSync(GOLDEN).filter((name) => name.endsWith('.ndjson'));

test('there are golden files', (t) => {
  t.true(goldenFiles.length > 10);
});

for (const name of goldenFiles) {
  test(`every line of ${name} is as the schema says`, (t) => {
    t.is(firstMistake(readFileSync(join(GOLDEN, name), 'utf8')), null);
  });
}

const commands: readonly (readonly string[])[] = [
  ['--events', INCIDENT],
  ['--api', 'all', INCIDENT],
  ['--api', 'all', '--events', '--show-records', ...smallCaptures],
  ['--api', 'all', '--redact', ...smallCaptures],
  ['--events', '--key', 'retention.*', INCIDENT],
  ['--events', 'captures/rotated-1.pcap', 'captures/kafka2.8-gap-in-response-v4.pcap', 'no-such-file.pcap'],
  ['summary', INCIDENT],
  ['summary', 'captures/rotated-1.pcap', 'captures/kafka4.2-java-sasl-reauth-v4.pcap', 'captures/kafka4.1-tls1.3.pcap'],
  ['traffic', 'captures/incident-max-message-bytes.pcap.gz'],
  ['describe', INCIDENT],
  ['timeline', INCIDENT],
  ['timeline', '--resource', 'topic:orders', INCIDENT],
  ['diff', '--left', '@2026-11-29T18:14:30Z', '--right', '@2026-11-29T18:17:30Z', INCIDENT],
  ['diff', 'captures/kafka2.8-franz-v4.pcap', 'captures/kafka4.1-java-any-sll2-v4.pcap'],
  ['show', '1', INCIDENT],
  ['show', '1', 'captures/rotated-1.pcap', 'captures/rotated-2.pcap'],
];

for (const words of commands) {
  test(`every line of ${words.slice(0, 8).join(' ')} is as the schema says`, async (t) => {
    const { stdout, stderr } = await runCli(words);
    t.not(stdout, '', stderr);
    t.is(firstMistake(stdout), null);
  });
}

test('the closed JSON Schema rejects records with wrong, unknown or missing members', async (t) => {
  const { stdout } = await runCli(['-q', INCIDENT]);
  const record = JSON.parse(stdout.split('\n')[0] ?? '') as Record<string, unknown>;
  t.true(validate(record));
  for (const [member, value] of [
    ['type', 'other'],
    ['number', '1'],
    ['status', 'whole'],
    ['time', '2026-11-29'],
    ['stream', null],
    ['surprise', 1],
    ['response', { throttleTimeMs: 0, results: [{ errorCode: 'NONE' }] }],
    ['request', { topics: [] }],
  ] as const) {
    t.false(validate({ ...record, [member]: value }), member);
  }
  const { stream: _, ...streamless } = record;
  t.false(validate(streamless));
});

test('the published JSON Schema allows members that it does not describe, at every depth', async (t) => {
  t.notRegex((await runCli(['schema'])).stdout, /"additionalProperties": false/);
});

test('the JSON Schema defines everything that it refers to', (t) => {
  const schema = recordSchema();
  t.is(schema['$schema'], 'https://json-schema.org/draft/2020-12/schema');
  const definitions = Object.keys(schema['$defs'] as object);
  for (const reference of JSON.stringify(schema).matchAll(/"\$ref":"#\/\$defs\/([^"]+)"/g))
    t.true(definitions.includes(reference[1] as string));
});

test('the schema command refuses a capture as an argument', async (t) => {
  const { code, stderr } = await runCli(['schema', 'x.pcap']);
  t.is(code, 2);
  t.regex(stderr, /schema reads no captures: leave out x\.pcap/);
});
