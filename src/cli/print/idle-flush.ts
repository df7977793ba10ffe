import type { Run } from '../run/run.ts';

/** Longer than a consumer's default heartbeat interval of 3 s, so that a series of heartbeats can still be merged into one line. */
const IDLE_MILLIS = 4000;

/**
 * A printer holds back similar exchanges, to merge them, until a different exchange arrives. With live input, that may take hours. So this
 * timer calls `printPending` once there has been no exchange for a few seconds.
 */
export class IdleFlush {
  readonly #timer: NodeJS.Timeout;
  #failure: unknown = null;

  constructor(printPending: () => void, run: Run) {
    const flush = () => {
      try {
        printPending();
        run.writer.flush();
      } catch (error) {
        // No caller can catch an exception from a timer, so the error is kept for `IdleFlush.stop` to throw.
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
