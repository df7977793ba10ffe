import type { Cells } from '../../output/tables/cells.ts';
import type { TablePrinter } from '../../output/tables/table.ts';
import { provenanceText } from '../../wording/provenance.ts';
import type { Run } from '../run/run.ts';

/** The last paragraphs of Markdown output, whose reader sees neither the command line nor stderr. */
export function markdownFooter({ records }: Run, printer: TablePrinter, cells: Cells): string {
  const [first] = records;
  if (first === undefined) return '';
  const provenance = cells.plain(provenanceText({ ...first, files: records.flatMap(({ files }) => files) }));
  return printer.indented(provenance);
}
