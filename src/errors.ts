/** A filter is invalid, or can never match, or the sides of `diff` can't be compared. The message says how to correct it. */
export class FilterError extends Error {
  override readonly name = 'FilterError';
}

/**
 * A file can't be opened, or is not a capture. `message` is written for users. The texts may contain any characters of the file's name,
 * so escape them before printing.
 */
export class CaptureError extends Error {
  /** The capture as it was named: a path, or `-` for standard input. */
  readonly capture: string;
  /** What is wrong and how to correct it, without the capture's name. */
  readonly reason: string;

  /** The kind of problem, with the same values as `problem` in a diagnostic. */
  readonly problem: 'missing' | 'empty' | 'cut-off' | 'unreadable';

  constructor(capture: string, reason: string, options: ErrorOptions & { readonly problem?: CaptureError['problem'] } = {}) {
    super(`${capture}: ${reason}`, options);
    this.problem = options.problem ?? 'unreadable';
    this.name = 'CaptureError';
    this.capture = capture;
    this.reason = reason;
  }
}
