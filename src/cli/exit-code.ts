/** The exit codes. Scripts depend on them, and the output contract documents them. */
export const ExitCode = {
  /** The command finished, whatever it found, or the reader of stdout closed the pipe. */
  ok: 0,
  /** An input is missing or damaged, or lacks what was asked for. The readable part was printed. */
  unreadable: 1,
  usage: 2,
  /** With `--strict`: data was missing, cut off or malformed. */
  lossy: 3,
  /** A condition of `--fail-on` holds. */
  conditionHolds: 4,
  /** A bug (EX_SOFTWARE of sysexits.h). */
  internal: 70,
  /** The output can't be written (EX_IOERR of sysexits.h). */
  outputFailed: 74,
  /** Ended by SIGINT or SIGTERM, after printing the pending output. 128 plus the signal number, as in shells. */
  interrupted: 130,
  terminated: 143,
} as const;
export type ExitCode = (typeof ExitCode)[keyof typeof ExitCode];
