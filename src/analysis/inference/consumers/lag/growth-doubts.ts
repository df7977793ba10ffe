// Decides whether a growth of lag may be harmless. During one burst of writes, a healthy group sends the same requests as one that is too
// slow, so only the duration and the size of the growth tell them apart. Times are seconds since 1970.

import { sumOf, unique } from '../../../../base/collections.ts';
import { overlaps } from '../../../../base/period.ts';
import { type Failure, failuresByClient } from '../../../entities/failures.ts';
import type { Model } from '../../../model/model.ts';
import { THROTTLED } from '../../../model/requests/errors.ts';
import { secondsOf } from '../../../model/statistics/series.ts';
import { WINDOW_SECONDS } from '../../access/quota-usage.ts';
import { throttlingsOf } from '../../access/throttlings.ts';
import { bottomOf } from '../../statistics/trend.ts';
import { middleThirdOf } from '../commit-rhythm.ts';
import type { LagGrowth } from './lag-growth.ts';
import { LEVEL_FRACTION, totalLagOf } from './lag-growth.ts';
import { mayBeBetweenRuns } from './share-stops.ts';
import type { TopicLag } from './topic-lag.ts';

// Both limits are heuristics. In recordings of healthy groups, no lag grew for more than 84 s, or reached more than 39 s of writes.
const MAX_BURST_SECONDS = 120;
const MAX_BURST_BACKLOG_SECONDS = 60;

/**
 * - `burst`: one burst of writes can explain the growth.
 * - `repeated-burst`: the consumers worked off the growth, and may do the same with the smaller one that followed.
 * - `job`: the members of a share group have left, and may be a job that will run again.
 */
export type GrowthDoubt = 'burst' | 'repeated-burst' | 'job';

/** The harmless explanation that the capture doesn't rule out; null if there is none. */
export function doubtAboutGrowth(model: Model, topicLag: TopicLag, growth: LagGrowth): GrowthDoubt | null {
  const { partitions, from, peak, end, produced } = growth;
  if (mayBeBetweenRuns(partitions)) return 'job';

  const hasStopped = partitions.some(({ shareStop }) => shareStop);
  if (hasStopped || wasThrottled(model, topicLag, growth)) return null;

  // A lag that only fell back to a high level was not worked off.
  if (end !== null && end.value < peak.value / 2) {
    const maxSeconds = Math.max(MAX_BURST_SECONDS, end.time - from.time);
    return secondsSinceLastLow(growth, end.time) < maxSeconds ? 'repeated-burst' : null;
  }

  const riseSeconds = peak.time - from.time;
  const backlogSeconds = peak.value / (produced / riseSeconds);
  return riseSeconds < MAX_BURST_SECONDS && backlogSeconds < MAX_BURST_BACKLOG_SECONDS ? 'burst' : null;
}

/** Whether a quota held the consumers back in the middle of the rise. */
function wasThrottled(model: Model, topicLag: TopicLag, growth: LagGrowth): boolean {
  return throttlesDuring(model, topicLag, growth).length > 0;
}

/**
 * The latest time at which the rise may have begun. The lag is known only at its measurements, so that is the first one with a higher lag.
 * A lag that was level until a throttling began to grow only with that.
 */
export function latestStartOf(model: Model, topicLag: TopicLag, growth: LagGrowth): number {
  const { from, peak, partitions } = growth;
  const [throttling] = throttlingsOf(model, throttlesDuring(model, topicLag, growth));
  if (throttling === undefined)
    return totalLagOf(partitions).find(({ time, value }) => time > from.time && value > from.value)?.time ?? from.time;

  const lagAtStart = sumOf(partitions, ({ measurements }) => measurements.findLast(({ time }) => time <= throttling.from)?.value ?? 0);
  const wasLevel = lagAtStart - from.value <= LEVEL_FRACTION * (peak.value - from.value);
  // A broker measures a rate over its quota window, so throttling may begin that long after the writes rose.
  return Math.max(from.time + WINDOW_SECONDS, wasLevel ? throttling.from : 0);
}

function throttlesDuring(model: Model, { requests }: TopicLag, { from, peak }: LagGrowth): Failure[] {
  const middleThird = middleThirdOf({ from: from.time, to: peak.time });
  return unique(requests, ({ client }) => client)
    .flatMap((client) => failuresByClient(model).get(client) ?? [])
    .filter(({ code, first, last }) => code === THROTTLED && overlaps({ from: secondsOf(first), to: secondsOf(last) }, middleThird));
}

/** For how long the lag has stayed above the bottom of a growth that has ended. */
function secondsSinceLastLow(growth: LagGrowth, endedAt: number): number {
  const lastLow = totalLagOf(growth.partitions).findLast(({ value }) => value <= bottomOf(growth));
  return growth.latest.time - Math.max(endedAt, lastLow?.time ?? endedAt);
}
