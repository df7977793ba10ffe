import { globSync, readFileSync } from 'node:fs';
import { sep } from 'node:path';
import test from 'ava';
import { filesOf, STARTED_FILES } from './files.ts';

const filesMatching = (patterns: readonly string[]) => globSync(patterns).map((path) => path.replaceAll(sep, '/'));

/** A file of test/groups stands for those that it loads. */
function testFilesIn(path: string): string[] {
  if (!path.startsWith('test/groups/')) return [path];

  const [, group = '', tier = ''] = /load\('(\w+)', '(\w+)'\)/.exec(readFileSync(path, 'utf8')) ?? [];
  return filesOf(group, tier).map((each) => `test/${each}`);
}

test('each quick or slow test file runs once', (t) => {
  const files = filesMatching(['test/**/*.test.ts']).filter((path) => !/\.(long|nightly)\./.test(path));
  t.deepEqual(filesMatching(STARTED_FILES).flatMap(testFilesIn).sort(), files.sort());
});
