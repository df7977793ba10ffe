import type { Command } from './arguments/command.ts';

/**
 * The major versions of Node that CI runs (.ci/cache.sh). These flags are internal to V8, so another version may reject them or give them
 * another effect. There the program runs with V8's defaults.
 */
const TESTED_NODES = [20, 22, 24, 26];

/** A command reads packets, and then computes and prints its results. */
type Phase = 'reading' | 'printing';

/**
 * Objects allocated for an exchange are short-lived, so the young generation can stay small. From Node 24 on it would reach 128 MiB, and on
 * Node 22 dead buffers pile up between its collections (see `client-ids-many` in test/hostile/worst-captures.ts).
 */
const SMALL_YOUNG_GENERATION = '--semi-space-growth-factor=1';
/**
 * The young generation keeps the size that it reached while the program was loaded, which on Node 20 is 4 or 8 MiB by chance. With 8,
 * collections make `summary` of many small requests 3 % slower than with 16, and with 4 another 5 %. Other commands gain less, or have no
 * memory to spare (test/hostile/many-partitions.ts).
 */
const YOUNG_GENERATION_MIB: Readonly<Record<string, number>> = { summary: 16, describe: 16 };
const DEFAULT_YOUNG_GENERATION_MIB = 8;
const FILLER_BYTES = 64 * 1024;
/**
 * Between two full collections the heap may grow to a size of `bytes`, but by at least `minPercent` and at most `maxPercent`. V8's default
 * is up to 300 % at any size, which is too much for a large heap. With `minPercent` alone, a small heap is collected so often that this takes
 * a fifth of the CPU time. While results are computed, no timer can lower the percentage as the heap grows.
 */
const HEAP_GROWTH = { bytes: 120 * 1024 * 1024, minPercent: 10, maxPercent: { reading: 200, printing: 50 } };
const HEAP_CHECK_MILLIS = 200;
/** Collecting a small young generation is too quick to benefit from helper threads, which also take memory. */
const SERIAL_SCAVENGE = '--no-parallel-scavenge';
/**
 * Reading a capture runs some 600 hot functions, and compiling them takes up to a quarter of the CPU time. These settings took the least
 * time in total for `summary` and `trace` on real traffic.
 */
const COMPILER = [
  // Inline less into one function (the default is 920 bytes), since inlined code is compiled again for each caller.
  '--max-inlined-bytecode-size-cumulative=750',
  // Don't inline long functions (the default is up to 460 bytes): a rare branch in them makes V8 compile all their callers again.
  '--max-inlined-bytecode-size=200',
  // Prefer inlining short functions (the default is up to 27 bytes).
  '--max-inlined-bytecode-size-small=130',
  // Don't compile the first iteration of each loop separately.
  '--no-turbo-loop-peeling',
];
/**
 * How much bytecode a function runs between two checks for optimization on Node 20 (the default is 67,584). Code that reads packets stays hot,
 * so it is optimized sooner. Most code that runs afterwards has finished by the time it is compiled.
 */
const INTERRUPT_BUDGETS = { reading: 40_000, printing: 400_000 };
/** Later versions of Node have other thresholds, and reject these flags. */
const COMPILER_OF_NODE_20 = [
  `--interrupt-budget=${INTERRUPT_BUDGETS.reading}`,
  // Collect type feedback sooner (the default is 8), so that the optimized code has seen more of the rare branches.
  '--interrupt-budget-factor-for-feedback-allocation=1',
  // Don't optimize short functions even sooner, since most of them get inlined.
  '--max-bytecode-size-for-early-opt=0',
];

const nodeVersion = Number.parseInt(process.versions.node, 10);
const isNode20 = nodeVersion === 20;
/** Null unless {@link setV8Flags} has configured V8 for a command that keeps a model. */
let phase: Phase | null = null;

/**
 * To be called once, before the command runs: Node warns against changing most flags later. `keepsModel` is true for the analysing commands, such
 * as `summary`, and `hasApiOption` if `--api` was given.
 */
export function setV8Flags({ name, keepsModel }: Command, hasApiOption: boolean): void {
  if (!TESTED_NODES.includes(nodeVersion)) return;
  const compiler = isNode20 ? [...COMPILER, ...COMPILER_OF_NODE_20] : COMPILER;
  if (keepsModel) {
    phase = 'reading';
    limitHeapGrowth();
    setInterval(limitHeapGrowth, HEAP_CHECK_MILLIS).unref();
    const youngBytes = (YOUNG_GENERATION_MIB[name] ?? DEFAULT_YOUNG_GENERATION_MIB) * 1024 * 1024;
    if (isNode20) setTimeout(growYoungGeneration, HEAP_CHECK_MILLIS, youngBytes).unref();
  }
  if (keepsModel || !isNode20) set(SMALL_YOUNG_GENERATION, SERIAL_SCAVENGE, ...compiler);
  // Setting any flag adds about 10 ms to the start, which a run that decodes only DescribeConfigs is often too short to win back.
  else if (hasApiOption) set(...compiler);
}

/** The interrupt budget is safe to change at any time: V8 reads it anew in `TieringManager::InterruptBudgetFor`. */
export function setV8Phase(next: Phase): void {
  if (phase === null || phase === next) return;
  phase = next;
  limitHeapGrowth();
  if (isNode20) set(`--interrupt-budget=${INTERRUPT_BUDGETS[next]}`);
}

/**
 * V8 takes only a percentage, so that must follow the size of the heap. This flag is safe to change at any time: V8 reads it
 * anew after each full collection (`MemoryController::GrowingFactor`).
 */
function limitHeapGrowth(): void {
  const heapBytes = process.getBuiltinModule('node:v8').getHeapStatistics().used_heap_size;
  const { bytes, minPercent, maxPercent } = HEAP_GROWTH;
  const percent = Math.max(minPercent, Math.min(maxPercent[phase ?? 'reading'], Math.round(100 * (bytes / heapBytes - 1))));
  set(`--heap-growing-percent=${percent}`);
}

/** V8 takes a size only on Node's command line, but it doubles the young generation once enough objects have survived there. */
function growYoungGeneration(bytes: number): void {
  const { getHeapSpaceStatistics } = process.getBuiltinModule('node:v8');
  const isSmall = () => getHeapSpaceStatistics().some((each) => each.space_name === 'new_space' && each.space_size < bytes);
  const survivors: unknown[] = [];
  set('--semi-space-growth-factor=2');
  // The count is limited, because `--max-semi-space-size` may forbid the growth.
  while (isSmall() && survivors.length < bytes / FILLER_BYTES) survivors.push(new Array(FILLER_BYTES / 8));
  set(SMALL_YOUNG_GENERATION);
}

function set(...flags: string[]): void {
  process.getBuiltinModule('node:v8').setFlagsFromString(flags.join(' '));
}
