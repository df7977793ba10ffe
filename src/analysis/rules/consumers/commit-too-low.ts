import { groupBy, maxOf, sumOf, unique } from '../../../base/collections.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { message } from '../../../wording/message.ts';
import { type CommittedOffset, offsetsByGroup } from '../../entities/consumers/offsets.ts';
import { type Finding, findingFromRequests, type Rule } from '../../findings/rule.ts';
import { wouldShowTraffic } from '../../inference/capture/coverage.ts';
import { STALL_FACTOR } from '../../inference/consumers/commit-rhythm.ts';
import { positionsOfGroup } from '../../inference/consumers/partition-consumers.ts';
import type { Model } from '../../model/model.ts';
import { instantAt, secondsAt } from '../../model/statistics/series.ts';
import * as say from '../../names/say.ts';
import { fullNames } from '../../wording/consumers/consumer-names.ts';

// A commit should name the next offset to read. If a log has the records 0 to 9, its end (the high watermark) is 10, and a consumer that
// has processed everything commits 10. A commit of 9 is "one short". That is also what a correct consumer commits while it still processes
// record 9, or has only prefetched it. If records arrive as fast as it processes them, all its commits are one short. So a commit counts
// only if it stood for much longer than the consumer needs for a record, and the rule needs several occurrences.

/** An occurrence is an uncorrected low commit, or a restart at the last record. With fewer, that record may just be slow to process. */
const MIN_OCCURRENCES = 3;
/** The default of `auto.commit.interval.ms`. Within this time, the next commit may still correct the offset. */
const COMMIT_SECONDS = 5;

export const commitTooLow: Rule = {
  code: 'commit-too-low',
  docs: {
    title: 'Committed offset one too low',
    what:
      'A consumer commits the offset of the last record that it processed, but Kafka expects the offset of the next record. ' +
      'The lag never reaches 0. After each restart or rebalance, the consumer processes one record of each partition again.',
    routineWhen: 'The application holds back the last record on purpose.',
    action:
      "If the application commits the offset of the record that it has just processed, make it commit that record's offset plus one. " +
      'Adding one to any other offset, such as its position, skips records. Until then, each restart repeats one record of each partition.',
  },
  *find(model) {
    for (const groupOffsets of offsetsByGroup(model).values()) {
      const candidates = groupOffsets.filter((offset) => offset.commits > 1 && isLogEndKnown(offset));
      for (const topicOffsets of groupBy(candidates, ({ topic }) => topic).values()) {
        const finding = lowCommitsAmong(model, topicOffsets);
        if (finding !== null) yield finding;
      }
    }
  },
};

function isLogEndKnown({ log }: CommittedOffset): boolean {
  return Boolean(log?.highWatermark.lastSeenAt);
}

/** `topicOffsets` are those of one group in one topic. */
function lowCommitsAmong(model: Model, topicOffsets: readonly CommittedOffset[]): Finding | null {
  const oneShortOffsets = topicOffsets.filter(endsOneShort);
  if (oneShortOffsets.length === 0) return null;

  // In a topic with transactions the last offset is a marker, which consumers skip. There, a commit that is one short is normal.
  const hasTransactions = topicOffsets.some(({ log }) => log?.skipped);
  if (hasTransactions || topicOffsets.some(everCaughtUp)) return null;

  const lowOffsets = oneShortOffsets.filter((each) => hasFetchedLastRecord(model, each) && wouldShowAllCommits(model, each));
  const restarts = lowOffsets.flatMap((each) => restartsAtLastRecord(model, each));
  const dueSeconds = Math.max(COMMIT_SECONDS, STALL_FACTOR * secondsPerRecord(topicOffsets));
  const occurrences = restarts.length + sumOf(lowOffsets, (each) => countUncorrectedCommits(model, each, dueSeconds));
  return occurrences >= MIN_OCCURRENCES ? findingOf(lowOffsets, occurrences, restarts) : null;
}

function findingOf(lowOffsets: readonly CommittedOffset[], occurrences: number, restarts: readonly RequestInfo[]): Finding | null {
  const [example, ...others] = lowOffsets;
  if (!example?.lastCommit) return null;

  const { group, topic, partition, committed, lastCommit } = example;
  const lastReadOffset = committed.value ?? 0;
  const connectionCount = unique(restarts, ({ endpoint, server }) => `${endpoint} ${server}`).length;
  return findingFromRequests([lastCommit], {
    title: message`${say.group(group)} commits the last read offset of ${say.topic(topic)}, not the next`,
    text: [
      message`${fullNames([{ request: lastCommit, group }])} read ${say.partitions([partition])} up to offset ${lastReadOffset} and committed ${lastReadOffset}, not ${lastReadOffset + 1}`,
      others.length > 0 && message`the same happened in ${say.partitions(others.map((each) => each.partition))}`,
      connectionCount > 0 &&
        message`the client fetched the last record again at the start of ${say.pluralize(connectionCount, 'connection')}`,
    ],
    probableCause: message`the client commits the offset that it last processed, which is one too low`,
    about: { groups: [group], topics: [topic] },
    count: occurrences,
    first: instantAt(committed.first?.time ?? 0),
    proof: lastCommit.sentAt,
    resource: group,
    evidence: { view: 'traffic', rows: 'lag', resource: group, page: group },
    subjects: [group],
  });
}

