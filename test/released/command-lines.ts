import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';

export const RELEASED = 'test/data/released';

/** The commits of the releases, the oldest first. */
export const RELEASES = [
  '794d8b0',
  '64c78e3',
  '84b4fea',
  '17712fd',
  'bd4866b',
  'f0bb0fb',
  '126b096',
  'bbbe613',
  '4a1b81e',
  'e5e4d8e',
  'cb46791',
  '4ea2a89',
  'c918b58',
  'c30ea0f',
  'b065c32',
  'cd1d676',
];

/** A line of NDJSON. */
export type Line = Readonly<Record<string, unknown>>;

/** In `args`, `{}` stands for the capture, `{NAME}` for another file, and `<output>` for a file to write. */
export interface CommandLine {
  readonly args: readonly string[];
  readonly capture: string;
}

/** What a program can rely on. */
export interface Outcome {
  readonly exit: number | null;
  readonly empty: boolean;
  /** Null for output that isn't NDJSON. */
  readonly lines: readonly Line[] | null;
}

export function readRecorded(name: string): (CommandLine & Outcome)[] {
  return parseLines(gunzipSync(readFileSync(`${RELEASED}/${name}`)).toString());
}

export function parseLines<T = Line>(ndjson: string): T[] {
  return ndjson.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line) as T]));
}

/** Files that other tests use too. */
const elsewhere: Readonly<Record<string, string>> = {
  'incident/orders-retention.pcap': 'captures/incident-orders-retention.pcap.gz',
  'tls/tls1.2-franz.pcap': 'test/data/tls/tls1.2-franz.pcap',
  'tls/tls1.2-franz.keylog': 'test/data/tls/tls1.2-franz.keylog',
};

/** Folders of test/data whose files other tests use too. */
const SHARED_FOLDERS = /^(answers|configs|consumers|findings|malformed|network|progress|servers)\//;

function pathOf(name: string): string {
  return elsewhere[name] ?? (SHARED_FOLDERS.test(name) ? `test/data/${name}` : `${RELEASED}/captures/${name}`);
}

export function argumentsOf({ args, capture }: CommandLine, output: string): string[] {
  return args.map((arg) => (arg === '<output>' ? output : arg.replace(/^\{(.*)\}$/, (_, name: string) => pathOf(name || capture))));
}

export function outcomeOf(exit: number | null, stdout: string): Outcome {
  return { exit, empty: stdout === '', lines: stdout.startsWith('{"type"') ? parseLines(stdout) : null };
}
