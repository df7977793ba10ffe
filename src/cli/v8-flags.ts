import type { Totals } from '../dissection/contract.ts';

/** Both halves of the young generation. */
const YOUNG_BYTES = 16 << 20;
const SMALL_HEAP_BYTES = 40 << 20;
/** Requests in one read of about 1 MiB. */
const MANY_REQUESTS = 20;

const v8 = () => process.getBuiltinModule('node:v8');
const flags = new Map<string, number>();

/** For commands that keep a model of the cluster: by default V8 lets its heap grow to four times what is live before it collects. */
export function limitHeapGrowth(percent = 10): void {
  setFlag('heap-growing-percent', percent);
}

/** What is made for an exchange is soon garbage, so a young generation of its present size serves too: for 30 MB less, and up to 5 % more time. */
export function keepYoungGenerationSmall(): void {
  setFlag('semi-space-growth-factor', 1);
}

/**
 * Sets V8 up for readers and their model, and returns what to call after each read. Memory comes first, except while requests are many and the heap is
 * small: collections would then take a sixth of the time, to save little. `npm run bench -- --only chatty`.
 */
export function tuneForModel(): (totals: Totals) => void {
  limitHeapGrowth();
  keepYoungGenerationSmall();
  // The readers are some 500 warm functions, which V8 would compile again into each caller. The default is 920 bytes.
  setFlag('max-inlined-bytecode-size-cumulative', 200);
  // Accessors and comparisons of up to 70 bytes are inlined beyond that budget; the default is 27.
  setFlag('max-inlined-bytecode-size-small', 70);
  // A small young generation is collected before helper threads are of use. Each collection reads this anew (`NumberOfScavengeTasks`).
  v8().setFlagsFromString('--no-parallel-scavenge');
  let requestsBefore = 0;
  return ({ frames: { requests } }) => {
    const isRoomy = requests - requestsBefore >= MANY_REQUESTS && spaceBytes('old_space') < SMALL_HEAP_BYTES;
    requestsBefore = requests;
    limitHeapGrowth(isRoomy ? 100 : undefined);
    if (isRoomy && spaceBytes('new_space') < YOUNG_BYTES) setFlag('semi-space-growth-factor', 2);
    else keepYoungGenerationSmall();
  };
}

function setFlag(name: string, value: number): void {
  if (flags.get(name) !== value) v8().setFlagsFromString(`--${name}=${value}`);
  flags.set(name, value);
}

function spaceBytes(name: string): number {
  return (
    v8()
      .getHeapSpaceStatistics()
      .find((space) => space.space_name === name)?.space_size ?? 0
  );
}
