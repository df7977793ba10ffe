import { TIME_PARTS } from '../../contract/traffic-rows.ts';
import { type Counter, secondsOf } from '../model/series.ts';
import type { Scope } from '../scope/scope.ts';

/** Splits a time span into equal parts, and sums the counters' bytes in each. A bucket is spread evenly over the parts that it overlaps. */
export function bytesOverTime(counters: readonly Counter[], span: Scope['span']): number[] | null {
  if (span.start === null || span.end === null) return null;
  const [start, end] = [secondsOf(span.start), secondsOf(span.end)];
  if (start === end) return null;
  const partAt = (time: number) => Math.max(0, Math.min(TIME_PARTS, ((time - start) / (end - start)) * TIME_PARTS));
  const parts = new Float64Array(TIME_PARTS);
  for (const counter of counters) {
    for (const { time, seconds, bytes } of counter.buckets()) {
      const from = partAt(time);
      const to = partAt(time + seconds);
      for (let part = Math.floor(from); part < to; part++)
        (parts[part] as number) += (bytes * (Math.min(to, part + 1) - Math.max(from, part))) / (to - from);
    }
  }
  return Array.from(parts, Math.round);
}
