// The histograms of percentiles.ts count durations in buckets, called "steps". Steps widen with the duration, and are stored in
// "pages" of 1024:
//
//   page 0   steps    0-1023   512 ns wide   from 0
//   page 1   steps 1024-2047   512 ns wide   from 0.52 ms
//   page 2   steps 2048-3071  1024 ns wide   from 1.05 ms
//   page 3   steps 3072-4095  2048 ns wide   from 2.10 ms, and so on

/** With 2^10 steps for each doubling of the duration, the precision is 0.1 %. */
const STEP_BITS = 10;
export const STEPS_PER_PAGE = 1 << STEP_BITS;
const FINEST_NANOS = 512;
/** The steps of pages 0 and 1 have the finest width. */
const FINEST_STEPS = 2 * STEPS_PER_PAGE;
const HIGHEST_NANOS = 24 * 3600 * 1e9;

export function pageOf(step: number): number {
  return step >> STEP_BITS;
}

export function indexInPage(step: number): number {
  return step & (STEPS_PER_PAGE - 1);
}

/**
 * The step of a duration. The width is doubled until the duration is less than 2048 widths, and each doubling adds a page. For example,
 * 2.56 ms are 5000 units of 512 ns, or 1250 widths after two doublings. So the step is 2 * 1024 + 1250 = 3298.
 */
export function stepOf(nanos: number): number {
  const units = Math.min(nanos, HIGHEST_NANOS) / FINEST_NANOS;
  const doublings = halvingsUntilBelow(units, FINEST_STEPS);
  const unitsPerStep = 1 << doublings;
  // `| 0` rounds down.
  return doublings * STEPS_PER_PAGE + ((units / unitsPerStep) | 0);
}

/** How often a value must be halved to fall below a limit. That is the number of bits in the integer part of their quotient. */
function halvingsUntilBelow(value: number, limit: number): number {
  return 32 - Math.clz32(value / limit);
}

/** The shortest duration of a step, in nanoseconds: the inverse of {@link stepOf}. The width first doubles on page 2, hence the `- 1`. */
export function startNanosOf(step: number): number {
  const doublings = Math.max(0, pageOf(step) - 1);
  const unitsPerStep = 1 << doublings;
  const widthsFromZero = step - doublings * STEPS_PER_PAGE;
  return widthsFromZero * unitsPerStep * FINEST_NANOS;
}

/**
 * Whether a percentile is in the last two steps, at about 24 hours. Longer durations count as 24 hours, so the true value may be higher.
 */
export function isOffScale(millis: number): boolean {
  const lastStep = stepOf(HIGHEST_NANOS);
  return millis * 1e6 >= startNanosOf(lastStep - 1);
}
