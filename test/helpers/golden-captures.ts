import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

/** A golden file (expected output) and the command-line arguments that must produce exactly its content. */
export interface GoldenRun {
  readonly path: string;
  readonly words: readonly string[];
}

const FOLDER = join('test', 'golden', 'captures');
/** Matches the numbered files of a rotated capture, which are read together as one capture. */
const ROTATED = /^(.+)-[0-9]+\.pcap$/;
/** Captures whose tree output would be tens of megabytes. Their golden files use the `line` format instead. */
const LOOKED_OVER = new Set(['incident-orders-retention.pcap.gz']);

/** Maps the base name of each set of golden files to its capture files in `captures/`. The files of a rotated capture share one entry. */
export function goldenCaptures(): Map<string, string[]> {
  const captures = new Map<string, string[]>();
  for (const file of readdirSync('captures').sort()) {
    if (!file.includes('.pcap')) continue;
    const name = ROTATED.exec(file)?.[1] ?? file;
    captures.set(name, [...(captures.get(name) ?? []), `captures/${file}`]);
  }
  return captures;
}

/**
 * Lists the golden files with the arguments that produce them. Each capture has an NDJSON file, including diagnostics and the summary, and
 * a file of full trees. A very large capture has only a file in the `line` format.
 */
export function goldenRuns(): GoldenRun[] {
  return [...goldenCaptures()].flatMap(([name, captures]): GoldenRun[] => {
    const keyLog = join('captures', name.replace(/\.pcap.*/, '.keys'));
    const paths = existsSync(keyLog) ? ['--keylog', keyLog, ...captures] : captures;
    return LOOKED_OVER.has(name)
      ? [{ path: join(FOLDER, `${name}.line.txt`), words: ['--format', 'line', ...paths] }]
      : [
          { path: join(FOLDER, `${name}.ndjson`), words: ['--format', 'ndjson', '--events', ...paths] },
          { path: join(FOLDER, `${name}.tree.txt`), words: ['--format', 'tree', '--full', ...paths] },
        ];
  });
}
