import { MAX_ACKNOWLEDGED_BATCHES } from '../../limits.ts';
import { Store } from './bounded.ts';
import type { Leadership, LogHistory } from './leadership.ts';
import type { BatchRange } from './offset-ranges.ts';

/** The most ranges of one leadership. */
const MAX_RANGES = 512;
/** A leadership keeps at least its first batch, its last one, and one range for those between. */
const MIN_RANGES = 3;

/**
 * Keeps all leaderships within a memory limit. A leadership has the ranges of offsets that one broker appended while it led a partition,
 * and a history has the leaderships of one partition. Compacting a leadership merges its ranges.
 *
 * `MAX_ACKNOWLEDGED_BATCHES` serves as two limits: the number of ranges that all leaderships share, and the number of leaderships.
 */
export class LeadershipStore extends Store {
  /** All leaderships, oldest first, each with the history that has it. */
  readonly #leaderships = new Map<Leadership, LogHistory>();
  /** How many ranges may be added before all leaderships are compacted. */
  #rangesUntilCompaction = MAX_ACKNOWLEDGED_BATCHES;

  /** Keeps the history in order of time: the new leadership goes at the end, but before those that certainly began later. */
  insert(history: LogHistory, leadership: Leadership): void {
    const previousIndex = history.leaderships.findLastIndex((other) => !other.beganAfterResponseTo(leadership.firstRequest));
    history.leaderships = history.leaderships.toSpliced(previousIndex + 1, 0, leadership);
    this.#leaderships.set(leadership, history);
    this.#countAddedRanges(1);
  }

  addRange(leadership: Leadership, range: BatchRange): void {
    const countBefore = leadership.ranges.length;
    leadership.add(range);
    if (countBefore >= MAX_RANGES) leadership.compact(MAX_RANGES / 2);
    this.#countAddedRanges(leadership.ranges.length - countBefore);
  }

  #countAddedRanges(count: number): void {
    this.#rangesUntilCompaction -= count;
    if (this.#rangesUntilCompaction <= 0) this.#compactAll();
  }

  /** Drops the oldest leaderships beyond the limit, and gives each of the others an equal share of the ranges. */
  #compactAll(): void {
    const leaderships = this.#leaderships;
    const rangesPerLeadership = Math.max(MIN_RANGES, Math.floor(MAX_ACKNOWLEDGED_BATCHES / leaderships.size));

    this.#dropOldest();
    for (const leadership of leaderships.keys()) leadership.compact(rangesPerLeadership);
    this.#rangesUntilCompaction = MAX_ACKNOWLEDGED_BATCHES / 2;
  }

  #dropOldest(): void {
    const leaderships = this.#leaderships;
    const shortenedHistories = new Set<LogHistory>();
    for (const [leadership, history] of leaderships) {
      if (leaderships.size <= MAX_ACKNOWLEDGED_BATCHES) break;
      leaderships.delete(leadership);
      shortenedHistories.add(history);
      this.limits.countDropped('periods of partition leaders');
    }
    for (const history of shortenedHistories) history.leaderships = history.leaderships.filter((each) => leaderships.has(each));
  }
}
