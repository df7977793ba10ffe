import { statSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import test from 'ava';
import { crc32c } from '../../../../src/base/wire/crc32c.ts';
import { MAX_BATCH_MEMO_BYTES } from '../../../../src/limits.ts';
import { DataDecoder } from '../../../../src/protocol/decode/data-decoder.ts';
import { BatchMemo } from '../../../../src/protocol/decode/records/batch-memo.ts';
import { RecordBatch } from '../../../../src/protocol/decode/records/record-batch.ts';
import { recordValue } from '../../../../src/protocol/decode/records/record-values.ts';
import { UnpackedBytes } from '../../../../src/protocol/decode/records/unpacked-bytes.ts';
import { BATCH_HEADER_BYTES } from '../../../../src/protocol/schema/batch-layout.ts';
import { repeatRecording } from '../../../bench/recordings/repeat.ts';
import { recordBatch } from '../../../helpers/record-batch.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';

const BYTES = 1 << 16;

/** A batch of one record, in gzip's stored blocks so that it stays large. `damage` comes before the checksum is made. */
function gzipBatch(baseOffset: number, letter: string, damage = (bytes: Buffer) => bytes): Buffer {
  const plain = Buffer.from(recordBatch(baseOffset, 0, [{ key: null, value: Buffer.alloc(2000, letter) }]), 'base64');
  const batch = Buffer.concat([plain.subarray(0, BATCH_HEADER_BYTES), damage(gzipSync(plain.subarray(BATCH_HEADER_BYTES), { level: 0 }))]);
  batch.writeInt32BE(batch.length - 12, 8);
  batch.writeInt16BE(1, 21);
  batch.writeUInt32BE(crc32c(batch, 21, batch.length), 17);
  return batch;
}

function read(bytes: Buffer, memo: BatchMemo) {
  const tapes = { headers: new DataDecoder(), records: new DataDecoder() };
  const decoders = { ...tapes, memo, unpacked: new UnpackedBytes(), unpackedBytes: 0, maxUnpackedBytes: BYTES };
  const batch = new RecordBatch(decoders, bytes, 0, 0, bytes.length, true);
  const records = Array.from(batch.records(), (record) => recordValue(record, null, null, { showRecords: true, showSecrets: true }));
  return { records, isValid: batch.isChecksumValid, error: batch.error, unpackedBytes: decoders.unpackedBytes };
}

test('a batch reads the same whatever was read before it', (t) => {
  const produced = gzipBatch(0, 'a');
  const withItsChecksum = gzipBatch(0, 'b').fill(produced.subarray(17, 21), 17, 21);
  const batches = [produced, gzipBatch(700, 'a'), withItsChecksum, gzipBatch(0, 'b'), gzipBatch(0, 'a', (bytes) => bytes.fill(0, 0, 2))];
  const memo = new BatchMemo();
  for (const bytes of [...batches, ...batches]) t.deepEqual(read(bytes, memo), read(bytes, new BatchMemo()));
  t.false(read(withItsChecksum, memo).isValid);
  t.like(read(gzipBatch(700, 'a'), memo), { records: [{ offset: 700, value: 'a'.repeat(2000) }], isValid: true });
  t.not(memo.records, null);
});

test('MAX_BATCH_MEMO_BYTES: earlier batches are forgotten, and records that do not fit are not kept', (t) => {
  const memo = new BatchMemo();
  const recordsOf = (index: number) => {
    const bytes = Buffer.alloc(BYTES, `${index},`);
    t.true(memo.check(crc32c(bytes, 0, BYTES), bytes, 0, BYTES));
    return memo.records?.length;
  };
  recordsOf(0);
  memo.keep(Buffer.alloc(MAX_BATCH_MEMO_BYTES));
  t.is(recordsOf(0), undefined);
  memo.keep(Buffer.alloc(5));
  t.deepEqual([recordsOf(1), recordsOf(0)], [undefined, 5]);
  for (let index = 1; index <= MAX_BATCH_MEMO_BYTES / BYTES; index++) recordsOf(index);
  t.is(recordsOf(0), undefined);
});

test.serial('the benchmark gains nothing from repeating its recording', async (t) => {
  const { keep } = BatchMemo.prototype;
  t.teardown(() => void Object.assign(BatchMemo.prototype, { keep }));
  const path = scratchFile(t, 'busy.pcap', '');
  const decompressions = async (bytes: number) => {
    let count = 0;
    BatchMemo.prototype.keep = function (records) {
      count++;
      keep.call(this, records);
    };
    repeatRecording('busy', path, bytes);
    await runCli(['--api', 'all', path]);
    return count;
  };
  const once = await decompressions(1);
  const fourTimes = await decompressions(4 * statSync(path).size);
  // Where the memo happens to be cleared moves the count by a few batches.
  t.true(once > 0 && fourTimes > 3.6 * once, `${once} and ${fourTimes}`);
});
