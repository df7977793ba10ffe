import type { ExecutionContext } from 'ava';
import { matchesGoldenFile } from '../helpers/golden-file.ts';

/** Asserts that `test/golden/output/NAME.txt` has this text. */
export function matchesGolden(t: ExecutionContext, name: string, text: string): void {
  matchesGoldenFile(t, `test/golden/output/${name}.txt`, text);
}
