import { isAfter } from '../instants.ts';
import type { Origin } from './clients.ts';
import { type Cluster, derived } from './cluster.ts';
import type { GroupOffset } from './offsets.ts';
import { byTime, type Point } from './series.ts';
import type { Flow, PartitionLog } from './traffic.ts';

// Traffic as rules and queries see it: topics have their names where these are known, and the brokers of a cluster are joined.

/** A group's committed offset beside its partition, if that had traffic. */
export interface Lag extends GroupOffset {
  readonly log: PartitionLog | undefined;
}

/** One for each client, topic and role. */
export const flowsOf = derived((cluster): readonly Flow[] => {
  const flows = new Map<string, Flow>();
  for (const traffic of cluster.traffic.topics()) {
    const topic = cluster.topics.name(traffic.topic);
    for (const [key, flow] of traffic.flows) {
      const group = flow.group ?? (flow.role === 'consumer' ? cluster.groups.groupOf(flow.origin.client, topic) : null);
      join(flows, `${key} ${topic}`, topic === flow.topic && group === flow.group ? flow : { ...flow, topic, group }, joinFlows);
    }
  }
  return [...flows.values()];
});

/** One for each partition of each cluster. */
export const partitionsOf = derived((cluster): readonly PartitionLog[] =>
  [...partitionIndex(cluster).values()].flatMap((partitions) => [...partitions.values()].flat()),
);

/** A partition by the name or id of its topic. Where a capture has several clusters, `server` says of which. */
export function partitionOf(cluster: Cluster, topic: string, partition: number, server = ''): PartitionLog | undefined {
  return inClusterOf(cluster, server, partitionIndex(cluster).get(cluster.topics.name(topic))?.get(partition));
}

/** One for each group and partition. */
export const lagsOf = derived((cluster): readonly Lag[] => {
  const lags = new Map<string, Lag>();
  for (const offset of cluster.offsets.all()) {
    const { group, partition, server, committed, committer, commits } = offset;
    const [topic, log] = [cluster.topics.name(offset.topic), partitionOf(cluster, offset.topic, partition, server)];
    join(
      lags,
      [clusterIdOf(cluster, server), partition, topic, group].join(' '),
      { group, topic, partition, server, committed, committer, commits, log },
      joinLags,
    );
  }
  return [...lags.values()];
});

/** The cluster of a server, where a capture has several; else null. */
export function clusterIdOf({ brokers }: Cluster, server: string): string | null {
  return brokers.clusterIds.size > 1 ? brokers.of(server).clusterId : null;
}

/** From when both of its offsets are known; null if one never is. */
export function knownSince({ committed, log }: Lag): number | null {
  const [commit, watermark] = [committed.first, log?.highWatermark.first];
  return commit && watermark ? Math.max(commit.time, watermark.time) : null;
}

/** The lag at a time; before {@link knownSince}, the first one, so that a sum doesn't grow as partitions become known. */
export function lagAt(lag: Lag, time: number): number {
  const at = Math.max(time, knownSince(lag) ?? time);
  return Math.max(0, (lag.log?.highWatermark.at(at) ?? 0) - (lag.committed.at(at) ?? Number.POSITIVE_INFINITY));
}

/** The sum of some lags, at each change. */
export function lagOverTime(lags: readonly Lag[]): Point[] {
  const changes: Point[] = [];
  let sum = 0;
  for (const lag of lags) {
    const since = knownSince(lag);
    if (since === null) continue;
    let before = lagAt(lag, since);
    sum += before;
    for (const { time } of [...lag.committed.points(), ...(lag.log?.highWatermark.points() ?? [])].sort(byTime)) {
      const now = lagAt(lag, time);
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

/** A sum in which null is what the capture doesn't show. */
export function plus(one: number | null, other: number | null): number | null {
  return one === null ? other : one + (other ?? 0);
}

type Partitions = ReadonlyMap<number, readonly PartitionLog[]>;

/** By topic and partition, one log for each cluster. A topic that needs no joining isn't copied. */
const partitionIndex = derived((cluster) => {
  const topics = new Map<string, Partitions>();
  for (const traffic of cluster.traffic.topics()) {
    const topic = cluster.topics.name(traffic.topic);
    const all = [...traffic.logs.values()].flat();
    if (topic === traffic.topic && !topics.has(topic) && all.length === traffic.logs.size) {
      topics.set(topic, traffic.logs);
      continue;
    }
    const partitions = new Map(topics.get(topic));
    for (const log of all) {
      const logs = partitions.get(log.partition) ?? [];
      const same = inClusterOf(cluster, log.server, logs);
      const named = topic === log.topic ? log : { ...log, topic };
      partitions.set(log.partition, logs.filter((each) => each !== same).concat(same ? joinLogs(same, named) : named));
    }
    topics.set(topic, partitions);
  }
  return topics;
});

function inClusterOf(cluster: Cluster, server: string, logs: readonly PartitionLog[] = []): PartitionLog | undefined {
  return logs.find((log) => clusterIdOf(cluster, log.server) === clusterIdOf(cluster, server));
}

function join<Value>(values: Map<string, Value>, key: string, value: Value, both: (one: Value, other: Value) => Value): void {
  const known = values.get(key);
  values.set(key, known === undefined ? value : both(known, value));
}

function later(one: Origin | null, other: Origin | null): Origin | null {
  return one === null || (other !== null && isAfter(other.last, one.last)) ? other : one;
}

function joinFlows(one: Flow, other: Flow): Flow {
  const errors = new Map(one.errors);
  for (const [code, count] of other.errors ?? []) errors.set(code, count + (errors.get(code) ?? 0));
  return {
    ...(later(one.origin, other.origin) === one.origin ? one : other),
    first: isAfter(one.first, other.first) ? other.first : one.first,
    requests: one.requests + other.requests,
    records: one.records + other.records,
    bytes: one.bytes + other.bytes,
    batches: one.batches + other.batches,
    recordsRefused: one.recordsRefused + other.recordsRefused,
    uncounted: one.uncounted + other.uncounted,
    errors,
    codecs: one.codecs | other.codecs,
    latency: one.latency.joined(other.latency),
    volume: one.volume.joined(other.volume),
  };
}

function joinLogs(one: PartitionLog, other: PartitionLog): PartitionLog {
  const highWatermark = one.highWatermark.joined(other.highWatermark);
  const latest = highWatermark.seen === one.highWatermark.seen ? one : other;
  return {
    ...latest,
    producer: later(one.producer, other.producer),
    recordsProduced: plus(one.recordsProduced, other.recordsProduced),
    recordsRefused: plus(one.recordsRefused, other.recordsRefused),
    recordsUnconfirmed: plus(one.recordsUnconfirmed, other.recordsUnconfirmed),
    bytesProduced: plus(one.bytesProduced, other.bytesProduced),
    bytesConsumed: plus(one.bytesConsumed, other.bytesConsumed),
    bytesReplicated: plus(one.bytesReplicated, other.bytesReplicated),
    logStartOffset: latest.logStartOffset ?? one.logStartOffset ?? other.logStartOffset,
    highWatermark,
    lastStableOffset: latest.lastStableOffset ?? one.lastStableOffset ?? other.lastStableOffset,
  };
}

function joinLags(one: Lag, other: Lag): Lag {
  const committer = later(one.committer, other.committer);
  return { ...one, committed: one.committed.joined(other.committed), committer, commits: one.commits + other.commits };
}
