import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { execute, TOOL_CACHE } from './tool-cache.ts';

const CACHE = join(TOOL_CACHE, 'jars');

/** JVM options for a short run, which gains nothing from the optimizing compiler or from a parallel garbage collector. */
export const QUICK_JAVA = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'];

/** Runs Maven to completion. Throws an error with its output if it fails. */
export function runMaven(...words: readonly string[]): void {
  execute('mvn', ['-q', '-B', ...words], { env: { MAVEN_OPTS: QUICK_JAVA.join(' '), ...process.env } });
}

/** Returns the reason why `command` (such as `mvn` or `java`) cannot be run on this machine, or null if it can. */
export function whyMissing(command: string): string | null {
  return spawnSync(command, ['-version'], { stdio: 'ignore' }).error === undefined ? null : `${command} isn't installed`;
}

/** Returns the reason why these jars are unavailable, or null if all are cached or Maven is installed to download them. */
export function whyNoJar(...coordinates: readonly string[]): string | null {
  return coordinates.every((jar) => existsSync(pathOf(jar))) ? null : whyMissing('mvn');
}

function pathOf(coordinates: string): string {
  const [, artifact, version] = coordinates.split(':');
  return join(CACHE, `${artifact}-${version}.jar`);
}

/**
 * Returns the path of the jar for `coordinates` (`group:artifact:version`), and downloads it with Maven unless it is cached. Throws an
 * error with Maven's output if the download fails.
 */
export function mavenJar(coordinates: string): string {
  const path = pathOf(coordinates);
  const name = basename(path);
  if (existsSync(path)) return path;
  mkdirSync(CACHE, { recursive: true });
  // Test files run in parallel, so each downloads into its own folder and then moves the complete jar into place atomically.
  const partial = mkdtempSync(join(CACHE, 'partial-'));
  try {
    runMaven('dependency:copy', `-Dartifact=${coordinates}`, `-DoutputDirectory=${partial}`);
    renameSync(join(partial, name), path);
  } finally {
    rmSync(partial, { recursive: true });
  }
  return path;
}
