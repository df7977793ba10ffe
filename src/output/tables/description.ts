import { indexed } from '../../base/collections.ts';
import { many } from '../../base/text/quantities.ts';
import type { Description, Section } from '../../contract/description.ts';
import type { Message } from '../../contract/message.ts';
import type { Cells } from './cells.ts';
import { GAP, NARROWEST } from './layout.ts';
import type { TablePrinter } from './table.ts';

/** The height of a page. */
export const PAGE_LINES = 50;
/** The rows of each list in an index. */
const INDEX_ROWS = 5;
const RELATED_PAGES = 2;
/** A section gives up rows until it has this many, and then its facts. */
const FEW_ROWS = 2;

export interface DescriptionView {
  /** The lines that the page may take; infinite for `--full`. */
  readonly lines: number;
  /** The time that the page covers. */
  readonly span: string;
  /** Renders a message, with pseudonyms if the output is redacted. */
  text(message: Message): string;
}

/** How much of a section is shown, and the text that this gives. */
interface Shown {
  readonly section: Section;
  readonly rows: number;
  readonly facts: number;
  readonly text: string;
}

/** A page of `describe`. If it is too long, the longest sections give up their least important rows, and say so. */
export function showDescription(page: Description, view: DescriptionView, printer: TablePrinter, cells: Cells): string {
  const title = view.text(page.title);
  const introduction = [...page.introduction.map(view.text), view.span].filter((text) => text !== '');
  const head = [
    cells.heading(title.charAt(0).toUpperCase() + title.slice(1)),
    ...introduction.map((text) => cells.muted(text)),
    ...(page.caveats ?? []).map((caveat) => cells.notable(view.text(caveat))),
  ];
  // One page of each kind.
  const related = Array.from(indexed(page.related, ([option]) => option).values(), ([first]) => first);
  const top = head.map((cell) => printer.text(cell)).join('');
  const commands = related
    .flatMap((words) => cells.commandUnlessRedacted(['describe', ...words], 'Related: '))
    .map((cell) => printer.text(cell));
  const render = (section: Section, rows: number, facts: number): Shown => ({
    section,
    rows,
    facts,
    text: sectionText({ section, rows, facts }, view, printer, cells),
  });
  const whole = page.sections.map((section) => {
    const { rows = [], facts = [], isWhole } = section;
    const isCut = page.isIndex && Number.isFinite(view.lines) && !isWhole;
    return render(section, isCut ? Math.min(rows.length, INDEX_ROWS) : rows.length, facts.length);
  });
  /** Shortens the sections that have more than `least` rows and facts, until the page fits or none is left. */
  const fitted = (separator: string, least: number, relatedPages: number) => {
    const bottom = commands.slice(0, relatedPages).join('');
    for (let sections = whole; ; ) {
      const text = joined([top, ...sections.map((each) => each.text), bottom], separator);
      const [longest] = sections.filter(({ rows, facts }) => rows + facts > least).sort((one, other) => excessOf(other) - excessOf(one));
      if (page.isIndex || linesIn(text) <= view.lines || longest === undefined) return text;
      const { section, rows, facts } = longest;
      const shorter = rows > FEW_ROWS || facts === 0 ? render(section, rows - 1, facts) : render(section, rows, facts - 1);
      sections = sections.with(sections.indexOf(longest), shorter);
    }
  };
  // A related page goes first. Then the blank lines between sections go, before a section loses its last few rows.
  const spaced = [RELATED_PAGES, 1].map((relatedPages) => fitted('\n', 2 * FEW_ROWS, relatedPages));
  return spaced.find((text) => page.isIndex || linesIn(text) <= view.lines) ?? fitted('', 1, 1);
}

/** Consecutive sections of one line each need no blank line between them. */
function joined(texts: readonly string[], separator: string): string {
  const parts = texts.filter((text) => text !== '');
  return parts.map((text, at) => (at === 0 || linesIn(text + parts[at - 1]) === 2 ? text : separator + text)).join('');
}

function linesIn(text: string): number {
  return text.split('\n').length - 1;
}

/** Sentences wrap, and say more than a row of numbers, so they count for less than their lines. */
function excessOf({ section, text }: Shown): number {
  return linesIn(text) * (section.isBackground ? 1.6 : section.prose === true ? 0.6 : 1);
}

function sectionText(
  { section, rows: rowCount, facts: factCount }: Omit<Shown, 'text'>,
  view: DescriptionView,
  printer: TablePrinter,
  cells: Cells,
): string {
  const { title, note, columns = [], rows = [], facts = [], omittedLines = 0, prose = false } = section;
  if (rows.length + facts.length === 0 && !note?.length) return '';
  const kept = new Set(rows.toSorted((one, other) => (other.weight ?? 0) - (one.weight ?? 0)).slice(0, rowCount));
  const omitted = omittedLines + rows.length - rowCount + facts.length - factCount;
  const notes = [note && view.text(note), omitted > 0 && `${many(omitted, 'more line')} with --full`];
  const lines = facts.slice(0, factCount).map((fact) => printer.indented(cells.plain(view.text(fact))));
  const mostColumns = Math.floor((printer.width ?? Number.POSITIVE_INFINITY) / (NARROWEST + GAP));
  const fitting = columns.map((column, at) => ({
    ...column,
    isExtra: at >= mostColumns || (column.isExtra === true && Number.isFinite(view.lines)),
  }));
  const heading = { title, note: notes.filter(Boolean).join('; ') };
  const shown = rows.filter((row) => kept.has(row)).map((row) => row.cells.map((cell) => cells[row.tone ?? 'plain'](view.text(cell))));
  return (
    (shown.length === 0 ? printer.heading(heading) : printer.print({ ...heading, columns: fitting, prose, rows: shown })) + lines.join('')
  );
}
