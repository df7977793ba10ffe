// The footnotes of the table of offsets that are about fetching. A "position" is the fetch history of one client in one partition.

import { groupBy, unique } from '../../../../base/collections.ts';
import type { Client } from '../../../../request/request-info.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { FetchPosition } from '../../../entities/consumers/positions.ts';
import type { Partition } from '../../../entities/topics/topics.ts';
import type { Sentences } from '../../../findings/rule.ts';
import * as say from '../../../names/say.ts';
import { oncePerCapture } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import type { PartitionRead } from './partition-reads.ts';

/** An offset must be fetched this often to be mentioned, since a consumer that fetches it twice may just have been restarted. */
const MIN_REREADS = 3;

const isKnown = (offset: number) => offset >= 0;

/** Where consumers went back, jumped or waited. */
export function fetchPositionSentences(facts: ScopeFacts, positions: readonly FetchPosition[]): Sentences {
  return [rereadSentence(facts, positions), resetSentence(facts, positions), stableOffsetSentence(facts, positions)];
}

/** The offset that was fetched most often. A position keeps two candidates: its latest reread, and the most repeated one before that. */
function rereadSentence(facts: ScopeFacts, positions: readonly FetchPosition[]): Message | null {
  const allRereads = eventsIn(positions, (position) => [position.latestReread, position.mostRepeatedReread]);
  const rereads = allRereads.filter(({ count, first, last }) => count >= MIN_REREADS && facts.scope.overlapsWindow(first, last));
  const reread = largestPositive(rereads, ({ count }) => count);
  if (reread === undefined) return null;

  const { client, partition, offset, count, first, last } = reread;
  return message`${say.client(client)} fetched offset ${offset} of ${say.partitions([partition])} ${say.times(count)} (${facts.timeText(first, last)})`;
}

/** The longest jump after an offset was out of range. */
function resetSentence({ scope }: ScopeFacts, positions: readonly FetchPosition[]): Message | null {
  const allResets = eventsIn(positions, (position) => [position.reset]);
  const resets = allResets.filter(({ from, to, last }) => isKnown(from) && isKnown(to) && scope.isInWindow(last));
  const reset = largestPositive(resets, ({ from, to }) => Math.abs(to - from));
  if (reset === undefined) return null;

  const { client, partition, from, to, logStart } = reset;
  const start = isKnown(logStart) ? message`; the log started at ${logStart}` : [];
  return message`offset ${from} of ${say.partitions([partition])} was out of range, and ${say.client(client)} went on at ${to}${start}`;
}

/** The consumer that waits at the last stable offset with the most records beyond it. */
function stableOffsetSentence(facts: ScopeFacts, positions: readonly FetchPosition[]): Message | null {
  const allWaits = eventsIn(positions, (position) => [position.transactionWait]);
  const waits = allWaits.filter(({ first }) => facts.isBeforeWindowEnd(first));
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

/**
 * Says that consumers began at their committed offsets, so that `auto.offset.reset` had no effect: that setting applies only if the
 * committed offset is missing or out of range. A client's page has this sentence only if those offsets are at the log ends, because it then
 * explains why the client read nothing.
 */
export function resumeSentence(facts: ScopeFacts, reads: readonly PartitionRead[], page: 'group' | 'client'): Message | null {
  const resumedReads = reads.flatMap(({ partition, began }) => {
    if (began?.reason !== 'committed') return [];

    const { client } = began.request;
    return wasReset(facts, client, partition) ? [] : [{ partition, client, offset: began.offset }];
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

const resetsByClient = oncePerCapture(({ positions }) => {
  const resets = [...positions.values()].flat().filter(({ reset }) => reset !== null);
  return groupBy(resets, ({ request }) => request.client);
});

function wasReset(facts: ScopeFacts, client: Client, partition: Partition): boolean {
  const resets = resetsByClient(facts).get(client) ?? [];
  return resets.some((position) => position.partition === partition);
}
