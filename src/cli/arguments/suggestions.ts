import { existsSync } from 'node:fs';
import { nearest } from '../../base/text/nearest.ts';
import type { Command } from './command.ts';
import { COMMANDS, NAMED_COMMANDS } from './commands.ts';

// What is wrong with a command line, and what was probably meant.

/** Options of tcpdump, tshark and Kafka's own tools that aren't taken here, and what to type instead. */
const INSTEAD: Readonly<Record<string, string>> = {
  A: '--show-records prints the contents of records',
  D: 'tcpdump -D lists the interfaces',
  T: '--json prints NDJSON, -V whole trees',
  X: '-f tree --hex prints the bytes',
  Y: '--resource, --client-id, --server and other filters choose exchanges',
  s: 'packets are read whole',
  v: '-V prints whole trees, --verbose all warnings, --version the version',
  x: '-f tree --hex prints the bytes',
  broker: 'use --resource broker:ID or --server ADDRESS',
  config: 'use --key NAME',
  host: 'use --server ADDRESS or --client ADDRESS',
  port: 'use --server PORT',
};

/** How filters of tcpdump begin. */
const CAPTURE_FILTER = /^(?:not|port|portrange|host|net|src|dst|tcp|udp|ip|ip6|ether)(?:\s|$)/;

export function unknownOption(name: string, command: Command): string {
  const dashed = `${name.length === 1 ? '-' : '--'}${name}`;
  const owners = NAMED_COMMANDS.filter(({ options }) => Object.hasOwn(options, name)).map((owner) => owner.name);
  if (owners.length > 0 && command.name === '') return `${dashed} is an option of ${listed(owners, 'and')}`;
  const problem = `${command.name === '' ? 'there is' : `${command.name} has`} no option ${dashed}`;
  if (Object.hasOwn(INSTEAD, name)) return `${problem}: ${INSTEAD[name]}`;
  const meant = name.length === 1 ? null : nearest(name, Object.keys(command.options));
  return meant === null ? problem : `${problem}: did you mean --${meant}?`;
}

export function missingValue(name: string, command: Command, words: readonly string[]): string {
  const next = words.find((word, at) => words[at - 1] === `--${name}` && word.startsWith('--'))?.replace(/=.*/s, '');
  if (next !== undefined) return `--${name} needs a value, and ${next} is an option`;
  return `--${name} needs ${listed(command.options[name]?.choices ?? ['a value'], 'or')}`;
}

export function unknownChoice(name: string, choices: readonly unknown[], value: string): string {
  const owners = COMMANDS.filter(({ options }) => options[name]?.choices?.includes(value));
  const names = owners.map((owner) => owner.name || 'kafka-dissect without a command');
  const hint = names.length > 0 ? `that is for ${listed(names, 'or')}` : insteadOfFilter(value);
  return `--${name} takes ${listed(choices, 'or')}, not ${value}${hint === null ? '' : `; ${hint}`}`;
}

/** For a first word that is no command. Null unless it is no file either, and resembles a command. */
export function misspeltCommand(word: string | undefined): string | null {
  if (word === undefined || /[./\\]/.test(word) || existsSync(word)) return null;
  const meant = nearest(word, [...NAMED_COMMANDS.map(({ name }) => name), 'help', '--version']);
  return meant && `no command or file ${word}: did you mean ${meant}?`;
}

/** People end the command line with a filter, as they do with tcpdump. */
export function misplacedFilter(inputs: readonly string[]): string | null {
  const at = inputs.findIndex((word) => CAPTURE_FILTER.test(word) && !existsSync(word));
  const filter = inputs.slice(at).join(' ');
  return at < 0 ? null : `${filter} is not a file: ${insteadOfFilter(filter)}`;
}

/** `tree, ndjson or line` */
export function listed(words: readonly unknown[], conjunction: 'and' | 'or'): string {
  return words.length < 2 ? words.join('') : `${words.slice(0, -1).join(', ')} ${conjunction} ${words.at(-1)}`;
}

/** What to type in place of a text, if it is a filter as tcpdump takes them; else null. */
function insteadOfFilter(text: string): string | null {
  if (!CAPTURE_FILTER.test(text)) return null;
  return `write --filter '${text}' with --interface, or --server and --client for files`;
}
