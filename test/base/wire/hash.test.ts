import test from 'ava';
import { fnv1a64 } from '../../../src/base/wire/hash.ts';

/** FNV-1a as it is defined, with integers of any size. */
function byDefinition(text: string): string {
  let hash = 0xcbf29ce484222325n;
  for (const byte of Buffer.from(text, 'latin1')) hash = ((hash ^ BigInt(byte)) * 0x100000001b3n) % 2n ** 64n;
  return hash.toString(16).padStart(16, '0');
}

test('FNV-1a gives the values that its draft lists', (t) => {
  t.is(fnv1a64(''), 'cbf29ce484222325');
  t.is(fnv1a64('a'), 'af63dc4c8601ec8c');
  t.is(fnv1a64('foobar'), '85944171f73967e8');
});

test('FNV-1a equals its definition for texts of all lengths', (t) => {
  const text = '192.0.2.1:51234 [2001:db8::1]:9092 -2147483648 4294967295 \x00\x7f\xff'.repeat(3);
  for (let end = 0; end <= text.length; end++) t.is(fnv1a64(text.slice(0, end)), byDefinition(text.slice(0, end)));
});
