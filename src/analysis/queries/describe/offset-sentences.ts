import { groupBy, groupByFields, unique } from '../../../base/collections.ts';
import { type Message, message } from '../../../wording/message.ts';
import { groupAt } from '../../entities/groups.ts';
import type { CommittedOffset } from '../../entities/offsets.ts';
import type { FetchPosition } from '../../entities/positions.ts';
import { inPartition } from '../../entities/topics.ts';
import { isInDoubt } from '../../entities/traffic.ts';
import type { Sentences } from '../../findings/rule.ts';
import { isUnsubscribed } from '../../inference/consumers/subscribers.ts';
import { instantAt, secondsOf } from '../../model/series.ts';
import * as say from '../../wording/say.ts';
import { lookup, oncePerCapture } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import type { Reading } from './readings.ts';

/** A consumer that fetches an offset twice may just have been restarted. */
const MIN_REREADS = 3;

/** What a table of offsets can't show: where consumers and committed offsets went back, or jumped. */
export function offsetSentences(facts: ScopeFacts, positions: readonly FetchPosition[], offsets: readonly CommittedOffset[]): Sentences {
  return [
    rereadSentence(facts, positions),
    resetSentence(facts, positions),
    stableOffsetSentence(facts, positions),
    rewindSentence(facts, offsets),
    lossSentence(facts, offsets),
    ...unknownLagSentences(offsets),
  ];
}

/** The topics in which a group has a lag only because it keeps its old offsets. */
export function unsubscribedSentences(facts: ScopeFacts, offsets: readonly CommittedOffset[]): Message[] {
  return groupByFields(offsets, ({ group, topic }) => [group.serial, topic]).flatMap((same) => {
    const [{ group, topic }] = same;
    if (!isUnsubscribed(facts.model, same, facts.end)) return [];
    const lag = facts.lag.members(same).measuredLag?.latest;
    const effect = lag ? message`, so its lag of ${say.number(lag)} there grows with each record that is written` : [];
    return [message`no member of ${say.group(group)} subscribes to ${say.topic(topic)}, but the group still has offsets in it${effect}`];
  });
}

const resetsByClient = oncePerCapture(({ positions }) => {
  const resets = [...positions.values()].flat().filter(({ reset }) => reset !== null);
  return groupBy(resets, ({ request }) => request.client);
});

/**
 * Consumers use `auto.offset.reset` only where their group has no committed offset, or where that offset is out of range. That concerns
 * the group, so a client's page says it only if it explains why the client read nothing.
 */
export function resumeSentence(facts: ScopeFacts, readings: readonly Reading[], page: 'group' | 'client'): Message | undefined {
  const wasReset = ({ partition, began }: Reading) =>
    began &&
    resetsByClient(facts)
      .get(began.request.client)
      ?.some((position) => position.partition === partition);
  const resumed = readings.flatMap((each) => (each.began?.reason === 'committed' && !wasReset(each) ? { ...each.began, ...each } : []));
  if (resumed.length === 0) return undefined;
  const who = say.clientOrCount(resumed.map(({ request }) => request.client));
  const partitions = unique(resumed, ({ partition }) => partition);
  const where =
    partitions.length === unique(readings, ({ partition }) => partition).length ? [] : message` of ${say.partitions(partitions)}`;
  const isAtEnd = resumed.every(({ partition, offset }) => facts.logOf(partition)?.highWatermark.value === offset);
  if (page === 'client' && !isAtEnd) return undefined;
  const atEnd = isAtEnd ? message`. These offsets equal the log ends, so there was nothing to read` : [];
  return message`${who} resumed from the committed offsets${where}, so ${say.configKey('auto.offset.reset')} did not apply${atEnd}`;
}

/** The largest of the events that some positions have, with the names of its client and its partition. */
function largest<Item>(
  positions: readonly FetchPosition[],
  eventsOf: (position: FetchPosition) => (Item | null)[],
  amount: (item: Item) => number,
) {
  const all = positions.flatMap((position) =>
    eventsOf(position).flatMap((event) => (event && amount(event) > 0 ? { event, position } : [])),
  );
  const [found] = all.sort((one, other) => amount(other.event) - amount(one.event));
  return found && { ...found.event, who: say.client(found.position.request.client), where: say.partitions([found.position.partition]) };
}

