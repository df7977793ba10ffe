import { ExitCode } from '../exit-code.ts';

/** How long a pipe is still read after a signal, and how long tcpdump may take to exit. It flushes its buffer within milliseconds. */
export const FLUSH_WAIT_MILLIS = 1000;

const EXIT_CODES = { SIGINT: ExitCode.interrupted, SIGTERM: ExitCode.terminated } as const;
type StopSignal = keyof typeof EXIT_CODES;
const SIGNALS = Object.keys(EXIT_CODES) as StopSignal[];

/**
 * Turns the first SIGINT or SIGTERM into a graceful stop, so that pending output is still printed. The handlers are then removed, so a
 * second signal kills the process at once.
 */
export class StopSignals {
  readonly #stop: () => void;
  readonly #handler = (signal: NodeJS.Signals): void => this.#receive(signal as StopSignal);
  #received: StopSignal | null = null;

  constructor(stop: () => void) {
    this.#stop = stop;
    for (const signal of SIGNALS) process.on(signal, this.#handler);
  }

  /** The exit code for the signal received; null if there was none. */
  get exitCode(): ExitCode | null {
    return this.#received && EXIT_CODES[this.#received];
  }

  dispose(): void {
    for (const signal of SIGNALS) process.off(signal, this.#handler);
  }

  #receive(signal: StopSignal): void {
    this.#received = signal;
    this.dispose();
    this.#stop();
  }
}
