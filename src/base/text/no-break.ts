/** Marks a space at which a line must not be wrapped, as in `1 MiB`. It is printed as an ordinary space. */
const NO_BREAK = '\u00a0';

/** Keeps a short text on one line when the surrounding text is wrapped. */
export function nonBreaking(text: string): string {
  return text.replaceAll(' ', NO_BREAK);
}

/** Restores ordinary spaces, for printing. */
export function unwrapped(text: string): string {
  return text.replaceAll(NO_BREAK, ' ');
}
