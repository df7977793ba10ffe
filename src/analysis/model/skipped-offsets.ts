/** Only the latest ranges are kept: a consumer that keeps up has its committed offset in one of them. */
const KEPT_RANGES = 4;

/** The latest half-open offset ranges of a log that hold only transaction markers and aborted records. Sorted, and not overlapping. */
export type SkippedOffsets = { from: number; to: number }[];

export function addSkipped(ranges: SkippedOffsets, from: number, to: number): void {
  const last = ranges.at(-1);
  if (last === undefined || from > last.to) {
    if (ranges.push({ from, to }) > KEPT_RANGES) ranges.shift();
  } else if (to >= last.from) {
    ranges.pop();
    addSkipped(ranges, Math.min(from, last.from), Math.max(to, last.to));
  }
}

/** The first offset from `offset` on that may hold a record for an application. */
export function nextRecord(ranges: SkippedOffsets | null | undefined, offset: number): number {
  return ranges?.find(({ from, to }) => from <= offset && offset < to)?.to ?? offset;
}
