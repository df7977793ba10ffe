import { unwrapped } from '../base/text/no-break.ts';
import { columnsOf } from './text.ts';
import { paint, type Style } from './theme.ts';

/** Text that is safe for a terminal, and the column at which it should begin. */
export interface AlignedCell {
  readonly text: string;
  readonly style: Style;
  readonly column: number;
}

/**
 * Lays out the cells in one line, uncut and at least `gap` columns apart. Returns null if they don't fit into `width`. A long cell pushes
 * the next ones to the right. If the line is short of room, the rightmost cells lose their padding first. Empty cells are omitted.
 */
export function alignedLine(cells: readonly AlignedCell[], gap: number, width: number): string | null {
  const [first, ...others] = cells.filter(({ text }) => text !== '');
  if (first === undefined) return '';
  let end = first.column + columnsOf(first.text);
  let spare = others.reduce((left, { text }) => left - gap - columnsOf(text), width - end);
  if (spare < 0) return null;
  let line = ' '.repeat(first.column) + paint(first.style, unwrapped(first.text));
  for (const { text, style, column } of others) {
    const padding = Math.min(spare, Math.max(0, column - end - gap));
    line += ' '.repeat(gap + padding) + paint(style, unwrapped(text));
    end += gap + padding + columnsOf(text);
    spare -= padding;
  }
  return line;
}
