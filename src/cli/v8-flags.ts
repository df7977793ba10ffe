/** For commands that keep a model of the cluster: by default V8 lets its heap grow to four times what is live before it collects. */
export function limitHeapGrowth(): void {
  process.getBuiltinModule('node:v8').setFlagsFromString('--heap-growing-percent=10');
}

/** What is made for an exchange is soon garbage, so a young generation of its present size serves too: for 30 MB less, and up to 5 % more time. */
export function keepYoungGenerationSmall(): void {
  process.getBuiltinModule('node:v8').setFlagsFromString('--semi-space-growth-factor=1');
}

/** The readers are some 500 warm functions, which V8 would compile again into each caller: `npm run bench -- --only busy`. The default is 920 bytes. */
export function limitInlining(): void {
  process.getBuiltinModule('node:v8').setFlagsFromString('--max-inlined-bytecode-size-cumulative=150');
}
