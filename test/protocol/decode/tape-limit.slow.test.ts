import test from 'ava';
import { MAX_TAPE_ENTRIES, MIN_BYTES_PER_FIELD } from '../../../src/limits.ts';
import { decodeFrame } from '../../../src/protocol/decode/decode-frame.ts';
import { ENTRY_WORDS } from '../../../src/protocol/decode/decoded.ts';
import { planOf } from '../../helpers/messages.ts';

/**
 * A request of version 4 for one topic with so many keys, each of one byte and a tape entry of its own. Zeros after the body fill it up to
 * `frameBytes`.
 */
function frameOf(keys: number, frameBytes: number): Uint8Array {
  const head = Buffer.from('00000000002000040000000100000002020274', 'hex');
  const count = [0, 7, 14, 21].map((shift) => (((keys + 1) >> shift) & 0x7f) | (shift < 21 ? 0x80 : 0));
  const body = Buffer.concat([head, Uint8Array.from(count), Buffer.alloc(keys, 1), Buffer.alloc(4)]);
  const bytes = Buffer.concat([body], Math.max(body.length, frameBytes));
  bytes.writeInt32BE(bytes.length - 4, 0);
  return bytes;
}

function entriesOf(keys: number, frameBytes = 0): { entries: number; code: string | undefined } {
  const frame = frameOf(keys, frameBytes);
  const { tapeLength, error } = decodeFrame(planOf(32, 4, 'request'), frame, 0, frame.length);
  return { entries: tapeLength / ENTRY_WORDS, code: error?.code };
}

const others = entriesOf(0).entries;

for (const { size, frameBytes, limit } of [
  { size: 'small', frameBytes: 0, limit: MAX_TAPE_ENTRIES },
  { size: 'large', frameBytes: 10_000_000, limit: 10_000_000 / MIN_BYTES_PER_FIELD },
]) {
  for (const fields of [limit - 1, limit, limit + 1]) {
    const code = fields > limit ? 'too-large' : undefined;
    test(`a ${size} frame with ${fields} fields is ${code ?? 'decoded'}`, (t) => {
      t.deepEqual(entriesOf(fields - others, frameBytes), { entries: Math.min(limit, fields), code });
    });
  }
}
