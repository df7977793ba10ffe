import { TIME_PARTS } from '../../../../contract/traffic-rows.ts';
import type { Counter } from '../../../model/statistics/counter.ts';
import { secondsOf } from '../../../model/statistics/series.ts';
import type { Scope } from '../../../scope/scope.ts';

/** Splits a time span into equal parts, and sums the counters' bytes in each. */
export function bytesOverTime(counters: readonly Counter[], span: Scope['span']): number[] | null {
  if (span.start === null || span.end === null) return null;
  const start = secondsOf(span.start);
  const end = secondsOf(span.end);
  if (start === end) return null;

  const parts = new Float64Array(TIME_PARTS);
  for (const counter of counters) counter.addBytesTo(parts, start, end);
  // Unlike `Array.from`, `map` allocates no spare capacity.
  return [...parts].map(Math.round);
}
