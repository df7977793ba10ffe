// Groups events by time. Even rare events reach any total in a capture that is long enough, so a rule applies its threshold to one run of
// events, or to the events within a window of time.

import type { NonEmpty } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { compareTimes, elapsed, type Started, startOf } from '../../../request/instants.ts';
import { REPETITION_MILLIS } from '../../../request/timings.ts';

/** Something that began with the packet `first`, and lasted for `millis`. */
export interface Timed {
  readonly first: PacketPosition;
  readonly millis: number;
}

/**
 * Splits items that are sorted by time into runs of items that follow each other closely. A new run begins with an item that starts more
 * than `pauseMillis` after all earlier items have ended.
 */
export function splitAtGaps<Item extends Timed>(items: readonly Item[], pauseMillis: number): NonEmpty<Item>[] {
  const runs: NonEmpty<Item>[] = [];
  // Times are relative to the start of the first item.
  let runEndMillis = Number.NEGATIVE_INFINITY;
  for (const item of items) {
    const startMillis = elapsed((items[0] as Item).first, item.first);
    if (runs.length === 0 || startMillis - runEndMillis > pauseMillis) runs.push([item]);
    else runs.at(-1)?.push(item);
    runEndMillis = Math.max(runEndMillis, startMillis + item.millis);
  }
  return runs;
}

/**
 * The stretches in which at least `count` events fall within a sliding window, in order of time. Events without timestamps count as
 * simultaneous, so that a capture without timestamps still shows a repeated failure.
 */
export function burstsOf(events: readonly PacketPosition[], count: number, windowMillis = REPETITION_MILLIS): PacketPosition[][] {
  const times = events.toSorted(compareTimes);
  // Each burst is a range of indexes into `times`. Windows that share an event are joined into one burst.
  const bursts: { readonly start: number; end: number }[] = [];
  for (let start = 0; start + count <= times.length; start++) {
    const end = start + count;
    if (elapsed(times[start] ?? null, times[end - 1] ?? null) > windowMillis) continue;

    const previous = bursts.at(-1);
    if (previous !== undefined && start < previous.end) previous.end = end;
    else bursts.push({ start, end });
  }
  return bursts.map(({ start, end }) => times.slice(start, end));
}

/** Whether at least `count` of these items began within one window. */
export function isFrequent(items: readonly Started[], count: number, windowMillis = REPETITION_MILLIS): boolean {
  return burstsOf(items.map(startOf), count, windowMillis).length > 0;
}
