// The footnotes of the table of offsets that are about committed offsets.

import { groupBy, groupByFields, unique } from '../../../../base/collections.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import { groupAt } from '../../../entities/groups/groups.ts';
import { inPartition } from '../../../entities/topics/topics.ts';
import { isInDoubt } from '../../../entities/traffic.ts';
import type { Sentences } from '../../../findings/rule.ts';
import { isUnsubscribed } from '../../../inference/consumers/subscribers.ts';
import { instantAt, secondsOf } from '../../../model/statistics/series.ts';
import * as say from '../../../names/say.ts';
import { indexedLookup } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';

/** Where committed offsets went back or vanished, and why a lag is unknown. */
export function committedOffsetSentences(facts: ScopeFacts, offsets: readonly CommittedOffset[]): Sentences {
  return [rewindSentence(facts, offsets), vanishedOffsetSentence(facts, offsets), ...unknownLagSentences(offsets)];
}

/** The topics in which a group has a lag only because it keeps its old offsets. */
export function unsubscribedSentences(facts: ScopeFacts, offsets: readonly CommittedOffset[]): Message[] {
  return groupByFields(offsets, ({ group, topic }) => [group.serial, topic]).flatMap((topicOffsets) => {
    const [{ group, topic }] = topicOffsets;
    if (!isUnsubscribed(facts.model, topicOffsets, facts.end)) return [];

    const lag = facts.lag.rowMembers(topicOffsets).measuredLag?.latest;
    const effect = lag ? message`, so its lag of ${say.number(lag)} there grows with each record that is written` : [];
    return [message`no member of ${say.group(group)} subscribes to ${say.topic(topic)}, but the group still has offsets in it${effect}`];
  });
}

function unknownLagSentences(offsets: readonly CommittedOffset[]): Sentences {
  const partitionsInDoubt = offsets.filter(isInDoubt).map(({ partition }) => partition);
  const partitionsBeyondEnd = offsets.filter(isBeyondLogEnd).map(({ partition }) => partition);
  return [
    partitionsInDoubt.length > 0 &&
      message`offsets of ${say.partitions(partitionsInDoubt)} were committed in transactions whose outcome is not in the capture`,
    partitionsBeyondEnd.length > 0 &&
      message`the committed offset of ${say.partitions(partitionsBeyondEnd)} is beyond the last log end that was seen, so the lag is unknown`,
  ];
}

function isBeyondLogEnd({ committed, log }: CommittedOffset): boolean {
  const logEnd = log?.highWatermark.value ?? null;
  return logEnd !== null && (committed.value ?? 0) > logEnd;
}

/** A sentence describes only the first of its events. This suffix counts the rest. */
function furtherTimesText(events: readonly unknown[]): Message {
  return events.length > 1 ? message` (and ${say.pluralize(events.length - 1, 'more time')}, in this or other partitions)` : [];
}

function rewindSentence(facts: ScopeFacts, offsets: readonly CommittedOffset[]): Message | null {
  const rewinds = offsets.flatMap(rewindsOf).filter(({ at }) => facts.scope.isInWindow(at));

  const [first] = rewinds;
  if (first === undefined) return null;

  const which = message`the committed offset of ${say.partitions([first.partition])}`;
  return message`at ${facts.timeText(first.at)} ${which} went back from ${first.from} to ${first.to}${furtherTimesText(rewinds)}`;
}

function rewindsOf({ partition, committed }: CommittedOffset) {
  const commits = committed.points();
  return commits.flatMap((commit, index) => {
    const previous = commits[index - 1];
    const isRewind = previous !== undefined && commit.value < previous.value;
    return isRewind ? [{ partition, from: previous.value, to: commit.value, at: instantAt(commit.time) }] : [];
  });
}

/** Looks up, by group, the OffsetFetch results that had no committed offset for a partition. */
const emptyOffsetFetchesOfGroups = indexedLookup(
  ({ details }) => [...details.partitions.uncommitted.values()],
  ({ group, request }, { model }) => [groupAt(model, group, request.server)],
);

function vanishedOffsetSentence(facts: ScopeFacts, offsets: readonly CommittedOffset[]): Message | null {
  const vanished = vanishedOffsets(facts, offsets).filter(({ at }) => facts.scope.isInWindow(at));

  const [first] = vanished;
  if (first === undefined) return null;

  const which = message`the committed offset of ${say.partitions([first.partition])}`;
  return message`at ${facts.timeText(first.at)} ${which} was gone; it had been ${first.value}${furtherTimesText(vanished)}`;
}

/** The committed offsets that a later OffsetFetch no longer returned, because they had expired or were deleted. */
function vanishedOffsets(facts: ScopeFacts, offsets: readonly CommittedOffset[]) {
  const byPartition = groupBy(offsets, ({ partition }) => partition);
  const groups = unique(offsets, ({ group }) => group);

  return emptyOffsetFetchesOfGroups(facts, groups).flatMap((offsetFetch) => {
    const { partition, request, at } = inPartition(facts.model, offsetFetch);
    const group = groupAt(facts.model, offsetFetch.group, request.server);
    const groupOffset = byPartition.get(partition)?.find((each) => each.group === group);
    const previousCommit = groupOffset?.committed.points().findLast(({ time }) => time < secondsOf(at));
    return previousCommit ? [{ partition, at, value: previousCommit.value }] : [];
  });
}
