import test from 'ava';
import { withLimitsTable } from './limits-table.ts';

test('the table of limits is put between its marks alone', (t) => {
  const marks = ['<!-- limits: from src/limits.ts, by npm run golden -->', '<!-- end of limits -->'];
  const written = withLimitsTable(`before\n${marks[0]}\nWhat stood here.\n${marks[1]}\nafter\n`);
  t.regex(written, /^before\n<!-- limits.+?-->\n\n\| what \| limit \|/);
  t.regex(written, /\| Size of a request or response \| 100 MiB \| .+`--max-frame`/);
  t.regex(written, /\| Connections open at once \| 262,144 \|/);
  t.true(written.endsWith('\n<!-- end of limits -->\nafter\n'));
  t.false(written.includes('What stood here'));
  t.throws(() => withLimitsTable('no marks'), { message: /no place/ });
});
