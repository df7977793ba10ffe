// Builds the parts of a course (course.ts) from the times of a fault's signs.

import { groupBy } from '../../base/collections.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { compareTimes, elapsed, spanOf } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import { splitAtGaps } from '../inference/statistics/episodes.ts';
import { NO_PAUSES, type Pauses, withPause } from '../model/statistics/pauses.ts';
import type { RepeatedFailure, Successes } from './course.ts';

/** An interval that exceeds the mean by this factor is more than the Java client's jitter of 20 %. */
const BACKOFF_FACTOR = 1.5;
/** Events that follow each other within this time probably have one occasion. This is a heuristic. */
const SAME_BURST_MILLIS = 1000;

/** Requests whose connections were closed. */
export function repeatedCloses(requests: readonly RequestInfo[], successes: Successes | null): RepeatedFailure {
  // Requests that were in flight on one connection failed together.
  const closes = Array.from(groupBy(requests, ({ endpoint }) => endpoint).values(), (each) => spanOf(each).last).sort(compareTimes);
  const { first, last } = spanOf(requests);

  // The client may have succeeded since, so a longer silence is allowed only if the attempts were seen to slow down.
  const meanIntervalMillis = elapsed(first, last) / (closes.length - 1);
  const mayBackOff = elapsed(closes.at(-2) ?? null, last) > BACKOFF_FACTOR * meanIntervalMillis;
  return { first, last, count: closes.length, pauses: pausesBetween(closes), mayBackOff, successes };
}

/** The times of an event that may keep recurring. Either its last burst is still going on, or another one is due. */
export function recurrences(times: readonly PacketPosition[], successes: Successes | null): RepeatedFailure[] {
  const inOrder = times.toSorted(compareTimes);
  const bursts = splitAtGaps(
    inOrder.map((first) => ({ first, millis: 0 })),
    SAME_BURST_MILLIS,
  );
  const lastBurst = bursts.at(-1)?.map(({ first }) => first);
  if (lastBurst === undefined) return [];

  return [
    { ...spanOf(lastBurst), count: lastBurst.length, successes },
    { ...spanOf(times), count: bursts.length, pauses: pausesBetween(inOrder), successes },
  ];
}

/** The times must be in order. */
export function pausesBetween(times: readonly PacketPosition[]): Pauses {
  return times.map((time, index) => elapsed(times[index - 1] ?? null, time)).reduce(withPause, NO_PAUSES);
}
