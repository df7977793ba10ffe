import test from 'ava';
import { ByteBuffer } from '../../src/output/byte-buffer.ts';
import { appendJson } from '../../src/output/ndjson/value-json.ts';
import { encodeFrame } from '../../src/protocol/encode/encode.ts';
import { messages } from '../../src/protocol/schema/generated/messages.ts';
import type { MessagePlan } from '../../src/protocol/schema/plan.ts';
import { Schemas } from '../../src/protocol/schema/schemas.ts';
import { kafkaFrames, printedRecords } from '../helpers/kafka-records.ts';
import { recordBatch } from '../helpers/record-batch.ts';

const schemas = new Schemas();
schemas.add(messages);

for (const showRecords of [false, true]) {
  test(`records written from the tape equal the library's values, damaged or not (showRecords: ${showRecords})`, (t) => {
    for (const frame of kafkaFrames) {
      for (const place of [0.2, 0.4, 0.6, 0.8, null]) {
        const bytes = Buffer.from(frame.hex, 'hex');
        if (place !== null) bytes[Math.floor(place * bytes.length)] = 0x7f;
        const { value, text } = printedRecords(frame, bytes, { showRecords, showSecrets: false });
        const out = new ByteBuffer();
        appendJson(out, value);
        t.is(text, Buffer.from(out.view()).toString());
      }
    }
  });
}

for (const base of [2n ** 32n - 1n, 2n ** 53n - 1n, 2n ** 53n + 1n, -(2n ** 53n) - 1n, -1n]) {
  test(`offsets from ${base} on are exact`, (t) => {
    const batch = Buffer.from(recordBatch(0, 0, Array(3).fill({ key: null, value: null })), 'base64');
    batch.writeBigInt64BE(base);
    const partitionData = [{ index: 0, records: batch.toString('base64') }];
    const body = { transactionalId: null, acks: 1, timeoutMs: 1, topicData: [{ name: 'orders', partitionData }] };
    const bytes = encodeFrame(schemas.plan(0, 9, 'request') as MessagePlan, { correlationId: 1, clientId: null }, body);
    const { text } = printedRecords({ apiKey: 0, apiVersion: 9, side: 'request', hex: '', body }, bytes, {
      showRecords: false,
      showSecrets: false,
    });
    t.deepEqual(text.match(/(?<="offset":)-?\d+/g)?.map(BigInt), [base, base + 1n, base + 2n]);
  });
}
