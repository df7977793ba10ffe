import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed } from '../../../request/instants.ts';
import { REPETITION_MILLIS } from '../../../request/timings.ts';

/** How often something happened, and when it did first and last. Its size is constant, so each connection can have one. */
export interface OccurrenceCount {
  readonly count: number;
  readonly first: PacketPosition;
  readonly last: PacketPosition;
  /** The current window of REPETITION_MILLIS, which began with the first occurrence after the previous window. */
  readonly windowStart: PacketPosition;
  readonly inWindow: number;
  /** The highest count of these consecutive windows. A sliding window could have up to twice as many. */
  readonly mostInWindow: number;
}

export function withOccurrence(previous: OccurrenceCount | null, at: PacketPosition): OccurrenceCount {
  if (previous === null) return { count: 1, first: at, last: at, windowStart: at, inWindow: 1, mostInWindow: 1 };

  const isNewWindow = elapsed(previous.windowStart, at) > REPETITION_MILLIS;
  const inWindow = isNewWindow ? 1 : previous.inWindow + 1;
  return {
    count: previous.count + 1,
    first: previous.first,
    last: at,
    windowStart: isNewWindow ? at : previous.windowStart,
    inWindow,
    mostInWindow: Math.max(previous.mostInWindow, inWindow),
  };
}
