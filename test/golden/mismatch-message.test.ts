import test from 'ava';
import { mismatchMessage } from '../helpers/golden-file.ts';

const HEADING = 'The output (+) differs from a.txt (-). If that is intended, run: npm run golden';
const padding = 'x'.repeat(5000);

const cases = {
  'a changed line': { expected: 'a\nb\nc\n', actual: 'a\nB\nc\n', printed: ['line 2:', '- b', '+ B'] },
  'an inserted line, and not those that it moves': { expected: 'a\nb\nc\n', actual: 'a\nnew\nb\nc\n', printed: ['line 2:', '+ new'] },
  'a missing final newline': { expected: 'a\n', actual: 'a', printed: ['line 1:', '- a', '+ a', ' No newline at end of file'] },
  'the changed part of a long line': {
    expected: `${padding}1\n`,
    actual: `${padding}2\n`,
    printed: ['line 1:', `- …${'x'.repeat(80)}1`, `+ …${'x'.repeat(80)}2`],
  },
  'the beginning of a long difference': {
    expected: 'a\n'.repeat(100),
    actual: '',
    printed: ['line 1:', ...Array(39).fill('- a'), 'and 61 more lines'],
  },
};

for (const [title, { expected, actual, printed }] of Object.entries(cases)) {
  test(`a failing golden test prints ${title}`, (t) => {
    t.deepEqual(mismatchMessage('a.txt', expected, actual).split('\n'), [HEADING, ...printed]);
  });
}
