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
    rows: rows.map(({ cells, isAbnormal, tone = isAbnormal ? 'notable' : undefined }) => ({
      cells: cells.map(linked),
      ...(tone && { tone }),
    })),
    facts: facts.map(linked),
  };
}
