import test from 'ava';
import { utf8Text, uuidText } from '../../../src/base/wire/text.ts';

test('cached strings stay right when they share a slot, a prefix or a buffer', (t) => {
  const bytes = Buffer.alloc(70, 'ü');
  const wrong: string[] = [];
  for (let round = 0; round < 3000; round++) {
    bytes.writeUInt16BE(round >> 1, (round >> 1) % 68);
    for (let end = bytes.length; end >= 1; end--) {
      if (utf8Text(bytes, 1, end) !== bytes.toString('utf8', 1, end)) wrong.push(bytes.toString('hex', 1, end));
    }
    if (uuidText(bytes, 1) !== bytes.toString('base64url', 1, 17)) wrong.push(bytes.toString('hex', 1, 17));
  }
  t.deepEqual(wrong, []);
});
