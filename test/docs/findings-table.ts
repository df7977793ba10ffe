import { findingCodes } from '../../src/analysis/findings/codes.ts';

const MARKED = /(?<=^<!-- findings: from src\/printed\/findings\.ts, by npm run golden -->\n)(.*?)(?=^<!-- end of findings -->$)/ms;

/** A document with the table of what `summary` finds put right. */
export function withFindingsTable(document: string): string {
  if (!MARKED.test(document)) throw new Error('the document has no place for the findings');
  const rows = Object.entries(findingCodes).map(([code, { severity, about }]) => `| \`${code}\` | ${severity} | ${about} |`);
  return document.replace(MARKED, () => ['', '| code | severity | what it tells |', '| --- | --- | --- |', ...rows, '', ''].join('\n'));
}
