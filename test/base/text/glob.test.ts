import test from 'ava';
import { globRegex } from '../../../src/base/text/glob.ts';

const cases: readonly [glob: string, matching: string[], others: string[]][] = [
  ['a.b', ['a.b'], ['axb', 'a.bc']],
  ['a?', ['ab', 'a\n', 'a😀'], ['a', 'abc']],
  ['**', ['', 'a'], []],
  ['a*a', ['aa', 'aba'], ['a', 'aab']],
  ['*ab*1*ab', ['ab1ab', 'aabab11abab'], ['ab1a', '1abab', 'ab1abc']],
  ['(*\\*?)', ['(\\x)', '(a\\b\\c)'], ['(\\)']],
];

for (const [glob, matching, others] of cases) {
  test(`${glob} matches only its texts`, (t) => {
    t.deepEqual(
      [...matching, ...others].filter((text) => globRegex(glob).test(text)),
      matching,
    );
  });
}

test('a glob with many stars rejects a text that nearly matches without trying all splits', (t) => {
  t.false(globRegex(`${'a*'.repeat(40)}b`).test('a'.repeat(30_000)));
});
