/** Each skip forward begins a range, as does each response that the capture lacks. */
export const KEPT_DELIVERED_RANGES = 16;

/** The offsets `[from, to)` of a partition. */
export interface DeliveredRange {
  readonly from: number;
  readonly to: number;
  /** Lower than the number of offsets if the range has transaction markers, or was compacted. */
  readonly records: number;
  /** The leader epochs of its first and last batch; -1 in the old message formats. */
  readonly firstEpoch: number;
  readonly lastEpoch: number;
}

/** Which offsets of a partition were delivered, and how many records were delivered again. */
export class DeliveredRanges {
  /** Sorted, with a gap between any two. */
  ranges: readonly DeliveredRange[] = [];
  /** An estimate and a lower bound. They differ if it is unknown which of the repeated offsets have a record. */
  repeatedRecords = 0;
  minRepeatedRecords = 0;
  /** Ranges were dropped, so further records may have been repeated. */
  isIncomplete = false;
  /** One offset was delivered with two leader epochs, so the log was truncated in between. */
  hasEpochConflict = false;

  /** What several connections got together. */
  static union(parts: readonly DeliveredRanges[]): DeliveredRanges {
    const union = new DeliveredRanges();
    for (const part of parts) {
      union.repeatedRecords += part.repeatedRecords;
      union.minRepeatedRecords += part.minRepeatedRecords;
      union.isIncomplete ||= part.isIncomplete;
      union.hasEpochConflict ||= part.hasEpochConflict;
    }

    union.ranges = union.mergeAll(parts.flatMap(({ ranges }) => ranges));
    return union;
  }

  add(range: DeliveredRange): void {
    if (range.to <= range.from) return;

    // Nearly every response continues the previous one, and needs no sorting.
    const last = this.ranges.at(-1);
    this.ranges = last?.to === range.from ? this.ranges.with(-1, this.merge(last, range)) : this.mergeAll([...this.ranges, range]);
    if (this.ranges.length <= KEPT_DELIVERED_RANGES) return;

    // The first and the last ranges are those that overlap with the partition's previous and next consumer.
    this.ranges = this.ranges.toSpliced(KEPT_DELIVERED_RANGES / 2, 1);
    this.isIncomplete = true;
  }

  private mergeAll(ranges: readonly DeliveredRange[]): DeliveredRange[] {
    const merged: DeliveredRange[] = [];
    for (const range of ranges.toSorted((one, other) => one.from - other.from)) {
      const last = merged.at(-1);
      if (last === undefined || last.to < range.from) merged.push(range);
      else merged[merged.length - 1] = this.merge(last, range);
    }
    // The copy frees the spare room that `push` has reserved.
    return merged.slice();
  }

  /** `upper` begins within `lower`, or at its end. */
  private merge(lower: DeliveredRange, upper: DeliveredRange): DeliveredRange {
    const records = lower.records + upper.records - this.recordOverlap(lower, upper);
    const { to, lastEpoch } = upper.to > lower.to ? upper : lower;
    return { from: lower.from, to, records, firstEpoch: lower.firstEpoch, lastEpoch };
  }

  /** Counts the records that are in both ranges as repeated, and returns their number. */
  private recordOverlap(lower: DeliveredRange, upper: DeliveredRange): number {
    const offsets = Math.min(lower.to, upper.to) - upper.from;
    if (offsets === 0) return 0;

    // The shorter range tells best how many of these offsets have a record. Rounding down ignores a single transaction marker.
    const shorter = lengthOf(lower) < lengthOf(upper) ? lower : upper;
    const records = Math.floor((offsets * shorter.records) / lengthOf(shorter));
    const offsetsWithoutRecord = lengthOf(shorter) - shorter.records;
    this.repeatedRecords += records;
    this.minRepeatedRecords += Math.max(0, offsets - offsetsWithoutRecord);
    this.hasEpochConflict ||= isOfLaterEpoch(upper, lower) || isOfLaterEpoch(lower, upper);
    return records;
  }
}

function lengthOf({ from, to }: DeliveredRange): number {
  return to - from;
}

function isOfLaterEpoch(one: DeliveredRange, other: DeliveredRange): boolean {
  return other.lastEpoch >= 0 && one.firstEpoch > other.lastEpoch;
}
