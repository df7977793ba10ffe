import { groupBy, sumOf, unique } from '../../../base/collections.ts';
import type { Group } from '../../entities/groups.ts';
import { isGone, membersOf } from '../../entities/memberships.ts';
import { type CommittedOffset, committedOffsetsOf } from '../../entities/offsets.ts';
import { flowsOf, logsOf, type PartitionLog, type Topic } from '../../entities/topics.ts';
import { isInDoubt } from '../../entities/traffic.ts';
import type { Member } from '../../model/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import { instantAt, secondsOf } from '../../model/series.ts';
import { isCapturedAtCoordinator } from '../consumers/commit-coverage.ts';
import type { SecondsSpan } from '../consumers/commit-rhythm.ts';
import { commitsHiddenSince } from '../consumers/lag-coverage.ts';
import { isUnsubscribed } from '../consumers/subscribers.ts';
import { type Consumer, UNKNOWN_CONSUMER } from './consumer.ts';
import { committedPartitions, type PartitionProgress, uncommittedPartition } from './partitions.ts';

/** What the capture shows of one group. */
export interface GroupEvidence {
  readonly group: Group;
  readonly span: SecondsSpan;
  /** The members that are in the group at the end of the span. */
  readonly members: readonly Member[];
  readonly topics: readonly Topic[];
  readonly offsets: readonly CommittedOffset[];
  /** The progress in each partition whose latest commits the capture would show. */
  readonly partitions: readonly PartitionProgress[];
  /** The number of partitions in all its topics, including those that only Metadata shows. */
  readonly partitionCount: number;
}

/** What each group fetched. A flow sums up a client's traffic in one topic. */
const readsByGroup = memoized((model) => {
  const reads = flowsOf(model).filter(({ role }) => role === 'consumer');
  return groupBy(reads, ({ group }) => group);
});

/** Finds the evidence about any group. `stores` has the model's offsets and traffic as they were at the end of the examined time window. */
export class EvidenceIndex {
  readonly #model: Model;
  readonly #offsets: ReadonlyMap<Group, readonly CommittedOffset[]>;
  readonly #growingLogs: ReadonlyMap<Topic, readonly PartitionLog[]>;

  constructor(model: Model, stores: Pick<Model, 'offsets' | 'traffic'>) {
    this.#model = model;
    this.#offsets = groupBy(committedOffsetsOf(model, stores), ({ group }) => group);
    const growing = [...logsOf(model, stores.traffic).values()].filter(({ highWatermark }) => highWatermark.changes > 0);
    this.#growingLogs = groupBy(growing, ({ topic }) => topic);
  }

  of(group: Group, span: SecondsSpan): GroupEvidence {
    const model = this.#model;
    const members = membersOf(model, group).filter((member) => isMemberAt(model, member, span.to));
    const offsets = this.#subscribedOffsets(group, span.to);
    const reads = readsByGroup(model).get(group) ?? [];
    const topics = unique([...offsets, ...reads], ({ topic }) => topic);

    const currentOffsets = offsets.filter((offset) => isKnownAt(model, offset, span.to));
    const withCommits = committedPartitions(model, currentOffsets, span);

    // Many clients commit only the offsets that have changed, so a partition in which they hang has no commit at all.
    const consumer = soleConsumerOf(members, withCommits);
    const withoutCommits = this.#logsLackingCommits(members, topics, offsets).map((log) => uncommittedPartition(log, consumer, span.to));

    const partitions = [...withCommits, ...withoutCommits];
    return { group, span, members, topics, offsets, partitions, partitionCount: countPartitions(topics, [...offsets, ...partitions]) };
  }

  /** The group's offsets, except in the topics that it no longer subscribes to at a time. */
  #subscribedOffsets(group: Group, time: number): CommittedOffset[] {
    const offsetsByTopic = groupBy(this.#offsets.get(group) ?? [], ({ topic }) => topic);
    return [...offsetsByTopic.values()].filter((offsets) => !isUnsubscribed(this.#model, offsets, instantAt(time))).flat();
  }

  /** The growing logs for which the capture should have a commit of the group, but has none. */
  #logsLackingCommits(members: readonly Member[], topics: readonly Topic[], offsets: readonly CommittedOffset[]): PartitionLog[] {
    // A consumer that doesn't join its group may assign itself only some of a topic's partitions.
    if (members.length === 0) return [];

    const growingLogsOf = (topic: Topic) => this.#growingLogs.get(topic) ?? [];
    const [anyOffset] = offsets;
    if (anyOffset === undefined) return topics.flatMap(growingLogsOf);

    // A topic with fetches but without any commit is left out: its fetches may have only its id, and its commits only its name (KIP-516).
    const committedTopics = unique(offsets, ({ topic }) => topic);
    const partitionsWithOffset = new Set(offsets.map(({ partition }) => partition));
    const logs = committedTopics.flatMap(growingLogsOf).filter(({ partition }) => !partitionsWithOffset.has(partition));
    // The offset serves only to identify the group and its coordinator.
    if (isCapturedAtCoordinator(this.#model, anyOffset)) return logs;

    // Away from the coordinator, the capture may lack other members and their commits. So keep only the logs that this group was seen to
    // fetch: somebody fetched from the log, and no other group reads its topic.
    return logs.filter((log) => log.bytesConsumed && topicsWithOneReader(this.#model).has(log.topic));
  }
}

/** Whether a committed offset is known at a time. It is in doubt if it was committed in transactions whose outcome the capture lacks. */
function isKnownAt(model: Model, offset: CommittedOffset, time: number): boolean {
  if (offset.committed.value === null || isInDoubt(offset)) return false;

  const wouldShowAllCommits = commitsHiddenSince(model, offset, time) === null;
  return wouldShowAllCommits;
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

function isMemberAt(model: Model, member: Member, time: number): boolean {
  if (secondsOf(member.request.sentAt) > time) return false;
  return !isGone(model, member) || secondsOf(member.lastRequest.sentAt) > time;
}

export function isShareGroup(model: Model, group: Group): boolean {
  const reads = readsByGroup(model).get(group) ?? [];
  return reads.some(({ shareGroup }) => shareGroup !== null) || membersOf(model, group).some(({ protocol }) => protocol === 'share');
}

/** The topics that only one group fetches from. */
const topicsWithOneReader = memoized((model) => {
  const groupCounts = new Map<Topic, number>();
  for (const reads of readsByGroup(model).values()) {
    for (const topic of unique(reads, (read) => read.topic)) groupCounts.set(topic, (groupCounts.get(topic) ?? 0) + 1);
  }
  return new Set([...groupCounts.keys()].filter((topic) => groupCounts.get(topic) === 1));
});

function countPartitions(topics: readonly Topic[], observations: readonly Pick<PartitionProgress, 'partition'>[]): number {
  const observedPartitions = unique(observations, ({ partition }) => partition);
  const observedByTopic = groupBy(observedPartitions, ({ topic }) => topic);
  return sumOf(topics, (topic) => Math.max(topic.partitionCount ?? 0, observedByTopic.get(topic)?.length ?? 0));
}
