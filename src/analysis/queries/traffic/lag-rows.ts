import { groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { isoTime } from '../../../contract/time.ts';
import type { GroupRow, LagRow } from '../../../contract/traffic-rows.ts';
import type { Group } from '../../entities/groups/groups.ts';
import { type ClientTopicTraffic, logsOf, type Topic } from '../../entities/topics/topics.ts';
import { soleGroupOfTraffic } from '../../inference/consumers/consumer-groups.ts';
import { isShareGroup, isWithoutCommit } from '../../inference/consumers/group-partitions.ts';
import { committedCountIfResumedAtLogEnd } from '../../inference/consumers/resumptions.ts';
import { isUnsubscribed } from '../../inference/consumers/subscribers.ts';
import { latestAssignor } from '../../inference/groups/assignors.ts';
import type { Model } from '../../model/model.ts';
import type { Scope } from '../../scope/scope.ts';
import type { LagQuery } from '../shared/consumers/lag.ts';
import { hasLag, isCommittedOffset, isShareOffset, type Offset } from '../shared/consumers/offset-lag.ts';
import { largestFirst } from '../shared/largest-first.ts';
import { partitionFields, topicFields } from '../shared/topics/topic-fields.ts';

// An `Offset` belongs to either a consumer group or a share group.

/** Rows are sorted by a weight, which is normally their lag. This weight puts an unknown lag after a lag of 0. */
const UNKNOWN_LAG_WEIGHT = -1;
/** Puts a group that resumed at the log end between the groups with a lag of 1 and those with a lag of 0. */
const RESUMED_WEIGHT = 0.5;

/** A group in a topic, with its partitions there. */
interface GroupInTopic {
  readonly group: Group;
  readonly topic: Topic;
  readonly offsets: readonly Offset[];
}

interface ChosenTraffic {
  readonly offsets: readonly Offset[];
  readonly traffic: readonly ClientTopicTraffic[];
}

/** The `group` rows of `traffic`: one for each group and topic, the largest lag first. Groups that may be in trouble don't count towards `maxRows`. */
export function* groupRows(
  scope: Scope,
  lagQuery: LagQuery,
  chosen: ChosenTraffic,
  maxRows = Number.POSITIVE_INFINITY,
): Generator<GroupRow> {
  for (const [index, use] of listedGroups(scope.model, lagQuery, chosen).entries()) {
    if (index < maxRows || lagQuery.mayBeInTrouble(use.group)) yield groupRow(scope, lagQuery, use);
  }
}

/** Each group in each of its topics, the largest lag first. */
export function listedGroups(model: Model, lagQuery: LagQuery, chosen: ChosenTraffic): GroupInTopic[] {
  const offsetsPerRow = groupByFields(chosen.offsets, (offset) => [offset.group.serial, offset.topic.serial, isShareOffset(offset)]);
  const withOffsets = largestFirst(offsetsPerRow, (offsets) => weightOf(model, lagQuery, offsets)).map((offsets): GroupInTopic => {
    const [{ group, topic }] = offsets;
    return { group, topic, offsets };
  });

  return [...withOffsets, ...groupsWithoutOffsets(model, chosen.traffic, withOffsets)];
}

/** The groups that only fetched. A Fetch names no group, so the reads of a client in several groups count for none of them. */
function groupsWithoutOffsets(model: Model, traffic: readonly ClientTopicTraffic[], withOffsets: readonly GroupInTopic[]): GroupInTopic[] {
  const groupsWithOffsets = new Set(withOffsets.map(({ group }) => group));
  const uses = traffic.flatMap((clientTraffic) => {
    const group = clientTraffic.role === 'consumer' ? soleGroupOfTraffic(model, clientTraffic) : null;
    return group === null || groupsWithOffsets.has(group) ? [] : [{ group, topic: clientTraffic.topic, offsets: [] }];
  });
  return groupByFields(uses, ({ group, topic }) => [group.serial, topic.serial]).map(([first]) => first);
}

function groupRow({ model, span }: Scope, lagQuery: LagQuery, { group, topic, offsets }: GroupInTopic): GroupRow {
  const progress = lagQuery.progressOf(group);
  const partitions = Math.max(offsets.length, topic.partitionCount ?? 0);
  return {
    type: 'group',
    group: group.id,
    ...topicFields(topic),
    assignor: latestAssignor(model, group, span.end),
    isUnsubscribed: isUnsubscribed(model, offsets.filter(isCommittedOffset), span.end),
    resumedAfter: offsetCountBeforeResumption(model, topic, offsets),
    partitions,
    partitionsKnown: offsets.filter(hasLag).length,
    isPartitionCountKnown: topic.partitionCount !== null,
    ...lagQuery.rowMembers(offsets, partitions),
    isShareGroup: offsets.length > 0 ? offsets.some(isShareOffset) : isShareGroup(model, group),
    lagOverTime: lagQuery.overTime(offsets),
    progress: progress.state,
    isProgressPartial: progress.isPartial,
  };
}

function weightOf(model: Model, lagQuery: LagQuery, offsets: NonEmpty<Offset>): number {
  const lag = lagQuery.lagAtEnd(offsets);
  if (lag === null) return UNKNOWN_LAG_WEIGHT;
  if (lag === 0 && offsetCountBeforeResumption(model, offsets[0].topic, offsets) !== null) return RESUMED_WEIGHT;
  return lag;
}

/**
 * If a group reads nothing because it resumed from commits at the log end of every partition: how many offsets the logs have before those
 * commits. Otherwise null.
 */
export function offsetCountBeforeResumption(model: Model, topic: Topic, offsets: readonly Offset[]): number | null {
  const hasAllPartitions = offsets.length >= (topic.partitionCount ?? 0);
  return hasAllPartitions && offsets.every(isCommittedOffset) ? committedCountIfResumedAtLogEnd(model, offsets) : null;
}

/** The `lag` rows of `traffic`: one for each group and partition, the largest lag first. */
export function* lagRows({ model, filteredCounts }: Scope, lagQuery: LagQuery, offsets: readonly Offset[]): Generator<LagRow> {
  for (const offset of largestFirst(offsets, (each) => lagQuery.lagAtEnd([each]) ?? UNKNOWN_LAG_WEIGHT)) {
    const log = isShareOffset(offset) ? logsOf(model, filteredCounts.offsets.traffic).get(offset.partition) : offset.log;
    yield {
      type: 'lag',
      group: offset.group.id,
      ...partitionFields(offset.partition),
      ...committedFields(offset),
      highWatermark: log?.highWatermark.value ?? null,
      highWatermarkTime: log?.highWatermark.lastSeenAt ? isoTime(log.highWatermark.lastSeenAt) : null,
      ...lagQuery.rowMembers([offset]),
    };
  }
}

/** A share group commits no offset, so its row has the start offset that the broker last reported. */
function committedFields(offset: Offset): Pick<LagRow, 'committed' | 'committedTime'> {
  if (isWithoutCommit(offset)) return { committed: null, committedTime: null };
  if (isShareOffset(offset)) return { committed: offset.latest.startOffset, committedTime: isoTime(offset.latest.request.answeredAt) };

  const { value, lastSeenAt } = offset.committed;
  return { committed: value, committedTime: lastSeenAt && isoTime(lastSeenAt) };
}
