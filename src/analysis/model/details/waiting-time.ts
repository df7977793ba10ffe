import { sumOf } from '../../../base/collections.ts';

/** A request that began before this many separate periods counts only from the oldest one that is kept. */
const KEPT_PERIODS = 1024;

interface Period {
  readonly from: number;
  to: number;
}

/** The time during which at least one of some requests waited for its response. */
export class WaitingTime {
  seconds = 0;
  /** The latest periods of waiting, sorted and not overlapping. */
  readonly #periods: Period[] = [];
  #forgottenUntil = Number.NEGATIVE_INFINITY;

  /** Times are in seconds. */
  add(sent: number, answered: number): void {
    const periods = this.#periods;
    const since = Math.max(sent, this.#forgottenUntil);
    if (!(answered > since)) return;
    // Nearly all responses arrive in order, and then only the last period can overlap.
    const last = periods.at(-1);
    if (last !== undefined && since >= last.from && since <= last.to) {
      this.seconds += Math.max(0, answered - last.to);
      last.to = Math.max(last.to, answered);
      return;
    }
    const start = periods.findLastIndex(({ to }) => to < since) + 1;
    const overlapping = periods.slice(start, periods.findLastIndex(({ from }) => from <= answered) + 1);
    const merged = { from: Math.min(since, overlapping[0]?.from ?? since), to: Math.max(answered, overlapping.at(-1)?.to ?? answered) };
    this.seconds += lengthOf(merged) - sumOf(overlapping, lengthOf);
    periods.splice(start, overlapping.length, merged);
    if (periods.length > KEPT_PERIODS) this.#forgottenUntil = (periods.shift() as Period).to;
  }
}

const lengthOf = ({ from, to }: Period) => to - from;
