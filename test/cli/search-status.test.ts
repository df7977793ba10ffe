import test from 'ava';
import type { Streams } from '../../src/cli/io/streams.ts';
import { SearchStatus } from '../../src/cli/run/search-status.ts';

function written(times: readonly number[], isPaging = false): string[] {
  const texts: string[] = [];
  const errorTerminal = {
    isTTY: true,
    columns: 80,
    write: (text: string) => texts.push(text),
    cursorTo() {},
    clearLine: () => texts.push('erased'),
  };
  const status = new SearchStatus({ errorTerminal, isPaging } as unknown as Streams, null);
  for (const millis of times) status.update({ trials: 400_000, found: 3 }, millis);
  status.clear();
  return texts;
}

test('a search for secrets shows its progress after two seconds, and erases it', (t) => {
  t.deepEqual(written([0, 700, 1400, 2100]), ['\rSearching for TLS secrets: 3 found, 400,000 keys tried', 'erased']);
});

test('short searches for secrets in a long run show no progress', (t) => {
  t.deepEqual(written([0, 700, 60_000, 60_700]), []);
});

test('the progress of a search for secrets is not written over a pager', (t) => {
  t.deepEqual(written([0, 700, 1400, 2100], true), []);
});
