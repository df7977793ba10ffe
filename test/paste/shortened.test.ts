import test from 'ava';
import { describeConfigs, frame } from '../helpers/lab.ts';
import { runCli } from '../helpers/run-cli.ts';

const { response } = describeConfigs(0, 'topic:invoices', [{ key: 'cleanup.policy', value: 'compact' }]);
/** A response without its size prefix, up to the middle of its first value. */
const BYTES = Buffer.from(frame(32, 1, 'response', { correlationId: 5 }, response ?? {})).subarray(4, 54);
const hexPairs = [...BYTES].map((byte) => byte.toString(16).padStart(2, '0'));
const escaped = hexPairs.map((pair) => `\\x${pair}`).join('');
const dumpRows = [0, 16, 32, 48].map((at) => `${at.toString(16).padStart(8, '0')}: ${hexPairs.slice(at, at + 16).join(' ')}`);

/** Each notation, with the mark that it has if shortened. */
const notations: Readonly<Record<string, readonly [(mark: string) => string, string]>> = {
  'Elixir, before a stack trace': [
    (mark) => `** (RuntimeError) bad reply: <<${BYTES.join(', ')}${mark}>>\n    lib/client.ex:12: Client.read/1`,
    ', ...',
  ],
  Node: [(mark) => `<Buffer ${hexPairs.join(' ')}${mark}>`, ' ... 12 more bytes'],
  hex: [(mark) => `reply=${hexPairs.join('')}${mark}`, '…'],
  strace: [(mark) => `read(3, "${escaped}"${mark}, 4096) = 62`, '...'],
  'a string': [(mark) => `b'${escaped}${mark}'`, '...'],
  base64: [(mark) => `reply ${BYTES.toString('base64').replaceAll('=', '')}${mark}`, '...'],
  'a hex dump': [(mark) => `${dumpRows.join('\n')}${mark}`, '\n...'],
};

async function decoded(text: string) {
  const { stdout, stderr } = await runCli(['decode', '-f', 'ndjson', '--api', 'DescribeConfigs', '--api-version', '1', text]);
  return { ...JSON.parse(stdout).error, notesEllipsis: stderr.includes('ellipsis') };
}

for (const [name, [textWith, mark]] of Object.entries(notations)) {
  test(`an ellipsis makes a paste truncated instead of malformed: ${name}`, async (t) => {
    const path = 'results[0].configs[0].value';
    t.like(await decoded(textWith(mark)), { code: 'truncated', path, notesEllipsis: true });
    t.like(await decoded(textWith('')), { code: 'malformed', path, notesEllipsis: false });
  });
}

test('three dots that the size prefix counts are data', async (t) => {
  const { stdout } = await runCli(['decode', '-f', 'ndjson', String.raw`b'\x00\x00\x00\x0e\x00\x12\x00\x00\x00\x00\x00\x01\x00\x04a...'`]);
  t.like(JSON.parse(stdout), { clientId: 'a...', error: undefined });
});
