/** The time between two instants, in seconds since 1970. Only the report's charts use milliseconds. Either end may be infinite. */
export interface Period {
  readonly from: number;
  readonly to: number;
}

export function lengthOf({ from, to }: Period): number {
  return to - from;
}

export function middleOf({ from, to }: Period): number {
  return (from + to) / 2;
}

/** Periods that only touch don't overlap. */
export function overlaps(one: Period, other: Period): boolean {
  return one.from < other.to && other.from < one.to;
}
