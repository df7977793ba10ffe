import test from 'ava';
import { replaceCharacters } from '../../src/base/text/replace-characters.ts';

test('replaceCharacters keeps the surrogate pairs of a long text together', (t) => {
  for (const prefix of ['', 'a']) {
    const text = prefix + '😀'.repeat(100_000);
    t.true(replaceCharacters(`${text}\n`, /\n|\p{Surrogate}/gu, () => '?') === `${text}?`);
  }
});
