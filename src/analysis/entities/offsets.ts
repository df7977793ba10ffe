import { getOrCreate, groupBy } from '../../base/collections.ts';
import type { Server } from '../../request/server.ts';
import { type Model, memoized } from '../model/model.ts';
import type { GroupOffset } from '../model/offsets.ts';
import { byTime, type Point, secondsOf } from '../model/series.ts';
import { nextRecord } from '../model/skipped-offsets.ts';
import { type Group, groupAt } from './groups.ts';
import { type InPartition, logsOf, type PartitionLog, withPartition } from './topics.ts';
import { isInDoubt, joinCommittedOffsets, merged } from './traffic.ts';

/** A group's committed offset in one partition, at all its coordinators. */
export interface CommittedOffset extends InPartition<Omit<GroupOffset, 'group' | 'log'>> {
  readonly group: Group;
  /** The traffic of the partition up to the same time; undefined if it had none. */
  readonly log: PartitionLog | undefined;
  /** For an offset as of an earlier time: the same offset at the end of the capture. */
  readonly atEnd?: CommittedOffset | undefined;
}

type OffsetStores = Pick<Model, 'offsets' | 'traffic'>;

/** The committed offsets, one for each group and partition. `counts` may be the stores as they were at an earlier time. */
export function committedOffsetsOf(model: Model, counts: OffsetStores = model): readonly CommittedOffset[] {
  if (counts.offsets === model.offsets) return allOffsets(model);
  const atEnd = new Map(allOffsets(model).map((offset) => [keyOf(offset), offset]));
  return resolvedOffsets(model, counts).map((offset) => Object.assign(offset, { atEnd: atEnd.get(keyOf(offset)) }));
}

const allOffsets = memoized((model) => resolvedOffsets(model, model));
export const offsetsByGroup = memoized((model) => groupBy(allOffsets(model), ({ group }) => group));
/** By the client that committed last. */
export const offsetsByCommitter = memoized((model) => groupBy(allOffsets(model), ({ committer }) => committer?.client));

function resolvedOffsets(model: Model, { offsets, traffic }: OffsetStores): CommittedOffset[] {
  const logs = logsOf(model, traffic);
  const resolved = Array.from(offsets.all(), (stored): CommittedOffset => {
    const offset = withPartition(model, stored, stored.server);
    return Object.assign(offset, { group: groupAt(model, offset.groupId, offset.server), log: logs.get(offset.partition) });
  });
  const coordinators = new Map<Group, Server>();
  const mayRepeat = resolved.some(
    ({ group, topic, nameOrId, server }) => topic.name !== nameOrId || getOrCreate(coordinators, group, () => server) !== server,
  );
  return mayRepeat ? [...merged(resolved, keyOf, joinCommittedOffsets).values()] : resolved;
}

function keyOf({ group, topic, partition }: CommittedOffset): string {
  return `${group.serial} ${topic.serial} ${partition.index}`;
}

/** The offset of the oldest record that the group has not committed. */
export function firstUncommittedOffset(lag: CommittedOffset): number {
  return nextRecord(lag.log?.skipped, lag.committed.value ?? 0);
}

/** The time from which both the committed offset and the high watermark are known; null if one of them never is. */
export function knownSince(lag: CommittedOffset): number | null {
  const commit = lag.committed.first;
  const watermark = lag.log?.highWatermark.first;
  return commit && watermark && !isInDoubt(lag) ? Math.max(commit.time, watermark.time) : null;
}

/** The times at which the committed offset changed, estimated where points were dropped, and that of its last commit. */
export function commitTimes({ committed, committer }: CommittedOffset): number[] {
  const times = committed.samples().map(({ time }) => time);
  const last = committer ? secondsOf(committer.answeredAt) : 0;
  return last > (times.at(-1) ?? 0) ? [...times, last] : times;
}

/** The lag at a time. Before {@link knownSince} it returns the first known lag, so that a sum doesn't grow as partitions become known. */
export function lagAt(lag: CommittedOffset, time: number): number {
  return knownLagAt(lag, Math.max(time, knownSince(lag) ?? time));
}

function knownLagAt({ committed, log }: CommittedOffset, time: number): number {
  return Math.max(0, log?.highWatermark.minus(committed, time) ?? 0);
}

/** The total lag of the given partitions at each of the given times; null for times before any lag is known. */
export function lagSums(lags: readonly CommittedOffset[], times: readonly number[]): (number | null)[] {
  const sums = new Float64Array(times.length);
  let earliest = Number.POSITIVE_INFINITY;
  for (const lag of lags) {
    const since = knownSince(lag);
    if (since === null) continue;
    const { log } = lag;
    earliest = Math.min(earliest, since);
    const lastChange = Math.max(lag.committed.last?.time ?? since, log?.highWatermark.last?.time ?? since);
    const first = knownLagAt(lag, since);
    const last = knownLagAt(lag, lastChange);
    for (let at = 0; at < times.length; at++) {
      const time = times[at] as number;
      if (time <= since) (sums[at] as number) += first;
      else if (time >= lastChange) (sums[at] as number) += last;
      else (sums[at] as number) += knownLagAt(lag, time);
    }
  }
  return times.map((time, at) => (time < earliest ? null : (sums[at] as number)));
}

/** The total lag of the given partitions, with a point at each change. */
export function lagOverTime(lags: readonly CommittedOffset[]): Point[] {
  const changes: Point[] = [];
  let sum = 0;
  for (const lag of lags) {
    const since = knownSince(lag);
    if (since === null) continue;
    const { log } = lag;
    let before = knownLagAt(lag, since);
    sum += before;
    for (const { time } of [...lag.committed.points(), ...(log?.highWatermark.points() ?? [])].sort(byTime)) {
      const now = knownLagAt(lag, Math.max(time, since));
      if (time === since || now !== before) changes.push({ time, value: now - before });
      before = now;
    }
  }
  const points: Point[] = [];
  for (const { time, value } of changes.sort(byTime)) {
    sum += value;
    if (points.at(-1)?.time === time) points.pop();
    points.push({ time, value: sum });
  }
  return points;
}
