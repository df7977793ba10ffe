import test, { type ExecutionContext } from 'ava';
import { type CaptureRow, dissect, type ExchangeRecord } from '../../src/index.ts';
import { reads } from '../helpers/consumer-lab.ts';
import { apiVersions, captureOf, cutResponse, describeAll, metadata, type Raw } from '../helpers/lab.ts';
import { resizedBy, withChanged, withSizePrefix } from '../helpers/malformed-lab.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

const DESCRIBE = describeAll(1, 'topic:orders');
const MALFORMED = ['--api', 'all', '--status', 'malformed'];

function fileOf(t: ExecutionContext, messages: readonly Raw[]): string {
  return scratchFile(t, 'a.pcap', captureOf({ script: [apiVersions(0, 'tool', '1'), ...messages] }));
}

async function linesOf<Line>(args: readonly string[]): Promise<Line[]> {
  const { stdout } = await runCli(args);
  return stdout.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)));
}

const exchanges: Record<string, readonly [messages: readonly Raw[], isMalformed: boolean]> = {
  'a response with bytes after its body': [withChanged('response', resizedBy(3), DESCRIBE), true],
  'a Fetch response with bytes after its body': [
    withChanged('response', resizedBy(3), reads(1, { offset: 0, count: 2, highWatermark: 2 })),
    true,
  ],
  'an ApiVersions response with bytes after its body': [withChanged('response', resizedBy(3), apiVersions(1, 'tool', '1')), true],
  'a response that ends inside its body': [withChanged('response', resizedBy(-2), DESCRIBE), true],
  'a response with too large a size prefix': [
    withChanged(
      'response',
      withSizePrefix((size) => size + 4),
      DESCRIBE,
    ),
    true,
  ],
  'a response with a negative size prefix': [
    withChanged(
      'response',
      withSizePrefix(() => -1),
      DESCRIBE,
    ),
    true,
  ],
  'an unanswered request that ends inside its body': [withChanged('request', resizedBy(-2), { ...DESCRIBE, response: null }), true],
  'a request with bytes after its body': [withChanged('request', resizedBy(3), DESCRIBE), false],
  'a response that the capture lacks a part of': [cutResponse(DESCRIBE, 0.5), false],
  'a valid exchange': [withChanged('response', resizedBy(0), DESCRIBE), false],
};

for (const [name, [messages, isMalformed]] of Object.entries(exchanges)) {
  test(`--status malformed agrees with the terminal in each command and the library: ${name}`, async (t) => {
    const file = fileOf(t, messages);
    const count = isMalformed ? 1 : 0;
    t.is(/malformed/.test((await runCli(['--api', 'all', '-f', 'table', file])).stdout.replaceAll(file, '')), isMalformed);
    t.is((await linesOf([...MALFORMED, file])).length, count);
    t.is((await linesOf(['summary', '--rows', 'api', '--status', 'malformed', file])).length, count);
    const steps = await linesOf<{ apiName: string | null }>(['trace', '--status', 'malformed', file]);
    t.is(steps.filter(({ apiName }) => apiName !== null).length, count);

    const selected = await Array.fromAsync(dissect(file, { apis: 'all', filter: { status: 'malformed' } }));
    t.is(selected.length, count);
  });
}

for (const options of [[], ['--redact']]) {
  test(`NDJSON has the trailing bytes of a frame, and only those of a response make it partial, with the options [${options}]`, async (t) => {
    const marksOf = async (side: 'request' | 'response') => {
      const [line] = await linesOf<ExchangeRecord>([...options, fileOf(t, withChanged(side, resizedBy(3), DESCRIBE))]);
      return [line?.status, line?.reason, line?.requestFrame.trailingBytes, line?.responseFrame?.trailingBytes];
    };
    t.deepEqual(await marksOf('response'), ['partial', 'malformed', undefined, 3]);
    t.deepEqual(await marksOf('request'), ['complete', undefined, 3, undefined]);
  });
}

test('--strict fails for bytes after a response, but not for a padded request', async (t) => {
  const codeFor = async (side: 'request' | 'response') =>
    (await runCli(['--strict', fileOf(t, withChanged(side, resizedBy(3), DESCRIBE))])).code;
  t.deepEqual([await codeFor('response'), await codeFor('request')], [3, 0]);
});

test('summary names the APIs of malformed messages, and a command that shows them', async (t) => {
  const file = fileOf(t, [...withChanged('response', resizedBy(-2), DESCRIBE), ...withChanged('response', resizedBy(3), metadata(2, []))]);
  const { stdout } = await runCli(['summary', '-f', 'table', file]);
  t.regex(stdout, /1 malformed message of DescribeConfigs .*, 1 response of Metadata with bytes after the body/);

  const options = /What is malformed +kafka-dissect (--api \S+ --status malformed) /.exec(stdout)?.[1]?.split(' ') ?? [];
  const shown = await linesOf<ExchangeRecord>([...options, file]);
  t.deepEqual(
    shown.map(({ apiName }) => apiName),
    ['DescribeConfigs', 'Metadata'],
  );

  const [row] = await linesOf<CaptureRow>(['summary', '--rows', 'capture', '--redact', file]);
  t.deepEqual(
    row?.unread.map(({ apiNames }) => apiNames),
    [['DescribeConfigs'], ['Metadata']],
  );
});

test('summary keeps the remedy for TLS beside the command for malformed messages', async (t) => {
  const file = fileOf(t, withChanged('response', resizedBy(3), DESCRIBE));
  const { stdout } = await runCli(['summary', '-f', 'table', file, 'captures/kafka4.1-tls1.3.pcap']);
  t.regex(stdout, /Not decrypted: .*--keylog/);
  t.regex(stdout, /--api DescribeConfigs --status malformed/);
});

test('summary suggests no search for malformed messages because of a padded request', async (t) => {
  const { stdout } = await runCli(['summary', '-f', 'table', fileOf(t, withChanged('request', resizedBy(3), DESCRIBE))]);
  t.notRegex(stdout, /Not decoded|--status malformed/);
});
