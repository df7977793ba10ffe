/** For commands that keep a model of the cluster: by default V8 lets its heap grow to four times what is live before it collects. */
export function limitHeapGrowth(): void {
  process.getBuiltinModule('node:v8').setFlagsFromString('--heap-growing-percent=10');
}
