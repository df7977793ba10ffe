import { together } from './no-break.ts';

// Suggested commands travel in tickets and reports, so we can't know the shell that gets them. No word may start a command in sh, fish,
// PowerShell or cmd.exe, and these have no escape character in common.

/** zsh expands a leading `=`, and PowerShell a leading `@`. */
const NEEDS_NO_QUOTES = /^[\w./+-][\w@+=:,./-]*$/;
/** PowerShell also takes typographic quotes for quotes (about_Quoting_Rules). bash expands `!`, and cmd.exe `%`. */
const ACTIVE_IN_DOUBLE_QUOTES = /["“”„$`!%\p{Cc}]|\\(\\|$)/u;
/** cmd.exe has no single quotes, so its operators stay active. In fish, `\\` and `\'` are escapes. */
const ACTIVE_IN_SINGLE_QUOTES = /['‘’‚‛"&|<>%\p{Cc}]|\\(\\|$)/u;
/** A pattern that the user typed is kept, even with `|`: `exactPattern` escapes these characters in names from a capture. */
const USER_REGEX = /^([\w-]+[:=])*\/[^'‘’‚‛\p{Cc}]*\/[imsu]*$/u;

/**
 * A command line for any of those shells. A word that none of their quotes can hold, such as an odd file name, becomes a placeholder.
 *
 * An option and its value are never wrapped apart: only sh and fish continue a line after a backslash, and the others would run the value.
 */
export function commandText(words: readonly string[]): string {
  let text = '';
  for (const [at, word] of words.entries()) {
    const isValue = /^-[\w-]+$/.test(words[at - 1] ?? '') && !word.startsWith('-');
    text += isValue ? together(` ${quoted(word)}`) : ` ${together(quoted(word))}`;
  }
  return text.slice(1);
}

function quoted(word: string): string {
  if (NEEDS_NO_QUOTES.test(word)) return word;
  if (!ACTIVE_IN_DOUBLE_QUOTES.test(word)) return `"${word}"`;
  return !ACTIVE_IN_SINGLE_QUOTES.test(word) || USER_REGEX.test(word) ? `'${word}'` : 'NAME';
}
