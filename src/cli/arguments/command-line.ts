import { existsSync } from 'node:fs';
import yargs, { type Argv } from 'yargs';
import { Parser } from 'yargs/helpers';
import { UsageError } from '../usage-error.ts';
import type { Arguments, Command, Option, OptionTable } from './command.ts';
import { commandNamed, DEFAULT_COMMAND, OPTIONS } from './commands.ts';
import { normalizeOptions } from './spellings.ts';
import { bareNames, takeSides, takeSubjects } from './subject-words.ts';
import { misplacedFilter, misplacedName, missingValue, misspeltCommand, unknownChoice, unknownOption, wordList } from './suggestions.ts';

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
/** Matches a value that is a regular expression. It may contain commas, so it can't be joined with other values into a list. */
const REGEX = /^[^/,]*:?\/.*\/[a-z]*$/s;

/** Parses a command line. Options may appear anywhere, even before the command. Throws a {@link UsageError} that suggests a correction. */
export function readCommandLine(args: readonly string[]): CommandLine {
  const words = normalizeOptions(args);
  const givenOptions = words.flatMap((word) => /^--([^=]+)/.exec(word)?.[1] ?? []).filter((name) => OPTIONS.has(name));

  // The allowed options depend on the command, so a first parse only looks for the command.
  const narg = Object.fromEntries(givenOptions.map((name) => [name, 1]));
  const { _, help, version } = Parser(words, { narg, configuration });
  const positionals = _.map(String);
  const hasHelpWord = positionals[0] === 'help';
  if (hasHelpWord) positionals.shift();

  // A command name that follows a capture still counts as the command, unless a file of that name exists.
  const commandIndex = positionals.findIndex((word, index) => commandNamed(word) && (index === 0 || !existsSync(word)));
  const command = commandNamed(positionals[commandIndex] ?? '') ?? DEFAULT_COMMAND;
  if (commandIndex < 0) throwIfProblem(misspeltCommand(positionals, words));

  if (hasHelpWord) return { command, asksFor: 'whole help' };
  if (help) return { command, asksFor: args.includes('--help') ? 'whole help' : 'short help' };
  if (version) return { command, asksFor: 'version' };

  // Declare only the options that were given: declaring all of them would make a short run 10% slower.
  const options = Object.fromEntries(Object.entries(command.options).filter(([name]) => givenOptions.includes(name)));
  const parser = parserOf(options, command).fail((message) => throwIfProblem(rewordYargsError(message, command, words, args)));
  const { _: __, read = [], '--': rest = [], ...values } = parser.parseSync(words);

  const [, operand = ''] = commandIndex < 0 ? [] : positionals.splice(commandIndex, command.operand ? 2 : 1);
  throwIfProblem(operandProblem(command, operand));

  const afterRedact = args.find((_, index) => args[index - 1] === '--redact');
  const needsSides = command.name === 'diff' && !givenOptions.includes('left') && !givenOptions.includes('right');
  const sides = needsSides ? takeSides(positionals) : {};
  const subjects = takeSubjects(positionals, command, afterRedact);
  const inputs = [...inTypedOrder(positionals, read as string[], words), ...(rest as string[])];
  throwIfProblem(misplacedFilter([...bareNames(subjects), ...inputs], command, words));

  const nameHint = misplacedName(inputs, command, words);
  return { command, asksFor: 'run', parsed: { ...values, operand, ...sides, ...subjects, inputs, afterRedact, nameHint } };
}

/** A yargs instance that parses and validates these options. */
function parserOf(options: OptionTable, command: Command): Argv {
  const parser = yargs().scriptName('kafka-dissect').detectLocale(false).help(false).version(false);
  for (const [name, option] of Object.entries(options)) {
    const coerce = (given: string | string[]) => optionValue(name, option, [given].flat(), command);
    parser.option(name, option.type === 'string' ? { ...option, coerce } : option);
  }
  return parser.parserConfiguration(configuration).strictOptions();
}

/** The value of an option that was given once or more. */
function optionValue(
  name: string,
  { array, isList, listSpaces, choices, synonyms, coerce }: Option,
  given: readonly string[],
  command: Command,
): unknown {
  if (array) return given;
  const values = [...new Set(given.map((value) => synonyms?.get(value) ?? value))];
  // The values of --redact are secret, so the message doesn't repeat them.
  if (values.length > 1 && !isList)
    throwIfProblem(`--${name} is given twice${name === 'redact' ? '' : `, as ${values.join(' and as ')}`}: leave one out`);
  if (values.length > 1 && values.some((value) => REGEX.test(value)))
    throwIfProblem(`--${name} is given twice, and a regular expression stands alone: write one, as in --${name} "/a|b/"`);
  // `--error` alone asks for any error.
  const joined = values.includes('') ? '' : values.join(',');
  const value = listSpaces === undefined || REGEX.test(joined) ? joined : joined.replaceAll(listSpaces, ',');
  if (choices !== undefined && !choices.includes(value)) throwIfProblem(unknownChoice(name, choices, value, command));
  return coerce === undefined ? value : coerce(value);
}

/** Rewrites an error message of yargs so that it says how to fix the command line. */
function rewordYargsError(message: string, command: Command, words: readonly string[], args: readonly string[]): string {
  const optionNames = (list: string) => list.split(', ').map((name) => Parser.decamelize(name));
  return message
    .replace(/^[\w ]+:\s+filter -> interface$/, '--filter needs --interface; for files, use filters such as --topic and --client')
    .replace(/^Unknown arguments?: (.+)/s, (_, list: string) => unknownOption(optionNames(list), command, words, args))
    .replace(/^Not enough arguments following: (.+)/, (_, name: string) => missingValue(name, command, words))
    .replace(/^Arguments (\S+) and (\S+) are mutually exclusive/, '--$1 and --$2 exclude each other: leave one out')
    .replace(/^[\w ]+:\s+(\S+) -> (\S+)$/, '--$1 needs --$2');
}

function operandProblem({ name, operand }: Command, word: string): string | null {
  if (operand === undefined) return null;
  const takes = wordList(operand.choices ?? [operand.name], 'or');
  if (word === '') return `${name} needs ${takes} behind it`;
  return operand.choices?.includes(word) === false ? `${name} takes ${takes}, not ${word}` : null;
}

/** Merges the captures given with and without `-r` in the order in which they were typed. That order decides the sides of `diff`. */
function inTypedOrder(plain: readonly string[], read: readonly string[], words: readonly string[]): readonly string[] {
  const place = (capture: string) => words.findIndex((word) => word === capture || word === `--read=${capture}`);
  return read.length === 0 ? plain : [...plain, ...read].sort((a, b) => place(a) - place(b));
}

function throwIfProblem(problem: string | null): void {
  if (problem !== null) throw new UsageError(problem);
}