function rereadSentence(facts: ScopeFacts, positions: readonly FetchPosition[]): Message | undefined {
  const found = largest(
    positions,
    ({ reread, longestReread }) => [reread, longestReread],
    ({ count, first, last }) => (count >= MIN_REREADS && facts.scope.overlaps(first, last) ? count : 0),
  );
  return (
    found &&
    message`${found.who} fetched offset ${found.offset} of ${found.where} ${say.times(found.count)} (${facts.when(found.first, found.last)})`
  );
}

function resetSentence({ scope }: ScopeFacts, positions: readonly FetchPosition[]): Message | undefined {
  const found = largest(
    positions,
    ({ reset }) => [reset],
    ({ from, to, last }) => (from >= 0 && to >= 0 && scope.overlaps(last) ? Math.abs(to - from) : 0),
  );
  if (found === undefined) return undefined;
  const start = found.logStart >= 0 ? message`; the log started at ${found.logStart}` : [];
  return message`offset ${found.from} of ${found.where} was out of range, and ${found.who} went on at ${found.to}${start}`;
}

function stableOffsetSentence(facts: ScopeFacts, positions: readonly FetchPosition[]): Message | undefined {
  const found = largest(
    positions,
    ({ wait }) => [wait],
    (wait) => (facts.hasHappened(wait.first) ? wait.highWatermark - wait.offset : 0),
  );
  return found && message`${found.who} reads committed records only, and reached the last stable offset ${found.offset} of ${found.where}`;
}

function unknownLagSentences(offsets: readonly CommittedOffset[]): Sentences {
  const inDoubt = offsets.filter(isInDoubt).map(({ partition }) => partition);
  const ahead = offsets.filter(({ committed, log }) => (committed.value ?? 0) > (log?.highWatermark.value ?? Number.POSITIVE_INFINITY));
  return [
    inDoubt.length > 0 && message`offsets of ${say.partitions(inDoubt)} were committed in transactions whose outcome is not in the capture`,
    ahead.length > 0 &&
      message`the committed offset of ${say.partitions(ahead.map(({ partition }) => partition))} is beyond the last log end that was seen, so the lag is unknown`,
  ];
}

function likewise({ length }: readonly unknown[]): Message {
  return length > 1 ? message` (and ${say.pluralize(length - 1, 'more time')}, in this or other partitions)` : [];
}

function rewindSentence(facts: ScopeFacts, offsets: readonly CommittedOffset[]): Message | undefined {
  const rewinds = offsets.flatMap(({ partition, committed }) =>
    committed.points().flatMap(({ time, value: to }, index, points) => {
      const from = points[index - 1]?.value ?? to;
      return to < from && facts.scope.overlaps(instantAt(time)) ? { partition, from, to, at: instantAt(time) } : [];
    }),
  );
  const [first] = rewinds;
  if (first === undefined) return undefined;
  const which = message`the committed offset of ${say.partitions([first.partition])}`;
  return message`at ${facts.when(first.at)} ${which} went back from ${first.from} to ${first.to}${likewise(rewinds)}`;
}

const uncommittedInGroups = lookup(
  ({ details }) => [...details.partitions.uncommitted.values()],
  ({ group, request }, { model }) => [groupAt(model, group, request.server)],
);

/** A committed offset that an OffsetFetch no longer returned, because it had expired or was deleted. */
function lossSentence(facts: ScopeFacts, offsets: readonly CommittedOffset[]): Message | undefined {
  const { model } = facts;
  const byPartition = groupBy(offsets, ({ partition }) => partition);
  const groups = unique(offsets, ({ group }) => group);
  const losses = uncommittedInGroups(facts, groups).flatMap((event) => {
    const { partition, request, at } = inPartition(model, event);
    const known = byPartition.get(partition)?.find(({ group }) => group === groupAt(model, event.group, request.server));
    const before = known?.committed.points().findLast(({ time }) => time < secondsOf(at));
    return before && facts.scope.overlaps(at) ? { partition, at, value: before.value } : [];
  });
  const [first] = losses;
  if (first === undefined) return undefined;
  const which = message`the committed offset of ${say.partitions([first.partition])}`;
  return message`at ${facts.when(first.at)} ${which} was gone; it had been ${first.value}${likewise(losses)}`;
}
