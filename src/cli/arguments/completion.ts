import { apiNames } from '../../protocol/schema/api-keys.ts';
import { resourceTypes } from '../../protocol/schema/enums.ts';
import { errorNames } from '../../protocol/schema/error-codes.ts';
import type { Command, Option } from './command.ts';
import { commandNamed, DEFAULT_COMMAND, NAMED_COMMANDS } from './commands.ts';
import { type Shell, shells } from './completion-scripts.ts';
import { explainedNames } from './explained-names.ts';

type NamedOption = Option & { readonly name: string };

const UNKNOWN = 0;

/** What may stand in place of a word, and what it means. */
interface Candidate {
  readonly text: string;
  readonly about?: string | undefined;
}

/**
 * What may stand in place of the last of the words, of which the first is the program: commands, options, and values where they are known, each in
 * the form that the shell wants. Nothing where a file is named, which shells complete themselves.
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

function candidates(command: Command, before: readonly string[], current: string): Candidate[] {
  const [, inline, value = ''] = /^(--[a-z-]+=)(.*)$/s.exec(current) ?? [];
  if (inline !== undefined) return valuesOf(optionNamed(command, inline.slice(0, -1)), value).map((text) => ({ text: inline + text }));
  const last = before.at(-1) ?? '';
  const option = optionNamed(command, last);
  if (option?.type === 'string') return valuesOf(option, current).map((text) => ({ text }));
  if (current.startsWith('-')) return optionsOf(command).map(({ name, describe }) => ({ text: `--${name}`, about: describe }));
  if (command.name !== '' && last === command.name) return operandsOf(command).map((text) => ({ text }));
  return command.name === '' ? NAMED_COMMANDS.map(({ name, describe }) => ({ text: name, about: describe })) : [];
}

function optionsOf({ options }: Command): NamedOption[] {
  return Object.entries(options).map(([name, option]) => ({ ...option, name }));
}

function optionNamed(command: Command, word: string): NamedOption | undefined {
  return optionsOf(command).find(({ name, alias }) => word === `--${name}` || word === `-${alias}`);
}

function operandsOf({ name, operand }: Command): readonly string[] {
  return name === 'explain' ? explainedNames() : (operand?.choices ?? []);
}

/** The values that an option takes, where they can be listed. */
function valuesOf(option: NamedOption | undefined, current: string): readonly string[] {
  switch (option?.name) {
    case 'api':
      return listed(current, [...apiNames.values(), 'all']);
    case 'error':
      return listed(current, [...errorNames.values()]);
    case 'status':
      return listed(current, ['complete', 'partial', 'unanswered']);
    case 'resource':
      return [...resourceTypes].filter(([code]) => code !== UNKNOWN).map(([, name]) => `${name.toLowerCase().replaceAll('_', '-')}:`);
    default:
      return option?.choices?.map(String) ?? [];
  }
}

/** The values, each behind those that stand before the last comma. */
function listed(current: string, values: readonly string[]): string[] {
  const before = current.slice(0, current.lastIndexOf(',') + 1);
  return values.map((value) => before + value);
}

/** zsh takes what stands behind a colon for the meaning, fish what stands behind a tab. */
function formatted({ text, about }: Candidate, shell: Shell): string {
  const word = shell === 'zsh' ? text.replaceAll(':', '\\:') : text;
  return about === undefined || shell === 'bash' ? word : `${word}${shell === 'zsh' ? ':' : '\t'}${about}`;
}
