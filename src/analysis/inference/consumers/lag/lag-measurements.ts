import { groupByFieldsWithin, isNonEmpty } from '../../../../base/collections.ts';
import { type CommittedOffset, commitTimes, committedOffsetsOf, knownSince, lagAt } from '../../../entities/consumers/offsets.ts';
import type { Model } from '../../../model/model.ts';
import { secondsAt, secondsOf } from '../../../model/statistics/series.ts';
import { replacementsOf } from '../../topics/replacements.ts';
import { skipsOf } from '../skips.ts';
import { lagsFromFetches } from './fetch-lag.ts';
import { isLogEndOld } from './log-end-age.ts';
import { shareLagsOf, sharesByGroup } from './share-lag.ts';
import type { PartitionLag, TopicLag } from './topic-lag.ts';

// Measures the lag of groups and consumers over time. Times are seconds since 1970.

export function* topicLagsOf(model: Model): Generator<TopicLag> {
  for (const topicLag of lagsFromCommits(model, committedOffsetsOf(model))) yield* splitAtReplacements(model, topicLag);
  for (const topicLag of lagsFromFetches(model)) yield* splitAtReplacements(model, topicLag);
  for (const group of sharesByGroup(model).keys())
    for (const topicLag of shareLagsOf(model, group, secondsAt(model.capture.end))) yield* splitAtReplacements(model, topicLag);
}

/** Measures lag at each commit. The lag of any group rises between two commits, so only the lag that remains after a commit counts. */
export function* lagsFromCommits(model: Model, offsets: readonly CommittedOffset[]): Generator<TopicLag> {
  const offsetsPerTopicAndGroup = groupByFieldsWithin(
    offsetsToMeasure(offsets),
    ({ topic }) => topic,
    ({ group }) => group.serial,
  );
  for (const groupOffsets of offsetsPerTopicAndGroup) {
    const [{ group, topic }] = groupOffsets;
    const requests = groupOffsets.flatMap(({ lastCommit }) => lastCommit ?? []);
    if (isNonEmpty(requests)) yield { requests, group, topic, partitions: groupOffsets.map((offset) => lagOfOffset(model, offset)) };
  }
}

/** Skips the topics in which no offset was seen twice. They can't show a rising lag, and would take much memory in a large cluster. */
function offsetsToMeasure(offsets: readonly CommittedOffset[]): CommittedOffset[] {
  const topics = new Set(offsets.filter(wasSeenTwice).map(({ topic }) => topic));
  const hasKnownLag = (offset: CommittedOffset) => knownSince(offset) !== null;
  return offsets.filter((offset) => topics.has(offset.topic) && offset.commits > 0 && hasKnownLag(offset));
}

function wasSeenTwice({ commits, committed }: CommittedOffset): boolean {
  const firstSeenAt = committed.first?.time;
  return commits > 1 || firstSeenAt !== secondsAt(committed.lastSeenAt);
}

function lagOfOffset(model: Model, offset: CommittedOffset): PartitionLag {
  const { log, committed } = offset;
  const knownFrom = knownSince(offset) ?? 0;

  const isLagKnownAt = (time: number) => time >= knownFrom && log !== undefined && !isLogEndOld(model, log, time, committed);
  const measurements = commitTimes(offset)
    .filter(isLagKnownAt)
    .map((time) => ({ time, value: lagAt(offset, time) }));
  const skips = skipsOf(model, offset);
  return { log, measurements, sources: [committed, log?.highWatermark], knownFrom, at: (time) => lagAt(offset, time), skips };
}

/**
 * Splits the measurements wherever the topic was replaced, that is, deleted and created again. The new topic's offsets have nothing to do
 * with the old one's.
 */
export function splitAtReplacements(model: Model, topicLag: TopicLag): TopicLag[] {
  const replacements = replacementsOf(model, topicLag.topic);
  if (replacements.length === 0) return [topicLag];

  // The periods are the gaps between replacements. A replacement between seconds 40 and 45 leaves the periods 0 to 40, and 45 onward.
  const periodStarts = [0, ...replacements.map(({ last }) => secondsOf(last))].sort((one, other) => one - other);
  const periodEnds = replacements.map(({ first }) => secondsOf(first)).sort((one, other) => one - other);

  return periodStarts.map((start, index) => {
    const end = periodEnds[index] ?? Number.POSITIVE_INFINITY;
    return { ...topicLag, partitions: topicLag.partitions.flatMap((lag) => lagBetween(lag, start, end) ?? []) };
  });
}

export function lagBetween(lag: PartitionLag, start: number, end: number): PartitionLag | null {
  const measurements = lag.measurements.filter(({ time }) => time >= start && time <= end);
  return isNonEmpty(measurements) ? { ...lag, measurements, knownFrom: Math.max(lag.knownFrom, measurements[0].time) } : null;
}
