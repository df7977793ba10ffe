import { IS_WINDOWS } from '../base/platform/is-windows.ts';
import { nonBreaking, unwrapped } from '../base/text/no-break.ts';
import { SUBJECT_KINDS } from '../wording/subject-kinds.ts';

// Suggested commands get copied into tickets and reports, so we can't know which shell will run them. No argument may inject a
// command in sh, fish, PowerShell or cmd.exe, and these shells have no escape character in common.

const PLACEHOLDER = 'NAME';
/** zsh expands a leading `=`, and PowerShell a leading `@`. */
const NEEDS_NO_QUOTES = /^[\w./+-][\w@+=:,./-]*$/;
/** PowerShell also treats typographic quotes as quotes (about_Quoting_Rules). bash expands `!`, and cmd.exe `%`. */
const ACTIVE_IN_DOUBLE_QUOTES = /["“”„$`!%\p{Cc}]|\\(\\|$)/u;
/** cmd.exe has no single quotes, so its operators stay active. In fish, `\\` and `\'` are escapes. */
const ACTIVE_IN_SINGLE_QUOTES = /['‘’‚‛"&|<>%\p{Cc}]|\\(\\|$)/u;
/** The one exception: a pattern that the user typed is kept, even with `|`. In names from a capture, `exactPattern` escapes such characters. */
const USER_REGEX = /^([\w-]+[:=])*\/[^'‘’‚‛\p{Cc}]*\/[imsu]*$/u;
/**
 * Double quotes are the only ones that cmd.exe and PowerShell share. In them cmd.exe expands `%` and `!`. PowerShell expands `$` before a
 * name, so `/^a$/` and `\\host\c$\a.pcap` are safe. A last `\` would escape the closing quote (CommandLineToArgvW). PowerShell before 7.3
 * drops an empty word.
 */
const UNQUOTABLE_ON_WINDOWS = /["“”„`!%\p{Cc}]|\$[^/\\.|) ]|\\$|^$/u;

/**
 * A command line that is safe in all of these shells. A word that can't be quoted safely, such as an odd file name, becomes a placeholder.
 * On Windows it gives the same arguments in cmd.exe and PowerShell.
 *
 * An option and its value are never wrapped onto separate lines: only sh and fish continue a line after a backslash, and the other shells
 * would run the value as a command. The same holds for the words of `describe topic NAME`.
 */
export function commandText(words: readonly string[], isWindows = IS_WINDOWS): string {
  const quoted = isWindows ? quotedForWindows : quotedForUnix;
  const hasSubject = words[1] === 'describe' && SUBJECT_KINDS.some((kind) => kind === words[2]);
  let text = '';
  for (const [at, word] of words.entries()) {
    // A no-break space would be printed as an ordinary one.
    const shown = word === unwrapped(word) ? quoted(word) : PLACEHOLDER;
    const isValue = /^-[\w-]+$/.test(words[at - 1] ?? '') && !word.startsWith('-');
    text += isValue || (hasSubject && (at === 2 || at === 3)) ? nonBreaking(` ${shown}`) : ` ${nonBreaking(shown)}`;
  }
  return text.slice(1);
}

/** Keeps each value on the line of its option, as {@link commandText} does. The words of `command` must be quoted already. */
export function withValuesAtOptions(command: string): string {
  return command.replace(/(?<= )--[\w-]+ (?!--)(?:'[^']*')?/g, nonBreaking);
}

/** PowerShell reads words with commas as an array, which npm's launcher passes on with spaces instead. It also splits `-a.b` into `-a` and `.b`. */
function quotedForWindows(word: string): string {
  if (NEEDS_NO_QUOTES.test(word) && !/,|^-.*[.:]/.test(word)) return word;
  return UNQUOTABLE_ON_WINDOWS.test(word) ? PLACEHOLDER : `"${word}"`;
}

function quotedForUnix(word: string): string {
  if (NEEDS_NO_QUOTES.test(word)) return word;
  if (!ACTIVE_IN_DOUBLE_QUOTES.test(word)) return `"${word}"`;
  return !ACTIVE_IN_SINGLE_QUOTES.test(word) || USER_REGEX.test(word) ? `'${word}'` : PLACEHOLDER;
}
