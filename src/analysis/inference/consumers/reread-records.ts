import { groupBy, sumOf, unique } from '../../../base/collections.ts';
import { positionsOf } from '../../entities/consumers/positions.ts';
import { truncatedLeaderships } from '../../entities/replication/truncations.ts';
import { type ClientTopicTraffic, clientTopicKey, type Partition } from '../../entities/topics/topics.ts';
import { DeliveredRanges } from '../../model/consumers/delivered-ranges.ts';
import { type Model, memoized } from '../../model/model.ts';
import { replacementsOf } from '../topics/replacements.ts';
import { soleGroupOfTraffic } from './consumer-groups.ts';
import { rewindsAmong } from './stalls/offset-changes.ts';

export interface RereadCount {
  /** A record that was fetched three times counts twice. */
  readonly records: number;
  /** Below `records` if that is an estimate, as it may be after compaction or between transaction markers. */
  readonly minRecords: number;
  /** Some fetches could not be compared, so there may have been more. */
  readonly isIncomplete: boolean;
}

/**
 * How many records some consumers fetched again, in the whole capture. The members of a group count as one reader, because after a takeover
 * another member gets the repeats.
 *
 * Null if there were none, or if a log was truncated or replaced, so that equal offsets may have had different records.
 */
export function countRereadRecords(model: Model, traffic: readonly ClientTopicTraffic[]): RereadCount | null {
  const trafficWithRecords = traffic.filter((each) => positionsByClientTopic(model).has(clientTopicKey(each)));
  if (trafficWithRecords.length === 0) return null;

  const trafficByReader = groupBy(trafficWithRecords, (each) => soleGroupOfTraffic(model, each) ?? each);
  const reads = [...trafficByReader.values()].flatMap((readerTraffic) => partitionReads(model, readerTraffic));
  const rereads = reads.filter(({ delivered }) => delivered.repeatedRecords > 0);
  if (rereads.length === 0 || rereads.some((read) => mayHaveReusedOffsets(model, read))) return null;

  return {
    records: sumOf(rereads, ({ delivered }) => delivered.repeatedRecords),
    minRecords: sumOf(rereads, ({ delivered }) => delivered.minRepeatedRecords),
    isIncomplete: reads.some(({ delivered }) => delivered.isIncomplete),
  };
}

/** What one reader got from a partition, on all its connections. */
interface PartitionRead {
  readonly partition: Partition;
  readonly delivered: DeliveredRanges;
}

const positionsByClientTopic = memoized((model) => {
  const positions = positionsOf(model).filter(({ delivered }) => delivered !== null);
  return groupBy(positions, clientTopicKey);
});

function partitionReads(model: Model, traffic: readonly ClientTopicTraffic[]): PartitionRead[] {
  const positions = unique(traffic, clientTopicKey).flatMap((key) => positionsByClientTopic(model).get(key) ?? []);
  const positionsByPartition = groupBy(positions, ({ partition }) => partition);
  return Array.from(positionsByPartition, ([partition, itsPositions]) => ({
    partition,
    delivered: DeliveredRanges.union(itsPositions.flatMap(({ delivered }) => delivered ?? [])),
  }));
}

const truncatedPartitions = memoized((model) => {
  const truncated = truncatedLeaderships(model).filter(({ truncations }) => truncations.length > 0);
  return new Set(truncated.map(({ partition }) => partition));
});

function mayHaveReusedOffsets(model: Model, { partition, delivered }: PartitionRead): boolean {
  if (delivered.hasEpochConflict || truncatedPartitions(model).has(partition)) return true;
  if (replacementsOf(model, partition.topic).length > 0) return true;
  return rewindsAmong(partition.log?.highWatermark.points() ?? []).length > 0;
}
