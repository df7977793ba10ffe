import { countWaitingRecords } from '../../../inference/consumers/stalls/waiting-records.ts';
import type { ProvenStall } from './proven-stalls.ts';

/** Changes at the same time apply in this order, since one commit may end a stall and begin the next. */
const ORDER = { write: 0, end: 1, start: 2 } as const;

interface LagChange {
  /** Seconds since 1970. */
  readonly time: number;
  readonly kind: keyof typeof ORDER;
  readonly records: number;
}

/** The most records that waited at one time. Stalls that follow one another, as in a rolling restart, don't add up. */
export function peakLagOf(stalls: readonly ProvenStall[]): number {
  const changes = stalls.flatMap(lagChangesIn).sort((one, other) => one.time - other.time || ORDER[one.kind] - ORDER[other.kind]);

  let lag = 0;
  let peak = 0;
  for (const { records } of changes) {
    lag += records;
    peak = Math.max(peak, lag);
  }
  return peak;
}

function lagChangesIn(stall: ProvenStall): LagChange[] {
  const { consumed, offset, waitingFrom: from, to } = stall;
  const lagAt = (time: number) => countWaitingRecords(consumed, offset, { from: Math.min(stall.from, time), to: time });
  const intervals = consumed.log?.highWatermark.intervals(from, to) ?? [];

  let lag = lagAt(from);
  const changes: LagChange[] = [{ time: from, kind: 'start', records: lag }];
  for (const interval of intervals) {
    const time = Math.min(interval.to.time, to);
    const records = lagAt(time) - lag;
    changes.push({ time, kind: 'write', records });
    lag += records;
  }

  const endedAt = possibleEndOf(stall);
  if (endedAt !== null) changes.push({ time: endedAt, kind: 'end', records: -lag });
  return changes;
}

/** Null if the records still wait at the end. `to` is then only the last time at which the partition was seen. */
function possibleEndOf({ state, hiddenSince, to }: ProvenStall): number | null {
  if (state === 'resumed') return to;

  const hasStopped = state === 'left' || state === 'silent';
  return hasStopped || hiddenSince === null ? null : Math.max(to, hiddenSince);
}
