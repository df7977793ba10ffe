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
import type { Span } from '../consumers/commit-rhythm.ts';
import { commitsSeenUntil } from '../consumers/lag-coverage.ts';
import { isUnsubscribed } from '../consumers/subscribers.ts';
import { committedPartitions, type PartitionProgress, UNKNOWN_CONSUMER, uncommittedPartition } from './partitions.ts';

/** What the capture shows of one group. */
export interface GroupEvidence {
  readonly group: Group;
  readonly span: Span;
  /** Those that are in the group at the end. */
  readonly members: readonly Member[];
  readonly topics: readonly Topic[];
  readonly offsets: readonly CommittedOffset[];
  /** Without those whose latest commits the capture would not show. */
  readonly partitions: readonly PartitionProgress[];
  /** Of all its topics, including the partitions that only Metadata shows. */
  readonly partitionCount: number;
}

const readsByGroup = memoized((model) =>
  groupBy(
    flowsOf(model).filter(({ role }) => role === 'consumer'),
    ({ group }) => group,
  ),
);

/** Finds the evidence about any group, in the stores as they were at the end of a time window. */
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

  of(group: Group, span: Span): GroupEvidence {
    const model = this.#model;
    const members = membersOf(model, group).filter((member) => isMemberAt(model, member, span.to));
    const byTopic = groupBy(this.#offsets.get(group) ?? [], ({ topic }) => topic);
    const offsets = [...byTopic.values()].filter((inTopic) => !isUnsubscribed(model, inTopic, instantAt(span.to))).flat();
    const topics = unique([...offsets, ...(readsByGroup(model).get(group) ?? [])], ({ topic }) => topic);

    const isCurrent = (offset: CommittedOffset) =>
      offset.committed.value !== null && !isInDoubt(offset) && commitsSeenUntil(model, offset, span.to) === null;
    const evidence = { group, span, members, topics, offsets, partitions: committedPartitions(model, offsets.filter(isCurrent), span) };
    const partitions = [...evidence.partitions, ...this.#uncommittedPartitions(evidence)];
    return { ...evidence, partitions, partitionCount: countPartitions(topics, [...offsets, ...partitions]) };
  }

  /** Many clients commit only the offsets that have changed, so a partition in which they hang has no commit at all. */
  #uncommittedPartitions({ span, members, topics, offsets, partitions }: Omit<GroupEvidence, 'partitionCount'>): PartitionProgress[] {
    const model = this.#model;
    // A consumer that doesn't join its group may assign itself only some of a topic's partitions.
    if (members.length === 0) return [];

    const [first] = offsets;
    const showsAllCommits = first === undefined || isCapturedAtCoordinator(model, first);
    const withOffset = new Set(offsets.map(({ partition }) => partition));
    // A topic with fetches but without any commit is left out: its fetches may have only its id, and its commits only its name (KIP-516).
    const expected = first === undefined ? topics : unique(offsets, ({ topic }) => topic);
    const logs = expected.flatMap((topic) => this.#growingLogs.get(topic) ?? []).filter(({ partition }) => !withOffset.has(partition));
    const soleConsumer = members.length === 1 ? partitions.find(({ consumer }) => consumer.member === members[0])?.consumer : undefined;
    return logs
      .filter((log) => showsAllCommits || (log.bytesConsumed && topicsWithOneReader(model).has(log.topic)))
      .map((log) => uncommittedPartition(log, soleConsumer ?? UNKNOWN_CONSUMER, span.to));
  }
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

/** The records that were fetched from these topics can have gone to only one group. */
const topicsWithOneReader = memoized((model) => {
  const oncePerGroup = [...readsByGroup(model).values()].flatMap((reads) => unique(reads, ({ topic }) => topic));
  return new Set([...groupBy(oncePerGroup, (topic) => topic)].flatMap(([topic, readers]) => (readers.length === 1 ? topic : [])));
});

function countPartitions(topics: readonly Topic[], facts: readonly Pick<PartitionProgress, 'partition'>[]): number {
  const seen = groupBy(
    unique(facts, ({ partition }) => partition),
    ({ topic }) => topic,
  );
  return sumOf(topics, (topic) => Math.max(topic.partitionCount ?? 0, seen.get(topic)?.length ?? 0));
}
