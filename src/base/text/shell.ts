import { nonBreaking } from './no-break.ts';

// Suggested commands get copied into tickets and reports, so we can't know which shell will run them. No word may be able to start a
// command in sh, fish, PowerShell or cmd.exe, and these shells have no escape character in common.

/** zsh expands a leading `=`, and PowerShell a leading `@`. */
const NEEDS_NO_QUOTES = /^[\w./+-][\w@+=:,./-]*$/;
/** PowerShell also treats typographic quotes as quotes (about_Quoting_Rules). bash expands `!`, and cmd.exe `%`. */
const ACTIVE_IN_DOUBLE_QUOTES = /["“”„$`!%\p{Cc}]|\\(\\|$)/u;
/** cmd.exe has no single quotes, so its operators stay active. In fish, `\\` and `\'` are escapes. */
const ACTIVE_IN_SINGLE_QUOTES = /['‘’‚‛"&|<>%\p{Cc}]|\\(\\|$)/u;
/** A pattern that the user typed is kept, even with `|`: `exactPattern` escapes these characters in names from a capture. */
const USER_REGEX = /^([\w-]+[:=])*\/[^'‘’‚‛\p{Cc}]*\/[imsu]*$/u;

/**
 * A command line that is safe in all of these shells. A word that can't be quoted safely, such as an odd file name, becomes a placeholder.
 *
 * An option and its value are never wrapped onto separate lines: only sh and fish continue a line after a backslash, and the other shells
 * would run the value as a command.
 */
export function commandText(words: readonly string[]): string {
  let text = '';
  for (const [at, word] of words.entries()) {
    const isValue = /^-[\w-]+$/.test(words[at - 1] ?? '') && !word.startsWith('-');
    text += isValue ? nonBreaking(` ${quoted(word)}`) : ` ${nonBreaking(quoted(word))}`;
  }
  return text.slice(1);
}

function quoted(word: string): string {
  if (NEEDS_NO_QUOTES.test(word)) return word;
  if (!ACTIVE_IN_DOUBLE_QUOTES.test(word)) return `"${word}"`;
  return !ACTIVE_IN_SINGLE_QUOTES.test(word) || USER_REGEX.test(word) ? `'${word}'` : 'NAME';
}
