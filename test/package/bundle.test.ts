import { readFileSync } from 'node:fs';
import test from 'ava';

// tools/bundle.ts finds the getters by their text, which a new version of the bundler may change.
test('the bundle exports functions as plain properties', (t) => {
  t.true(readFileSync('dist/bundle/cli/run.cjs', 'utf8').includes('exports.wrapText = wrapText;'));
});
