import { groupBy, maxOf, sumOf, unique } from '../../../../base/collections.ts';
import { compareTimes, isBefore } from '../../../../request/instants.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { connectionOf } from '../../../entities/connections/connections.ts';
import type { ShareDelivery } from '../../../entities/consumers/shares.ts';
import { type ClientTopicTraffic, clientTopicKey, type Partition } from '../../../entities/topics/topics.ts';
import type { OffsetKind, SeenOffset } from '../../../model/details/partitions.ts';
import * as say from '../../../names/say.ts';
import { rangeMessage } from '../../../wording/range.ts';
import { deliveriesByClientTopic, offsetsByClientTopic } from '../../shared/lookups.ts';
import type { ScopeFacts, SeenOffsets } from '../../shared/scope-facts.ts';

/**
 * The kinds of offset that a client can look up with OffsetFetch or ListOffsets, in order of precedence. If it began at offset 0, and 0 was
 * both its committed offset and the log start, it counts as having begun at the committed offset.
 */
const OFFSET_KINDS: readonly OffsetKind[] = ['committed', 'log start', 'log end', 'by time'];
/** The words of `auto.offset.reset` and ListOffsets. "Log start" and "log end" would mislead, since both may have moved by now. */
const KIND_WORDS = { committed: 'committed', 'log start': 'earliest', 'log end': 'latest', 'by time': 'time-based' } as const;

/** What one client read of one partition in the time window. */
export interface PartitionRead {
  readonly partition: Partition;
  readonly began: ReadStart | null;
  /** The highest offset of a record that it got. */
  readonly lastRecord: number | null;
}

/** The first offset that a client fetched or acquired. */
interface ReadStart extends SeenOffset {
  /**
   * Where the client got that offset from. 'already reading' means that the real start was probably before the capture or the time window.
   * Null if the capture doesn't show the reason.
   */
  readonly reason: OffsetKind | 'already reading' | null;
}

/** What one client read of each partition of a topic, by Fetch or by ShareFetch. */
export function partitionReadsOf(facts: ScopeFacts, clientTraffic: ClientTopicTraffic): PartitionRead[] {
  const offsets = offsetsByClientTopic(facts).get(clientTopicKey(clientTraffic)) ?? [];
  const fetchReads = [...groupBy(offsets, ({ partition }) => partition)]
    .map(([partition, entries]) => fetchRead(facts, partition, entries))
    .filter(({ began, lastRecord }) => began !== null || lastRecord !== null);

  const deliveries = deliveriesByClientTopic(facts).get(clientTopicKey(clientTraffic)) ?? [];
  return [...fetchReads, ...deliveries.map(shareRead)];
}

/** The records of a topic that a client got only because a broker returns whole batches. They lie before its fetch offsets. */
export function discardedRecordsOf(facts: ScopeFacts, clientTraffic: ClientTopicTraffic): number {
  return sumOf(offsetsByClientTopic(facts).get(clientTopicKey(clientTraffic)) ?? [], ({ discarded }) => discarded);
}

/** A partition has two `entries` if some requests had the topic's name and others its id. */
function fetchRead(facts: ScopeFacts, partition: Partition, entries: readonly SeenOffsets[]): PartitionRead {
  const start = earliestStart(entries);
  return {
    partition,
    began: start && { ...start, reason: reasonForStart(facts, start, entries) },
    lastRecord: lastRecordOf(entries),
  };
}

function reasonForStart({ model }: ScopeFacts, start: SeenOffset, entries: readonly SeenOffsets[]): ReadStart['reason'] {
  for (const kind of OFFSET_KINDS) {
    if (entries.some(({ told: lookups }) => explainsStart(lookups[kind], start))) return kind;
  }

  // A connection without a SYN was opened before the capture began.
  const isOldConnection = connectionOf(model, start.request)?.synCount === 0;
  return isOldConnection || entries.some(({ hasFetchedBefore }) => hasFetchedBefore) ? 'already reading' : null;
}

/** Whether the first Fetch asked for the offset that an earlier OffsetFetch or ListOffsets had returned. */
function explainsStart(lookup: SeenOffset | undefined, start: SeenOffset): boolean {
  if (lookup === undefined) return false;
  return lookup.offset === start.offset && !isBefore(start.request.sentAt, lookup.request.answeredAt);
}

function shareRead({ partition, request, firstOffset, lastOffset }: ShareDelivery): PartitionRead {
  const began = firstOffset === null ? null : { offset: firstOffset, request, reason: null };
  return { partition, began, lastRecord: lastOffset };
}

export function earliestStart<Start extends SeenOffset>(reads: readonly { readonly began: Start | null }[]): Start | null {
  const starts = reads.map(({ began }) => began).filter((start) => start !== null);
  return starts.sort((one, other) => compareTimes(one.request.sentAt, other.request.sentAt))[0] ?? null;
}

export function lastRecordOf(reads: readonly Pick<PartitionRead, 'lastRecord'>[]): number | null {
  const offsets = reads.flatMap(({ lastRecord }) => lastRecord ?? []);
  return offsets.length > 0 ? maxOf(offsets, (offset) => offset) : null;
}

/** `32`, `0 (earliest)`, `12 (already reading)` */
export function firstOffsetText(start: ReadStart | null): Message | null {
  if (start === null) return null;

  const reason = start.reason === 'already reading' ? start.reason : kindWordOf(start);
  return message`${start.offset}${reason === null ? '' : literal(` (${reason})`)}`;
}

/**
 * Completes "began reading …": `before the capture`, `at offset 100`, `at the committed offsets (12 to 90)`. It says `partly at offset 100`
 * if some of the partitions were already being read.
 */
export function beginningText(starts: readonly ReadStart[]): Message | null {
  if (starts.length === 0) return null;

  const capturedStarts = starts.filter(({ reason }) => reason !== 'already reading');
  if (capturedStarts.length === 0) return literal('before the capture');

  const wasAlreadyReadingSome = capturedStarts.length < starts.length;
  return message`${wasAlreadyReadingSome ? 'partly ' : ''}at ${startOffsetsText(capturedStarts)}`;
}

function startOffsetsText(starts: readonly ReadStart[]): Message {
  const offsets = unique(starts, ({ offset }) => offset);
  const noun = say.plural(offsets.length, 'offset');
  const values = rangeMessage(offsets, (value) => message`${value}`);

  const kinds = unique(starts, kindWordOf).filter((kind) => kind !== null);
  if (kinds.length === 0) return message`${noun} ${values}`;
  return message`the ${literal(kinds.join(' or '))} ${noun} (${values})`;
}

function kindWordOf({ reason }: ReadStart): string | null {
  return reason === null || reason === 'already reading' ? null : KIND_WORDS[reason];
}
