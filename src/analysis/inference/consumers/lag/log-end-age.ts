import { positionsOf } from '../../../entities/consumers/positions.ts';
import type { Partition, PartitionLog } from '../../../entities/topics/topics.ts';
import { AUTO_COMMIT_MILLIS } from '../../../model/groups/members.ts';
import { type Model, memoized } from '../../../model/model.ts';
import type { Gauge } from '../../../model/statistics/gauge.ts';
import { secondsAt, secondsOf } from '../../../model/statistics/series.ts';
import { REPLICATION_SECONDS } from '../../../model/traffic/reported-offsets.ts';
import { showsAllWrites } from '../../capture/capture-point.ts';

// Times are seconds since 1970.

/** A log end that no response has confirmed for this long is out of date. */
const CURRENT_LOG_END_SECONDS = 30;

/** Whether the known log end may be out of date at a time. */
export function isLogEndOld(model: Model, log: PartitionLog, time: number, committedOffset?: Gauge): boolean {
  const confirmedAt = lastConfirmedAt(model, log, time);
  if (time - confirmedAt > CURRENT_LOG_END_SECONDS || hasUncountedWrites(model, log, time)) return true;
  if (isHiddenByQuota(model, log, confirmedAt, time)) return true;
  if (!committedOffset) return false;

  // The known records should be committed within one commit interval. If the committed offset still moves after that, the log has grown:
  // the group is presumably fetching from a broker outside the capture.
  const commitsDueAt = confirmedAt + AUTO_COMMIT_MILLIS / 1000;
  return time > commitsDueAt && committedOffset.at(time) !== committedOffset.at(commitsDueAt);
}

/** Whether records may have been written by a time that the known log end lacks. Writes with acks=0 get no response with offsets. */
export function hasUncountedWrites(model: Model, log: PartitionLog, time: number): boolean {
  const writtenAt = Math.min(secondsAt(log.lastProduce?.sentAt), time);
  return writtenAt - lastConfirmedAt(model, log, time) > REPLICATION_SECONDS;
}

/** Whether the capture has a partition's writes, which then show its log end. A capture may have been filtered to the consumers. */
export function showsWritesTo(model: Model, log: PartitionLog): boolean {
  return log.lastProduce !== null && showsAllWrites(model);
}

/** Whether only throttled responses have come since the log end was last confirmed. */
function isHiddenByQuota(model: Model, log: PartitionLog, confirmedAt: number, time: number): boolean {
  const throttledAt = finalThrottledResponses(model).get(log.partition) ?? 0;
  return throttledAt > confirmedAt && time - confirmedAt > REPLICATION_SECONDS && !showsWritesTo(model, log);
}

function lastConfirmedAt(model: Model, { partition, highWatermark }: PartitionLog, time: number): number {
  const lastSeenAt = secondsAt(highWatermark.lastSeenAt);
  if (lastSeenAt >= time) return lastSeenAt;

  // A fetch session also confirms the high watermarks that its responses omit (KIP-227).
  const lastSessionResponseAt = lastSessionResponses(model).get(partition) ?? 0;
  if (lastSessionResponseAt <= time) return Math.max(lastSeenAt, lastSessionResponseAt);

  // A later response, as after `--until`, confirms nothing if the consumer was not fetching at that time.
  const unobservedPeriods = partition.logsByServer.flatMap((entry) => entry.unobservedPeriods?.periods() ?? []);
  const unobservedSince = unobservedPeriods.find(({ from, to }) => from < time && time < to)?.from;
  return Math.max(lastSeenAt, unobservedSince ?? lastSessionResponseAt);
}

/** For each partition of a connection whose last Fetch was throttled, the time of that response. */
const finalThrottledResponses = memoized((model) => {
  const timeByPosition = new Map<object, number>();
  for (const fetcher of model.fetchers.all()) {
    const { request, throttleMillis } = fetcher.latestRound;
    if (throttleMillis === null) continue;
    for (const position of fetcher.allPositions()) timeByPosition.set(position, secondsOf(request.answeredAt));
  }

  const times = new Map<Partition, number>();
  for (const position of positionsOf(model)) {
    const time = timeByPosition.get(position);
    if (time !== undefined) times.set(position.partition, Math.max(time, times.get(position.partition) ?? 0));
  }
  return times;
});

/** For each partition, the time of the last response in any fetch session that includes it. */
const lastSessionResponses = memoized((model) => {
  const times = new Map<Partition, number>();
  for (const { partition, sessionRun } of positionsOf(model)) {
    if (sessionRun) times.set(partition, Math.max(secondsOf(sessionRun.last), times.get(partition) ?? 0));
  }
  return times;
});
