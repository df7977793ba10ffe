// A pipe that is too large to be a file from the start is one for every later pass.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import test from 'ava';
import { MAX_PIPE_MEMORY_BYTES } from '../../src/limits.ts';
import { cutAndUndo, LONG, POLLED, POLLS, rotatedAt, SHORT } from '../helpers/cut-and-undo.ts';
import { concat, pcapFile } from '../helpers/packets.ts';
import { padded } from '../helpers/packings.ts';
import { readAll } from '../helpers/read-all.ts';
import { runCli, spawnCli } from '../helpers/run-cli.ts';
import { scratchFile, scratchFolder } from '../helpers/scratch.ts';
import { shifted } from '../live/twins.ts';

const large = (packets: Parameters<typeof padded>[0]) => pcapFile(padded(packets, MAX_PIPE_MEMORY_BYTES + 1e6));
const [first = [], second = [], third = []] = rotatedAt(cutAndUndo(), [92, 172]);
const ring = () => concat(large(third), pcapFile(first), pcapFile(second));
const piped = (...words: string[]) => spawnCli([...words, '-'], { input: ring() });

test('-w writes each exchange of a concatenated pipe, in order', async (t) => {
  const path = join(scratchFolder(t), 'extract.pcapng');
  await piped('-w', path);
  const { exchanges } = await readAll(path);
  t.deepEqual(
    exchanges.map(({ correlationId, status }) => [correlationId, status]),
    POLLED.map((_, poll) => [poll + 1, 'complete']),
  );
});

test('show has the packets of an exchange in a concatenated pipe', async (t) => {
  const { stdout } = await piped('show', '1', '-f', 'ndjson');
  t.like(JSON.parse(stdout.split('\n')[0] ?? ''), { correlationId: 18, status: 'complete' });
  t.regex(stdout, /frame\.number in \{1, \d+\}/);
});

test('describe finds the kind of a name in a pipe', async (t) => {
  t.like(JSON.parse((await piped('describe', 'orders', '--rows', 'lastValue')).stdout), { value: LONG });
});

test('the report of a pipe has the pages and exchanges of its file', async (t) => {
  const path = join(scratchFolder(t), 'report.html');
  const contents = () => {
    const packed = /id="report-data">([^<]*)/.exec(readFileSync(path, 'utf8'))?.[1] ?? '';
    const { pages, exchanges } = JSON.parse(gunzipSync(Buffer.from(packed, 'base64')).toString());
    return { pages: pages.length, exchanges: exchanges.map(({ id }: { id: unknown }) => id) };
  };

  await runCli(['report', '--topic', 'orders', '-o', path, scratchFile(t, 'ring.pcap', ring())]);
  const ofFile = contents();
  t.true(ofFile.pages > 0 && ofFile.exchanges.length >= POLLS);

  await piped('report', '--topic', 'orders', '-o', path);
  t.deepEqual(contents(), ofFile);
});

test('the terminal view of a concatenated pipe ends on the last value, and its ranges rise', async (t) => {
  const { stdout } = await piped('-f', 'table', '--depth', '0');
  const values = Array.from(stdout.matchAll(/→ (\d+) \(/g), ([, value]) => value);
  t.true(values.includes(SHORT));
  t.is(values.at(-1), LONG);

  const ranges = Array.from(stdout.matchAll(/#(\d+) to #(\d+)/g), ([, from, to]) => Number(to) - Number(from));
  t.true(ranges.length > 0 && ranges.every((length) => length > 0));
});

test('an offset in --since loses nothing of a concatenated pipe', async (t) => {
  const { stdout } = await piped('--since', '+45s', '--status', 'complete');
  t.is(stdout.trim().split('\n').length, POLLS - 5);
});

test('the large captures of two hosts an hour apart have each exchange once, and --until selects by either clock', async (t) => {
  const paths = [0, 3600].map((ahead) => scratchFile(t, 'host.pcap', large(shifted(cutAndUndo(), ahead))));
  t.is((await readAll(paths)).exchanges.length, POLLS);

  const { exchanges, codes } = await readAll(paths, { filter: { until: '+10m' } });
  t.is(exchanges.filter(({ status }) => status === 'complete').length, POLLS);
  t.false(codes.includes('tcp-gap'));
});
