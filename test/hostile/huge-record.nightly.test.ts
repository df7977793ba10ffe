import { closeSync, openSync, statSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import test from 'ava';
import { crc32c } from '../../src/base/wire/crc32c.ts';
import { captureOf } from '../helpers/lab.ts';
import { type PlainRecord, recordBatch } from '../helpers/record-batch.ts';
import { runInProcess, spawnCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { produce } from '../helpers/traffic-lab.ts';

const HUGE_BYTES = 60 << 20;
const BATCH_HEADER_BYTES = 61;
const GZIP = 1;
const SHOW = ['show', 'record:orders-0@0', '-f', 'tree'];
const small = Buffer.from('k');

function captureWith(record: PlainRecord): Uint8Array {
  return compressedCapture(Buffer.from(recordBatch(0, 0, [record]), 'base64'));
}

function compressedCapture(plain: Buffer): Uint8Array {
  const batch = Buffer.concat([plain.subarray(0, BATCH_HEADER_BYTES), gzipSync(plain.subarray(BATCH_HEADER_BYTES))]);
  batch.writeInt32BE(batch.length - 12, 8);
  batch.writeInt16BE(GZIP, 21);
  batch.writeUInt32BE(crc32c(batch, 21, batch.length), 17);
  return captureOf({ script: [produce(1, { 'orders-0': { records: [batch] } })] });
}

test.serial('a compressed record with 30 million headers is refused at their count', async (t) => {
  // The record's length of 60,000,009, no key and no value, and the count. Each header is then two zeros.
  const start = Buffer.from('929c9c39' + '0000000101' + '808ece1c', 'hex');
  const header = Buffer.from(recordBatch(0, 0, [{ key: null, value: null }]), 'base64').subarray(0, BATCH_HEADER_BYTES);
  const capture = compressedCapture(Buffer.concat([header, start, Buffer.alloc(60_000_000)]));

  const { code, stderr } = await spawnCli(['--rows', 'record', scratchFile(t, 'huge.pcap', capture)]);
  t.is(code, 0);
  t.regex(stderr, /packet \d+: records-unreadable: .* fields in one array/);
});

const records: Readonly<Record<string, () => PlainRecord>> = {
  'a value of line breaks': () => ({ key: small, value: Buffer.alloc(HUGE_BYTES, 'a\n') }),
  'a binary key': () => ({ key: Buffer.alloc(HUGE_BYTES, 0xff), value: small }),
  'a header of zeros': () => ({ key: small, value: small, headers: [{ key: small, value: Buffer.alloc(HUGE_BYTES) }] }),
};

for (const [title, record] of Object.entries(records)) {
  test.serial(`${title} with 60 MiB is cut by show and on a terminal, and is otherwise printed whole`, async (t) => {
    const input = ['--show-records', scratchFile(t, 'huge.pcap', captureWith(record()))];
    t.regex((await spawnCli([...SHOW, ...input])).stdout, /… \(62914560 bytes/);
    const line = await runInProcess(['--rows', 'record', '--no-color', ...input], { columns: 80, rows: 24 });
    t.regex(line.stdout.toString(), /^.{79}…\n/);
    for (const words of [[...SHOW, '--full'], ...['line', 'csv'].map((format) => ['--rows', 'record', '-f', format])]) {
      const output = scratchFile(t, 'output', '');
      const stdout = openSync(output, 'w');
      t.like(await spawnCli([...words, ...input], { stdout }), { code: 0 }, words.join(' '));
      closeSync(stdout);
      t.true(statSync(output).size > HUGE_BYTES, words.join(' '));
    }
  });
}
