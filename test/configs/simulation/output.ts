import type { LastValueRow } from '../../../src/contract/describe-rows.ts';
import type { ChangeRow, HistoryRow } from '../../../src/contract/rows.ts';
import { runInProcess } from '../../helpers/run-cli.ts';
import { ALL_BROKERS, Source } from './keys.ts';

/** What kafka-dissect says about the configs in a capture. */
export interface Output {
  readonly history: readonly HistoryRow[];
  readonly changes: readonly ChangeRow[];
  readonly lastValues: readonly (LastValueRow & { readonly isOutdated?: boolean })[];
  readonly list: ClosingList;
}

/** The list of changes at the end of the terminal view. */
export interface ClosingList {
  readonly entries: readonly ListEntry[];
  /** More entries are only counted. */
  readonly isCut: boolean;
}

export interface ListEntry {
  readonly text: string;
  readonly resources: readonly string[];
  /** More resources are only counted. */
  readonly hasMoreResources: boolean;
  readonly key: string;
  /** The source of the synonym that changed, or null if the key's own value did. */
  readonly synonymSource: number | null;
  /** The successive values. Null is a key that has none. */
  readonly values: readonly (string | null)[];
  /** The successive new sources of a key that kept its value. Such an entry has no `values`. */
  readonly newSources: readonly number[];
  /** Some changes before the last are only counted. */
  readonly hasMoreChanges: boolean;
}

export async function outputOf(...captures: string[]): Promise<Output> {
  const timeline = await rowsOf('timeline', captures);
  const description = await rowsOf('describe', captures);
  return {
    history: timeline.filter((row) => row.type === 'history'),
    changes: timeline.filter((row) => row.type === 'change'),
    lastValues: description.filter((row) => row.type === 'lastValue'),
    list: closingListOf(await printed(['--no-color', ...captures], { columns: 400, rows: 50 })),
  };
}

export async function printed(args: readonly string[], terminal: Parameters<typeof runInProcess>[1] = null): Promise<string> {
  const { code, stdout, stderr } = await runInProcess([...args, '-q'], terminal);
  if (code !== 0) throw new Error(`kafka-dissect ${args.join(' ')} ended with ${code}: ${stderr}`);
  return stdout.toString();
}

async function rowsOf(command: string, captures: readonly string[]): Promise<(HistoryRow | ChangeRow | LastValueRow)[]> {
  const lines = (await printed([command, '-f', 'ndjson', ...captures])).split('\n');
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line));
}

const SOURCE_WORDS = [
  [/all brokers/, Source.allBrokers],
  [/on the broker/, Source.broker],
  [/topic/, Source.topic],
  [/default/, Source.default],
] as const;

const sourceIn = (text: string) => SOURCE_WORDS.find(([words]) => words.test(text))?.[1] ?? Source.file;

export function closingListOf(screen: string): ClosingList {
  const block = screen.replaceAll('\u00a0', ' ').match(/^Changes seen.*\n((?: .*\n)+)/m)?.[1] ?? '';
  const entries = [...block.matchAll(/^ {4}(\S.*?): (.*)\n((?: {6}.*\n)+)/gm)].flatMap(entriesOf);
  if (block !== '' && entries.length === 0) throw new Error(`can't read the closing list:\n${block}`);
  return { entries, isCut: /^ +and more configs of /m.test(block) || /: the source of .* and \d+ more$/m.test(block) };
}

/** An entry about the sources of several keys becomes one entry for each. */
function entriesOf([text = '', who = '', what = '', changes = '']: readonly string[]): ListEntry[] {
  const parts = changes.trim().split(/\s*→\s*/);
  const steps = parts.filter((part) => !/more change/.test(part));
  const common = {
    text: text.trim().replaceAll(/\s+/g, ' '),
    resources: [...who.matchAll(/(topic|broker) (\w+)|all brokers/g)].map(([, type, name]) => (type ? `${type}:${name}` : ALL_BROKERS)),
    hasMoreResources: / and \d+ more/.test(who),
    hasMoreChanges: steps.length < parts.length,
  };

  const keys = what.match(/^the source of (.*?)(?: and \d+ more)?$/)?.[1]?.split(', ');
  if (keys) return keys.map((key) => ({ ...common, key, synonymSource: null, values: [], newSources: steps.map(sourceIn) }));

  const [, origin, key = what] = what.match(/^\S+ \((.*)\), which (\S+) overrides/) ?? [];
  const values = steps.map((step) => (/^(\(no|null)/.test(step) ? null : step.replace(/ .*/s, '').replace('""', '')));
  return [{ ...common, key, synonymSource: origin === undefined ? null : sourceIn(origin), values, newSources: [] }];
}
