import { readdirSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import test from 'ava';
import { goldenContent, goldenRuns } from '../helpers/golden-captures.ts';
import { matchesGoldenFile } from '../helpers/golden-file.ts';
import { runCli, runInProcess } from '../helpers/run-cli.ts';

const FOLDER = 'test/golden/captures';

interface GoldenRecord {
  readonly type: 'exchange' | 'diagnostic' | 'summary';
  readonly status?: string;
  readonly reason?: string;
  readonly number?: number;
  readonly apiVersion?: number;
  readonly clientId?: string | null;
  readonly code?: string;
  readonly connections?: { readonly kafka: number; readonly tls: number; readonly other: number };
}

for (const { path, words } of goldenRuns()) {
  test.serial(`prints ${basename(path)}`, async (t) => {
    const { code, stdout, stderr } = await runCli(words);
    t.is(code, 0, stderr);
    matchesGoldenFile(t, path, goldenContent(path, stdout));
    if (!words.includes('tree')) return;

    const exchanges = goldenRecords(basename(path).replace(/\.tree\.\w+$/, '')).filter(({ type }) => type === 'exchange');
    t.is(stdout.match(/^DescribeConfigsRequest message /gm)?.length ?? 0, exchanges.length);
  });
}

test('every golden file is of a capture', (t) => {
  t.deepEqual(
    readdirSync(FOLDER).sort(),
    goldenRuns()
      .map(({ path }) => basename(path))
      .sort(),
  );
});

/** A capture's golden, the versions in it, its client id, its complete exchanges, and what there is beside them. */
const contents: readonly (readonly [string, string, string | null, number, readonly string[]])[] = [
  ['incident-max-message-bytes.pcap.gz', '4', 'kafka-ui', 4, Array(6).fill('frames-skipped')],
  ['incident-topic-key.pcap.gz', '4', 'adminclient-1', 3, []],
  ['kafka0.11-kafka-node-v0.pcap', '0', 'kafka-node-lab2', 2, []],
  ['kafka1.1-franz-v1.pcap', '1', 'kgo-v1', 8, ['api-versions-fallback', 'api-versions-fallback']],
  ['kafka1.1-sarama-sasl-tokens-v1.pcap', '1', 'sarama-lab2', 4, []],
  ['kafka2.3-kafkajs-v2.pcap', '2', 'kafkajs-lab2', 4, []],
  ['kafka2.8-franz-scram-v3.pcap', '3', 'kgo-scram', 8, []],
  ['kafka2.8-franz-v4.pcap', '4', 'kgo-v4', 8, []],
  ['kafka2.8-gap-in-response-v4.pcap', '4', 'kmsg-raw', 11, ['tcp-gap', 'partial: gap']],
  ['kafka2.8-hostile-names.pcap', '0 1 2 3 4', 'evil\u001b[2J\u001b]0;pwn\u0007\r\nid\u0000\ufffd\ufffd', 5, []],
  ['kafka2.8-ipv6-v0-v4.pcap', '0 1 2 3 4', 'kmsg-raw', 15, []],
  ['kafka2.8-librdkafka-v1.pcap', '1', 'librdkafka-lab2', 2, []],
  ['kafka2.8-pipelined-null-client.pcap', '0 1 2 3 4', null, 7, []],
  ['kafka3.9-kafka-python-v0.pcap', '0', 'kafka-python-011', 3, []],
  [
    'kafka3.9-unsupported-v5.pcap',
    '0 4 5',
    'raw-uns',
    4,
    ['api-versions-fallback', 'version-newer', 'body-malformed', 'unanswered: connection-closed', 'partial: malformed'],
  ],
  ['kafka4.1-frames-in-records.pcap', '2 3 4', 'raw-pay', 4, []],
  ['kafka4.1-franz-v4.pcap.zst', '4', 'franz-v4', 11, ['api-versions-fallback', 'api-versions-fallback']],
  ['kafka4.1-java-any-sll2-v4.pcap', '4', 'adminclient-any', 2, []],
  ['kafka4.1-java-sasl-plain-v4.pcap', '4', 'adminclient-sasl', 3, []],
  ['kafka4.1-java-tls1.3-client-certificate.pcap', '4', 'java-mtls', 1, []],
  ['kafka4.1-kafkajs-v2.pcap.gz', '2', 'kafkajs-lab', 13, []],
  ['kafka4.1-platformatic-v4.pcapng', '4', 'platformatic-lab', 7, []],
  ['kafka4.1-port-reuse.pcap', '2 3 4', 'raw-reuse-0', 9, []],
  ['kafka4.1-python-tls1.3-secrets-inside.pcapng', '4', 'raw-tls', 3, []],
  ['kafka4.1-refused-bob-v1.pcap', '1', 'franz-bob-v1', 2, ['api-versions-fallback', 'api-versions-fallback']],
  ['kafka4.1-segmentio-v3.pcap', '3', 'segmentio-lab', 5, []],
  [
    'kafka4.1-tls-failing-handshakes.pcap',
    '4',
    'raw-tls',
    0,
    [
      'tls-alert',
      'not-kafka',
      'tls-alert',
      'not-kafka',
      'tls-alert',
      'frame-incomplete',
      'frame-incomplete',
      'frame-incomplete',
      'unanswered: connection-reset',
    ],
  ],
  ['kafka4.1-tls1.3.pcap', '', null, 0, ['not-kafka', 'not-kafka']],
  ['kafka4.2-java-sasl-reauth-v4.pcap', '4', 'reauth', 8, []],
  ['network-cut-tls-headers.pcap.gz', '', null, 0, Array(6).fill('not-kafka')],
  ['rotated', '1 4', 'admin-1', 3, []],
];

for (const [name, versions, clientId, complete, beside] of contents) {
  test(`${name} holds what is known of it`, (t) => {
    const records = goldenRecords(name);
    const exchanges = records.filter(({ type }) => type === 'exchange');
    t.deepEqual([...new Set(exchanges.map(({ apiVersion }) => apiVersion))].sort().join(' '), versions);
    t.is(exchanges.filter(({ status }) => status === 'complete').length, complete);
    t.true(exchanges.length === 0 || exchanges.some((exchange) => exchange.clientId === clientId));
    const findings = records.filter(({ type }) => type === 'diagnostic').map(({ code }) => code);
    const incomplete = exchanges.filter(({ status }) => status !== 'complete').map(({ status, reason }) => `${status}: ${reason}`);
    t.deepEqual([...findings, ...incomplete], beside);
  });

  test(`${name} is numbered through and ends with its summary`, (t) => {
    const records = goldenRecords(name);
    const numbers = records.filter(({ type }) => type === 'exchange').map(({ number }) => number);
    t.deepEqual(
      numbers,
      numbers.map((_, index) => index + 1),
    );
    t.deepEqual(records.map(({ type }) => type).indexOf('summary'), records.length - 1);
  });
}

test('every capture has its known contents here', (t) => {
  const held = readdirSync(FOLDER).filter((file) => file.endsWith('.ndjson'));
  t.deepEqual(
    contents.map(([name]) => `${name}.ndjson`),
    held.sort(),
  );
});

test('the golden lines of the recorded incident have one line per exchange', (t) => {
  const lines = readFileSync(`${FOLDER}/incident-orders-retention.pcap.gz.line.txt`, 'utf8').trimEnd().split('\n');
  t.is(lines.length, 953);
  t.is(lines.filter((line) => line.includes(' kafka-ui-admin ')).length, 909);
});

function goldenRecords(name: string): GoldenRecord[] {
  const lines = readFileSync(`${FOLDER}/${name}.ndjson`, 'utf8').trimEnd().split('\n');
  return lines.map((line) => JSON.parse(line) as GoldenRecord);
}

test.serial('a recording with only the responses has its golden terminal view', async (t) => {
  const { stdout } = await runInProcess(['test/data/tcp/only_responses_v4.pcap.gz'], { columns: 100, rows: 40 });
  matchesGoldenFile(t, 'test/golden/output/responses-only.txt', stripVTControlCharacters(stdout.toString()));
});
