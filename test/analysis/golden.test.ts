import { join } from 'node:path';
import test from 'ava';
import { matchesGoldenFile } from '../helpers/golden-file.ts';
import { withVersionPlaceholder } from '../helpers/provenance.ts';
import { runCli } from '../helpers/run-cli.ts';

const incident = 'captures/incident-orders-retention.pcap.gz';
const withRecords = 'captures/incident-max-message-bytes.pcap.gz';
const FOLDER = join('test', 'golden', 'answers');

/** Each golden file, and the command line that prints it. */
const goldens: readonly (readonly [file: string, words: readonly string[]])[] = [
  ['summary.ndjson', ['summary', '-f', 'ndjson', incident]],
  ['summary.txt', ['summary', '-f', 'table', incident]],
  ['timeline.ndjson', ['timeline', '-f', 'ndjson', '--resource', 'topic:orders', '--key', '*retention*', incident]],
  [
    'timeline.txt',
    [
      'timeline',
      '-f',
      'table',
      '--resource',
      'topic:orders,broker:1',
      '--key',
      'retention.ms,max.message.bytes,/x/,log.cleaner.*',
      incident,
    ],
  ],
  ['diff.ndjson', ['diff', '-f', 'ndjson', '--left', '@+20s', '--right', '@+150s', '--key', 'retention.ms,segment.bytes', incident]],
  ['diff.txt', ['diff', '-f', 'table', '--left', 'server:127.0.0.1:18092', '--right', 'server:127.0.0.1:18094', incident]],
  ['describe.txt', ['describe', '-f', 'table', incident]],
  ['describe-topic.ndjson', ['describe', '-f', 'ndjson', '--topic', 'invoices', withRecords]],
  ['describe-topic.txt', ['describe', '-f', 'table', '--topic', 'orders', incident]],
  ['describe-group.txt', ['describe', '-f', 'table', '--group', 'orders-projection', incident]],
  ['describe-client.md', ['describe', '-f', 'markdown', '--client-id', 'billing', withRecords]],
  ['describe-broker.txt', ['describe', '-f', 'table', '--resource', 'broker:1', incident]],
  ['traffic.ndjson', ['traffic', '-f', 'ndjson', withRecords]],
  ['traffic.txt', ['traffic', '-f', 'table', withRecords]],
  ['trace.ndjson', ['trace', '-f', 'ndjson', withRecords]],
  ['trace.txt', ['trace', '-f', 'table', withRecords]],
];

for (const [file, words] of goldens) {
  test(`prints ${file}`, async (t) => {
    const { code, stdout, stderr } = await runCli([...words, '--quiet']);
    t.is(code, 0, stderr);
    matchesGoldenFile(t, join(FOLDER, file), withVersionPlaceholder(stdout));
  });
}
