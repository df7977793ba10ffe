import { compressionTypes } from '../../protocol/schema/enums.ts';
import { isAfter, isLaterThan } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { GroupOffset } from '../model/offsets.ts';
import type { Flow, PartitionLog } from '../model/traffic.ts';

// The model counts traffic by server, and by the name or id that messages give a topic. This file merges the entries that turn out to be
// of the same topic or partition.

/** The compression types in a flow's bit set, such as `none` or `gzip,lz4`; null if the flow had no batch. */
export function codecsText(codecs: number): string | null {
  const names: string[] = [];
  for (const [code, name] of compressionTypes) if ((codecs >> code) & 1) names.push(name.toLowerCase());
  return names.join() || null;
}

/** The group has committed in transactions whose ends the capture lacks, so that its known offset may be long out of date. */
export function isInDoubt({ commits, unsettledCommits }: WithoutNames<GroupOffset>): boolean {
  return unsettledCommits > (commits > 0 ? 1 : 0);
}

/** Adds two counts, in which null means that the capture doesn't show the count. Null only if both are null. */
export function plus(one: number | null, other: number | null): number | null {
  return one === null ? other : one + (other ?? 0);
}

function later(one: RequestInfo | null, other: RequestInfo | null): RequestInfo | null {
  return one === null || (other !== null && isAfter(other.answeredAt, one.answeredAt)) ? other : one;
}

/** Merges the items that have the same key. The result is in the order of the first item of each key. */
export function merged<Item, Key>(
  items: readonly Item[],
  keyOf: (item: Item) => Key,
  join: (one: Item, other: Item) => Item,
): Map<Key, Item> {
  const result = new Map<Key, Item>();
  for (const item of items) {
    const key = keyOf(item);
    const known = result.get(key);
    result.set(key, known === undefined ? item : join(known, item));
  }
  return result;
}

/** The counts of a fact, without what it is about. */
type WithoutNames<Fact> = Omit<Fact, 'topic' | 'partition' | 'group' | 'clientSerial'>;

export function joinFlows<Item extends WithoutNames<Flow>>(one: Item, other: Item): Item {
  const errors = new Map(one.errors);
  for (const [code, count] of other.errors ?? []) errors.set(code, count + (errors.get(code) ?? 0));
  return {
    ...(later(one.request, other.request) === one.request ? one : other),
    first: isAfter(one.first, other.first) ? other.first : one.first,
    requests: one.requests + other.requests,
    records: one.records + other.records,
    bytes: one.bytes + other.bytes,
    batches: one.batches + other.batches,
    largestAccepted: ((one.largestAccepted?.bytes ?? 0) < (other.largestAccepted?.bytes ?? 0) ? other : one).largestAccepted,
    recordsRefused: one.recordsRefused + other.recordsRefused,
    recordsInRefusedAttempts: one.recordsInRefusedAttempts + other.recordsInRefusedAttempts,
    recordsDeduplicated: one.recordsDeduplicated + other.recordsDeduplicated,
    recordsAborted: plus(one.recordsAborted, other.recordsAborted),
    transactionsCommitted: one.transactionsCommitted + other.transactionsCommitted,
    transactionsAborted: one.transactionsAborted + other.transactionsAborted,
    uncounted: one.uncounted + other.uncounted,
    errors,
    codecs: one.codecs | other.codecs,
    hasResponse: one.hasResponse || other.hasResponse,
    latency: one.latency.joined(other.latency),
    volume: one.volume.joined(other.volume),
  };
}

/** Where the clocks of two captures don't show which offsets are later, those of the current leader are, or else the higher ones. */
export function joinLogs<Item extends WithoutNames<PartitionLog>>(one: Item, other: Item, isAtLeader: (log: Item) => boolean): Item {
  const prefersOne = (own: number | null, others: number | null) =>
    isAtLeader(one) === isAtLeader(other) ? (own ?? 0) > (others ?? 0) : isAtLeader(one);
  const highWatermark = one.highWatermark.joined(other.highWatermark, prefersOne(one.highWatermark.value, other.highWatermark.value));
  const latest = highWatermark.seen === one.highWatermark.seen ? one : other;
  const hasLaterStart = one.logStartSeen && (other.logStartSeen === null || isLaterThan(one.logStartSeen, other.logStartSeen));
  const start = one.logStartSeen && (hasLaterStart ?? prefersOne(one.logStartOffset, other.logStartOffset)) ? one : other;
  const writer = later(one.producer, other.producer) === one.producer ? one : other;
  return {
    ...latest,
    producer: later(one.producer, other.producer),
    recordsProduced: plus(one.recordsProduced, other.recordsProduced),
    recordsRefused: plus(one.recordsRefused, other.recordsRefused),
    recordsUnconfirmed: plus(one.recordsUnconfirmed, other.recordsUnconfirmed),
    recordsAborted: plus(one.recordsAborted, other.recordsAborted),
    bytesProduced: plus(one.bytesProduced, other.bytesProduced),
    bytesConsumed: plus(one.bytesConsumed, other.bytesConsumed),
    bytesReplicated: plus(one.bytesReplicated, other.bytesReplicated),
    logStartOffset: start.logStartOffset,
    logStartSeen: start.logStartSeen,
    timestampType: writer.timestampType ?? one.timestampType ?? other.timestampType,
    highWatermark,
    lastStableOffset: latest.lastStableOffset ?? one.lastStableOffset ?? other.lastStableOffset,
    skipped: latest.skipped ?? one.skipped ?? other.skipped,
    markers:
      one.markers && other.markers
        ? [...new Set([...one.markers, ...other.markers])].sort((a, b) => a - b)
        : (one.markers ?? other.markers),
    history: one.history ?? other.history,
  };
}

export function joinCommittedOffsets<Item extends WithoutNames<GroupOffset>>(one: Item, other: Item): Item {
  const latest = later(one.committer, other.committer) === one.committer ? one : other;
  const { unsettledCommits } = [one, other].find(isInDoubt) ?? latest;
  return { ...latest, committed: one.committed.joined(other.committed), commits: one.commits + other.commits, unsettledCommits };
}
