import { groupBy, sumOf } from '../../../base/collections.ts';
import { message } from '../../../wording/message.ts';
import { type CommittedOffset, offsetsByGroup } from '../../entities/offsets.ts';
import { type Finding, findingFrom, type Rule } from '../../findings/rule.ts';
import { positionsOfGroup } from '../../inference/consumers/partition-consumers.ts';
import { wouldShow } from '../../inference/coverage.ts';
import type { Model } from '../../model/model.ts';
import { instantAt, secondsAt } from '../../model/series.ts';
import * as say from '../../wording/say.ts';
import { fullNames } from './shared/wording.ts';

/** A sign is a reread, or a low commit that was not corrected soon. With only one or two, the last record may just have taken long to process. */
const MIN_SIGNS = 3;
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
      "If the application commits only after it has processed a record, make it commit that record's offset plus one. Until then, " +
      'each restart repeats one record of each partition.',
  },
  *find(model) {
    for (const lags of offsetsByGroup(model).values()) {
      const moved = lags.filter((lag) => lag.commits > 1 && lag.log?.highWatermark.seen);
      for (const ofTopic of groupBy(moved, ({ topic }) => topic).values()) {
        const finding = lowCommitsAmong(model, ofTopic);
        if (finding !== null) yield finding;
      }
    }
  },
};

/** `all` are a group's offsets in one topic. */
function lowCommitsAmong(model: Model, all: readonly CommittedOffset[]): Finding | null {
  const short = all.filter((lag) => endsOneShort(lag));
  // In a topic with transactions the last offset is a marker, so a commit that is one short is normal.
  if (short.length === 0 || all.some((lag) => lag.log?.skipped || everCaughtUp(lag))) return null;
  const lags = short.filter((lag) => hasFetchedLast(model, lag));
  const [example, ...others] = lags;
  const rereads = sumOf(lags, (lag) => countRereads(model, lag));
  const signs = rereads + sumOf(lags, (lag) => countLastingCommits(model, lag));
  if (!example?.committer || signs < MIN_SIGNS) return null;

  const { group, topic, partition, committed, committer } = example;
  const offset = committed.value ?? 0;
  return findingFrom([committer], {
    title: message`${say.group(group)} commits the last read offset of ${say.topic(topic)}, not the next`,
    text: [
      message`${fullNames([{ request: committer, group }])} read ${say.partitions([partition])} up to offset ${offset} and committed ${offset}, not ${offset + 1}`,
      others.length > 0 && message`the same happened in ${say.partitions(others.map((lag) => lag.partition))}`,
      rereads > 0 && message`the client fetched the last record again at the start of ${say.pluralize(rereads, 'connection')}`,
    ],
    probableCause: message`the client commits the offset that it last processed, which is one too low`,
    about: { groups: [group], topics: [topic] },
    count: signs,
    first: instantAt(committed.first?.time ?? 0),
    proof: committer.sentAt,
    resource: group,
    evidence: { view: 'traffic', rows: 'lag', resource: group, page: group },
    subjects: [group],
  });
}

/** Whether a commit ever reached the high watermark. The first value is ignored: it may predate the bug, or any record. */
function everCaughtUp(lag: CommittedOffset): boolean {
  const { committed, log } = lag;
  if (committed.value === log?.highWatermark.value) return true;
  return committed.points().some(({ time, value }, at) => at > 0 && value >= (exactLogEnd(lag, time) ?? Number.NaN));
}

/** Null where points were dropped, because an interpolated offset can't show a difference of one. */
function exactLogEnd({ log }: CommittedOffset, time: number): number | null {
  return log?.highWatermark.error(time) === 0 ? log.highWatermark.at(time) : null;
}

/** Whether the latest commit is the offset of the log's last record at that time, rather than the next offset. */
function endsOneShort(lag: CommittedOffset): boolean {
  return exactLogEnd(lag, secondsAt(lag.committer?.answeredAt)) === (lag.committed.value ?? 0) + 1;
}

/** Whether the consumer fetched the record at the committed offset and did not seek back to it, and the capture has all its commits. */
function hasFetchedLast(model: Model, lag: CommittedOffset): boolean {
  const { committed, committer } = lag;
  const next = (committed.value ?? 0) + 1;
  const positions = positionsOfGroup(model, lag);
  const hasFetched = positions.some(({ deliveredTo }) => deliveredTo >= next) && positions.every(({ reread }) => reread === null);
  return hasFetched && committer !== null && wouldShow(model, committer, instantAt(committed.first?.time ?? 0), null);
}

/**
 * Counts the commits of the last record's offset that were left uncorrected: the log then did not grow for COMMIT_SECONDS, or the next
 * commit was for the very next record.
 */
function countLastingCommits(model: Model, lag: CommittedOffset): number {
  const { log } = lag;
  const end = secondsAt(model.capture.end);
  const points = lag.committed.points();
  return points.filter(({ time, value }, at) => {
    if (at === 0 || exactLogEnd(lag, time) !== value + 1) return false;
    return points[at + 1]?.value === value + 1 || (log?.highWatermark.roseAboveAt(value + 1) ?? end) - time > COMMIT_SECONDS;
  }).length;
}

/** Counts the connections that began fetching at the committed offset, after which the same offset was committed again. */
function countRereads(model: Model, lag: CommittedOffset): number {
  const { committed, committer } = lag;
  return positionsOfGroup(model, lag).filter(
    ({ firstOffset, request }) => firstOffset === committed.value && secondsAt(request.answeredAt) < secondsAt(committer?.sentAt),
  ).length;
}
