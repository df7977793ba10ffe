/** Capturing or reading can't start (exit code 1). The message says why, and what to do. */
export class InputError extends Error {
  override readonly name = 'InputError';
}
