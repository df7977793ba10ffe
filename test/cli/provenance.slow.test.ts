import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import test from 'ava';
import { fileSha256 } from '../../src/cli/io/file-digest.ts';
import { summary } from '../../src/index.ts';
import { provenanceText } from '../../src/wording/provenance.ts';
import { type Ended, runCli, spawnCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { pageOf } from '../report/incident.ts';

const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
const PLAIN = 'captures/kafka2.8-librdkafka-v1.pcap';
const COMPRESSED = 'captures/kafka4.1-kafkajs-v2.pcap.gz';

const fileOf = (name: string) => ({ name, bytes: readFileSync(name).length });
const sha256 = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex');
const lastLine = ({ stdout }: Ended) => stdout.trimEnd().split('\n').at(-1) ?? '';

for (const [what, command] of [
  ['the capture row', ['summary', '--rows', 'capture']],
  ['the summary record', ['--events']],
] as const) {
  const recordOf = async (...args: string[]) => JSON.parse(lastLine(await runCli([...command, ...args])));

  test(`${what} has the version, the sizes on disk and the filter`, async (t) => {
    t.like(await recordOf(PLAIN, COMPRESSED), { version, files: [fileOf(PLAIN), fileOf(COMPRESSED)], filter: null });
    t.like(await recordOf('--client-id', `it's 5%`, '--error', PLAIN), { filter: `--client-id "it's 5%" --error any` });
  });

  test(`${what} has no names or folders with --redact`, async (t) => {
    t.like(await recordOf('--redact', '--topic', 'orders', '--since', '+0s', PLAIN), {
      version,
      files: [{ ...fileOf(PLAIN), name: basename(PLAIN) }],
      filter: '--topic TOPIC --since +0s',
    });
  });
}

test('the summary record names standard input, --api and --count', async (t) => {
  const line = lastLine(await spawnCli(['--events', '--api', '3,32', '-c', '1', '-'], { input: readFileSync(PLAIN) }));
  t.like(JSON.parse(line), { version, files: [{ name: '-', bytes: null }], filter: '--api Metadata,DescribeConfigs --count 1' });
});

test('the library names its buffer and its redacted filter', async (t) => {
  const [row] = await summary(readFileSync(PLAIN), { filter: { clientId: 'billing', localTime: true }, redact: true });
  t.like(row, { version, files: [{ ...fileOf(PLAIN), name: 'buffer' }], filter: '--client-id CLIENT-ID' });
});

test('the CSV has the version, files and filter', async (t) => {
  t.regex((await runCli(['summary', '-f', 'csv', '--rows', 'capture', PLAIN])).stdout, /,version,files,filter\r\n/);
});

for (const command of ['summary', 'describe', 'traffic', 'trace', 'timeline', 'diff']) {
  test(`the Markdown of ${command} ends with what made it`, async (t) => {
    const files = [PLAIN, COMPRESSED].map((name) => `${name} (${fileOf(name).bytes.toLocaleString('en-US')} bytes)`).join(', ');
    const line = lastLine(await runCli([command, '-f', 'markdown', '--since', '+0s', PLAIN, COMPRESSED]));
    t.is(line, `Made by kafka-dissect ${version} from ${files}. Filter: --since +0s`);
  });
}

test('the line on what made the output counts the files that it does not name', (t) => {
  const files = Array.from({ length: 12 }, (_, index) => ({ name: `${index}.pcap`, bytes: 24 }));
  t.regex(provenanceText({ version, files, filter: null }), /9\.pcap \(24 bytes\) and 2 more files\.$/);
});

test('the report has the SHA-256 of each file, but not its folder', async (t) => {
  const { html, report } = await pageOf(PLAIN, COMPRESSED);
  for (const name of [PLAIN, COMPRESSED]) t.true(html.includes(sha256(readFileSync(name))));
  t.false(JSON.stringify(report.record).includes('captures/'));
});

test('a checksum covers the stated size, or is left out', async (t) => {
  const { signal } = new AbortController();
  t.is(await fileSha256(PLAIN, 100, signal), sha256(readFileSync(PLAIN).subarray(0, 100)));
  t.is(await fileSha256(PLAIN, fileOf(PLAIN).bytes + 1, signal), null);
  t.is(await fileSha256('missing.pcap', 100, signal), null);
  t.is(await fileSha256(PLAIN, 100, AbortSignal.abort()), null);
});

test('the checksum of a file that takes several reads ends at the stated size', async (t) => {
  const bytes = Uint8Array.from({ length: 3 << 20 }, (_, at) => at % 251);
  const size = 2_500_000;
  t.is(await fileSha256(scratchFile(t, 'large.pcap', bytes), size, new AbortController().signal), sha256(bytes.subarray(0, size)));
});
