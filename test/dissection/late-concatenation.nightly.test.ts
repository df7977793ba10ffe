// Concatenated files that are found only while a large file is dissected.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import test, { type ExecutionContext } from 'ava';
import { ignoreDiagnostics } from '../../src/diagnostics.ts';
import { Provisional } from '../../src/dissection/sources/provisional.ts';
import { diff, summary } from '../../src/index.ts';
import { MAX_PROVISIONAL_DIAGNOSTICS, MAX_PROVISIONAL_EXCHANGES, MAX_TIMESTAMP_SCAN_BYTES } from '../../src/limits.ts';
import type { Exchange } from '../../src/pipeline/kafka/exchange.ts';
import { readPackets } from '../helpers/dissect-packets.ts';
import { type CapturedPacket, concat, pcapFile, tcpConversation } from '../helpers/packets.ts';
import { type Files, padded } from '../helpers/packings.ts';
import { runCli } from '../helpers/run-cli.ts';
import { sampleMessages } from '../helpers/sample-capture.ts';
import { scratchFile, scratchFolder } from '../helpers/scratch.ts';
import { shifted } from '../live/twins.ts';

/** A handshake, nine exchanges and the close, with a packet each second. */
const packets = tcpConversation({ messages: sampleMessages(9) }).map((bytes, index) => ({ bytes, seconds: 1.7e9 + index, nanos: 0 }));
const requestOf = (correlationId: number) => 1 + 2 * correlationId;
const large = (part: readonly CapturedPacket[]) => padded(part, MAX_TIMESTAMP_SCAN_BYTES + 1e6);
const wrappedAt = (index: number): Files => [large(packets.slice(index)), packets.slice(0, index)];
const cat = (files: Files) => concat(...files.map((each) => pcapFile(each)));
const gzipped = (t: ExecutionContext, files: Files) => scratchFile(t, 'ring.pcap.gz', gzipSync(cat(files), { level: 1 }));
const IN_ORDER = [1, 2, 3, 4, 5, 6, 7, 8, 9];

async function list(...words: string[]) {
  const { stdout, stderr } = await runCli(words);
  const rows: { type: string; number: number; correlationId: number; status: string }[] = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  const exchanges = rows.filter(({ type }) => type === 'exchange');
  return { exchanges, ids: exchanges.map(({ correlationId }) => correlationId), stderr };
}

test.serial('older exchanges follow those that were printed, and show finds each by its number', async (t) => {
  const path = gzipped(t, wrappedAt(requestOf(6)));
  const { exchanges, ids, stderr } = await list(path);
  t.deepEqual(ids, [6, 7, 8, 9, 1, 2, 3, 4, 5]);
  t.deepEqual(
    exchanges.map(({ number }) => number),
    IN_ORDER,
  );
  t.regex(stderr, /the order of the packets had to be corrected after 4 exchanges/);

  for (const number of [2, 7]) t.deepEqual((await list('show', `${number}`, '-f', 'ndjson', path)).ids, [ids[number - 1]]);
  t.deepEqual((await list('--count', '6', path)).ids, ids.slice(0, 6));
});

