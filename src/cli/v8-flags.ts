/**
 * The major versions of Node that CI runs (.ci/cache.sh). These flags are internal to V8, so another version may reject them or give them
 * another effect. There the program runs with V8's defaults.
 */
const TESTED_NODES = [20, 22, 24, 26];
const nodeVersion = Number.parseInt(process.versions.node, 10);

const FLAGS = [
  // Reading a capture runs some 600 hot functions, and compiling them takes up to a quarter of the CPU time. Inlined code is compiled again
  // for each caller, so inline less in all (the default is 920 bytes), no long functions (460), and short ones first (27).
  '--max-inlined-bytecode-size-cumulative=750',
  '--max-inlined-bytecode-size=200',
  '--max-inlined-bytecode-size-small=130',
  // Don't compile the first iteration of each loop separately.
  '--no-turbo-loop-peeling',
  // Collecting the young generation is too quick to benefit from helper threads, which also take memory.
  '--no-parallel-scavenge',
  // The heap may double between two full collections. By default it may grow to four times its size.
  '--heap-growing-percent=100',
  // From Node 24 on, the young generation would grow to 128 MiB for no gain. On Node 20, a small one is slow beside a large heap.
  ...(nodeVersion >= 24 ? ['--semi-space-growth-factor=1'] : []),
];

/** To be called once, before the command runs: Node warns against changing flags later. */
export function setV8Flags(): void {
  // Bun reports a version of Node, but has no V8.
  if (!TESTED_NODES.includes(nodeVersion) || 'bun' in process.versions) return;
  process.getBuiltinModule('node:v8').setFlagsFromString(FLAGS.join(' '));
}
