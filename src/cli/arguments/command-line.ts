import { existsSync } from 'node:fs';
import yargs, { type Argv } from 'yargs';
import { Parser } from 'yargs/helpers';
import { UsageError } from '../usage-error.ts';
import type { Arguments, Command, Option, OptionTable } from './command.ts';
import { commandNamed, DEFAULT_COMMAND, OPTIONS } from './commands.ts';
import { respell } from './spellings.ts';
import { listed, misplacedFilter, missingValue, misspeltCommand, unknownChoice, unknownOption } from './suggestions.ts';

/** What a command line asks for. */
export type CommandLine =
  | { readonly command: Command; readonly asksFor: 'run'; readonly parsed: Arguments<OptionTable> }
  | { readonly command: Command; readonly asksFor: 'short help' | 'whole help' | 'version' };

const configuration = {
  'boolean-negation': false,
  'dot-notation': false,
  'greedy-arrays': false,
  'parse-positional-numbers': false,
  'populate--': true,
  'strip-dashed': true,
};
/** A regular expression stands alone: it may have commas of its own. */
const REGEX = /^[^/,]*:?\/.*\/[a-z]*$/s;

/** Options may stand anywhere, also before the command. Throws a {@link UsageError} that says what was probably meant. */
export function readCommandLine(args: readonly string[]): CommandLine {
  const words = respell(args);
  const given = words.flatMap((word) => /^--([^=]+)/.exec(word)?.[1] ?? []).filter((name) => OPTIONS.has(name));
  // Which options are allowed depends on the command, so a first look finds that.
  const narg = Object.fromEntries(given.map((name) => [name, 1]));
  const { _, help, version } = Parser(words, { narg, configuration });
  const positionals = _.map(String);
  const hasHelpWord = positionals[0] === 'help';
  if (hasHelpWord) positionals.shift();
  // A command's name after a capture is the command, unless it is a file too.
  const at = positionals.findIndex((word, index) => commandNamed(word) && (index === 0 || !existsSync(word)));
  const command = commandNamed(positionals[at] ?? '') ?? DEFAULT_COMMAND;
  if (at < 0) refuse(misspeltCommand(positionals[0]));
  if (help || hasHelpWord) return { command, asksFor: hasHelpWord || args.includes('--help') ? 'whole help' : 'short help' };
  if (version) return { command, asksFor: 'version' };

  // Declaring the options that aren't given would add a tenth to a small run.
  const options = Object.fromEntries(Object.entries(command.options).filter(([name]) => given.includes(name)));
  const parser = parserOf(options).fail((message) => refuse(reworded(message, command, words)));
  const { _: __, read = [], '--': rest = [], ...values } = parser.parseSync(words);
  const [, operand = ''] = at < 0 ? [] : positionals.splice(at, command.operand ? 2 : 1);
  refuse(operandProblem(command, operand));
  const inputs = [...inOrder(positionals, read as string[], words), ...(rest as string[])];
  refuse(misplacedFilter(inputs));
  const afterRedact = args.find((_, index) => args[index - 1] === '--redact');
  return { command, asksFor: 'run', parsed: { ...values, operand, inputs, afterRedact } };
}

/** A yargs that parses and validates these options. */
function parserOf(options: OptionTable): Argv {
  const parser = yargs().scriptName('kafka-dissect').detectLocale(false).help(false).version(false);
  for (const [name, option] of Object.entries(options)) {
    const coerce = (given: string | string[]) => optionValue(name, option, [given].flat());
    parser.option(name, option.type === 'string' ? { ...option, coerce } : option);
  }
  return parser.parserConfiguration(configuration).strictOptions();
}

/** The value of an option that was given once or more. */
function optionValue(name: string, { array, isList, choices, synonyms, coerce }: Option, given: readonly string[]): unknown {
  if (array) return given;
  const values = [...new Set(given.map((value) => synonyms?.get(value) ?? value))];
  // The values of --redact are secret.
  if (values.length > 1 && !isList)
    refuse(`--${name} is given twice${name === 'redact' ? '' : `, as ${values.join(' and as ')}`}: leave one out`);
  if (values.length > 1 && values.some((value) => REGEX.test(value)))
    refuse(`--${name} is given twice, and a regular expression stands alone: write one, as in --${name} '/a|b/'`);
  // `--error` alone asks for any error.
  const value = values.includes('') ? '' : values.join(',');
  if (choices !== undefined && !choices.includes(value)) refuse(unknownChoice(name, choices, value));
  return coerce === undefined ? value : coerce(value);
}

/** A complaint of yargs, with what to do about it. */
function reworded(message: string, command: Command, words: readonly string[]): string {
  return message
    .replace(/^Unknown arguments?: ([^,]+).*/s, (_, name: string) => unknownOption(Parser.decamelize(name), command))
    .replace(/^Not enough arguments following: (.+)/, (_, name: string) => missingValue(name, command, words))
    .replace(/^Arguments (\S+) and (\S+) are mutually exclusive/, '--$1 and --$2 exclude each other: leave one out')
    .replace(/^[\w ]+:\s+(\S+) -> (\S+)$/, '--$1 needs --$2');
}

function operandProblem({ name, operand }: Command, word: string): string | null {
  if (operand === undefined) return null;
  const takes = listed(operand.choices ?? [operand.name], 'or');
  if (word === '') return `${name} needs ${takes} behind it`;
  return operand.choices?.includes(word) === false ? `${name} takes ${takes}, not ${word}` : null;
}

/** Captures with and without `-r`, in the order in which they were typed: it decides the sides of `diff`. */
function inOrder(plain: readonly string[], read: readonly string[], words: readonly string[]): readonly string[] {
  const place = (capture: string) => words.findIndex((word) => word === capture || word === `--read=${capture}`);
  return read.length === 0 ? plain : [...plain, ...read].sort((a, b) => place(a) - place(b));
}

function refuse(problem: string | null): void {
  if (problem !== null) throw new UsageError(problem);
}
