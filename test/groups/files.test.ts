import { globSync, readFileSync } from 'node:fs';
import { basename, sep } from 'node:path';
import test from 'ava';
import { filesByProcess } from './files.ts';

const filesMatching = (pattern: string) => globSync(pattern).map((path) => path.replaceAll(sep, '/'));

for (const [tier, laterTiers] of [
  ['quick', ['slow', 'nightly']],
  ['slow', ['nightly']],
  ['nightly', []],
] as const) {
  test(`the tier ${tier} runs each of its test files, and of those before it, once`, (t) => {
    const files = filesMatching('test/**/*.test.ts').filter((path) => !laterTiers.some((later) => path.endsWith(`.${later}.test.ts`)));
    t.deepEqual([...filesByProcess(tier).values()].flat().sort(), files.sort());
  });
}

test('each group of test files has a file that loads it', (t) => {
  const groups = [...filesByProcess('nightly').keys()].filter((path) => path.endsWith('.group.ts'));
  t.deepEqual(groups.sort(), filesMatching('test/groups/*.group.ts').sort());
  for (const path of groups) t.true(readFileSync(path, 'utf8').includes(`load('${basename(path, '.group.ts')}')`), path);
});
