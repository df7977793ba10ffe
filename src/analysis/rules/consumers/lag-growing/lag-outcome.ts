// Decides what became of a lag after it had grown. The group's state decides wherever it is known, so that the finding agrees with it.

import { sumOf } from '../../../../base/collections.ts';
import type { Instant } from '../../../../contract/time.ts';
import { growthIn, type LagGrowth, LEVEL_SECONDS } from '../../../inference/consumers/lag/lag-growth.ts';
import type { TopicLag } from '../../../inference/consumers/lag/topic-lag.ts';
import { progressAtEnd } from '../../../inference/consumers/progress/progress.ts';
import { advanceIn } from '../../../inference/consumers/progress/rates.ts';
import { heightOf } from '../../../inference/statistics/trend.ts';
import type { Model } from '../../../model/model.ts';
import { instantAt } from '../../../model/statistics/series.ts';

/** How the group is doing in the topic at the end of the capture. It is unknown for a consumer whose commits aren't captured. */
type Direction = 'falls-behind' | 'catches-up' | 'keeps-up' | 'unknown';

export interface LagOutcome {
  readonly direction: Direction;
  /** The records that offset resets skipped. If there are any, a lower lag doesn't show that the consumers got faster. */
  readonly skippedRecords: number;
  /** Most of the growth is gone without a captured reset, and the lag isn't growing again. */
  readonly hasRecovered: boolean;
  /** When the lag was last seen to grow; null if it may have stopped growing. */
  readonly grewAt: Instant | null;
}

export function lagOutcomeOf(model: Model, topicLag: TopicLag, growth: LagGrowth): LagOutcome {
  const direction = directionOf(model, topicLag, growth);
  const skippedRecords = recordsSkippedAfterPeak(topicLag, growth);
  if (direction === 'falls-behind') return { direction, skippedRecords, hasRecovered: false, grewAt: model.capture.end };

  const isMostlyGone = isGrowthMostlyGone(growth);
  const isUnresolved = growth.end === null && skippedRecords === 0 && !isMostlyGone;
  const grewAt = isUnresolved && mayFallBehind(model, topicLag) ? instantAt(growth.peak.time) : null;
  return { direction, skippedRecords, hasRecovered: isMostlyGone && skippedRecords === 0, grewAt };
}

/** Whether the group's state allows for a growing lag, although it may rest on a stall or on another member's partitions. */
function mayFallBehind(model: Model, { group, isOfShareGroup }: TopicLag): boolean {
  if (group === null) return true;

  const { state } = progressAtEnd(model).of(group);
  return !isOfShareGroup && (state === 'falls-behind' || state === 'no-progress');
}

/** Whether more than half of the growth is gone again. After a rise from 100 to 500 records, the latest lag must be below 300. */
export function isGrowthMostlyGone({ from, peak, latest }: LagGrowth): boolean {
  return latest.value < (from.value + peak.value) / 2;
}

/** The growth for which a group falls behind, if it is in this topic. It may be too small or too short for a steady rise of the lag. */
export function growthBehindState(model: Model, { group, topic, partitions, isOfShareGroup }: TopicLag): LagGrowth | null {
  if (group === null || isOfShareGroup) return null;

  const { state, advance } = progressAtEnd(model).of(group);
  if (state !== 'falls-behind' || advance === null) return null;

  const measured = new Set(advance.partitions.map(({ partition }) => partition).filter((partition) => partition.topic === topic));
  const lags = partitions.filter(
    ({ log, measurements }) => log && measured.has(log.partition) && measurements.some(({ time }) => time > advance.from),
  );
  const growth = growthIn(lags, advance);
  return heightOf(growth) > 0 ? growth : null;
}

function directionOf(model: Model, { group, topic, isOfShareGroup }: TopicLag, { peak, latest }: LagGrowth): Direction {
  if (group === null) return 'unknown';

  const { state, advance, shareTopicsBehind } = progressAtEnd(model).of(group);
  if (isOfShareGroup) return shareTopicsBehind.includes(topic) ? 'falls-behind' : 'unknown';
  if (state === 'keeps-up' || state === 'idle') return 'keeps-up';
  // The measurements end early if the topic was replaced, or the group no longer reads it.
  if (advance === null || latest.time <= advance.from) return 'unknown';

  // The state may be due to another of the group's topics.
  const partitionsOfTopic = advance.partitions.filter(({ partition }) => partition.topic === topic);
  const { committed, writtenAtLeast, writtenAtMost } = advanceIn(partitionsOfTopic, advance);
  // A state covers up to 15 minutes, so it may rest on a growth that has stopped since.
  const hasLevelledOff = advance.from < peak.time && latest.time - peak.time > LEVEL_SECONDS && latest.value <= peak.value;
  if (state === 'falls-behind' && writtenAtLeast > committed && !hasLevelledOff) return state;
  if (state === 'catches-up' && committed > writtenAtMost) return state;
  return 'unknown';
}

function recordsSkippedAfterPeak({ partitions }: TopicLag, { peak, end }: LagGrowth): number {
  const skips = partitions.flatMap((lag) => lag.skips).filter(({ time }) => time >= peak.time);
  // A reset after the lag was gone is another event.
  if (end !== null && skips.every(({ time }) => time > end.time)) return 0;
  return sumOf(skips, ({ records }) => records);
}
