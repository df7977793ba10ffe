/** Only the latest ranges are kept: a consumer that keeps up has its committed offset in one of them. */
const KEPT_RANGES = 4;
const KEPT_MARKERS = 256;

/** The latest half-open offset ranges of a log that hold only transaction markers and aborted records. Sorted, and not overlapping. */
export type SkippedOffsets = { from: number; to: number }[];

/** Adds a range at the end, and merges it with those that it touches. A range that lies entirely before the last one is ignored. */
export function addSkipped(ranges: SkippedOffsets, from: number, to: number): void {
  const last = ranges.at(-1);
  if (last === undefined || from > last.to) {
    ranges.push({ from, to });
    if (ranges.length > KEPT_RANGES) ranges.shift();
  } else if (to >= last.from) {
    // The merged range may in turn touch the one before it.
    ranges.pop();
    addSkipped(ranges, Math.min(from, last.from), Math.max(to, last.to));
  }
}

/**
 * Inserts an offset into a sorted list of the latest transaction markers, and returns whether the list grew. If the list is full, or
 * `mayGrow` is false, its lowest offset is dropped in exchange. An empty list takes its first marker regardless of `mayGrow`.
 */
export function addMarker(markers: number[], offset: number, mayGrow: boolean): boolean {
  const previousIndex = markers.findLastIndex((each) => each <= offset);
  const isDuplicate = previousIndex >= 0 && markers[previousIndex] === offset;
  if (isDuplicate) return false;

  const hasRoom = markers.length === 0 || (mayGrow && markers.length < KEPT_MARKERS);
  markers.splice(previousIndex + 1, 0, offset);
  if (!hasRoom) markers.shift();
  return hasRoom;
}

/** The first offset from `offset` on that may hold a record for an application. */
export function nextRecord(ranges: SkippedOffsets | null | undefined, offset: number): number {
  return ranges?.find(({ from, to }) => from <= offset && offset < to)?.to ?? offset;
}
