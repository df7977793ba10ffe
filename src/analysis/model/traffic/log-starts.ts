// The log start offset of a partition over time, which shows when records were deleted.

import { maxBy } from '../../../base/collections.ts';
import { MAX_TRAFFIC_PARTITIONS } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import { isOlderThanKnown } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { secondsAt, secondsOf } from '../statistics/series.ts';
import type { LogStartRun, StoredPartitionLog } from './traffic-entries.ts';

const MAX_RUNS_OF_LOG = 16;
/** Once all logs together hold this many earlier runs, each keeps only as many as it has, but at least its first. */
const MAX_RUNS = MAX_TRAFFIC_PARTITIONS;
const deleteRecordsApi = apiKeysOf('DeleteRecords');

/** Records log start offsets in the entries of logs, within one budget for all. */
export class LogStarts {
  #runCount = 0;

  /**
   * Records the log start offset in a response; -1 if it has none. `confirmedAt` is the last response in the request's fetch session, which
   * confirmed the previous value by omitting the partition (KIP-227).
   */
  record(log: StoredPartitionLog, request: RequestInfo, offset: number, confirmedAt: PacketPosition | null = null): void {
    if (offset < 0) return;
    // The response to an older request may have had to wait, and so have an offset from before a deletion.
    const isLower = offset < (log.logStartOffset ?? 0);
    const isStale = isLower && isOlderThanKnown(request.sentAt, log.logStartSeen);
    if (isStale) return;

    if (offset !== log.logStartOffset) {
      this.#endRun(log, confirmedAt);
      log.logStartOffset = offset;
      log.logStartSince = secondsOf(request.answeredAt);
      log.isLogStartRequested = false;
    }
    log.logStartSeen = request.sentAt;
    log.isLogStartRequested ||= deleteRecordsApi.has(request.apiKey);
  }

  #endRun(log: StoredPartitionLog, confirmedAt: PacketPosition | null): void {
    const run = currentRunOf(log);
    if (run === null) return;

    log.earlierLogStarts ??= [];
    const runs = log.earlierLogStarts;
    const mayGrow = runs.length === 0 || (runs.length < MAX_RUNS_OF_LOG && this.#runCount < MAX_RUNS);
    runs.push({ ...run, until: Math.max(run.until, secondsAt(confirmedAt)) });

    if (mayGrow) this.#runCount++;
    else dropLeastImportant(runs);
  }
}

/** The runs of a log that were kept, in order of time. */
export function logStartRunsOf(log: StoredPartitionLog): LogStartRun[] {
  const current = currentRunOf(log);
  return current === null ? [] : [...(log.earlierLogStarts ?? []), current];
}

function currentRunOf({
  logStartOffset: offset,
  logStartSince,
  logStartSeen,
  isLogStartRequested,
}: StoredPartitionLog): LogStartRun | null {
  return offset === null ? null : { offset, since: logStartSince, until: secondsAt(logStartSeen), isRequested: isLogStartRequested };
}

/** Joins the two neighbouring moves that are smallest together, so that a large deletion keeps its exact time. */
function dropLeastImportant(runs: LogStartRun[]): void {
  const offsetAt = (index: number) => (runs[index] as LogStartRun).offset;
  const innerIndexes = [...runs.keys()].slice(1, -1);
  if (innerIndexes.length === 0) {
    runs.pop();
    return;
  }

  const index = maxBy(innerIndexes, (each) => -Math.abs(offsetAt(each + 1) - offsetAt(each - 1)));
  const [dropped, next] = runs.slice(index, index + 2) as [LogStartRun, LogStartRun];
  runs.splice(index, 2, { ...next, isRequested: next.isRequested || dropped.isRequested });
}
