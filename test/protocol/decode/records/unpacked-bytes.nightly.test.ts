import { gzipSync } from 'node:zlib';
import test from 'ava';
import { MAX_UNPACKED_BYTES } from '../../../../src/limits.ts';
import { decodeFrame } from '../../../../src/protocol/decode/decode-frame.ts';
import { type Decoded, ENTRY_WORDS } from '../../../../src/protocol/decode/decoded.ts';
import { MessageContext } from '../../../../src/protocol/decode/message-context.ts';
import { nodeAt } from '../../../../src/protocol/decode/walk.ts';
import { encodeFrame } from '../../../../src/protocol/encode/encode.ts';
import { messages } from '../../../../src/protocol/schema/generated/messages.ts';
import { Kind, type MessagePlan } from '../../../../src/protocol/schema/plan.ts';
import { Schemas } from '../../../../src/protocol/schema/schemas.ts';
import { recordBatch } from '../../../helpers/record-batch.ts';

const BATCH_HEADER_BYTES = 61;
const GZIP = 1;

const schemas = new Schemas();
schemas.add(messages);
const produce = schemas.plan(0, 9, 'request') as MessagePlan;

const plain = Buffer.from(recordBatch(0, 0, [{ key: null, value: Buffer.alloc(1000, 'a') }]), 'base64');
/** What the records of one batch unpack to. */
const UNPACKED = plain.length - BATCH_HEADER_BYTES;

/** A batch with its records compressed. */
function packed(source = plain): Buffer {
  const batch = Buffer.concat([source.subarray(0, BATCH_HEADER_BYTES), gzipSync(source.subarray(BATCH_HEADER_BYTES))]);
  batch.writeInt32BE(batch.length - 12, 8);
  batch.writeInt16BE(GZIP, 21);
  return batch;
}

/** A Produce request with these batches for each partition. */
function produced(partitions: readonly (readonly Buffer[])[]): Decoded {
  const partitionData = partitions.map((batches, index) => ({ index, records: Buffer.concat(batches).toString('base64') }));
  const body = { transactionalId: null, acks: 1, timeoutMs: 1, topicData: [{ name: 'orders', partitionData }] };
  const frame = encodeFrame(produce, { correlationId: 1, clientId: null }, body);
  return decodeFrame(produce, frame, 0, frame.length);
}

const small = packed();
const refused = (limit: number) => `not unpacked: the message holds more than ${limit} bytes of records`;

/** Of each batch how many records are read, or why none are. */
function read(context: MessageContext, decoded: Decoded): (number | string)[] {
  const found: (number | string)[] = [];
  for (let index = 0; index < decoded.tapeLength; index += ENTRY_WORDS) {
    if (nodeAt(decoded, index).kind !== Kind.records) continue;
    for (const batch of context.records(decoded, index)?.batches() ?? []) {
      const count = [...batch.records()].length;
      found.push(batch.error ?? count);
    }
  }
  return found;
}

for (const partitions of [[4], [1, 1, 1, 1], [2, 2]]) {
  test(`MAX_UNPACKED_BYTES counts over the whole message, with ${partitions.join(' + ')} batches in its partitions`, (t) => {
    const decoded = produced(partitions.map((batches) => Array(batches).fill(small)));
    t.deepEqual(read(new MessageContext(4 * UNPACKED), decoded), [1, 1, 1, 1]);
    t.deepEqual(read(new MessageContext(3 * UNPACKED), decoded), [1, 1, 1, refused(3 * UNPACKED)]);
    t.deepEqual(read(new MessageContext(UNPACKED), decoded), [1, ...Array(3).fill(refused(UNPACKED))]);
  });
}

test('each reading of a message may unpack as much again', (t) => {
  const context = new MessageContext(UNPACKED);
  const decoded = produced([[small]]);
  t.deepEqual([read(context, decoded), read(context, decoded), read(context, produced([[small]]))], [[1], [1], [1]]);
});

test('the limit is MAX_UNPACKED_BYTES unless another is given', (t) => {
  const value = Buffer.alloc(1 << 20);
  const large = packed(Buffer.from(recordBatch(0, 0, [{ key: null, value }]), 'base64'));
  const decoded = produced([Array(MAX_UNPACKED_BYTES / value.length + 1).fill(large)]);
  t.deepEqual(read(new MessageContext(), decoded).slice(-2), [1, refused(MAX_UNPACKED_BYTES)]);
});
