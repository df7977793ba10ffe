import test from 'ava';
import { ByteBuffer } from '../../src/output/byte-buffer.ts';

for (const character of ['a', 'é', '€', '😀']) {
  test(`text of ${character} is appended whole, also where the buffer has to grow`, (t) => {
    const out = new ByteBuffer();
    const text = character.repeat(7);
    for (let count = 0; count < 20_000; count++) out.utf8(text);
    t.true(Buffer.from(out.view()).equals(Buffer.from(text.repeat(20_000))));
  });
}
