import { indexed, sumOf } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { groupAt } from '../../entities/groups.ts';
import { type CommittedOffset, logOf } from '../../entities/traffic.ts';
import { wouldShow } from '../../findings/coverage.ts';
import { type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { byResource } from '../../findings/see.ts';
import type { Cluster } from '../../model/cluster.ts';
import { instantAt, secondsAt } from '../../model/series.ts';
import { lagsByGroup, partitionsIn } from './shared/consumers.ts';
import { positionsOfGroup } from './shared/readers.ts';

/** One or two records may just have taken long. */
const MIN_SIGNS = 3;
/** The default of `auto.commit.interval.ms`: until then the next commit may still come. */
const COMMIT_SECONDS = 5;

export const commitTooLow: Rule = {
  code: 'commit-too-low',
  docs: {
    what:
      'A consumer commits the offset of the last record that it processed, but Kafka expects the offset of the next record. ' +
      'The lag never reaches 0. After each restart or rebalance, the consumer processes one record of each partition again.',
    routineWhen: 'The application holds back the last record on purpose.',
    action:
      "Check that the application commits a record's offset only after processing the record. " +
      'If it does, commit that offset plus one.',
  },
  *find(cluster) {
    for (const [group, all] of lagsByGroup(cluster)) {
      const moved = all.filter((lag) => lag.commits > 1 && logOf(cluster, lag)?.highWatermark.seen);
      for (const [topic, ofTopic] of indexed(moved, (lag) => lag.topic)) {
        // In a topic with transactions the last offset is a marker.
        if (
          !ofTopic.some((lag) => endsOneShort(cluster, lag)) ||
          ofTopic.some((lag) => logOf(cluster, lag)?.skipped || everCaughtUp(cluster, lag))
        )
          continue;
        const lags = ofTopic.filter((lag) => endsOneShort(cluster, lag) && hasFetchedLast(cluster, lag));
        const [lag] = lags;
        const rereads = sumOf(lags, (each) => countRereads(cluster, each));
        const count = rereads + sumOf(lags, (each) => countRests(cluster, each));
        if (!lag?.committer || count < MIN_SIGNS) continue;
        const offset = lag.committed.value ?? 0;
        const who = message`${say.sender(lag.committer)} of group ${say.groupName(group)}`;
        const example = message`it read partition ${lag.partition} up to offset ${offset} and committed ${offset}, not ${offset + 1}`;
        yield {
          message: say.joined(
            '; ',
            message`${who} most likely commits one too low in ${partitionsIn(topic, lags)}: ${example}`,
            rereads > 0 && message`on restarting it fetched the last record again ${say.times(rereads)}`,
          ),
          count,
          first: instantAt(lag.committed.first?.time ?? 0),
          last: lag.committer.last,
          proof: lag.committer.first,
          ...sentBy(lag.committer),
          resourceTypeName: 'GROUP',
          resourceName: group,
          see: ['traffic', '--rows', 'lag', ...byResource('GROUP', lag.group)],
          subjects: [groupAt(cluster, group, lag.server)],
        };
      }
    }
  },
};

/** The first value may be older than the bug, or than any record. */
function everCaughtUp(cluster: Cluster, lag: CommittedOffset): boolean {
  const { committed } = lag;
  const log = logOf(cluster, lag);
  if (committed.value === log?.highWatermark.value) return true;
  return committed.points().some(({ time, value }, at) => at > 0 && value >= (log?.highWatermark.at(time) ?? Number.NaN));
}

/** The latest commit names what was the last record of the log. */
function endsOneShort(cluster: Cluster, lag: CommittedOffset): boolean {
  return logOf(cluster, lag)?.highWatermark.at(secondsAt(lag.committer?.last)) === (lag.committed.value ?? 0) + 1;
}

/** The consumer got that record and did not seek back to it, and none of its commits is missing. */
function hasFetchedLast(cluster: Cluster, lag: CommittedOffset): boolean {
  const { committed, committer } = lag;
  const next = (committed.value ?? 0) + 1;
  const positions = positionsOfGroup(cluster, lag);
  const hasFetched = positions.some(({ deliveredTo }) => deliveredTo >= next) && positions.every(({ reread }) => reread === null);
  return hasFetched && committer !== null && wouldShow(cluster, committer, instantAt(committed.first?.time ?? 0), null);
}

/** Commits of the last record's offset that stood until the log grew. */
function countRests(cluster: Cluster, lag: CommittedOffset): number {
  const log = logOf(cluster, lag);
  const end = secondsAt(cluster.capture.end);
  const points = lag.committed.points();
  return points.filter(({ time, value }, at) => {
    if (at === 0 || log?.highWatermark.at(time) !== value + 1) return false;
    return points[at + 1]?.value === value + 1 || (log.highWatermark.passed(value + 1) ?? end) - time > COMMIT_SECONDS;
  }).length;
}

/** Connections that began with the record at the committed offset, after which that offset was committed again. */
function countRereads(cluster: Cluster, lag: CommittedOffset): number {
  const { committed, committer } = lag;
  return positionsOfGroup(cluster, lag).filter(
    ({ firstOffset, origin }) => firstOffset === committed.value && secondsAt(origin.last) < secondsAt(committer?.first),
  ).length;
}
