import { setFlagsFromString } from 'node:v8';

// AVA loads this into each test process, which runs the program in-process, and ends too soon to gain from V8's eager optimization.
// The flags are internal to V8, and other versions of Node may reject them.
const FLAGS_BY_NODE: Readonly<Record<number, readonly string[]>> = {
  20: [
    '--max-inlined-bytecode-size-cumulative=400',
    '--max-inlined-bytecode-size=200',
    '--no-turbo-loop-peeling',
    '--max-bytecode-size-for-early-opt=0',
  ],
  // Ten times the default. Until then a function runs the code of Maglev, which is much cheaper to compile.
  24: ['--invocation-count-for-turbofan=30000'],
};

const flags = FLAGS_BY_NODE[Number.parseInt(process.versions.node, 10)];
if (flags) setFlagsFromString(flags.join(' '));
