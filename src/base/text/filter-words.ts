/** The options that filter, by their names in the library. */
export const FILTER_NAMES = [
  ...['clientId', 'client', 'server', 'resource', 'topic', 'group', 'key', 'nonDefault'],
  ...['error', 'status', 'apiVersion', 'slowerThan', 'stream', 'since', 'until', 'localTime'],
];

/** Their values are names or addresses, which `--redact` hides. */
const NAMING = ['--client-id', '--client', '--server', '--resource', '--topic', '--group'];
const NODE = /^broker:\d*$/;

/** An option with its value, if it has one. */
export type OptionWords = readonly [option: string, value?: string];

/** The words that choose a view, and the options that filter it. */
export interface Command {
  readonly words: readonly string[];
  readonly options: readonly OptionWords[];
}

/** The library's filter as options of a command. */
export function filterWords(filter: object): OptionWords[] {
  const given = new Map<string, unknown>(Object.entries(filter));
  return FILTER_NAMES.filter((name) => given.get(name) !== undefined && given.get(name) !== false).map((name): OptionWords => {
    const value = given.get(name);
    const option = name === 'localTime' ? '--local' : `--${name.replace(/[A-Z]/, (letter) => `-${letter.toLowerCase()}`)}`;
    if (name === 'error' && (value === true || value === '')) return [option, 'any'];
    return value === true ? [option] : [option, String(value)];
  });
}

/** A command with more options. One that it has already stays as it is; a resource is one option, however it is spelt. */
export function withOptions(words: readonly string[], options: readonly OptionWords[]): string[] {
  return [
    ...words,
    ...spelt(
      withoutOptions(
        options,
        words.map((word) => [word]),
      ),
    ),
  ];
}

/** The options that are not among `present`. */
export function withoutOptions(options: readonly OptionWords[], present: readonly OptionWords[]): OptionWords[] {
  const kindOf = ([option]: OptionWords) => option.replace(/=.*/s, '').replace(/^--(topic|group)$/, '--resource');
  const kinds = new Set(present.map(kindOf));
  return options.filter((option) => !kinds.has(kindOf(option)));
}

/** As arguments. A value that begins with a dash would be taken for an option. */
function spelt(options: readonly OptionWords[]): string[] {
  return options.flatMap(([option, value]) =>
    value === undefined ? [option] : value[0] === '-' ? [`${option}=${value}`] : [option, value],
  );
}

/** `--topic TOPIC` for `--topic orders`. */
export function withPlaceholders(options: readonly OptionWords[]): OptionWords[] {
  return options.map((words) => (isNaming(...words) ? [words[0], words[0].slice(2).toUpperCase()] : words));
}

/** The arguments of a command. */
export function argumentsOf({ words, options }: Command): string[] {
  return [...words, ...spelt(options)];
}

/** A command for redacted output. Pseudonyms would match nothing, so the options that name somebody are left out. */
export function redactedCommand({ words, options }: Command): Command {
  return { words, options: [...options.filter((option) => !isNaming(...option)), ['--redact']] };
}

function isNaming(option: string, value = ''): boolean {
  return NAMING.includes(option) && !NODE.test(value);
}

const COMMAND = Symbol('command');

/** Attaches the command from which a row's `see` was made. It is not enumerable: the row stays plain data. */
export function withCommand<Row extends object>(row: Row, command: Command | null): Row {
  return Object.defineProperty(row, COMMAND, { value: command });
}

export function commandOf(row: object): Command | null {
  return (row as { [COMMAND]?: Command | null })[COMMAND] ?? null;
}
