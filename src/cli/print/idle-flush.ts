import type { Run } from '../run/run.ts';

/** Longer than the 3 s at which consumers send heartbeats, so that those don't get a line each. */
const IDLE_MILLIS = 4000;

/** Prints what a printer holds back, once live input has had no exchange for a few seconds. */
export class IdleFlush {
  readonly #timer: NodeJS.Timeout;
  #failure: unknown = null;

  constructor(printPending: () => void, run: Run) {
    const flush = () => {
      try {
        printPending();
        run.writer.flush();
      } catch (error) {
        // Nothing can catch what a timer throws, so `stop` throws it.
        this.#failure = error;
        run.stop();
      }
    };
    this.#timer = setTimeout(flush, IDLE_MILLIS).unref();
  }

  noteExchange(): void {
    this.#timer.refresh();
  }

  /** Throws if printing has failed, as when the reader of the output has quit. */
  stop(): void {
    clearTimeout(this.#timer);
    if (this.#failure !== null) throw this.#failure;
  }
}
