import { hash } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { withVersionPlaceholder } from './provenance.ts';

/** A golden file (expected output) and the command-line arguments that must produce it. */
export interface GoldenRun {
  readonly path: string;
  readonly words: readonly string[];
}

const FOLDER = join('test', 'golden', 'captures');
/** Matches the numbered files of a rotated capture, which are read together as one capture. */
const ROTATED = /^(.+)-[0-9]+\.pcap$/;
/** Captures whose tree output would be tens of megabytes. Their golden files use the `line` format instead. */
const LOOKED_OVER = new Set(['incident-orders-retention.pcap.gz']);
/** One capture for each version of DescribeConfigs. The trees of the others are too many to review, so only their hashes are kept. */
const WITH_FULL_TREE = new Set([
  'kafka0.11-kafka-node-v0.pcap',
  'kafka1.1-franz-v1.pcap',
  'kafka2.3-kafkajs-v2.pcap',
  'kafka2.8-franz-scram-v3.pcap',
  'kafka2.8-franz-v4.pcap',
]);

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
 * a file with its trees or their hash. A very large capture has only a file in the `line` format.
 */
export function goldenRuns(): GoldenRun[] {
  return [...goldenCaptures()].flatMap(([name, captures]): GoldenRun[] => {
    const keyLog = join('captures', name.replace(/\.pcap.*/, '.keys'));
    const paths = existsSync(keyLog) ? ['--keylog', keyLog, ...captures] : captures;
    if (LOOKED_OVER.has(name)) return [{ path: join(FOLDER, `${name}.line.txt`), words: ['--format', 'line', ...paths] }];

    const treeFile = WITH_FULL_TREE.has(name) ? `${name}.tree.txt` : `${name}.tree.sha256`;
    return [
      { path: join(FOLDER, `${name}.ndjson`), words: ['--format', 'ndjson', '--events', ...paths] },
      { path: join(FOLDER, treeFile), words: ['--format', 'tree', '--full', ...paths] },
    ];
  });
}

/** What the golden file at `path` holds for this output. */
export function goldenContent(path: string, output: string): string {
  return path.endsWith('.sha256') ? `${hash('sha256', output)}\n` : withVersionPlaceholder(output);
}
