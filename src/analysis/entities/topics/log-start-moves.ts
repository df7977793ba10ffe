// When records were deleted, as the log start offsets in all responses about a partition show. Times are seconds since 1970.

import { groupBy, type NonEmpty } from '../../../base/collections.ts';
import type { Server } from '../../../request/server.ts';
import { type Model, memoized } from '../../model/model.ts';
import { logStartRunsOf } from '../../model/traffic/log-starts.ts';
import type { LogStartRun, StoredPartitionLog } from '../../model/traffic/traffic-entries.ts';
import { type Partition, type Topic, topicAt } from './topics.ts';

/** The records from the offset `from` to just before `to` were deleted, at some time between `notBefore` and `notAfter`. */
export interface LogStartMove {
  readonly partition: Partition;
  readonly from: number;
  readonly to: number;
  readonly notBefore: number;
  readonly notAfter: number;
  /** The server that first reported `to`. */
  readonly server: Server;
  /** A DeleteRecords request explains it. */
  readonly isRequested: boolean;
}

/** A run, with the partition and the server that it is of. */
export interface ReportedLogStart extends LogStartRun {
  readonly partition: Partition;
  readonly server: Server;
}

const logsByTopic = memoized((model) =>
  groupBy(
    model.traffic.logs().filter(({ logStartOffset }) => logStartOffset !== null),
    ({ nameOrId, server }) => topicAt(model, nameOrId, server),
  ),
);

/** The topics in which a partition had more than one log start. */
export const topicsWithDeletedRecords = memoized((model) => {
  const hasMoved = (logs: NonEmpty<StoredPartitionLog>) =>
    logs.some(({ earlierLogStarts, logStartOffset }) => earlierLogStarts !== null || logStartOffset !== logs[0].logStartOffset);

  const topics = new Set<Topic>();
  for (const [topic, logs] of logsByTopic(model)) {
    const logsByPartition = groupBy(logs, ({ index }) => index);
    if (logsByPartition.values().some(hasMoved)) topics.add(topic);
  }
  return topics;
});

/** What all servers reported for the partitions of a topic, under its name or its id, in order of time. */
export function reportedLogStarts(model: Model, topic: Topic): ReportedLogStart[] {
  const logs = logsByTopic(model).get(topic) ?? [];
  return logs
    .flatMap((log) => logStartRunsOf(log).map((run) => ({ ...run, partition: topic.partition(log.index), server: log.server })))
    .sort((one, other) => one.since - other.since);
}

/** The reports must be in order of time, and none may be of an earlier or later topic with the same name. */
export function logStartMoves(reports: readonly ReportedLogStart[]): LogStartMove[] {
  return [...groupBy(reports, ({ partition }) => partition).values()].flatMap(movesOfPartition);
}

function movesOfPartition(reports: NonEmpty<ReportedLogStart>): LogStartMove[] {
  const moves: LogStartMove[] = [];
  let previous: NonEmpty<ReportedLogStart> | null = null;

  for (const [offset, alike] of groupBy(reports, (report) => report.offset)) {
    // A lower offset is that of a follower, which learns of a deletion later than its leader.
    if (previous !== null && offset < previous[0].offset) continue;

    const [{ partition, server, since: notAfter }] = alike;
    if (previous !== null) {
      const notBefore = Math.min(notAfter, Math.max(...previous.map(({ until }) => until)));
      const isRequested = alike.some((report) => report.isRequested);
      moves.push({ partition, from: previous[0].offset, to: offset, notBefore, notAfter, server, isRequested });
    }
    previous = alike;
  }
  return moves;
}
