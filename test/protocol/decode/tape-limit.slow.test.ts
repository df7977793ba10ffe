import test from 'ava';
import { MAX_FRAME_ELEMENTS, MAX_TAPE_ENTRIES, MIN_BYTES_PER_ELEMENT, MIN_BYTES_PER_FIELD } from '../../../src/limits.ts';
import { decodeFrame } from '../../../src/protocol/decode/decode-frame.ts';
import { ENTRY_WORDS } from '../../../src/protocol/decode/decoded.ts';
import { planOf } from '../../helpers/messages.ts';

/** Equal topics in a request. A topic has five fields, and each of its empty keys is one more. */
interface Topics {
  readonly count?: number;
  readonly nameBytes?: number;
  readonly keys?: number;
}

const FIELDS_PER_TOPIC = 5;

/** The length of a compact array, in four bytes. */
function lengthOf(count: number): Uint8Array {
  return Uint8Array.from([0, 7, 14, 21], (shift) => (((count + 1) >> shift) & 0x7f) | (shift < 21 ? 0x80 : 0));
}

function bytesOf({ count = 1, nameBytes = 0, keys = 0 }: Topics): Buffer {
  const name = Buffer.alloc(1 + nameBytes, 1 + nameBytes);
  const topic = Buffer.concat([Uint8Array.of(2), name, lengthOf(keys), Buffer.alloc(keys, 1), Buffer.alloc(1)]);
  return Buffer.alloc(count * topic.length, topic);
}

/** Decodes a DescribeConfigs request of version 4. Zeros after the body fill it up to `frameBytes`. */
function decode(topics: readonly Topics[], frameBytes = 0): { entries: number; limit: string | undefined } {
  const head = Buffer.from('000000000020000400000001000000', 'hex');
  const count = topics.reduce((sum, { count = 1 }) => sum + count, 0);
  const body = Buffer.concat([head, lengthOf(count), ...topics.map(bytesOf), Buffer.alloc(3)]);
  const frame = Buffer.concat([body], Math.max(body.length, frameBytes));
  frame.writeInt32BE(frame.length - 4, 0);

  const { tapeLength, error } = decodeFrame(planOf(32, 4, 'request'), frame, 0, frame.length);
  return { entries: tapeLength / ENTRY_WORDS, limit: error?.limit ?? error?.code };
}

const fieldsWithOneTopic = decode([{}]).entries;

for (const { about, first, frameBytes, limit } of [
  { about: 'a small frame', first: { count: 1 }, frameBytes: 0, limit: MAX_TAPE_ENTRIES },
  { about: 'a large frame', first: { count: 800_000, nameBytes: 4 }, frameBytes: 13_000_000, limit: 13_000_000 / MIN_BYTES_PER_FIELD },
  { about: 'a large frame of tiny fields', first: { count: 800_000 }, frameBytes: 13_000_000, limit: MAX_TAPE_ENTRIES },
]) {
  for (const fields of [limit - 1, limit, limit + 1]) {
    test(`${about} with ${fields} fields is ${fields > limit ? 'too large' : 'decoded'}`, (t) => {
      const second = { keys: fields - fieldsWithOneTopic - first.count * FIELDS_PER_TOPIC };
      const expected = { entries: Math.min(limit, fields), limit: fields > limit ? 'fields in one frame' : undefined };
      t.deepEqual(decode([first, second], frameBytes), expected);
    });
  }
}

test('an array with too many fields is refused before its first element', (t) => {
  const most = Math.floor(MAX_TAPE_ENTRIES / FIELDS_PER_TOPIC);
  t.is(decode([{ count: most, nameBytes: 4 }]).limit, undefined);

  const { entries, limit } = decode([{ count: most + 1, nameBytes: 4 }]);
  t.is(limit, 'fields in one array');
  t.true(entries < fieldsWithOneTopic);
});

for (const { about, frameBytes, limit } of [
  { about: 'a frame below 100 MiB', frameBytes: 20_000_000, limit: MAX_FRAME_ELEMENTS },
  { about: 'a larger frame', frameBytes: 125_000_000, limit: 125_000_000 / MIN_BYTES_PER_ELEMENT },
]) {
  test(`the elements of all arrays in ${about} count together, and the array that exceeds ${limit} is refused at its count`, (t) => {
    // The long names earn the frame room for its fields.
    const first = { count: 100_000, nameBytes: 100, keys: 20 };
    const keysLeft = limit - first.count * (1 + first.keys) - 1;
    t.is(decode([first, { keys: keysLeft }], frameBytes).limit, undefined);

    const refused = decode([first, { keys: keysLeft + 1 }], frameBytes);
    t.is(refused.limit, 'array elements in one frame');
    t.is(Math.floor(refused.entries / (FIELDS_PER_TOPIC + first.keys)), first.count);
  });
}
