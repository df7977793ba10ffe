import { paint, type Theme } from '../theme.ts';
import type { TreeField } from './tree-row.ts';

/** Columns that a field's meaning may take, its dots included. */
const MEANING_COLUMNS = 78;
const DOTS = '...';

/** ASCII text that is printed again and again, encoded once. */
export interface Piece {
  readonly bytes: Uint8Array;
  /** Bytes that take no column: the codes of styles. */
  readonly hidden: number;
}

/** What the lines of one field have in common. */
export interface Label {
  /** `Name string = `, or `Name[` for what an array holds. */
  readonly lead: Piece;
  /** `] Name string = ` for what an array holds, else null. */
  readonly leadEnd: Piece | null;
  /** The same without a type that the name says already, for lines that have no room. */
  readonly shortLeadEnd: Piece | null;
  /** From the end of the span to the end of the line: `B] The meaning.` */
  readonly tail: Piece;
  readonly about: string;
  /** What stands between a value and its length, where it has one: ` (compact, len+1=`. */
  readonly lengthPrefix: Piece;
  /** {@link TreeLine}'s: the lead behind the guides it was last printed with, the number of these, and all that there were. */
  guided: Piece;
  guides: number;
  readonly variants: Map<number, Piece>;
}

const encoder = new TextEncoder();

/** Encodes ASCII text with the codes of its styles; `columns` is what of it shows. */
export function piece(text: string, columns: number): Piece {
  const bytes = encoder.encode(text);
  return { bytes, hidden: bytes.length - columns };
}

/** A meaning of at most `columns` columns: the rest becomes three dots. */
export function cutMeaning(text: string, columns: number): string {
  return text.length <= columns ? text : text.slice(0, columns - DOTS.length) + DOTS;
}

export function createLabel(field: TreeField, theme: Theme): Label {
  const { name, type, isElement } = field;
  const painted = paint(theme[field.style], name);
  const lead = isElement ? piece(`${painted}[`, name.length + 1) : typed(painted, name.length, field, theme);
  const leadEnd = isElement ? typed(']', 1, field, theme) : null;
  const shortLeadEnd = isElement && name === type ? typed(']', 1, { ...field, type: '' }, theme) : leadEnd;
  const encoding = ` (${field.lengthEncoding}=`;
  const lengthPrefix = piece(encoding, encoding.length);
  const { about, tail } = tailOf(field.about, theme);
  return { lead, leadEnd, shortLeadEnd, about, tail, lengthPrefix, guided: lead, guides: 0, variants: new Map() };
}

/** A text of so many columns, then the field's type, and the equals sign before its value. */
function typed(text: string, columns: number, { type, hasValue }: TreeField, theme: Theme): Piece {
  const [lead, width] = type === '' ? [text, columns] : [`${text} ${paint(theme.type, type)}`, columns + type.length + 1];
  return hasValue ? piece(`${lead} = ${theme.value.open}`, width + 3) : piece(lead, width);
}

function tailOf(meaning: string, theme: Theme): Pick<Label, 'tail' | 'about'> {
  const about = cutMeaning(meaning, MEANING_COLUMNS);
  const shown = about === '' ? '' : ` ${paint(theme.about, about)}`;
  const columns = about === '' ? 0 : about.length + 1;
  return { about, tail: piece(`B]${theme.span.close}${shown}\n`, 2 + columns) };
}
