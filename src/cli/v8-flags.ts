import type { Command } from './arguments/command.ts';

/**
 * Objects allocated for an exchange are short-lived, so the young generation need not grow. From Node 24 on it would reach 128 MiB, and on
 * Node 22 dead buffers pile up between its collections (see `client-ids-many` in test/hostile/worst-captures.ts).
 */
const SMALL_YOUNG_GENERATION = '--semi-space-growth-factor=1';
/** By default V8 lets the heap grow to four times its live size before it collects. */
const SLOW_HEAP_GROWTH = '--heap-growing-percent=10';
/** Collecting a small young generation is too quick to benefit from helper threads. */
const SERIAL_SCAVENGE = '--no-parallel-scavenge';
/**
 * Reading runs some 500 hot functions, which V8 would compile again for each caller that inlines them. The defaults are 920 and 27 bytes.
 */
const LESS_INLINING = '--max-inlined-bytecode-size-cumulative=200 --max-inlined-bytecode-size-small=70';

/** To be called once, before the command runs: Node warns against changing flags later. */
export function setV8Flags({ keepsModel }: Command, hasOtherApis: boolean): void {
  const set = (...flags: string[]) => process.getBuiltinModule('node:v8').setFlagsFromString(flags.join(' '));
  if (keepsModel) set(SMALL_YOUNG_GENERATION, SLOW_HEAP_GROWTH, SERIAL_SCAVENGE, LESS_INLINING);
  else if (Number.parseInt(process.versions.node, 10) >= 22) set(SMALL_YOUNG_GENERATION, LESS_INLINING);
  // Setting any flag adds about 10 ms to the start, which a run that decodes only DescribeConfigs is often too short to win back.
  else if (hasOtherApis) set(LESS_INLINING);
}
