import { readFileSync } from 'node:fs';
import test from 'ava';
import { completions } from '../../src/cli/arguments/completion.ts';
import { execute } from '../../src/cli/execute.ts';
import { OutputError } from '../../src/cli/io/write-all.ts';
import { captureOf, describeConfigs } from '../helpers/lab.ts';
import { runCli, withStreams } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

const INCIDENT = 'captures/incident-max-message-bytes.pcap.gz';
const HEALTHY = 'captures/kafka2.8-librdkafka-v1.pcap';
const TLS = 'captures/kafka4.1-tls1.3.pcap';
const MUTUAL_TLS = 'captures/kafka4.1-java-tls1.3-client-certificate';
const GAP = 'captures/kafka2.8-gap-in-response-v4.pcap';
const BOTH = 'problem,incomplete';

const heldIn = (stderr: string) => Array.from(stderr.matchAll(/^kafka-dissect: --fail-on (\w+): /gm), ([, name]) => name).join();

/** The exit code, and the conditions that stderr names. */
async function outcome(command: string, conditions: string, ...args: string[]) {
  const { code, stderr } = await runCli([command, '-q', '--fail-on', conditions, ...args]);
  return [code, heldIn(stderr)];
}

function configCapture(topic: string, value: string) {
  const script = [describeConfigs(0, `topic:${topic}`, [{ key: 'segment.ms', value, source: 1 }])];
  return captureOf({ client: '10.0.0.9:40000', server: '10.0.0.1:9092', script });
}

for (const [what, conditions, args, code, held] of [
  ['a healthy capture', BOTH, [HEALTHY], 0, ''],
  ['an incident', BOTH, [INCIDENT], 4, 'problem'],
  ['the edges of a capture', 'incomplete', [INCIDENT], 0, ''],
  ['TLS without keys', BOTH, [TLS], 4, 'incomplete'],
  ['TLS with keys', 'incomplete', [`${MUTUAL_TLS}.pcap`, `${MUTUAL_TLS}.keys`], 0, ''],
  ['a gap', BOTH, [GAP], 4, BOTH],
  ['a reached limit', 'incomplete', ['--max-frame', '200', HEALTHY], 4, 'incomplete'],
  ['a problem of another topic', BOTH, ['--topic', 'orders', INCIDENT], 0, ''],
  ['a problem of the selected topic', BOTH, ['--topic', 'invoices', INCIDENT], 4, 'problem'],
  ['a misspelt topic', BOTH, ['--topic', 'invoice', INCIDENT], 4, 'incomplete'],
  ['a time after the capture', BOTH, ['--since', '+1h', INCIDENT], 4, 'incomplete'],
  ['other rows as CSV', BOTH, ['-f', 'csv', '--rows', 'api', INCIDENT], 4, 'problem'],
  ['Markdown', BOTH, ['-f', 'markdown', INCIDENT], 4, 'problem'],
  ['--strict alone failing', 'incomplete', ['--strict', INCIDENT], 3, ''],
  ['--strict failing too', 'problem', ['--strict', INCIDENT], 4, 'problem'],
  ['a repeated option', 'problem', ['--fail-on', 'incomplete', GAP], 4, BOTH],
  ['a missing file', 'incomplete', [HEALTHY, 'missing.pcap'], 1, 'incomplete'],
  ['a condition of diff', 'difference', [HEALTHY], 2, ''],
  ['an empty condition', '', [HEALTHY], 2, ''],
] as const) {
  test.serial(`summary --fail-on exits with ${code} for ${what}`, async (t) => {
    t.deepEqual(await outcome('summary', conditions, ...args), [code, held]);
  });
}

test.serial('--fail-on incomplete holds for an empty and a truncated capture', async (t) => {
  t.deepEqual(await outcome('summary', 'incomplete', scratchFile(t, 'empty.pcap', captureOf())), [4, 'incomplete']);
  const truncated = scratchFile(t, 'truncated.pcap', readFileSync(HEALTHY).subarray(0, -5));
  t.deepEqual(await outcome('summary', 'incomplete', truncated), [1, 'incomplete']);
});

test.serial('--fail-on incomplete ignores TLS only if the filter excludes its listener', async (t) => {
  const captures = [TLS, scratchFile(t, 'plain.pcap', configCapture('a', '1'))];
  t.deepEqual(await outcome('summary', 'incomplete', '--server', '10.0.0.1', ...captures), [0, '']);
  t.deepEqual(await outcome('summary', 'incomplete', '--topic', 'a', ...captures), [4, 'incomplete']);
});

test.serial('--fail-on leaves stdout as it is, and redacts its reason', async (t) => {
  const args = ['summary', '-q', '-f', 'table', '--redact=key', INCIDENT];
  const { stdout, stderr } = await runCli([...args, '--fail-on', BOTH]);
  t.is(stdout, (await runCli(args)).stdout);
  t.regex(stderr, /--fail-on problem: .*topic-/);
  t.notRegex(stderr, /invoices|billing|terraform/);
});

test.serial('--fail-on keeps its exit code if the reader closes the pipe', async (t) => {
  const stdout = () => {
    throw new OutputError(Object.assign(new Error('broken pipe'), { code: 'EPIPE' }));
  };
  for (const [captures, ...expected] of [
    [[INCIDENT], 4, 'problem'],
    [[HEALTHY], 0, ''],
    [[HEALTHY, 'missing.pcap'], 1, ''],
  ] as const) {
    const { code, stderr } = await withStreams((streams) =>
      execute(['summary', '--fail-on', 'problem', ...captures], { ...streams, stdout }),
    );
    t.deepEqual([code, heldIn(String(stderr))], expected);
  }
});

for (const [what, right, conditions, args, code, held] of [
  ['equal configs', configCapture('a', '1'), 'difference,incomplete', [], 0, ''],
  ['a difference', configCapture('a', '2'), 'difference,incomplete', [], 4, 'difference'],
  ['a difference that is not printed', configCapture('a', '2'), 'difference', ['--rows', 'unseen'], 4, 'difference'],
  ['a misspelt key', configCapture('a', '2'), 'difference', ['--key', 'segment'], 2, ''],
  ['no common topic', configCapture('b', '1'), 'difference', [], 2, ''],
  ['no common topic', configCapture('b', '1'), 'incomplete', [], 4, 'incomplete'],
  ['an encrypted side', readFileSync(TLS), 'difference', [], 2, ''],
  ['an encrypted side', readFileSync(TLS), 'difference,incomplete', [], 4, 'incomplete'],
] as const) {
  test.serial(`diff --fail-on ${conditions} exits with ${code} for ${what}`, async (t) => {
    const sides = [scratchFile(t, 'left.pcap', configCapture('a', '1')), scratchFile(t, 'right.pcap', right)];
    t.deepEqual(await outcome('diff', conditions, ...args, ...sides), [code, held]);
  });
}

test('--fail-on completes the conditions of its command', (t) => {
  t.is(completions(['kafka-dissect', 'summary', '--fail-on', 'problem,i']), 'problem,incomplete\n');
  t.is(completions(['kafka-dissect', 'diff', '--fail-on', '']), 'difference\nincomplete\n');
});
