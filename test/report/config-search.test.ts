import test from 'ava';
import { searchConfigs } from '../../src/report/config-search.ts';

const index: Parameters<typeof searchConfigs>[0] = {
  configLists: [[['cleanup.policy', 'compact,delete'], ['ssl.key.password']]],
  resourceLists: [[['orders', 0]]],
};

for (const [word, isFound] of [
  ['cleanup.policy=[compact,delete]', true],
  ['cleanup.policy=compact,delete', true],
  ['cleanup.policy=delete', true],
  ['cleanup.policy=comp', false],
  ['policy=delete', false],
  ['password', true],
  ['ssl.key.password=', false],
] as const) {
  test(`the search for ${word} finds ${isFound ? 'the' : 'no'} config`, (t) => {
    t.deepEqual(searchConfigs(index, word, [word]), [isFound]);
  });
}
