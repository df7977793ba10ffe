import { unwrapped } from '../../../../src/base/text/no-break.ts';
import { runInProcess } from '../../../helpers/run-cli.ts';

/** What `describe` prints on a terminal, or with null columns in a pipe. Throws unless it succeeds. */
export async function pageOf(words: readonly string[], file: string, columns: number | null = 100): Promise<string> {
  const terminal = columns === null ? null : { columns, rows: 50 };
  const { code, stdout, stderr } = await runInProcess(
    ['describe', '-q', '-f', 'table', '--no-color', '--no-pager', ...words, file],
    terminal,
  );
  if (code !== 0) throw new Error(`describe ${words.join(' ')} ${file}: ${stderr}`);
  return unwrapped(stdout.toString());
}

/** The lines of a section, from its title on. */
export function sectionOf(page: string, title: string): string[] {
  const lines = page.split('\n');
  const start = lines.findIndex((line) => line === title || line.startsWith(`${title}  `));
  if (start < 0) return [];
  return lines.slice(
    start,
    lines.findIndex((line, at) => at > start && !line.startsWith(' ')),
  );
}

/** The rows of a section's table, by heading. Cells are at least two spaces apart, and rows with fewer cells are left out. */
export function tableOf(page: string, title: string): Record<string, string>[] {
  const rows = sectionOf(page, title)
    .slice(1)
    .map((line) => line.trim().split(/ {2,}/));
  const [headings = [], ...cells] = rows.slice(rows.findIndex(({ length }) => length > 1));
  return cells
    .filter(({ length }) => length === headings.length)
    .map((row) => Object.fromEntries(row.map((cell, at) => [headings[at], cell])));
}

/** A section as one line. */
export function textOf(page: string, title: string): string {
  return sectionOf(page, title).join(' ').replace(/\s+/g, ' ');
}
