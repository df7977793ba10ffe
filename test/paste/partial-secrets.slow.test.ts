import test from 'ava';
import { alter, describeConfigs, frame, replaceAll, type ScriptedExchange } from '../helpers/lab.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { hexadecimalForms, patternOf } from '../hostile/output-views.ts';

const KEY = 'ssl.keystore.password';
const LETTERS = 'QXZVKJWPRBGMTHDLNFSCqxzvkjwprbgmthdlnfsc';
/** The bytes before a password that a paste may begin with: a size prefix and the password's length. */
const LEADING_BYTES = 6;

function framesWith(password: string): Buffer[] {
  const encoded = (exchange: ScriptedExchange, side: 'request' | 'response', version: number) =>
    Buffer.from(frame(exchange.api, version, side, { correlationId: 1, clientId: 'tool' }, exchange[side] ?? {}));
  const other = { key: 'log.retention.ms', value: '1000' };
  const write = alter(0, 'broker:1', [
    [KEY, 0, password],
    [other.key, 0, other.value],
  ]);
  return [
    encoded(replaceAll(0, 'broker:1', { [KEY]: password, [other.key]: other.value }), 'request', 1),
    encoded(write, 'request', 1),
    encoded(describeConfigs(0, 'broker:1', [{ key: KEY, value: password, isSensitive: true }, other]), 'response', 1),
  ];
}

/** Any four bytes of the password, as the number that a correlation id or another int32 would be printed as. */
function numbersOf(password: string): string[] {
  return Array.from({ length: password.length - 3 }, (_, at) => String(Buffer.from(password).readInt32BE(at)));
}

// Each length is read as another API key, such as ApiVersions (18).
for (const length of [6, 12, 16, 17, 18, 32]) {
  test(`a paste that begins at or inside a password of ${length} bytes doesn't reveal it`, async (t) => {
    const password = LETTERS.slice(0, length);
    for (const bytes of framesWith(password)) {
      for (let skipped = -LEADING_BYTES; skipped <= 2; skipped++) {
        const file = scratchFile(t, 'paste.txt', bytes.toString('hex', bytes.indexOf(password) + skipped));
        for (const options of ['', '--request', '--response', '--response --api Metadata', '--response --api DescribeConfigs']) {
          for (const format of ['tree', 'ndjson']) {
            const { stdout, stderr } = await runCli(['decode', ...options.split(' ').filter(Boolean), '-f', format, file]);
            const output = stdout + stderr + hexadecimalForms(stdout);
            const where = `${options} -f ${format} from byte ${skipped}: ${output}`;
            t.false(patternOf(password).test(output) || numbersOf(password).some((number) => output.includes(number)), where);
          }
        }
      }
    }
  });
}

test('a pasted ApiVersions request of any version is still a request', async (t) => {
  const file = scratchFile(t, 'paste.txt', '0012 7fff 00000007 ffff');
  const { stdout } = await runCli(['decode', '--request', '-f', 'ndjson', file]);
  t.like(JSON.parse(stdout), { apiKey: 18, apiVersion: 0x7fff, correlationId: 7 });
});
