import { groupByFieldsWithin, isNonEmpty } from '../../../base/collections.ts';
import { type CommittedOffset, commitTimes, committedOffsetsOf, knownSince, lagAt } from '../../entities/offsets.ts';
import type { Model } from '../../model/model.ts';
import { secondsAt, secondsOf } from '../../model/series.ts';
import { replacementsOf } from '../requests/replacements.ts';
import { lagsFromFetches } from './fetch-lag.ts';
import { isLogEndOld } from './log-end-age.ts';
import type { PartitionLag, TopicLag } from './topic-lag.ts';

// Measures the lag of groups and consumers over time. Times are seconds since 1970.

export function* topicLagsOf(model: Model): Generator<TopicLag> {
  for (const topicLag of lagsFromCommits(model)) yield* splitAtReplacements(model, topicLag);
  for (const topicLag of lagsFromFetches(model)) yield* splitAtReplacements(model, topicLag);
}

/** Measures lag at each commit. The lag of any group rises between two commits, so only the lag that remains after a commit counts. */
function* lagsFromCommits(model: Model): Generator<TopicLag> {
  // A rise needs two measurements of a partition: its offset was committed twice, or was first and last seen at different times. A topic
  // with such a partition is measured as a whole. Topics without one are skipped, since grouping them takes much memory in a large cluster.
  const wasSeenTwice = ({ commits, committed }: CommittedOffset) =>
    commits > 1 || committed.first?.time !== secondsAt(committed.lastSeenAt);
  const measurableTopics = new Set(
    committedOffsetsOf(model)
      .filter(wasSeenTwice)
      .map(({ topic }) => topic),
  );
  const offsets = committedOffsetsOf(model).filter(
    (offset) => measurableTopics.has(offset.topic) && offset.commits > 0 && knownSince(offset) !== null,
  );

  const offsetsPerTopicAndGroup = groupByFieldsWithin(
    offsets,
    ({ topic }) => topic,
    ({ group }) => group.serial,
  );
  for (const groupOffsets of offsetsPerTopicAndGroup) {
    const [{ group, topic }] = groupOffsets;
    const requests = groupOffsets.flatMap(({ lastCommit }) => lastCommit ?? []);
    if (isNonEmpty(requests)) yield { requests, group, topic, partitions: groupOffsets.map((offset) => lagOfOffset(model, offset)) };
  }
}

function lagOfOffset(model: Model, offset: CommittedOffset): PartitionLag {
  const { log, committed } = offset;
  const since = knownSince(offset) ?? 0;
  const at = (time: number) => lagAt(offset, time);

  const isLagKnownAt = (time: number) => time >= since && log !== undefined && !isLogEndOld(model, log, time, committed);
  const measurements = commitTimes(offset)
    .filter(isLagKnownAt)
    .map((time) => ({ time, value: at(time) }));
  return { log, measurements, sources: [committed, log?.highWatermark], knownFrom: since, at };
}

/**
 * Splits the measurements wherever the topic was replaced, that is, deleted and created again. The new topic's offsets have nothing to do
 * with the old one's.
 */
function splitAtReplacements(model: Model, topicLag: TopicLag): TopicLag[] {
  const replacements = replacementsOf(model, topicLag.topic);
  if (replacements.length === 0) return [topicLag];

  // A replacement happened at some time between its `first` and `last`. One from second 40 to 45 gives the periods 0 to 40, and 45 onward.
  const periodStarts = [0, ...replacements.map(({ last }) => secondsOf(last))].sort((one, other) => one - other);
  const periodEnds = replacements.map(({ first }) => secondsOf(first)).sort((one, other) => one - other);

  return periodStarts.map((start, index) => {
    const end = periodEnds[index] ?? Number.POSITIVE_INFINITY;
    return { ...topicLag, partitions: topicLag.partitions.flatMap((lag) => lagBetween(lag, start, end) ?? []) };
  });
}

function lagBetween(lag: PartitionLag, start: number, end: number): PartitionLag | null {
  const measurements = lag.measurements.filter(({ time }) => time >= start && time <= end);
  return isNonEmpty(measurements) ? { ...lag, measurements, knownFrom: Math.max(lag.knownFrom, measurements[0].time) } : null;
}
