import { groupBy, maxBy, maxOf, type NonEmpty, sumOf, unique } from '../../../../base/collections.ts';
import { elapsed, spanOf } from '../../../../request/instants.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Partition } from '../../../entities/topics/topics.ts';
import { type Finding, findingFromRequests } from '../../../findings/rule.ts';
import type { RereadLoop } from '../../../inference/consumers/stalls/loop-criteria.ts';
import { causeOfLoop } from '../../../inference/consumers/stalls/seek-loops.ts';
import { MAX_PAST_LOOPS } from '../../../model/consumers/fetch-position.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { aboutConsumers, countedPartitions, shortName } from '../../../wording/consumers/consumer-names.ts';
import { joinSentences } from '../../../wording/sentences.ts';
import { harmOfLoop } from './failing-records.ts';

// The finding of `consumer-stuck` about several records of a partition that a consumer retried and then got past, as with an error handler
// that sends them to a dead letter topic. All loops are over, and belong to one group or client, and to one topic.

const MAX_NAMED_PARTITIONS = 6;
/** The past loops of one connection, and its latest one. */
const MAX_NAMED_OFFSETS = MAX_PAST_LOOPS + 1;

interface RetriedOffsets {
  readonly partition: Partition;
  readonly offsets: readonly number[];
}

export function haveRetriedSeveralRecords(model: Model, loops: readonly RereadLoop[]): boolean {
  if (loops.every((loop) => causeOfLoop(model, loop) !== 'record')) return false;
  return retriedOffsetsOf(loops).some(({ offsets }) => offsets.length > 1);
}

export function findingOfRetriedRecords(loops: NonEmpty<RereadLoop>): Finding {
  const longest = maxBy(loops, ({ first, last }) => elapsed(first, last));
  const { request, topic, partition } = longest.position;
  const consumer = { request, group: longest.group };
  const about = { ...aboutConsumers([consumer]), topics: [topic] };
  const clients = unique(loops, ({ position }) => position.request.client);

  const retried = retriedOffsetsOf(loops);
  const named = retried.slice(0, MAX_NAMED_PARTITIONS).map((each) => ({ ...each, offsets: each.offsets.slice(0, MAX_NAMED_OFFSETS) }));
  const positions = unique(loops, ({ position }) => position);
  const offsetCount = countOffsets(retried) + sumOf(positions, ({ pastLoops }) => pastLoops?.droppedCount ?? 0);
  const unnamedCount = offsetCount - countOffsets(named);

  const maxCount = maxOf(loops, ({ count }) => count);
  const frequency = message`up to ${say.times(maxCount)}, for up to ${say.duration(elapsed(longest.first, longest.last))}`;
  const partitions = countedPartitions(retried.map((each) => each.partition));

  return findingFromRequests([request], {
    title: message`${shortName(consumer)} was stuck at ${say.pluralize(offsetCount, 'offset')} in ${partitions}`,
    seen: [
      message`${say.clientsInBrief(clients)} fetched each of them ${frequency}`,
      joinSentences(
        ...named.map(offsetsSentence),
        unnamedCount > 0 && message`this list leaves out ${say.pluralize(unnamedCount, 'more offset')}`,
        haveOverlapAcrossPartitions(loops) && message`a failure in one partition may have made the consumer go back in the others too`,
      ),
    ],
    outcome: message`the consumer moved on each time`,
    stalled: [],
    followUp: joinSentences(
      message`find the errors in the log of ${say.clientsInBrief(clients)}, and make the handler cope with such records`,
      message`check for each record whether it was processed, dropped, or sent to a dead letter topic`,
    ),
    probableCause: message`the application failed on these records`,
    about,
    count: maxCount,
    ...spanOf(loops),
    course: loops.map(({ last }) => ({ confirmedAt: last, isOver: true })),
    resource: topic,
    evidence: { view: 'record', partition, offset: longest.offset, clients: [request.client] },
    harm: harmOfLoop(longest),
    subjects: [...clients, ...about.groups],
  });
}

function retriedOffsetsOf(loops: readonly RereadLoop[]): RetriedOffsets[] {
  const loopsByPartition = groupBy(loops, ({ position }) => position.partition);
  return Array.from(loopsByPartition, ([partition, itsLoops]) => ({
    partition,
    offsets: unique(itsLoops, ({ offset }) => offset).sort((one, other) => one - other),
  })).sort((one, other) => one.partition.index - other.partition.index);
}

function countOffsets(retried: readonly RetriedOffsets[]): number {
  return sumOf(retried, ({ offsets }) => offsets.length);
}

/** `in partition 0, it was stuck at offsets 170, 350 and 351` */
function offsetsSentence({ partition, offsets }: RetriedOffsets): Message {
  const list = say.list(
    offsets.map((offset) => message`${offset}`),
    MAX_NAMED_OFFSETS,
  );
  return message`in partition ${partition.index}, it was stuck at ${offsets.length === 1 ? 'offset' : 'offsets'} ${list}`;
}

/** An error handler seeks back in every partition of the failed poll, so those loops are simultaneous. */
function haveOverlapAcrossPartitions(loops: readonly RereadLoop[]): boolean {
  const inOrder = loops.toSorted((one, other) => elapsed(other.first, one.first));
  return inOrder.some(({ position, last }, index) => {
    const next = inOrder[index + 1];
    return next !== undefined && next.position.partition !== position.partition && elapsed(next.first, last) > 0;
  });
}
