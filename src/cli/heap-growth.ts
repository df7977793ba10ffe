import { getHeapStatistics, setFlagsFromString } from 'node:v8';

/** The major version of Node that CI runs. The flags are internal to V8, so another version may reject them or give them another effect. */
const TESTED_NODE = 26;
/**
 * V8 rejects cached code that is loaded after a flag has changed. The main command stays below this size on a small capture, and an
 * analysis exceeds it once its code is loaded.
 */
const SMALL_HEAP_BYTES = 24 << 20;
const POLL_MILLIS = 10;

/**
 * The young generation keeps its size, and the heap may double between two full collections. With V8's defaults, they would grow to 128 MiB
 * and to four times the size, which takes up to 100 MB more for no gain (`npm run bench -- --short --only many crowd`).
 */
const SLOW_GROWTH = '--semi-space-growth-factor=1 --heap-growing-percent=100';
const DEFAULT_GROWTH = '--semi-space-growth-factor=2 --heap-growing-percent=0';

/** Slows the growth of the heap as soon as it is no longer small. */
export function limitHeapGrowth(): void {
  // Bun reports a version of Node, but has no V8.
  if (Number.parseInt(process.versions.node, 10) !== TESTED_NODE || 'bun' in process.versions) return;

  const timer = setInterval(() => {
    if (getHeapStatistics().total_heap_size < SMALL_HEAP_BYTES) return;

    clearInterval(timer);
    setFlagsFromString(SLOW_GROWTH);
    // The launcher saves the compiled code at exit, and V8 accepts it only under the flags with which it was saved.
    process.prependListener('exit', () => setFlagsFromString(DEFAULT_GROWTH));
  }, POLL_MILLIS).unref();
}