/** Whether a commit ever reached the high watermark, which a consumer with this bug never does. */
function everCaughtUp(groupOffset: CommittedOffset): boolean {
  const { committed, log } = groupOffset;
  if (committed.value === log?.highWatermark.value) return true;

  return commitsAfterFirst(groupOffset).some(({ time, value }) => {
    const logEnd = exactLogEnd(groupOffset, time);
    return logEnd !== null && value >= logEnd;
  });
}

/** The first known committed offset proves nothing: it may date from before the bug, or from when the log was still empty. */
function commitsAfterFirst({ committed }: CommittedOffset) {
  return committed.points().slice(1);
}

/** Null where the log end is only interpolated, as in a long capture. Such a value can't show a difference of one. */
function exactLogEnd({ log }: CommittedOffset, time: number): number | null {
  return log?.highWatermark.maxInterpolationError(time) === 0 ? log.highWatermark.at(time) : null;
}

/** Whether the latest commit is the offset of the log's last record at that time, rather than the next offset. */
function endsOneShort(groupOffset: CommittedOffset): boolean {
  const logEndAtCommit = exactLogEnd(groupOffset, secondsAt(groupOffset.lastCommit?.answeredAt));
  return logEndAtCommit === (groupOffset.committed.value ?? 0) + 1;
}

/** Whether the consumer fetched the record at the committed offset, and never sought back (which would set `latestReread`). */
function hasFetchedLastRecord(model: Model, groupOffset: CommittedOffset): boolean {
  const nextOffset = (groupOffset.committed.value ?? 0) + 1;
  const positions = positionsOfGroup(model, groupOffset);
  return positions.some(({ deliveredTo }) => deliveredTo >= nextOffset) && positions.every(({ latestReread }) => latestReread === null);
}

function wouldShowAllCommits(model: Model, { committed, lastCommit }: CommittedOffset): boolean {
  return lastCommit !== null && wouldShowTraffic(model, lastCommit, instantAt(committed.first?.time ?? 0), model.capture.end);
}

/**
 * How long a group needs for one record of a partition. The time between two commits includes any wait for the record, so this takes the
 * lower quartile. Infinite if no commit advanced.
 */
function secondsPerRecord(topicOffsets: readonly CommittedOffset[]): number {
  const advances = topicOffsets.flatMap(({ committed }) => committed.intervals()).filter(({ from, to }) => to.value > from.value);
  const times = advances.map(({ from, to }) => (to.time - from.time) / (to.value - from.value)).sort((one, other) => one - other);
  return times[Math.floor(times.length / 4)] ?? Number.POSITIVE_INFINITY;
}

/** Counts the commits that were one short, and not corrected within `dueSeconds`, although no other record arrived. */
function countUncorrectedCommits(model: Model, groupOffset: CommittedOffset, dueSeconds: number): number {
  // A consumer that hangs or exits never gets to the record that it has prefetched.
  const lastFetchTime = maxOf(positionsOfGroup(model, groupOffset), (position) => secondsAt(position.lastConfirmation()));

  const uncorrectedCommits = commitsAfterFirst(groupOffset).filter(({ time, value }) => {
    const correctOffset = value + 1;
    if (exactLogEnd(groupOffset, time) !== correctOffset) return false;

    const logIdleUntil = groupOffset.log?.highWatermark.roseAboveAt(correctOffset) ?? lastFetchTime;
    return logIdleUntil - time > dueSeconds;
  });
  return uncorrectedCommits.length;
}

/** A Fetch of each connection that began fetching at the committed offset, after which the same offset was committed again. */
function restartsAtLastRecord(model: Model, groupOffset: CommittedOffset): RequestInfo[] {
  const { committed, lastCommit } = groupOffset;
  const restarts = positionsOfGroup(model, groupOffset).filter(({ firstOffset }) => firstOffset === committed.value);
  // On a single connection, the record may be new and still being processed.
  if (restarts.length < 2) return [];

  const lastCommitTime = secondsAt(lastCommit?.sentAt);
  return restarts.map(({ request }) => request).filter(({ answeredAt }) => secondsAt(answeredAt) < lastCommitTime);
}
