/** Stands for a blank at which no line is broken, as in `1 MiB`; printed as the blank that it looks like. */
const NO_BREAK = '\u00a0';

/** Keeps a short text in one line, wherever the text that it becomes part of is wrapped. */
export function together(text: string): string {
  return text.replaceAll(' ', NO_BREAK);
}

/** The text as it is printed where nothing is wrapped. */
export function unwrapped(text: string): string {
  return text.replaceAll(NO_BREAK, ' ');
}
