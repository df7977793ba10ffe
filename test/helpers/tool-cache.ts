import { type SpawnOptions, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';

/** The folder in which downloaded tools are kept between runs. It is outside node_modules, which `npm ci` empties. */
export const TOOL_CACHE = resolve(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'kafka-dissect-tests');
const FETCH_TIMEOUT_MS = 5 * 60_000;

/**
 * Returns the path of the cache folder `name`, and calls `fill` to populate it if it does not exist. Test files run in parallel, so each
 * fills its own temporary folder, which is then renamed atomically. If `fill` throws, the temporary folder is removed.
 */
export function cachedFolder(name: string, fill: (partial: string) => void): string {
  const folder = join(TOOL_CACHE, name);
  if (existsSync(folder)) return folder;
  mkdirSync(dirname(folder), { recursive: true });
  const partial = mkdtempSync(`${folder}-partial-`);
  try {
    fill(partial);
    if (!existsSync(folder)) renameSync(partial, folder);
  } finally {
    rmSync(partial, { recursive: true, force: true });
  }
  return folder;
}

/**
 * Returns the interpreter of a Python virtual environment with these packages (`name==version`), cached under `name`. The packages' scripts
 * are in the same `bin` folder and must be run with that interpreter.
 */
export function pythonWith(name: string, ...requirements: readonly string[]): string {
  const folder = cachedFolder(name, (partial) => {
    execute('python3', ['-m', 'venv', partial]);
    execute(join(partial, 'bin', 'python'), ['-m', 'pip', 'install', '--quiet', ...requirements]);
  });
  return join(folder, 'bin', 'python');
}

/** Runs a program to completion. Throws an error with its output unless it exits with status 0. */
export function execute(command: string, words: readonly string[], options: Pick<SpawnOptions, 'cwd' | 'env'> = {}): void {
  const result = spawnSync(command, words, { ...options, encoding: 'utf8', timeout: FETCH_TIMEOUT_MS });
  if (result.status !== 0) throw new Error(`${command} ${words.join(' ')} failed: ${result.error ?? ''}${result.stdout}${result.stderr}`);
}
