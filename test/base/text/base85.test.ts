import test from 'ava';
import { fromBase85, toBase85 } from '../../../src/base/text/base85.ts';
import { fc } from '../../helpers/seeded.ts';

test('base85 restores any bytes, from five characters for each four, none of which means anything in HTML', (t) => {
  const extremes = fc.array(fc.constantFrom(0, 255)).map((values) => Uint8Array.from(values));
  fc.assert(
    fc.property(fc.oneof(fc.uint8Array({ maxLength: 100 }), extremes), (bytes) => {
      const text = toBase85(bytes);
      t.deepEqual(fromBase85(text), bytes);
      t.is(text.length, Math.ceil((bytes.length * 5) / 4));
      t.notRegex(text, /[^!-~]|[<=&"']/);
    }),
  );
});
