import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';

/** Creates an empty temporary folder that is removed after the test. */
export function scratchFolder(t: ExecutionContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'kafka-dissect-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Creates a temporary file that is removed after the test. */
export function scratchFile(t: ExecutionContext, name: string, content: Uint8Array | string): string {
  const path = join(scratchFolder(t), name);
  writeFileSync(path, content);
  return path;
}
