import { safeText } from '../safe-text.ts';
import { columnsOf } from '../text.ts';
import { paint, type Style, type Theme } from '../theme.ts';
import type { TimeStyle } from '../time.ts';
import { wrapText } from '../wrap.ts';

/** What every part of an exchange's text for people needs to know. */
export interface View {
  /** Columns of the terminal; null for no limit. */
  readonly width: number | null;
  /** Cut no value and no client id. */
  readonly full: boolean;
  readonly showSecrets: boolean;
  readonly theme: Theme;
  readonly times?: TimeStyle;
}

/** Columns before the lines below an exchange's heading. */
export const INDENT = 4;
/** Columns by which each further level is indented. */
export const STEP = 2;
/** Text is wrapped no narrower, however narrow the terminal is. */
const NARROWEST = 20;

/** Escapes a text and wraps it. Its first line is indented by `indent` columns, the others by `hanging`. */
export function textLines(text: string, style: Style, { width }: Pick<View, 'width'>, indent: number, hanging = indent + STEP): string[] {
  const safe = safeText(text);
  const columns = width ?? Number.POSITIVE_INFINITY;
  const room = columnsOf(safe) <= columns - indent ? columns : Math.max(NARROWEST, columns - hanging);
  return wrapText(safe, room).map((line, index) => ' '.repeat(index === 0 ? indent : hanging) + paint(style, line.trimEnd()));
}

/** A label, and beside it a text that is wrapped in a column of its own. `label` is padded, and has its indentation. */
export function labelledLines(label: string, text: string, style: Style, view: Pick<View, 'width'>): string[] {
  const [first = '', ...others] = textLines(text, style, view, label.length, label.length);
  return [label + first.slice(label.length), ...others];
}
