// Says which of the growths that the rule `lag-growing` reports still go on at the end of a time window. Times are seconds since 1970.

import { maxOf } from '../../../../base/collections.ts';
import type { Period } from '../../../../base/period.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import type { Topic } from '../../../entities/topics/topics.ts';
import type { Model } from '../../../model/model.ts';
import { doubtAboutGrowth } from '../lag/growth-doubts.ts';
import { type LagGrowth, LEVEL_SECONDS, lagGrowthOf } from '../lag/lag-growth.ts';
import { lagBetween, lagsFromCommits, splitAtReplacements } from '../lag/lag-measurements.ts';
import { shareLagsOf } from '../lag/share-lag.ts';
import { mayBeBetweenRuns } from '../lag/share-stops.ts';
import type { TopicLag } from '../lag/topic-lag.ts';
import type { GroupEvidence } from './evidence.ts';

/** A lag that has lost more than this share of its growth is falling. This is a heuristic. */
const MAX_FALL_SHARE = 0.2;

/** A share group's measured lag leaves out the records that members hold, so it can't show that the group keeps up. */
export function topicsFallingBehind(model: Model, group: Group, window: Period): Topic[] {
  return shareLagsOf(model, group, window.to)
    .filter((topicLag) => !mayBeBetweenRuns(topicLag.partitions) && currentGrowthOf(model, topicLag, window) !== null)
    .map(({ topic }) => topic);
}

/** Whether the lag of a consumer group still grows in one of its topics, and by more than a burst of writes explains. */
export function hasLastingGrowth(model: Model, { offsets, span }: GroupEvidence): boolean {
  return lagsFromCommits(model, offsets).some((topicLag) => {
    const growth = currentGrowthOf(model, topicLag, span);
    return growth !== null && doubtAboutGrowth(model, topicLag, growth) === null;
  });
}

function currentGrowthOf(model: Model, topicLag: TopicLag, window: Period): LagGrowth | null {
  const latestTopicLag = splitAtReplacements(model, topicLag).at(-1) ?? topicLag;
  const growth = lagGrowthOf(sinceLastSkip(latestTopicLag, window));
  if (growth === null || growth.end !== null) return null;

  const { from, peak, latest } = growth;
  const isPeakRecent = window.to - peak.time <= LEVEL_SECONDS;
  const isFalling = peak.value - latest.value > MAX_FALL_SHARE * (peak.value - from.value);
  return isPeakRecent && !isFalling ? growth : null;
}

function sinceLastSkip(topicLag: TopicLag, { from, to }: Period): TopicLag {
  const skips = topicLag.partitions.flatMap((lag) => lag.skips).filter(({ time }) => time <= to);
  const skippedAt = maxOf(skips, ({ time }) => time);
  return { ...topicLag, partitions: topicLag.partitions.flatMap((lag) => lagBetween(lag, Math.max(from, skippedAt), to) ?? []) };
}
