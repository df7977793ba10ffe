import { BROKER_DEFAULT_NOTE, VERSION_0_NOTE } from './resource-lines.ts';
import { type ExchangeView, INDENT, STEP, textLines } from './view.ts';

/** These explain a word or a version, and say nothing about the resource below which they stand. */
const GENERAL_NOTES = [BROKER_DEFAULT_NOTE, VERSION_0_NOTE];

/** Keeps only the first of each general note. It works on finished lines, since some lines are built and then replaced by a shorter form. */
export class PrintedNotes {
  readonly #notes: { readonly lines: readonly string[]; isPrinted: boolean }[];

  constructor(view: ExchangeView) {
    this.#notes = GENERAL_NOTES.map((text) => ({ lines: textLines(text, view.theme.about, view, INDENT + STEP), isPrinted: false }));
  }

  /** Call it with the lines that are printed next. */
  withoutRepeats(lines: readonly string[]): string[] {
    const kept: string[] = [];
    for (let at = 0; at < lines.length; at++) {
      const note = this.#notes.find((each) => each.lines.every((line, offset) => line === lines[at + offset]));
      if (note?.isPrinted) {
        at += note.lines.length - 1;
        continue;
      }

      if (note !== undefined) note.isPrinted = true;
      kept.push(lines[at] as string);
    }
    return kept;
  }
}
