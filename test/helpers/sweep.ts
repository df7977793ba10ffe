const STEP = Number(process.env['SWEEP_STEP'] || 1);
const OFFSET = Number(process.env['SWEEP_OFFSET'] || 0);
if (!Number.isSafeInteger(STEP) || STEP < 1) throw new Error('SWEEP_STEP must be a positive integer');
if (!Number.isSafeInteger(OFFSET) || OFFSET < 0) throw new Error('SWEEP_OFFSET must be an integer, and not negative');

/**
 * The inputs of a long sweep, which checks one property on every scene or recording. With `SWEEP_STEP=13`, which all tiers but the last
 * set, only every 13th input is used, from the one at `SWEEP_OFFSET` on. Tests that compare an input with its own expected answer always
 * use all inputs.
 */
export function sweep<Input>(inputs: Iterable<Input>): Input[] {
  const all = [...inputs];
  // The offset wraps around, so that a short list keeps one input.
  const first = OFFSET % Math.min(STEP, all.length);
  return all.filter((_, index) => index % STEP === first);
}
