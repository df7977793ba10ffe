import test from 'ava';
import { configRowMatcher, searchConfigs } from '../../src/report/config-search.ts';
import { searchWords } from '../../src/report/search.ts';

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
    const matchesRow = configRowMatcher(word);
    t.is(
      index.configLists.flat().some((config) => matchesRow(config.join(' '), config)),
      isFound,
    );
  });
}

for (const [search, words] of [
  ['"Orders", retention.ms="3600000"', ['orders', 'retention.ms=3600000']],
  ['"retention.ms=3600000"', ['retention.ms=3600000']],
  ['retention.ms=60000 (1 min), cleanup.policy=compact', ['retention.ms=60000', 'cleanup.policy=compact']],
  ['retention.ms=60000 (1 m', ['retention.ms=60000']],
  ['cleanup.policy=[compact,delete], orders', ['cleanup.policy=[compact,delete]', 'orders']],
  ['rule="a b=c" orders', ['rule=a b=c', 'orders']],
  ['orders retention.ms = 3600000 (1 hour)', ['orders', 'retention.ms=3600000']],
  ['rule = "a = b" retention.ms =1', ['rule=a = b', 'retention.ms=1']],
  ['retention.ms= orders', ['retention.ms=', 'orders']],
  ['done (validateOnly)', ['done', '(validateonly)']],
] as const) {
  test(`the search ${search} has the words ${words.join(' and ')}`, (t) => {
    t.deepEqual(searchWords(search), [...words]);
  });
}
