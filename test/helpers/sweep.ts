const STEP = Number(process.env['SWEEP_STEP'] || 1);
if (!Number.isSafeInteger(STEP) || STEP < 1) throw new Error('SWEEP_STEP must be a positive integer');

/**
 * The inputs of a long sweep, which checks one property on every scene or recording. With `SWEEP_STEP=13`, which the short form of `.ci/run`
 * sets, only every 13th input is used. Tests that compare an input with its own expected answer always use all inputs.
 */
export function sweep<Input>(inputs: Iterable<Input>): Input[] {
  return [...inputs].filter((_, index) => index % STEP === 0);
}
