import { crc32, gzipSync } from 'node:zlib';
import test from 'ava';
import { BatchHeaders } from '../../../../src/protocol/decode/records/batch-headers.ts';
import { printedRecords } from '../../../helpers/kafka-records.ts';
import { bigEndian, concat, hex } from '../../../helpers/packets.ts';

function message(magic: number, offset: number, codec: number, value: Uint8Array): Uint8Array {
  const content = concat([magic, codec], new Uint8Array(magic === 0 ? 0 : 8), hex('ffffffff'), bigEndian(value.length, 4), value);
  const offsetField = Buffer.alloc(8);
  offsetField.writeBigInt64BE(BigInt(offset));
  return concat(offsetField, bigEndian(content.length + 4, 4), bigEndian(crc32(content), 4), content);
}

/** The JSON of a Produce v2 request with these records. */
function printedProduce(records: Uint8Array): string {
  const request = concat(
    hex('0000 0002 00000001 0000 0001 00007530 00000001 0001 74 00000001 00000000'),
    bigEndian(records.length, 4),
    records,
  );
  const frame = concat(bigEndian(request.length, 4), request);
  const produce = { apiKey: 0, apiVersion: 2, side: 'request', hex: '', body: {} } as const;
  return printedRecords(produce, frame, { showRecords: true, showSecrets: true }).text;
}

// The rules are those of Kafka's `AbstractLegacyRecordBatch.DeepRecordsIterator`.
for (const [title, magic, wrapperOffset, inner, expected, error] of [
  ['format 1 from a broker', 1, 102, [0, 1, 2], [100, 101, 102]],
  ['format 1 from the Java producer', 1, 2, [0, 1, 2], [0, 1, 2]],
  ['format 1 from a producer that leaves its offset at 0', 1, 0, [0, 1, 2], [0, 1, 2]],
  ['format 1 after compaction', 1, 109, [2, 5, 9], [102, 105, 109]],
  ['format 0 after compaction', 0, 109, [102, 105, 109], [102, 105, 109]],
  ['format 0 from a producer that leaves its offset at 0', 0, 0, [0, 1, 2], [0, 1, 2]],
  ['format 1 whose offset is too low', 1, 1, [0, 1, 2], [0, 1, 2], 'its offset 1 is below that of its last inner message, 2'],
  ['format 1 whose offset is negative', 1, -1, [0], [0], 'its offset -1 is below that of its last inner message, 0'],
] as const) {
  test(`computes the offsets in a compressed message of ${title}`, (t) => {
    const wrapper = message(magic, wrapperOffset, 1, gzipSync(concat(...inner.map((offset) => message(magic, offset, 0, hex('76'))))));
    const text = printedProduce(wrapper);
    const offsets = [...text.matchAll(/"offset":(-?\d+)/g)].map(([, offset]) => Number(offset));
    t.deepEqual(offsets, [wrapperOffset, ...expected]);
    t.is(/"recordsError":"(.*?)"/.exec(text)?.[1], error);

    const headers = new BatchHeaders(wrapper, 0, wrapper.length, false);
    t.true(headers.next());
    t.deepEqual([headers.baseOffset, headers.lastOffset, headers.records], [expected[0], wrapperOffset, inner.length]);
  });
}
