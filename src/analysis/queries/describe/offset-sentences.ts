import { groupBy, groupByFields, unique } from '../../../base/collections.ts';
import type { Client } from '../../../request/request-info.ts';
import { type Message, message } from '../../../wording/message.ts';
import { groupAt } from '../../entities/groups.ts';
import type { CommittedOffset } from '../../entities/offsets.ts';
import type { FetchPosition } from '../../entities/positions.ts';
import { inPartition, type Partition } from '../../entities/topics.ts';
import { isInDoubt } from '../../entities/traffic.ts';
import type { Sentences } from '../../findings/rule.ts';
import { isUnsubscribed } from '../../inference/consumers/subscribers.ts';
import { instantAt, secondsOf } from '../../model/series.ts';
import * as say from '../../wording/say.ts';
import { indexedLookup, oncePerCapture } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import type { PartitionRead } from './partition-reads.ts';

// The footnotes of the table of offsets. A "position" (`FetchPosition`) is the fetch history of one client in one partition.

/** An offset must be fetched this often to be mentioned, since a consumer that fetches it twice may just have been restarted. */
const MIN_REREADS = 3;

/** What a table of offsets can't show: where consumers and committed offsets went back, or jumped. */
export function offsetSentences(facts: ScopeFacts, positions: readonly FetchPosition[], offsets: readonly CommittedOffset[]): Sentences {
  return [
    rereadSentence(facts, positions),
    resetSentence(facts, positions),
    stableOffsetSentence(facts, positions),
    rewindSentence(facts, offsets),
    vanishedOffsetSentence(facts, offsets),
    ...unknownLagSentences(offsets),
  ];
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

const resetsByClient = oncePerCapture(({ positions }) => {
  const resets = [...positions.values()].flat().filter(({ reset }) => reset !== null);
  return groupBy(resets, ({ request }) => request.client);
});

/**
 * Says that consumers began at their committed offsets, so that `auto.offset.reset` had no effect: that setting applies only if the
 * committed offset is missing or out of range. A client's page has this sentence only if those offsets are at the log ends, because it then
 * explains why the client read nothing.
 */
export function resumeSentence(facts: ScopeFacts, reads: readonly PartitionRead[], page: 'group' | 'client'): Message | null {
  const resumedReads = reads.flatMap(({ partition, began }) => {
    if (began?.reason !== 'committed' || wasReset(facts, began.request.client, partition)) return [];
    return [{ partition, client: began.request.client, offset: began.offset }];
  });
  if (resumedReads.length === 0) return null;

  const isAtEnd = resumedReads.every(({ partition, offset }) => facts.logOf(partition)?.highWatermark.value === offset);
  if (page === 'client' && !isAtEnd) return null;

  const partitions = unique(resumedReads, ({ partition }) => partition);
  const isEveryPartition = partitions.length === unique(reads, ({ partition }) => partition).length;
  const who = say.clientOrCount(resumedReads.map(({ client }) => client));
  const where = isEveryPartition ? [] : message` of ${say.partitions(partitions)}`;
  const atEnd = isAtEnd ? message`. These offsets equal the log ends, so there was nothing to read` : [];
  return message`${who} resumed from the committed offsets${where}, so ${say.configKey('auto.offset.reset')} did not apply${atEnd}`;
}

function wasReset(facts: ScopeFacts, client: Client, partition: Partition): boolean {
  const resets = resetsByClient(facts).get(client) ?? [];
  return resets.some((position) => position.partition === partition);
}

/** The offset that was fetched most often. A position keeps two candidates: its latest reread, and the most repeated one before that. */
function rereadSentence(facts: ScopeFacts, positions: readonly FetchPosition[]): Message | null {
  const rereads = eventsIn(positions, ({ reread, longestReread }) => [reread, longestReread]).filter(
    ({ count, first, last }) => count >= MIN_REREADS && facts.scope.overlapsWindow(first, last),
  );
  const reread = largestPositive(rereads, ({ count }) => count);
  if (reread === undefined) return null;

  const { client, partition, offset, count, first, last } = reread;
  return message`${say.client(client)} fetched offset ${offset} of ${say.partitions([partition])} ${say.times(count)} (${facts.timeText(first, last)})`;
}

/** The longest jump after an offset was out of range. Negative offsets are those that the capture doesn't show. */
function resetSentence({ scope }: ScopeFacts, positions: readonly FetchPosition[]): Message | null {
  const resets = eventsIn(positions, ({ reset }) => [reset]).filter(({ from, to, last }) => from >= 0 && to >= 0 && scope.isInWindow(last));
  const reset = largestPositive(resets, ({ from, to }) => Math.abs(to - from));
  if (reset === undefined) return null;

  const { client, partition, from, to, logStart } = reset;
  const start = logStart >= 0 ? message`; the log started at ${logStart}` : [];
  return message`offset ${from} of ${say.partitions([partition])} was out of range, and ${say.client(client)} went on at ${to}${start}`;
}

/** The consumer that waits at the last stable offset with the most records beyond it. */
function stableOffsetSentence(facts: ScopeFacts, positions: readonly FetchPosition[]): Message | null {
  const waits = eventsIn(positions, ({ wait }) => [wait]).filter(({ first }) => facts.hasHappened(first));
  const wait = largestPositive(waits, ({ highWatermark, offset }) => highWatermark - offset);
  if (wait === undefined) return null;

  const { client, partition, offset } = wait;
  return message`${say.client(client)} reads committed records only, and reached the last stable offset ${offset} of ${say.partitions([partition])}`;
}

/** Collects one kind of event from all positions, and adds the client and the partition to each. */
function eventsIn<Item>(positions: readonly FetchPosition[], eventsOf: (position: FetchPosition) => (Item | null)[]) {
  return positions.flatMap((position) => {
    const events = eventsOf(position).filter((event) => event !== null);
    return events.map((event) => ({ ...event, client: position.request.client, partition: position.partition }));
  });
}

/** The item with the largest positive amount. */
function largestPositive<Item>(items: readonly Item[], amountOf: (item: Item) => number): Item | undefined {
  return items.filter((item) => amountOf(item) > 0).sort((one, other) => amountOf(other) - amountOf(one))[0];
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

/** The OffsetFetch results which said that a group has no committed offset in a partition. */
const emptyOffsetFetchesOfGroups = indexedLookup(
  ({ details }) => [...details.partitions.uncommitted.values()],
  ({ group, request }, { model }) => [groupAt(model, group, request.server)],
);

/** A committed offset that an OffsetFetch no longer returned, because it had expired or was deleted. */
function vanishedOffsetSentence(facts: ScopeFacts, offsets: readonly CommittedOffset[]): Message | null {
  const { model } = facts;
  const byPartition = groupBy(offsets, ({ partition }) => partition);
  const groups = unique(offsets, ({ group }) => group);

  const losses = emptyOffsetFetchesOfGroups(facts, groups).flatMap((event) => {
    const { partition, request, at } = inPartition(model, event);
    const groupOffset = byPartition.get(partition)?.find(({ group }) => group === groupAt(model, event.group, request.server));
    // An empty result is a loss only if the group had an offset in that partition before.
    const lastCommit = groupOffset?.committed.points().findLast(({ time }) => time < secondsOf(at));
    return lastCommit && facts.scope.isInWindow(at) ? { partition, at, value: lastCommit.value } : [];
  });

  const [first] = losses;
  if (first === undefined) return null;

  const which = message`the committed offset of ${say.partitions([first.partition])}`;
  return message`at ${facts.timeText(first.at)} ${which} was gone; it had been ${first.value}${furtherTimesText(losses)}`;
}
