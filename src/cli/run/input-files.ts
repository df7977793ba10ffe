import { readdirSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { countText, many } from '../../base/text/quantities.ts';
import { DESCRIBED_BYTES, isKeyLog, mayBeCapture } from '../../dissection/file-content.ts';
import { textTest } from '../../filters/pattern.ts';
import { MAX_FOLDER_ENTRIES } from '../../limits.ts';
import { beginningOf } from '../io/file-beginning.ts';
import { InputError } from './input-error.ts';

/** As tcpdump and Wireshark name files, also rotated and compressed ones: `kafka.pcap17`, `kafka.pcapng.gz`. */
export const CAPTURE_NAME = /\.p?cap(?:ng)?[._-]?\d*(?:\.gz|\.zst)?$/i;
/** Skipped files that a note names. */
const NAMED_FILES = 3;

export interface Input {
  readonly name: string;
  /** `pipe` is all that can be read only once: standard input, a FIFO, a device. Reading a `missing` one says what is wrong with it. */
  readonly kind: 'file' | 'folder' | 'pipe' | 'interface' | 'missing';
  /** 0 unless it is a file. */
  readonly bytes: number;
}

/** What one word of the command line names. */
export interface ResolvedWord {
  readonly word: string;
  readonly captures: Input[];
  readonly keyLogs: string[];
  readonly notes: string[];
}

/** Expands a pattern or a folder, and tells key logs from captures by their content. */
export async function resolveWord(word: string): Promise<ResolvedWord> {
  const resolved: ResolvedWord = { word, captures: [], keyLogs: [], notes: [] };
  for (const input of matches(inputNamed(word))) {
    if (input.kind === 'folder') await addFolder(input, resolved);
    else if (holdsKeyLog(input)) resolved.keyLogs.push(input.name);
    else resolved.captures.push(input);
  }
  resolved.notes.push(...resolved.keyLogs.map((name) => `${name} is a key log, and is used to decrypt TLS`));
  return resolved;
}

/** As in an archive, files that are not captures are skipped. */
async function addFolder(folder: Input, { captures, keyLogs, notes }: ResolvedWord): Promise<void> {
  const skipped: string[] = [];
  const [capturesBefore, keyLogsBefore] = [captures.length, keyLogs.length];
  for (const input of filesBelow(folder)) {
    const { name } = input;
    if (holdsKeyLog(input)) keyLogs.push(name);
    else if (await countsAsCapture(input)) captures.push(input);
    else skipped.push(relative(folder.name, name));
  }
  const count = captures.length - capturesBefore;
  // Reading it fails, as for any input that is no capture.
  if (count === 0 && keyLogs.length === keyLogsBefore) captures.push(folder);
  const names = skipped.slice(0, NAMED_FILES).join(', ') + (skipped.length > NAMED_FILES ? ', …' : '');
  const others = skipped.length === 0 ? '' : `; skipped ${many(skipped.length, 'other file')}: ${names}`;
  notes.push(`${folder.name} has ${many(count, 'capture')}${others}`);
}

/** An entry that can't be examined or is named like a capture counts, so that reading reports what is wrong with it. */
async function countsAsCapture({ name, kind, bytes }: Input): Promise<boolean> {
  if (kind === 'folder' || kind === 'missing') return true;
  return bytes > 0 && (CAPTURE_NAME.test(name) || (await mayBeCapture(name)));
}

/** The files in a folder and its subfolders, and the folders that can't be listed. */
function filesBelow(top: Input): Input[] {
  const [entries, files] = [[top], [] as Input[]];
  // Links may lead in a circle, or name a capture twice, as `latest.pcap` does.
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

/** The path itself where its links can't be resolved. */
function realPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return path;
  }
}

function holdsKeyLog({ name, kind }: Input): boolean {
  try {
    return kind === 'file' && isKeyLog(beginningOf(name, DESCRIBED_BYTES));
  } catch {
    // Reading it as a capture says why it can't be opened.
    return false;
  }
}

export function inputNamed(name: string): Input {
  try {
    const stats = name === '-' ? null : statSync(name);
    return stats?.isFile() ? { name, kind: 'file', bytes: stats.size } : { name, kind: stats?.isDirectory() ? 'folder' : 'pipe', bytes: 0 };
  } catch {
    return { name, kind: 'missing', bytes: 0 };
  }
}

/** What a pattern like `captures/*.pcap` means where no shell expanded it, as on Windows. Any other name means itself. */
export function matches(input: Input): Input[] {
  if (input.kind !== 'missing' || !/[*?]/.test(input.name)) return [input];
  const isMatch = textTest(basename(input.name));
  const found = pathsIn(dirname(input.name))?.filter((path) => isMatch(basename(path)));
  return found?.length ? found.map(inputNamed) : [input];
}

/** Sorted, without hidden files; null where the folder can't be listed. */
function pathsIn(folder: string): string[] | null {
  try {
    const names = readdirSync(folder).filter((name) => !name.startsWith('.'));
    return names.sort().map((name) => join(folder, name));
  } catch {
    return null;
  }
}
