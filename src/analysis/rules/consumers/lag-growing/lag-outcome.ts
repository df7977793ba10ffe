// Decides what became of a lag after it had grown. The group's state decides wherever it is known, so that the finding agrees with it.

import { groupBy } from '../../../../base/collections.ts';
import { adminOperations } from '../../../inference/admin/operations.ts';
import { GroupPartitions } from '../../../inference/consumers/group-partitions.ts';
import type { LagGrowth } from '../../../inference/consumers/lag/lag-growth.ts';
import type { TopicLag } from '../../../inference/consumers/lag/topic-lag.ts';
import { GroupProgress } from '../../../inference/consumers/progress/progress.ts';
import { advanceIn } from '../../../inference/consumers/progress/rates.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { secondsAt, secondsOf } from '../../../model/statistics/series.ts';

/** A lag that has not exceeded its peak for this long has stopped growing. It is twice the commit interval of Kafka Streams. */
const LEVEL_SECONDS = 60;

/** How the group is doing in the topic at the end of the capture. It is unknown for a consumer whose commits aren't captured. */
type Direction = 'falls-behind' | 'catches-up' | 'keeps-up' | 'unknown';

export interface LagOutcome {
  readonly direction: Direction;
  /** An offset reset skipped records, so a lower lag doesn't show that the consumers got faster. */
  readonly wasSkipped: boolean;
  /** Most of the growth is gone without a captured reset, and the lag isn't growing again. */
  readonly hasRecovered: boolean;
}

export function lagOutcomeOf(model: Model, topicLag: TopicLag, growth: LagGrowth): LagOutcome {
  const direction = directionOf(model, topicLag, growth);
  const wasSkipped = wasSkippedByReset(model, topicLag, growth);
  return { direction, wasSkipped, hasRecovered: isGrowthMostlyGone(growth) && !wasSkipped && direction !== 'falls-behind' };
}

/** Whether more than half of the growth is gone again. After a rise from 100 to 500 records, the latest lag must be below 300. */
export function isGrowthMostlyGone({ from, peak, latest }: LagGrowth): boolean {
  return latest.value < (from.value + peak.value) / 2;
}

const progressAtEnd = memoized((model) => {
  const span = { from: secondsAt(model.capture.start), to: secondsAt(model.capture.end) };
  return new GroupProgress(model, new GroupPartitions(model, model, span.to), span);
});

function directionOf(model: Model, { group, topic }: TopicLag, { peak, latest }: LagGrowth): Direction {
  if (group === null) return 'unknown';

  const { state, advance } = progressAtEnd(model).of(group);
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

const forwardResetsByGroup = memoized((model) => {
  const resets = adminOperations(model).flatMap((each) => ('topics' in each && each.moved?.forward ? [each] : []));
  return groupBy(resets, ({ group }) => group);
});

function wasSkippedByReset(model: Model, { group, topic }: TopicLag, { peak, end }: LagGrowth): boolean {
  if (group === null) return false;

  const resets = forwardResetsByGroup(model).get(group) ?? [];
  return resets.some(({ topics, request }) => {
    const resetAt = secondsOf(request.sentAt);
    return topics.includes(topic) && resetAt >= peak.time && (end === null || resetAt <= end.time);
  });
}
