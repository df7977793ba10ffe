import { summary } from '../../src/index.ts';

/** The library's `summary`, but it rejects if a rule throws. Otherwise a test that expects no finding would pass with a broken rule. */
export const strictSummary: typeof summary = async (...args) => {
  const rows = await summary(...args);
  for (const row of rows) if (row.type === 'finding' && row.code === 'check-failed') throw new Error(row.text);
  return rows;
};
