import { ExitCode } from '../exit-code.ts';
import type { Streams } from '../io/streams.ts';

const EXIT_CODES = { SIGINT: ExitCode.interrupted, SIGTERM: ExitCode.terminated } as const;
type StopSignal = keyof typeof EXIT_CODES;
const SIGNALS = Object.keys(EXIT_CODES) as StopSignal[];

/**
 * Turns the first SIGINT or SIGTERM into a graceful stop, so that pending output is still printed. The handlers are then removed, so a
 * second signal kills the process at once.
 */
export class StopSignals {
  readonly #stop: () => void;
  readonly #streams: Pick<Streams, 'isPaging'>;
  readonly #handler = (signal: NodeJS.Signals): void => this.#receive(signal as StopSignal);
  #received: StopSignal | null = null;

  constructor(stop: () => void, streams: Pick<Streams, 'isPaging'>) {
    this.#stop = stop;
    this.#streams = streams;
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
    // Ctrl-C is meant for the pager, for example to cancel a search.
    if (signal === 'SIGINT' && this.#streams.isPaging) return;

    this.#received = signal;
    this.dispose();
    this.#stop();
  }
}
