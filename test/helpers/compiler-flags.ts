import { setFlagsFromString } from 'node:v8';

// AVA loads this into each test process, and .ci/warm-cli.mjs into each checker. These run the program in their own process, which ends too
// soon to gain from V8's eager optimization. src/cli/v8-flags.ts explains the flags, which differ between the versions of Node.
const FLAGS_OF_NODE_20 = [
  '--max-inlined-bytecode-size-cumulative=400',
  '--max-inlined-bytecode-size=200',
  '--no-turbo-loop-peeling',
  '--max-bytecode-size-for-early-opt=0',
];

if (process.versions.node.startsWith('20.')) setFlagsFromString(FLAGS_OF_NODE_20.join(' '));