test.serial('the view for people begins again in order of time, with ranges that rise', async (t) => {
  const { stdout } = await runCli(['-f', 'table', gzipped(t, wrappedAt(requestOf(6)))]);
  t.deepEqual(stdout.match(/^#\d+( to #\d+)?/gm), ['#1', '#2 to #4', '#5', '#6 to #9', '#1 to #4']);
});

test.serial('a response whose request is in a later part is printed once, with that request', async (t) => {
  const { exchanges, ids, stderr } = await list(gzipped(t, wrappedAt(requestOf(6) + 1)));
  t.deepEqual(ids, IN_ORDER);
  t.true(exchanges.every(({ status }) => status === 'complete'));
  t.notRegex(stderr, /warning/);
});

test.serial('a request whose response is in a later part is printed once, with that response', async (t) => {
  const [from, to] = [requestOf(3) + 1, requestOf(6)];
  const { exchanges, ids, stderr } = await list(gzipped(t, [large(packets.slice(0, from)), packets.slice(to), packets.slice(from, to)]));
  t.deepEqual(ids.toSorted(), IN_ORDER);
  t.true(exchanges.every(({ status }) => status === 'complete'));
  t.notRegex(stderr, /tcp-gap/);
});

test.serial('an ordinary large file that lacks packets gives the same events as a small one', async (t) => {
  const lossy = packets.toSpliced(requestOf(4) + 1, 1).slice(requestOf(1) + 1);
  const eventsOf = async (file: readonly CapturedPacket[]) => {
    const path = gzipped(t, [file]);
    return (await runCli(['--events', path])).stdout.replaceAll(path, '').trim().split('\n').slice(0, -1);
  };
  t.deepEqual(await eventsOf(large(lossy)), await eventsOf(lossy));
});

for (const [format, compress] of Object.entries({ gzip: gzipSync, zstd: zstdCompressSync }))
  test.serial(`files that were concatenated after ${format} are printed in time order`, async (t) => {
    const members = wrappedAt(requestOf(6)).map((file) => compress(pcapFile(file)));
    const { ids, stderr } = await list(scratchFile(t, 'ring', Buffer.concat(members)));
    t.deepEqual(ids, IN_ORDER);
    t.notRegex(stderr, /warning/);
  });

test.serial('a clock that was set back in a large file reorders nothing', async (t) => {
  const at = requestOf(6) + 1;
  const { ids, stderr } = await list(gzipped(t, [large(packets.slice(0, at)), shifted(packets.slice(at), -3600)]));
  t.deepEqual(ids, IN_ORDER);
  t.notRegex(stderr, /capture-unsorted/);
});

test.serial('the note before a second list blames no stored order that was right', async (t) => {
  const secondHost = gzipped(t, [large(packets), shifted(packets, 600)]);
  const { stdout, stderr } = await runCli(['-f', 'table', secondHost]);
  t.is(stdout.match(/^#1 /gm)?.length, 2);
  t.regex(stderr, /the list above may be incomplete or out of order, so all exchanges are listed again/);
  t.notRegex(stderr, /not stored in order/);
});

test.serial('an offset in --since counts from the oldest packet', async (t) => {
  t.deepEqual((await list('--since', `+${requestOf(4)}s`, gzipped(t, wrappedAt(requestOf(6))))).ids, IN_ORDER.slice(3));
});

test.serial('a run that prints at its end prints no diagnostic of the abandoned pass, and an urgent one once', async (t) => {
  const [from, to] = [requestOf(3) + 1, requestOf(6)];
  const path = gzipped(t, [large([...packets.slice(0, from), ...packets.slice(to)]), packets.slice(from, to)]);
  const folder = scratchFolder(t);
  for (const words of [['timeline'], ['-w', join(folder, 'extract.pcapng')], ['report', '-o', join(folder, 'report.html')]]) {
    const { stderr } = await runCli([...words, '--verbose', '--keylog', join(folder, 'missing'), path]);
    t.notRegex(stderr, /tcp-gap|capture-unsorted/);
    t.is(stderr.match(/key-log-unreadable/g)?.length, 1);
  }
});

test.serial('-w writes the packets in time order, also with a count', async (t) => {
  const path = gzipped(t, wrappedAt(requestOf(6)));
  const extract = join(scratchFolder(t), 'extract.pcapng');
  const writtenTimes = async (capture: string) => {
    await runCli([capture, '-w', extract]);
    return (await readPackets(readFileSync(extract))).map(({ seconds }) => seconds);
  };
  t.deepEqual(await writtenTimes(path), await writtenTimes(gzipped(t, [packets])));

  await runCli([path, '--count', '2', '-w', extract]);
  t.deepEqual((await list(extract)).ids, [1, 2]);
});

test.serial('diff reads only the concatenated side again', async (t) => {
  let passes = 0;
  const rows = await diff([pcapFile(packets), gzipped(t, wrappedAt(requestOf(6)))], { onSummary: () => passes++ });
  t.deepEqual(rows, []);
  t.is(passes, 2);
});

test.serial('a plain file has a misplaced part between two samples', async (t) => {
  const [from, to] = [requestOf(3) + 1, requestOf(5) + 1];
  const parts = [packets.slice(0, from), large(packets.slice(to, -2)), packets.slice(from, to), large(packets.slice(-2))];
  const { exchanges, ids } = await list(scratchFile(t, 'ring.pcap', pcapFile(parts.flat())));
  t.deepEqual(ids.toSorted(), IN_ORDER);
  t.true(exchanges.every(({ status }) => status === 'complete'));
});

test.serial('a second host whose times only go forward is aligned', async (t) => {
  const files = [large(packets), large(shifted(packets, 600))];
  const codesOf = async (inputs: Uint8Array[]) => (await summary(inputs)).flatMap((row) => (row.type === 'finding' ? row.code : []));
  const expected = await codesOf(files.map((file) => pcapFile(file)));
  t.true(expected.some((code) => code.includes('clock')));
  t.deepEqual(await codesOf([cat(files)]), expected);
});

test.serial('the order is checked at MAX_PROVISIONAL_EXCHANGES and at MAX_PROVISIONAL_DIAGNOSTICS', (t) => {
  const exchange = { connection: { client: '192.0.2.1:1' }, correlationId: 1, request: null, response: null } as Exchange;
  const cases: [number, (pass: Provisional) => unknown][] = [
    [MAX_PROVISIONAL_EXCHANGES, (pass) => pass.exchanges?.numberOf(exchange)],
    [MAX_PROVISIONAL_DIAGNOSTICS, (pass) => pass.diagnostics.report({ code: 'tcp-gap', message: '' })],
  ];
  for (const [limit, add] of cases) {
    const pass = new Provisional(ignoreDiagnostics, () => true, true);
    for (let count = 1; count < limit; count++) add(pass);
    t.false(pass.needsCheck);
    add(pass);
    t.true(pass.needsCheck);
  }
});
