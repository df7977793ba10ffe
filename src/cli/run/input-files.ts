import { readdirSync, realpathSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { IS_WINDOWS } from '../../base/platform/is-windows.ts';
import { countText, pluralize } from '../../base/text/quantities.ts';
import { CAPTURE_NAME } from '../../contract/capture-name.ts';
import { DESCRIBED_BYTES, isKeyLog, mayBeCapture } from '../../dissection/files/file-content.ts';
import { MAX_FOLDER_ENTRIES } from '../../limits.ts';
import { beginningOf } from '../io/file-beginning.ts';
import { type Input, inputNamed, matches, pathsIn } from '../io/paths.ts';
import { UsageError } from '../usage-error.ts';
import { InputError } from './input-error.ts';

/** How many skipped files a note lists by name. */
const NAMED_FILES = 3;

/** The inputs that one command-line argument expands to. */
export interface ResolvedWord {
  readonly word: string;
  readonly captures: Input[];
  readonly keyLogs: string[];
  readonly notes: string[];
}

/** Expands a pattern or a folder, and distinguishes key logs from captures by their content. */
export async function resolveWord(given: string): Promise<ResolvedWord> {
  const word = pathMeantBy(given);
  const resolved: ResolvedWord = { word, captures: [], keyLogs: [], notes: [] };
  for (const input of matches(inputNamed(word))) {
    if (input.kind === 'folder') await addFolder(input, resolved);
    else if (holdsKeyLog(input)) resolved.keyLogs.push(input.name);
    else resolved.captures.push(input);
  }
  resolved.notes.push(...resolved.keyLogs.map((name) => `${name} is a key log, and is used to decrypt TLS`));
  return resolved;
}

/**
 * On Windows, removes the backslash with which the Tab key ends the name of a folder. Before a closing quote it acts as an escape
 * (CommandLineToArgvW), so that `"My Captures\"` arrives as `My Captures"`, together with the rest of the command line.
 */
export function pathMeantBy(word: string, isWindows = IS_WINDOWS): string {
  if (!isWindows) return word;
  const [, folder] = /^([^"]*)"./.exec(word) ?? [];
  if (folder !== undefined) throw new UsageError(`the \\ after ${folder} hides the closing quote from Windows: leave the \\ out`);
  // The root of a drive needs its separator.
  return word.replace(/[\\"]+$/, (_, at: number) => (at === 0 || word[at - 1] === ':' ? '/' : ''));
}

/** As in an archive, files that are not captures are skipped. */
async function addFolder(folder: Input, { captures, keyLogs, notes }: ResolvedWord): Promise<void> {
  const skipped: string[] = [];
  const capturesBefore = captures.length;
  const keyLogsBefore = keyLogs.length;
  for (const input of filesBelow(folder)) {
    const { name } = input;
    if (holdsKeyLog(input)) keyLogs.push(name);
    else if (await countsAsCapture(input)) captures.push(input);
    else skipped.push(relative(folder.name, name));
  }
  const count = captures.length - capturesBefore;
  // Keep a folder without captures as an input, so that reading it reports an error.
  if (count === 0 && keyLogs.length === keyLogsBefore) captures.push(folder);
  const names = skipped.slice(0, NAMED_FILES).join(', ') + (skipped.length > NAMED_FILES ? ', …' : '');
  const others = skipped.length === 0 ? '' : `; skipped ${pluralize(skipped.length, 'other file')}: ${names}`;
  notes.push(`${folder.name} has ${pluralize(count, 'capture')}${others}`);
}

/** Includes entries that can't be examined or that are named like a capture, so that reading reports what is wrong with them. */
async function countsAsCapture({ name, kind, bytes }: Input): Promise<boolean> {
  if (kind === 'folder' || kind === 'missing') return true;
  return bytes > 0 && (CAPTURE_NAME.test(name) || (await mayBeCapture(name)));
}

/** The files in a folder and its subfolders, and the folders that can't be listed. */
function filesBelow(top: Input): Input[] {
  const entries = [top];
  const files: Input[] = [];
  // Symbolic links may form a cycle, or name a capture twice, as `latest.pcap` does.
  const seen = new Set<string>();
  for (const entry of entries) {
    const identity = realPath(entry.name);
    if (seen.has(identity)) continue;
    seen.add(identity);
    const paths = entry.kind === 'folder' ? pathsIn(entry.name) : null;
    if (paths === null) files.push(entry);
    else if (entries.length - 1 + paths.length <= MAX_FOLDER_ENTRIES) entries.push(...paths.map(inputNamed));
    else throw new InputError(`${top.name} has more than ${countText(MAX_FOLDER_ENTRIES)} files: name the captures in it`);
  }
  return files;
}

/** Falls back to the given path if its links can't be resolved. */
function realPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return path;
  }
}

/** The key log that is named like a capture, or else the only one in its folder with "key" in its name. */
export function keyLogBeside(capture: string): string | undefined {
  const stem = `${basename(capture).replace(CAPTURE_NAME, '')}.`;
  try {
    const names = readdirSync(dirname(capture));
    const keyLogsAmong = (some: readonly string[]) =>
      some.map((name) => join(dirname(capture), name)).filter((path) => holdsKeyLog(inputNamed(path)));
    const [namesake] = keyLogsAmong(names.filter((name) => name.startsWith(stem)));
    const others = keyLogsAmong(names.filter((name) => /key/i.test(name)).slice(0, MAX_FOLDER_ENTRIES));
    return namesake ?? (others.length === 1 ? others[0] : undefined);
  } catch {
    // This is only a hint, and a file may be readable in a folder that isn't.
    return undefined;
  }
}

function holdsKeyLog({ name, kind }: Input): boolean {
  try {
    return kind === 'file' && isKeyLog(beginningOf(name, DESCRIBED_BYTES));
  } catch {
    // Treat the file as a capture: reading it will report why it can't be opened.
    return false;
  }
}
