// Decides whether a growth of lag may be harmless. During one burst of writes, a healthy group sends the same requests as one that is too
// slow, so only the duration and the size of the growth tell them apart. Times are seconds since 1970.

import { unique } from '../../../../base/collections.ts';
import { overlaps } from '../../../../base/period.ts';
import { failuresByClient } from '../../../entities/failures.ts';
import type { Model } from '../../../model/model.ts';
import { THROTTLED } from '../../../model/requests/errors.ts';
import { secondsOf } from '../../../model/statistics/series.ts';
import { bottomOf, sumOfSeries } from '../../statistics/trend.ts';
import { middleThirdOf } from '../commit-rhythm.ts';
import type { LagGrowth } from './lag-growth.ts';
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
export function wasThrottled(model: Model, { requests }: TopicLag, { from, peak }: LagGrowth): boolean {
  const middleThird = middleThirdOf({ from: from.time, to: peak.time });
  return unique(requests, ({ client }) => client)
    .flatMap((client) => failuresByClient(model).get(client) ?? [])
    .some(({ code, first, last }) => code === THROTTLED && overlaps({ from: secondsOf(first), to: secondsOf(last) }, middleThird));
}

/** For how long the lag has stayed above the bottom of a growth that has ended. */
function secondsSinceLastLow(growth: LagGrowth, endedAt: number): number {
  const trend = sumOfSeries(growth.partitions.map(({ measurements }) => measurements));
  const lastLow = trend.findLast(({ value }) => value <= bottomOf(growth));
  return growth.latest.time - Math.max(endedAt, lastLow?.time ?? endedAt);
}
