import type { InferredOptionType, Options } from 'yargs';
import type { ExitCode } from '../exit-code.ts';
import type { Streams } from '../io/streams.ts';

/** The headings of `--help`, in their order. */
export const OPTION_GROUPS = ['Input', 'Comparison', 'Filters', 'Output', 'Trees', 'Privacy', 'Diagnostics', 'Help'] as const;
export type OptionGroup = (typeof OPTION_GROUPS)[number];

/** An option as yargs takes it, and what yargs has no setting for. */
export interface Option extends Options {
  readonly type: 'string' | 'boolean';
  readonly alias?: string;
  readonly describe: string;
  readonly group: OptionGroup;
  /** What the help calls its value: `TIME` of `--since TIME`. */
  readonly valueName?: string;
  /** Its values are separated by commas, and add up where it is given again. */
  readonly isList?: boolean;
  /** The options that this one is short for, each as `--name=value`. */
  readonly means?: readonly string[];
  /** Other names of its choices. */
  readonly synonyms?: ReadonlyMap<string, string>;
}

export type OptionTable = Readonly<Record<string, Option>>;

type CamelCase<Name> = Name extends `${infer Head}-${infer Tail}` ? `${Head}${Capitalize<CamelCase<Tail>>}` : Name & string;

/** The options of a table, parsed. */
export type Parsed<Table extends OptionTable> = { readonly [Name in keyof Table as CamelCase<Name>]?: InferredOptionType<Table[Name]> };

/** All that a command is told. */
export type Arguments<Table extends OptionTable> = Parsed<Table> & Words;

/** The words of a command line that are no options. */
export interface Words {
  /** Empty for a command that has none. */
  readonly operand: string;
  readonly inputs: readonly string[];
  /** The word after a `--redact` without `=`, which may have been meant as its key. */
  readonly afterRedact: string | undefined;
}

/** What the parser, the help, completion and the manual page know of a command. */
export interface Command<Table extends OptionTable = OptionTable> {
  /** Empty for what runs without a command's name. */
  readonly name: string;
  /** The word that it needs after its name: `NAME` of `explain NAME`. */
  readonly operand?: { readonly name: string; readonly choices?: readonly string[] };
  /** What its other words are, if it takes any: `CAPTURE..`. */
  readonly inputs?: string;
  /** One line, for lists of commands. */
  readonly describe: string;
  /** Paragraphs for `--help`. */
  readonly about: string;
  /** `$0` is the program. */
  readonly examples: readonly (readonly [command: string, about: string])[];
  readonly options: Table;
  /** Its memory grows with the cluster, so V8 is told to collect garbage sooner. */
  readonly keepsModel?: true;
  /** Its file in commands/. `run` throws a `UsageError` where the options can't be met. */
  load(): Promise<{ readonly run: (parsed: Arguments<NoInfer<Table>>, streams: Streams) => Promise<ExitCode> }>;
}

const helpOptions = {
  help: { alias: 'h', type: 'boolean', group: 'Help', describe: 'Explain every option; -h is a short help' },
  version: { type: 'boolean', group: 'Help', describe: 'Print the version' },
} as const satisfies OptionTable;

/** Has the compiler compare a command's options with what its `run` takes, and adds the options of every command. */
export function defineCommand<Table extends OptionTable>(command: Command<Table>): Command {
  return { ...command, options: { ...command.options, ...helpOptions } } as Command;
}
