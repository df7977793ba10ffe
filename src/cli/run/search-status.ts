import { countText } from '../../base/text/quantities.ts';
import type { SearchProgress } from '../../dissection/interfaces.ts';
import type { Streams } from '../io/streams.ts';
import type { ProgressLine } from './progress.ts';

/** Searches that take less than this in total show nothing. */
const DELAY_MILLIS = 2000;
/** A search has ended if it hasn't reported for this long. */
const IDLE_MILLIS = 1000;

/** Shows the progress of a long search for TLS secrets on stderr, if that is a terminal. */
export class SearchStatus {
  readonly #streams: Streams;
  readonly #bar: ProgressLine | null;
  #searchedMillis = 0;
  #updatedAt = -Infinity;
  #idleTimer: NodeJS.Timeout | undefined;
  #isDrawn = false;

  /** The status replaces the text of `bar`. Without a bar, it has its own line. */
  constructor(streams: Streams, bar: ProgressLine | null) {
    this.#streams = streams;
    this.#bar = bar;
  }

  update({ trials, found }: SearchProgress, nowMillis = performance.now()): void {
    if (nowMillis - this.#updatedAt < IDLE_MILLIS) this.#searchedMillis += nowMillis - this.#updatedAt;
    this.#updatedAt = nowMillis;
    const { errorTerminal, isPaging } = this.#streams;
    if (this.#searchedMillis < DELAY_MILLIS || !errorTerminal?.isTTY || isPaging) return;
    clearTimeout(this.#idleTimer);
    this.#idleTimer = setTimeout(() => this.clear(), IDLE_MILLIS);
    const line = `Searching for TLS secrets: ${countText(found)} found, ${countText(trials)} keys tried`;
    if (this.#bar !== null) {
      this.#bar.status = line;
      return;
    }
    // A line that wraps could not be erased.
    errorTerminal.write(`\r${line.slice(0, (errorTerminal.columns || Infinity) - 1)}`);
    this.#isDrawn = true;
  }

  /** Call before anything else is written to the terminal, and at the end. */
  clear(): void {
    clearTimeout(this.#idleTimer);
    if (this.#bar !== null) this.#bar.status = null;
    if (!this.#isDrawn) return;
    this.#isDrawn = false;
    this.#streams.errorTerminal?.cursorTo(0);
    this.#streams.errorTerminal?.clearLine(0);
  }
}
