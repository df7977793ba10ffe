import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';

export const RELEASED = 'test/data/released';

/** The commit of the last release. */
export const LAST_RELEASE = 'd57fb7a';

/** A line of NDJSON. */
export type Line = Readonly<Record<string, unknown>>;

/** In `args`, paths are relative to the project's root, and `<output>` stands for a file to write. */
export interface CommandLine {
  readonly args: readonly string[];
}

/** What a program can rely on. */
export interface Outcome {
  readonly exit: number | null;
  readonly empty: boolean;
  /** Null for output that isn't NDJSON. */
  readonly lines: readonly Line[] | null;
}

export function readRecorded(): (CommandLine & Outcome)[] {
  return parseLines(gunzipSync(readFileSync(`${RELEASED}/${LAST_RELEASE}.commands.ndjson.gz`)).toString());
}

export function parseLines<T = Line>(ndjson: string): T[] {
  return ndjson.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line) as T]));
}

export function argumentsOf({ args }: CommandLine, output: string): string[] {
  return args.map((arg) => (arg === '<output>' ? output : arg));
}

export function outcomeOf(exit: number | null, stdout: string): Outcome {
  return { exit, empty: stdout === '', lines: stdout.startsWith('{"type"') ? parseLines(stdout) : null };
}
