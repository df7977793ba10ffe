import { setFlagsFromString } from 'node:v8';
import type { Inputs } from './inputs.ts';

/** The major version of Node that CI runs. The flags are internal to V8, so another version may reject them or give them another effect. */
const TESTED_NODE = 26;
/** Up to this size of the files, a quick start matters more: V8 rejects cached code that is loaded after a flag has changed. */
const SMALL_INPUT_BYTES = 256 << 10;

/**
 * The young generation keeps its size instead of growing to 128 MiB. Between two full collections, the heap may double instead of
 * quadrupling. That saves up to 100 MB (`npm run bench -- --short --only many crowd`).
 */
const SLOW_GROWTH = '--semi-space-growth-factor=1 --heap-growing-percent=100';
const DEFAULT_GROWTH = '--semi-space-growth-factor=2 --heap-growing-percent=0';

let isLimited = false;

/** Slows the growth of the heap, unless the inputs are small files. */
export function limitHeapGrowth({ isLive, bytes }: Inputs): void {
  const isSmall = !isLive && bytes <= SMALL_INPUT_BYTES;
  // Bun reports a version of Node, but has no V8.
  const isTestedRuntime = Number.parseInt(process.versions.node, 10) === TESTED_NODE && !('bun' in process.versions);
  if (isLimited || isSmall || !isTestedRuntime) return;

  isLimited = true;
  setFlagsFromString(SLOW_GROWTH);
  // The launcher saves the compiled code at exit, and V8 accepts it only under the flags with which it was saved.
  process.prependListener('exit', () => setFlagsFromString(DEFAULT_GROWTH));
}
