import type { Section } from '../../../wording/description.ts';
import type { Message } from '../../../wording/message.ts';
import type { LinkedText } from '../../../wording/report.ts';
import type { Labels } from './labels.ts';

/** A section of `describe`, with its names as links. */
export function linkedSection({ note, rows = [], facts = [], ...section }: Section, labels: Labels): Section<LinkedText> {
  const linked = (text: Message) => labels.linked(text);
  return {
    ...section,
    ...(note && { note: linked(note) }),
    rows: rows.map((row) => {
      const cells = row.cells.map(linked);
      if (row.tone) return { cells, tone: row.tone };
      return row.isAbnormal ? { cells, tone: 'notable' } : { cells };
    }),
    facts: facts.map(linked),
  };
}
