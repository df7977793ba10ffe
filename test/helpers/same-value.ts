import { isDeepStrictEqual } from 'node:util';
import type { ExecutionContext } from 'ava';

/** Asserts the same as `t.deepEqual`, but ten times faster for large values. AVA's comparison runs only to display a difference. */
export function sameValue(t: ExecutionContext, actual: unknown, expected: unknown, message?: string): void {
  if (isDeepStrictEqual(actual, expected)) t.pass();
  else t.deepEqual(actual, expected, message);
}
