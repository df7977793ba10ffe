/** The time between two instants, in seconds since 1970 unless its user says otherwise. Either end may be infinite. */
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
