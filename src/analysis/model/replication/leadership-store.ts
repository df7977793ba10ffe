import { MAX_ACKNOWLEDGED_BATCHES } from '../../../limits.ts';
import { Store } from '../memory/bounded.ts';
import type { Leadership, LogHistory } from './leadership.ts';
import type { BatchRange } from './offset-ranges.ts';

const MAX_LEADERSHIPS = MAX_ACKNOWLEDGED_BATCHES;
/** The number of ranges that a compaction divides among all leaderships. */
const SHARED_RANGES = MAX_ACKNOWLEDGED_BATCHES;
/** The most ranges of one leadership. */
const MAX_RANGES = 512;
/** A leadership keeps at least its first batch, its last one, and one range for those between. */
const MIN_RANGES = 3;

/**
 * Keeps all leaderships within a memory limit. A leadership has the ranges of offsets that one broker appended while it led a partition,
 * and a history has the leaderships of one partition. Compacting a leadership merges its ranges.
 */
export class LeadershipStore extends Store {
  /** All leaderships, oldest first, each with the history that has it. */
  readonly #leaderships = new Map<Leadership, LogHistory>();
  /** How many ranges may be added before all leaderships are compacted. */
  #rangesUntilCompaction = SHARED_RANGES;

  /** Inserts a leadership after the last one that may have begun before it, which keeps the history in order of time. */
  insert(history: LogHistory, leadership: Leadership): void {
    const previousIndex = history.leaderships.findLastIndex((other) => !other.beganAfterResponseTo(leadership.firstRequest));
    history.leaderships = history.leaderships.toSpliced(previousIndex + 1, 0, leadership);
    this.#leaderships.set(leadership, history);
    this.#trackRangeCount(1);
  }

  addRange(leadership: Leadership, range: BatchRange): void {
    const countBefore = leadership.ranges.length;
    leadership.add(range);
    if (countBefore >= MAX_RANGES) leadership.compact(MAX_RANGES / 2);
    this.#trackRangeCount(leadership.ranges.length - countBefore);
  }

  #trackRangeCount(change: number): void {
    this.#rangesUntilCompaction -= change;
    if (this.#rangesUntilCompaction <= 0) this.#compactAll();
  }

  /** Drops the oldest leaderships beyond the limit, and gives each of the others an equal share of the ranges. */
  #compactAll(): void {
    const leaderships = this.#leaderships;
    const rangesPerLeadership = Math.max(MIN_RANGES, Math.floor(SHARED_RANGES / leaderships.size));

    this.#dropOldest();
    for (const leadership of leaderships.keys()) leadership.compact(rangesPerLeadership);
    this.#rangesUntilCompaction = SHARED_RANGES / 2;
  }

  #dropOldest(): void {
    const leaderships = this.#leaderships;
    const shortenedHistories = new Set<LogHistory>();
    for (const [leadership, history] of leaderships) {
      if (leaderships.size <= MAX_LEADERSHIPS) break;
      leaderships.delete(leadership);
      shortenedHistories.add(history);
      this.limits.countDropped('periods of partition leaders');
    }
    for (const history of shortenedHistories) history.leaderships = history.leaderships.filter((each) => leaderships.has(each));
  }
}
