import { groupByFields, type NonEmpty } from '../../base/collections.ts';
import { isoTime } from '../../contract/time.ts';
import type { GroupRow, LagRow } from '../../contract/traffic-rows.ts';
import { logsOf } from '../entities/topics.ts';
import { committedCountIfResumedAtLogEnd } from '../inference/consumers/resumptions.ts';
import { isUnsubscribed } from '../inference/consumers/subscribers.ts';
import { latestAssignor } from '../inference/groups/assignors.ts';
import type { Model } from '../model/model.ts';
import type { Scope } from '../scope/scope.ts';
import type { LagQuery } from './lag.ts';
import { largestFirst } from './largest-first.ts';
import { hasLag, isConsumerGroupOffset, lagOf, lagSum, type Offset } from './offset-lag.ts';
import { partitionFields, topicFields } from './topic-fields.ts';

// An `Offset` belongs to either a consumer group or a share group.

/** Rows are sorted by a weight, which is normally their lag. This weight puts an unknown lag after a lag of 0. */
const UNKNOWN_LAG_WEIGHT = -1;
/** Puts a group that resumed at the log end between the groups with a lag of 1 and those with a lag of 0. */
const RESUMED_WEIGHT = 0.5;

/** The `group` rows of `traffic`: one for each group and topic, the largest lag first. */
export function* groupRows(
  { model, span }: Scope,
  lagQuery: LagQuery,
  allOffsets: readonly Offset[],
  maxRows?: number,
): Generator<GroupRow> {
  const offsetsPerRow = groupByFields(allOffsets, (offset) => [offset.group.serial, offset.topic.serial, isConsumerGroupOffset(offset)]);

  for (const offsets of largestFirst(offsetsPerRow, (each) => weightOf(model, each)).slice(0, maxRows)) {
    const [{ group, topic }] = offsets;
    const progress = lagQuery.progressOf(group);
    yield {
      type: 'group',
      group: group.id,
      ...topicFields(topic),
      assignor: latestAssignor(model, group, span.end),
      isUnsubscribed: isUnsubscribed(model, offsets.filter(isConsumerGroupOffset), span.end),
      resumedAfter: offsetCountBeforeResumption(model, offsets),
      partitions: Math.max(offsets.length, topic.partitionCount ?? 0),
      partitionsKnown: offsets.filter(hasLag).length,
      ...lagQuery.rowMembers(offsets),
      lagOverTime: lagQuery.overTime(offsets),
      progress: progress.state,
      isProgressPartial: progress.isPartial,
    };
  }
}

function weightOf(model: Model, offsets: NonEmpty<Offset>): number {
  const lag = lagSum(offsets);
  if (lag === null) return UNKNOWN_LAG_WEIGHT;
  if (lag === 0 && offsetCountBeforeResumption(model, offsets) !== null) return RESUMED_WEIGHT;
  return lag;
}

/**
 * If a group reads nothing because it resumed from commits at the log end of every partition: how many offsets the logs have before those
 * commits. Otherwise null.
 */
function offsetCountBeforeResumption(model: Model, offsets: NonEmpty<Offset>): number | null {
  const hasAllPartitions = offsets.length >= (offsets[0].topic.partitionCount ?? 0);
  return hasAllPartitions && offsets.every(isConsumerGroupOffset) ? committedCountIfResumedAtLogEnd(model, offsets) : null;
}

/** The `lag` rows of `traffic`: one for each group and partition, the largest lag first. */
export function* lagRows({ model, filteredCounts }: Scope, lagQuery: LagQuery, offsets: readonly Offset[]): Generator<LagRow> {
  for (const offset of largestFirst(offsets, (each) => lagOf(each) ?? UNKNOWN_LAG_WEIGHT)) {
    const log = isConsumerGroupOffset(offset) ? offset.log : logsOf(model, filteredCounts.offsets.traffic).get(offset.partition);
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
  if (!isConsumerGroupOffset(offset))
    return { committed: offset.latest.startOffset, committedTime: isoTime(offset.latest.request.answeredAt) };

  const { value, lastSeenAt } = offset.committed;
  return { committed: value, committedTime: lastSeenAt && isoTime(lastSeenAt) };
}
