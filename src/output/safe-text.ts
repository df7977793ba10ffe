import { replaceCharacters } from '../base/text/replace-characters.ts';

/**
 * Characters that could control a terminal or reorder its text: C0, DEL, C1, line and paragraph separators, the bidi controls of UAX #9,
 * the byte order mark, and unpaired surrogates.
 */
const UNSAFE = /[\u0000-\u001f\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]|\p{Surrogate}/gu;
/** A fast path: most text is printable ASCII, and this test is several times faster than a replacement that finds nothing. */
const NOT_PRINTABLE_ASCII = /[^ -~]/;

/**
 * Makes untrusted text, such as file names and diagnostics, safe for a terminal, without quoting it. Unsafe characters become JSON escapes.
 * Backslashes are not escaped, so that paths look as they were typed.
 */
export function safeText(text: string): string {
  return isPrintableAscii(text) ? text : replaceCharacters(text, UNSAFE, escapeUnit);
}

export function isPrintableAscii(text: string): boolean {
  return !NOT_PRINTABLE_ASCII.test(text);
}

/** JSON that is safe on a terminal. Unsafe characters occur only inside strings, so escaping them doesn't change the value. */
export function safeJson(value: object | string): string {
  return safeText(JSON.stringify(value));
}

function escapeUnit(unit: string): string {
  return `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
