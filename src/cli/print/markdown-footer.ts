import type { Cells } from '../../output/tables/cells.ts';
import type { TablePrinter } from '../../output/tables/table.ts';
import { copiesNote, SHOW_COPIES } from '../../wording/duplicates.ts';
import { provenanceText } from '../../wording/provenance.ts';
import type { Run } from '../run/run.ts';

/**
 * The last paragraphs of Markdown output, whose reader sees neither the command line nor stderr. They say which captures were read, and how
 * many exchanges were left out as copies that a proxy or NAT forwarded.
 */
export function markdownFooter({ outcome: { records, skippedCopies } }: Run, printer: TablePrinter, cells: Cells): string {
  const [first] = records;
  if (first === undefined) return '';
  const provenance = cells.plain(provenanceText({ ...first, files: records.flatMap(({ files }) => files) }));
  const duplicates = skippedCopies > 0 ? [cells.plain(copiesNote(skippedCopies)), cells.exactCommand(SHOW_COPIES)] : [];
  return [...duplicates, provenance].map((cell) => printer.indented(cell)).join('');
}
