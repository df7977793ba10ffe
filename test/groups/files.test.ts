import { globSync, readFileSync } from 'node:fs';
import { sep } from 'node:path';
import test from 'ava';
import { filesOf } from './files.ts';

test('the last tier runs each test file once', (t) => {
  const groups = globSync('test/groups/*.group.ts').map((path) => /load\('(\w+)'\)/.exec(readFileSync(path, 'utf8'))?.[1] ?? '');
  const files = globSync('test/**/*.test.ts').map((path) => path.replaceAll(sep, '/'));
  t.deepEqual([...groups, null].flatMap((group) => filesOf(group, 'nightly')).sort(), files.sort());
});
