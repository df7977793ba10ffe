// Words a group's lag in one topic, and says in how many of the partitions it could be measured.

import { maxOf, unique } from '../../../../base/collections.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import type { Topic } from '../../../entities/topics/topics.ts';
import { changedAt } from '../../../inference/consumers/stalls/offset-changes.ts';
import { MIN_STALL_SECONDS } from '../../../model/consumers/group-offset.ts';
import { instantAt, secondsAt } from '../../../model/statistics/series.ts';
import * as say from '../../../names/say.ts';
import type { Lag } from '../../shared/consumers/group-lag.ts';
import { hasLag, isCommittedOffset, isShareOffset, type Offset } from '../../shared/consumers/offset-lag.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { quantityText } from '../../shared/tables/quantity.ts';
import { logsOfTopics } from './partitions.ts';

/** `lag 0`, `lag 564 → 1,198 in 3 partitions`, `lag ≥ 20 in 1 of 6 partitions, unknown in the others` */
export function lagText(facts: ScopeFacts, { lag, firstLag }: Lag, topic: Topic, offsets: readonly Offset[]): Message {
  if (lag === null) return literal('lag not seen');

  const hasChanged = firstLag !== null && firstLag !== lag.value;
  const trend = hasChanged ? message`${say.number(firstLag)} → ` : [];
  const { partitions, ...lagWithoutCoverage } = lag;
  const measuredCount = partitions?.known ?? 0;
  const partitionCount = partitions?.all ?? null;
  const coverage =
    partitionCount === null
      ? coverageOfSeenPartitions(facts, offsets, measuredCount, topic)
      : coverageOfAllPartitions(facts, offsets, measuredCount, partitionCount);
  return say.joined(' ', message`lag ${trend}${quantityText(facts, lagWithoutCoverage) ?? ''}`, coverage);
}

/** `in 1 of 6 partitions, unknown in the others` */
function coverageOfAllPartitions(
  facts: ScopeFacts,
  offsets: readonly Offset[],
  measuredCount: number,
  partitionCount: number,
): Message | null {
  if (measuredCount === partitionCount) return null;

  const others = say.plural(partitionCount - measuredCount, 'other');
  const coverage = message`in ${say.number(measuredCount)} of ${say.pluralize(partitionCount, 'partition')}, unknown in the ${others}`;
  return say.joined(' ', coverage, standstillText(facts, offsets));
}

/** `in 2 partitions, unknown in 1 more`, for a topic whose partition count the capture doesn't show. */
function coverageOfSeenPartitions(facts: ScopeFacts, offsets: readonly Offset[], measuredCount: number, topic: Topic): Message {
  const seenPartitions = unique([...offsets, ...logsOfTopics(facts, [topic])], ({ partition }) => partition);
  const unmeasuredCount = seenPartitions.length - measuredCount;
  const coverage = message`in ${say.pluralize(measuredCount, 'partition')}`;
  if (unmeasuredCount === 0) return coverage;
  return say.joined(' ', message`${coverage}, unknown in ${say.number(unmeasuredCount)} more`, standstillText(facts, offsets));
}

/** A remark if the commits stand still in the partitions whose lag is unknown. Those partitions may be idle or stuck. */
function standstillText(facts: ScopeFacts, offsets: readonly Offset[]): Message | null {
  if (offsets.some(isShareOffset)) return null;

  const unmeasuredOffsets = offsets.filter(isCommittedOffset).filter((offset) => !hasLag(offset));
  const changeTimes = unmeasuredOffsets.flatMap(({ committed }) => changedAt(committed) ?? []);
  if (changeTimes.length === 0) return literal('(commits not seen to advance there)');

  const lastChangeSeconds = maxOf(changeTimes, (time) => time);
  const hasStalled = secondsAt(facts.end) - lastChangeSeconds > MIN_STALL_SECONDS;
  return hasStalled ? message`(commits not seen to advance there since ${facts.timeText(instantAt(lastChangeSeconds))})` : null;
}
