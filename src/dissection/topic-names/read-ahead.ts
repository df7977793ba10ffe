import type { RunningDissection } from '../interfaces.ts';

type Reading = Pick<RunningDissection, 'run' | 'stop'>;

/** A second dissection of the same files. It runs ahead only as far as needed, pauses, and continues from there when needed again. */
export class ReadAhead {
  isAtEnd = false;
  readonly #reading: Reading;
  #run: Promise<void> | null = null;
  #isNeeded = () => false;
  #paused = () => {};
  #resume = () => {};

  /** The dissection that `open` creates must call `onWait` between chunks of its input, and await the result. */
  constructor(open: (onWait: () => Promise<void> | undefined) => Reading) {
    this.#reading = open(() => (this.#isNeeded() ? undefined : this.#pause()));
  }

  readWhile(isNeeded: () => boolean): Promise<void> {
    this.#isNeeded = isNeeded;
    this.#run ??= this.#reading.run().then(() => {
      this.isAtEnd = true;
    });
    this.#resume();
    return new Promise((resolve, reject) => {
      this.#paused = resolve;
      this.#run?.then(resolve, reject);
    });
  }

  /** Closes the files. */
  close(): Promise<void> {
    this.#reading.stop();
    return this.readWhile(() => true);
  }

  #pause(): Promise<void> {
    this.#paused();
    return new Promise((resolve) => {
      this.#resume = resolve;
    });
  }
}
