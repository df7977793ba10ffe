import test from 'ava';
import { MAX_TAPE_ENTRIES, MIN_BYTES_PER_FIELD } from '../../../src/limits.ts';
import { decodeFrame } from '../../../src/protocol/decode/decode-frame.ts';
import { ENTRY_WORDS } from '../../../src/protocol/decode/decoded.ts';
import { planOf } from '../../helpers/messages.ts';

/** The keys that a request names for one topic. Each is one field, and takes `bytes` with its length prefix. */
interface Keys {
  readonly count: number;
  readonly bytes: number;
}

function topicWith({ count, bytes }: Keys): Buffer {
  const varint = [0, 7, 14, 21].map((shift) => (((count + 1) >> shift) & 0x7f) | (shift < 21 ? 0x80 : 0));
  return Buffer.concat([Buffer.from('020274', 'hex'), Uint8Array.from(varint), Buffer.alloc(count * bytes, bytes), Buffer.alloc(1)]);
}

/** Decodes a DescribeConfigs request of version 4. Zeros after the body fill it up to `frameBytes`. */
function decode(topics: readonly Keys[], frameBytes = 0): { entries: number; limit: string | undefined } {
  const head = Buffer.from('000000000020000400000001000000', 'hex');
  const body = Buffer.concat([head, Uint8Array.of(topics.length + 1), ...topics.map(topicWith), Buffer.alloc(3)]);
  const frame = Buffer.concat([body], Math.max(body.length, frameBytes));
  frame.writeInt32BE(frame.length - 4, 0);

  const { tapeLength, error } = decodeFrame(planOf(32, 4, 'request'), frame, 0, frame.length);
  return { entries: tapeLength / ENTRY_WORDS, limit: error?.limit ?? error?.code };
}

const NO_KEYS = { count: 0, bytes: 1 };
const otherFields = decode([NO_KEYS, NO_KEYS]).entries;

for (const { about, first, frameBytes, limit } of [
  { about: 'a small frame', first: NO_KEYS, frameBytes: 0, limit: MAX_TAPE_ENTRIES },
  { about: 'a large frame', first: { count: 3_000_000, bytes: 3 }, frameBytes: 13_000_000, limit: 13_000_000 / MIN_BYTES_PER_FIELD },
  { about: 'a large frame of tiny fields', first: { count: 3_000_000, bytes: 1 }, frameBytes: 13_000_000, limit: MAX_TAPE_ENTRIES },
]) {
  for (const fields of [limit - 1, limit, limit + 1]) {
    test(`${about} with ${fields} fields is ${fields > limit ? 'too large' : 'decoded'}`, (t) => {
      const second = { count: fields - otherFields - first.count, bytes: 1 };
      const expected = { entries: Math.min(limit, fields), limit: fields > limit ? 'fields in one frame' : undefined };
      t.deepEqual(decode([first, second], frameBytes), expected);
    });
  }
}

test('an array with too many fields is refused before its first element', (t) => {
  t.is(decode([{ count: MAX_TAPE_ENTRIES, bytes: 3 }]).limit, undefined);

  const { entries, limit } = decode([{ count: MAX_TAPE_ENTRIES + 1, bytes: 3 }]);
  t.is(limit, 'fields in one array');
  t.true(entries < otherFields);
});
