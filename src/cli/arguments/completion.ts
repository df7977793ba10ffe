import { STATUSES } from '../../filters/statuses.ts';
import { apiNames } from '../../protocol/schema/api-keys.ts';
import { resourceTypes } from '../../protocol/schema/enums.ts';
import { errorNames } from '../../protocol/schema/error-codes.ts';
import { SUBJECT_KINDS } from '../../wording/subject-kinds.ts';
import { pathsIn } from '../io/paths.ts';
import type { Command, Option } from './command.ts';
import { commandNamed, DEFAULT_COMMAND, NAMED_COMMANDS } from './commands.ts';
import { type Shell, shells } from './completion-scripts.ts';
import { explainedNames } from './explained-names.ts';

type NamedOption = Option & { readonly name: string };

const UNKNOWN = 0;

/** A completion candidate and its description. */
interface CompletedWord {
  readonly text: string;
  readonly about?: string | undefined;
}

/**
 * The completions of the last word, formatted for the shell: commands, options, and known option values. The first word is the program
 * name. Returns nothing where only a file name fits, because shells complete those themselves.
 */
export function completions(words: readonly string[]): string {
  const shell = shells.find((name) => (process.env['SHELL'] ?? '').includes(name)) ?? 'bash';
  const current = words.at(-1) ?? '';
  const before = words.slice(1, -1);
  const command = before.map(commandNamed).find(Boolean) ?? DEFAULT_COMMAND;
  return candidates(command, before, current)
    .filter(({ text }) => text.startsWith(current))
    .map((candidate) => `${formatted(candidate, shell)}\n`)
    .join('');
}

function candidates(command: Command, before: readonly string[], current: string): CompletedWord[] {
  const [, inline, value = ''] = /^(--[a-z-]+=)(.*)$/s.exec(current) ?? [];
  if (inline !== undefined) return valuesOf(optionNamed(command, inline.slice(0, -1)), value).map((text) => ({ text: inline + text }));
  const last = before.at(-1) ?? '';
  const option = optionNamed(command, last);
  if (option?.type === 'string') return valuesOf(option, current).map((text) => ({ text }));
  if (current.startsWith('-')) return optionsOf(command).map(({ name, describe }) => ({ text: `--${name}`, about: describe }));

  const words = wordsAfter(command, last).filter(({ text }) => text.startsWith(current));
  const mayBeCapture = command.inputs !== undefined;
  // A shell completes files only if there is no candidate, so after `c`, `completion` alone would hide `capture.pcap`.
  return words.length > 0 && mayBeCapture ? [...words, ...filesBeginningWith(current)] : words;
}

/** The commands or operands that may follow the `last` word. */
function wordsAfter(command: Command, last: string): CompletedWord[] {
  if (command === DEFAULT_COMMAND) return NAMED_COMMANDS.map(({ name, describe }) => ({ text: name, about: describe }));
  return last === command.name ? operandsOf(command).map((text) => ({ text })) : [];
}

/** Line feeds and tabs separate the candidates, so names with control characters are left out. */
function filesBeginningWith(prefix: string): CompletedWord[] {
  const names = pathsIn('.') ?? [];
  return names.filter((name) => name.startsWith(prefix) && !/\p{Cc}/u.test(name)).map((text) => ({ text }));
}

function optionsOf({ options }: Command): NamedOption[] {
  return Object.entries(options).map(([name, option]) => ({ ...option, name }));
}

function optionNamed(command: Command, word: string): NamedOption | undefined {
  return optionsOf(command).find(({ name, alias, longAlias }) => [`--${name}`, `-${alias}`, `--${longAlias}`].includes(word));
}

function operandsOf({ name, operand, subjects }: Command): readonly string[] {
  if (subjects) return SUBJECT_KINDS;
  return name === 'explain' ? explainedNames() : (operand?.choices ?? []);
}

/** The possible values of an option, if they can be enumerated. */
function valuesOf(option: NamedOption | undefined, current: string): readonly string[] {
  switch (option?.name) {
    case 'api':
      return listCompletions(current, [...apiNames.values(), 'all']);
    case 'error':
      return listCompletions(current, [...errorNames.values()]);
    case 'status':
      return listCompletions(current, STATUSES);
    case 'resource':
      return [...resourceTypes].filter(([code]) => code !== UNKNOWN).map(([, name]) => `${name.toLowerCase().replaceAll('_', '-')}:`);
    default:
      return option?.choices?.map(String) ?? listCompletions(current, option?.listChoices ?? []);
  }
}

/** Completes the last item of a comma-separated list: prefixes each value with the items already typed. */
function listCompletions(current: string, values: readonly string[]): string[] {
  const before = current.slice(0, current.lastIndexOf(',') + 1);
  return values.map((value) => before + value);
}

/** zsh expects the description after a colon, and fish after a tab. */
function formatted({ text, about }: CompletedWord, shell: Shell): string {
  const word = shell === 'zsh' ? text.replaceAll(':', '\\:') : text;
  return about === undefined || shell === 'bash' ? word : `${word}${shell === 'zsh' ? ':' : '\t'}${about}`;
}
