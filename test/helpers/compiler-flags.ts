import { setFlagsFromString } from 'node:v8';

// AVA loads this into each test process, and .ci/warm-cli.mjs into each checker. Both run the program in-process, and end too
// soon to gain from V8's eager optimization. Later versions of Node reject the last flag.
const FLAGS_OF_NODE_20 = [
  '--max-inlined-bytecode-size-cumulative=400',
  '--max-inlined-bytecode-size=200',
  '--no-turbo-loop-peeling',
  '--max-bytecode-size-for-early-opt=0',
];

if (process.versions.node.startsWith('20.')) setFlagsFromString(FLAGS_OF_NODE_20.join(' '));
