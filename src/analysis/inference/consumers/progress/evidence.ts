import { groupBy, sumOf, unique } from '../../../../base/collections.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import { membersAt, membersOf } from '../../../entities/groups/memberships.ts';
import { flowsByClient, type PartitionLog, type Topic } from '../../../entities/topics/topics.ts';
import { isInDoubt } from '../../../entities/traffic.ts';
import type { Member } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import { secondsAt } from '../../../model/statistics/series.ts';
import { lastResumedAt } from '../../capture/interruptions.ts';
import type { SecondsSpan } from '../commit-rhythm.ts';
import { type GroupPartitions, readsByGroup } from '../group-partitions.ts';
import { commitsHiddenSince } from '../lag/lag-coverage.ts';
import { type Consumer, UNKNOWN_CONSUMER } from './consumer.ts';
import { committedPartitions, type PartitionProgress, uncommittedPartition } from './partitions.ts';

/** What the capture shows of one group. */
export interface GroupEvidence {
  readonly group: Group;
  readonly span: SecondsSpan;
  /** The members that are in the group at the end of the span. */
  readonly members: readonly Member[];
  readonly topics: readonly Topic[];
  /** The logs that got records, in these topics and in those that a member fetches only by id. */
  readonly growingLogs: readonly PartitionLog[];
  readonly offsets: readonly CommittedOffset[];
  /** The progress in each partition whose latest commits the capture would show. */
  readonly partitions: readonly PartitionProgress[];
  /** The number of partitions in all its topics, as far as Metadata, commits and writes show them. */
  readonly partitionCount: number;
  /** Metadata listed each topic, so there are no further partitions. */
  readonly isPartitionCountKnown: boolean;
}

export function evidenceOf(model: Model, groupPartitions: GroupPartitions, group: Group, span: SecondsSpan): GroupEvidence {
  const members = membersAt(model, group, span.to);
  const offsets = groupPartitions.subscribedOffsets(group);
  const reads = readsByGroup(model).get(group) ?? [];
  const topics = unique([...offsets, ...reads], ({ topic }) => topic);
  const growingLogs = [...new Set([...topics, ...fetchedTopics(model, members)])].flatMap((topic) => groupPartitions.growingLogsOf(topic));

  const currentOffsets = offsets.filter((offset) => isKnownAt(model, offset, span.to));
  const withCommits = committedPartitions(model, currentOffsets, span);
  const consumer = soleConsumerOf(members, withCommits);
  const withoutCommits = groupPartitions.withoutCommit(group).map((partition) => uncommittedPartition(partition, consumer, span.to));

  const partitions = [...withCommits, ...withoutCommits];
  const partitionCount = countPartitions(topics, [...offsets, ...partitions]);
  const isPartitionCountKnown = topics.every((topic) => topic.partitionCount !== null);
  return { group, span, members, topics, growingLogs, offsets, partitions, partitionCount, isPartitionCountKnown };
}

function fetchedTopics(model: Model, members: readonly Member[]): Topic[] {
  const flows = members.flatMap(({ lastRequest }) => flowsByClient(model).get(lastRequest.client) ?? []);
  return flows.filter(({ role }) => role === 'consumer').map(({ topic }) => topic);
}

/** Whether a committed offset is known at a time. It is in doubt if it was committed in transactions whose outcome the capture lacks. */
function isKnownAt(model: Model, offset: CommittedOffset, time: number): boolean {
  if (offset.committed.value === null || isInDoubt(offset)) return false;

  const wouldShowAllCommits = commitsHiddenSince(model, offset, time) === null;
  return wouldShowAllCommits && !predatesInterruption(model, offset, time);
}

/** Whether an offset was last seen before capturing stopped, so that the group may have committed since. */
export function predatesInterruption(model: Model, { committed }: CommittedOffset, time: number): boolean {
  return secondsAt(committed.lastSeenAt) < lastResumedAt(model, time);
}

/** The consumer of the partitions that have no commit. It is known only if the group has one member, which then has all partitions. */
function soleConsumerOf(members: readonly Member[], partitions: readonly PartitionProgress[]): Consumer {
  if (members.length !== 1) return UNKNOWN_CONSUMER;
  return partitions.find(({ consumer }) => consumer.member === members[0])?.consumer ?? UNKNOWN_CONSUMER;
}

/** Whether the group had members, and has none at the end. */
export function hasStopped(model: Model, { group, members }: GroupEvidence): boolean {
  return members.length === 0 && membersOf(model, group).length > 0;
}

function countPartitions(topics: readonly Topic[], observations: readonly Pick<PartitionProgress, 'partition'>[]): number {
  const observedPartitions = unique(observations, ({ partition }) => partition);
  const observedByTopic = groupBy(observedPartitions, ({ topic }) => topic);
  return sumOf(topics, (topic) => Math.max(topic.partitionCount ?? 0, observedByTopic.get(topic)?.length ?? 0));
}
