import type { Command } from './arguments/command.ts';

/**
 * Objects allocated for an exchange are short-lived, so the young generation need not grow. From Node 24 on it would reach 128 MiB, and on
 * Node 22 dead buffers pile up between its collections (see `client-ids-many` in test/hostile/worst-captures.ts).
 */
const SMALL_YOUNG_GENERATION = '--semi-space-growth-factor=1';
/** By default V8 lets the heap grow to four times its live size before it collects. */
const SLOW_HEAP_GROWTH = '--heap-growing-percent=10';
/** Collecting a small young generation is too quick to benefit from helper threads, which also take memory. */
const SERIAL_SCAVENGE = '--no-parallel-scavenge';
/**
 * Reading runs some 600 hot functions, and compiling them takes up to a quarter of the CPU time. V8 would compile each again for every
 * caller that inlines it (the defaults are 920 and 27 bytes), and compile the first iteration of each loop separately.
 */
const LESS_COMPILING = '--max-inlined-bytecode-size-cumulative=400 --max-inlined-bytecode-size-small=130 --no-turbo-loop-peeling';
/**
 * Optimizes large functions sooner, and small ones later, since most of those get inlined anyway. The defaults are 67,584 and 81 bytes.
 * Later versions of Node have an intermediate compiler (Maglev) instead, and reject these flags.
 */
const NODE_20_THRESHOLDS = '--interrupt-budget=40000 --max-bytecode-size-for-early-opt=0';

/** To be called once, before the command runs: Node warns against changing flags later. */
export function setV8Flags({ keepsModel }: Command, hasOtherApis: boolean): void {
  const set = (...flags: string[]) => process.getBuiltinModule('node:v8').setFlagsFromString(flags.join(' '));
  const isNode20 = process.versions.node.startsWith('20.');
  const compiler = isNode20 ? [LESS_COMPILING, NODE_20_THRESHOLDS] : [LESS_COMPILING];
  if (keepsModel) set(SMALL_YOUNG_GENERATION, SLOW_HEAP_GROWTH, SERIAL_SCAVENGE, ...compiler);
  else if (!isNode20) set(SMALL_YOUNG_GENERATION, SERIAL_SCAVENGE, ...compiler);
  // Setting any flag adds about 10 ms to the start, which a run that decodes only DescribeConfigs is often too short to win back.
  else if (hasOtherApis) set(...compiler);
}
