import { paint, type Theme } from '../theme.ts';
import type { TreeField } from './tree-row.ts';

/** The maximum width of a field's description, including the ellipsis. */
const MAX_DESCRIPTION_COLUMNS = 78;
const DOTS = '...';

/** ASCII text that is printed many times, and so is encoded only once. */
export interface Piece {
  readonly bytes: Uint8Array;
  /** The number of bytes that are escape codes, and so take no column. */
  readonly escapeBytes: number;
}

/** The precomputed parts that all lines of one field share. */
export interface Label {
  /** `Name string = `, or `Name[` for an array element. */
  readonly lead: Piece;
  /** `] Name string = ` for an array element, otherwise null. */
  readonly leadEnd: Piece | null;
  /** A shorter `leadEnd` for full lines. It omits the type if that equals the name. */
  readonly shortLeadEnd: Piece | null;
  /** From the end of the byte span to the end of the line: `B] The description.` */
  readonly tail: Piece;
  readonly about: string;
  /** The text between a value and its length prefix, if it has one: ` (compact, len+1=`. */
  readonly lengthPrefix: Piece;
  /**
   * A cache for {@link TreeLine}. `guided` is `lead` prefixed with the guides (the vertical bars of the tree) that were last used. `guides`
   * is the bit mask of those guides, and `variants` has the prefixed lead for every mask so far.
   */
  guided: Piece;
  guides: number;
  readonly variants: Map<number, Piece>;
}

const encoder = new TextEncoder();

/** Encodes ASCII text that may contain escape codes. `columns` is its visible width. */
export function piece(text: string, columns: number): Piece {
  const bytes = encoder.encode(text);
  return { bytes, escapeBytes: bytes.length - columns };
}

/** Truncates a field's description to `columns` columns, ending in three dots. */
export function cutDescription(text: string, columns: number): string {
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

/** Appends the field's type and the equals sign to `text`, which is `columns` wide. */
function typed(text: string, columns: number, { type, hasValue }: TreeField, theme: Theme): Piece {
  const [lead, width] = type === '' ? [text, columns] : [`${text} ${paint(theme.type, type)}`, columns + type.length + 1];
  return hasValue ? piece(`${lead} = ${theme.value.open}`, width + 3) : piece(lead, width);
}

function tailOf(meaning: string, theme: Theme): Pick<Label, 'tail' | 'about'> {
  const about = cutDescription(meaning, MAX_DESCRIPTION_COLUMNS);
  const shown = about === '' ? '' : ` ${paint(theme.about, about)}`;
  const columns = about === '' ? 0 : about.length + 1;
  return { about, tail: piece(`B]${theme.span.close}${shown}\n`, 2 + columns) };
}
