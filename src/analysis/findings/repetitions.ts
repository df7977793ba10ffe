import { groupBy } from '../../base/collections.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { compareTimes, elapsed, spanOf } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import { splitAtGaps } from '../inference/statistics/episodes.ts';
import type { RepeatedFailure } from './rule.ts';

/** An interval that exceeds the mean by this factor is more than the Java client's jitter of 20 %. */
const BACKOFF_FACTOR = 1.5;
/** Events that follow each other within this time probably have one occasion. This is a heuristic. */
const SAME_BURST_MILLIS = 1000;

/** Requests whose connections were closed, for use as a finding's `unresolved`. */
export function repeatedCloses(requests: readonly RequestInfo[]): RepeatedFailure[] {
  // Requests that were in flight on one connection failed together.
  const closes = Array.from(groupBy(requests, ({ endpoint }) => endpoint).values(), (each) => spanOf(each).last).sort(compareTimes);
  const span = spanOf(requests);

  // No success ends these signs, so a longer silence is allowed only if the attempts were seen to slow down.
  const meanIntervalMillis = elapsed(span.first, span.last) / (closes.length - 1);
  const mayBackOff = elapsed(closes.at(-2) ?? null, span.last) > BACKOFF_FACTOR * meanIntervalMillis;
  return [{ ...span, count: closes.length, mayBackOff }];
}

/** The times of an event that may keep recurring, for use as a finding's `unresolved`. */
export function recurrences(times: readonly PacketPosition[]): RepeatedFailure[] {
  const bursts = splitAtGaps(
    times.toSorted(compareTimes).map((first) => ({ first, millis: 0 })),
    SAME_BURST_MILLIS,
  );
  const lastBurst = bursts.at(-1)?.map(({ first }) => first);
  if (lastBurst === undefined) return [];

  // Either the last burst is still going on, or another one is due.
  return [
    { ...spanOf(lastBurst), count: lastBurst.length },
    { ...spanOf(times), count: bursts.length },
  ];
}
