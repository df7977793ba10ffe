import type { Gauge } from '../../../model/statistics/gauge.ts';
import type { Point } from '../../../model/statistics/gauge-intervals.ts';

// A `Gauge` is an offset over time. Times are seconds since 1970.

/** When an offset last changed; null if it never did. */
export function changedAt(offset: Gauge | null): number | null {
  return offset?.last && offset.changes > 0 ? offset.last.time : null;
}

/** The points at which an offset went back to a lower value. */
export function rewindsAmong(points: readonly Point[]): Point[] {
  return points.filter((point, index) => {
    const previous = points[index - 1];
    return previous !== undefined && point.value < previous.value;
  });
}

/** The times from `from` on at which any of these offsets was first seen or changed, in order. */
export function commitTimesFrom(offsets: readonly { readonly committed: Gauge | null }[], from: number): number[] {
  const times = new Set<number>();
  for (const { committed } of offsets) {
    for (const { time } of committed?.samples() ?? []) {
      if (time >= from) times.add(time);
    }
  }
  return [...times].sort((one, other) => one - other);
}
