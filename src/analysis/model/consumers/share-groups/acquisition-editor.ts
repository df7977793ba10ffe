import { countWhile } from '../../../../base/collections.ts';
import { MAX_SHARE_RANGES } from '../../../../limits.ts';
import type { OffsetRange } from '../../../../protocol/decode/shares.ts';
import type { Budget } from '../../memory/budget.ts';
import type { Limits } from '../../memory/store-limits.ts';
import type { Acquisition } from './share-locks.ts';

/** What the user is told was left out when the memory limit is reached. */
export const DROPPED_ENTRIES_NAME = 'further records in flight in share groups';

/**
 * Edits the lists of the offset ranges that members of a share group have acquired. Each partition has one list, in order of offsets and
 * without overlaps. An acquisition takes one entry of the memory budget, and is dropped if there is no room.
 */
export class AcquisitionEditor {
  readonly #limits: Limits;
  readonly #budget: Budget;

  constructor(limits: Limits, budget: Budget) {
    this.#limits = limits;
    this.#budget = budget;
  }

  /** Inserts an acquisition, which must overlap none in the list. */
  insert(acquisitions: Acquisition[], acquisition: Acquisition): void {
    if (this.#reserve(acquisitions.length)) acquisitions.splice(countBelow(acquisitions, acquisition.first), 0, acquisition);
  }

  /**
   * Replaces the parts of acquisitions that lie in a range by what `change` returns for them, and removes those for which it returns null.
   * For example, the range 3-5 splits an acquisition of 0-9 into 0-2, the changed 3-5, and 6-9.
   */
  replaceRange(acquisitions: Acquisition[], range: OffsetRange, change: (part: Acquisition) => Acquisition | null): void {
    const startIndex = countBelow(acquisitions, range.first);
    const parts: Acquisition[] = [];
    let replacedCount = 0;

    for (let index = startIndex; index < acquisitions.length; index++) {
      const acquisition = acquisitions[index];
      if (acquisition === undefined || acquisition.first >= range.next) break;
      replacedCount++;

      const first = Math.max(acquisition.first, range.first);
      const next = Math.min(acquisition.next, range.next);
      const changedPart = change({ ...acquisition, first, next });
      if (acquisition.first < first) parts.push({ ...acquisition, next: first });
      if (changedPart !== null) parts.push(changedPart);
      if (next < acquisition.next) parts.push({ ...acquisition, first: next });
    }

    // A split may leave more parts than there were acquisitions. So the old ones give up their room, and each part reserves its own, or is
    // dropped.
    this.#budget.release(replacedCount);
    const untouchedCount = acquisitions.length - replacedCount;
    const partsWithRoom = parts.filter((_, precedingParts) => this.#reserve(untouchedCount + precedingParts));
    acquisitions.splice(startIndex, replacedCount, ...partsWithRoom);
  }

  /** Takes room for one more acquisition in a list. Returns false if there is none. */
  #reserve(listLength: number): boolean {
    if (listLength < MAX_SHARE_RANGES) return this.#budget.take();

    this.#limits.countDropped(DROPPED_ENTRIES_NAME);
    return false;
  }
}

/** How many acquisitions lie entirely below an offset. */
function countBelow(acquisitions: readonly Acquisition[], offset: number): number {
  return countWhile(acquisitions, ({ next }) => next <= offset);
}
