import { groupAt } from '../entities/groups.ts';
import { interned } from '../entities/interned.ts';
import { type CommittedOffset, committedOffsetsOf } from '../entities/offsets.ts';
import { topicAt } from '../entities/topics.ts';
import type { CommittedOffset as Unresolved } from '../entities/traffic.ts';
import * as coverage from '../inference/consumers/lag-coverage.ts';
import { type Cluster, derived } from '../model/cluster.ts';

type Counts = Pick<Cluster, 'offsets' | 'traffic'>;

/** @deprecated Use inference/consumers/lag-coverage.ts, with the offsets of entities/offsets.ts. */
export function commitsSeenUntil(cluster: Cluster, offsets: Counts, lag: Unresolved, end: number): number | null {
  return coverage.commitsSeenUntil(cluster, resolved(cluster, offsets, lag), end);
}

/** @deprecated Use inference/consumers/lag-coverage.ts, with the offsets of entities/offsets.ts. */
export function knownLagSums(cluster: Cluster, offsets: Counts, lags: readonly Unresolved[], ends: readonly number[]): (number | null)[] {
  return coverage.knownLagSums(
    cluster,
    lags.map((lag) => resolved(cluster, offsets, lag)),
    ends,
  );
}

const indexes = derived(() => new Map<Counts, Map<string, CommittedOffset>>());

function resolved(cluster: Cluster, offsets: Counts, { group, topic, partition, server }: Unresolved): CommittedOffset {
  const index = interned(
    indexes(cluster),
    offsets,
    () =>
      new Map(committedOffsetsOf(cluster, offsets).map((lag) => [`${lag.group.serial} ${lag.topic.serial} ${lag.partition.index}`, lag])),
  );
  return index.get(`${groupAt(cluster, group, server).serial} ${topicAt(cluster, topic, server).serial} ${partition}`) as CommittedOffset;
}
