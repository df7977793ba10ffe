import { HeaderDetails } from '../../net/header-details.ts';

/**
 * A tap is a capture point with its own clock. `now` and `details` describe its latest segment. Times are milliseconds from the first
 * second of the run.
 */
export class Tap {
  readonly index: number;
  readonly startedAt: number;
  /** Without an initial number, V8 would allocate for each new value. */
  now = 0;
  readonly details = new HeaderDetails();

  constructor(index: number, now: number) {
    this.index = index;
    this.startedAt = now;
    this.now = now;
  }
}
