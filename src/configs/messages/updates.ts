import { countWhile, groupBy, type NonEmpty } from '../../base/collections.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { DELETE_TOPICS } from '../../protocol/schema/api-keys.ts';
import { compareTimes, elapsed, isAfter } from '../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../request/timings.ts';
import { afterEdit, agree, type ConfigValue, stored, UNKNOWN } from '../semantics/values.ts';
import {
  type ConfigResource,
  type ConfigWrite,
  type LogRecord,
  MAX_LAG_MILLIS,
  MAX_SEARCHED_ITEMS,
  type Recreation,
  writtenAt,
} from './facts.ts';
import { isAccepted, isCreation, mayBeApplied } from './writes.ts';

/** One operation on a resource, known from its request, from its records in the metadata log, or from both. */
export type Update = {
  readonly kind: 'alteration' | 'creation' | 'deletion';
  /** The time by which it is sorted among the responses. It is never before that of the previous update. */
  readonly at: PacketPosition;
} & (
  | { readonly write: ConfigWrite; readonly records: readonly LogRecord[] }
  | { readonly write: null; readonly records: NonEmpty<LogRecord> }
);

/** Sorted by offset, with the records of snapshots first. */
export function inLogOrder(records: readonly LogRecord[]): LogRecord[] {
  return records.toSorted((one, other) => (one.offset ?? -1) - (other.offset ?? -1));
}

/** In the order in which they took effect: that of the log's offsets, and of time for the requests without a record. */
export function updatesOf(resource: ConfigResource): Update[] {
  const logged = loggedUpdates(resource.records);
  const recorded = new Set(logged.map(({ write }) => write));
  const requested = [...resource.writes, ...resource.deletions]
    .filter((write) => mayBeApplied(write) && !recorded.has(write))
    .map((write): Update => ({ kind: kindOf(write), at: write.sentAt, write, records: [] }));
  const updates = [...logged, ...requested].sort((one, other) => compareTimes(one.at, other.at));
  if (logged.length > 0) for (const index of updates.keys()) moveBeforeConcurrentWrite(updates, index);
  return updates;
}

/** The deletions of a topic, and its creations if it is known to have existed before, in order. */
export function topicEventsOf(resource: ConfigResource): Update[] {
  if (resource.deletions.length + resource.records.length === 0) return [];
  return updatesOf(resource)
    .filter(isConfirmed)
    .filter(({ kind }, index) => kind === 'deletion' || (kind === 'creation' && index > 0));
}

/** Whether a response or the metadata log shows that an update took effect. */
export function isConfirmed({ write, records }: Update): boolean {
  return records.length > 0 || (write !== null && isAccepted(write));
}

/** The recreations of a topic that only its new id shows, without a request or a record. */
export function unseenRecreations(resource: ConfigResource): Recreation[] {
  if (resource.recreations === undefined) return [];
  const events = updatesOf(resource).filter(({ kind }) => kind !== 'alteration');
  return resource.recreations.filter(({ first, last }) => {
    const count = countWhile(events, ({ at }) => !(elapsed(last, at) > 0));
    // A broker lists a deleted topic until it learns of the deletion.
    return !events
      .slice(Math.max(0, count - 2), count)
      .some(({ kind, at, write }) =>
        kind === 'deletion' ? !(elapsed(at, first) > PROPAGATION_MILLIS) : isAfter(write?.answeredAt ?? at, first),
      );
  });
}

/** The time to show for an update: that of its request, or else of its first record. */
export function timeOf({ write, records }: Update): PacketPosition {
  return write === null ? records[0].at : write.sentAt;
}

function kindOf(write: ConfigWrite): Update['kind'] {
  if (isCreation(write)) return 'creation';
  return write.apiKey === DELETE_TOPICS ? 'deletion' : 'alteration';
}

function kindOfRecord({ request, key, isOfCreation }: LogRecord): Update['kind'] {
  if (request !== null) return kindOf(request);
  if (isOfCreation) return 'creation';
  return key === null ? 'deletion' : 'alteration';
}

function loggedUpdates(all: readonly LogRecord[]): Update[] {
  const records = inLogOrder(all.filter(({ offset }) => offset !== null));
  // The records of one request belong together, and so do those of a new topic, which have consecutive offsets.
  const operations = groupBy(
    records.entries(),
    ([index, record]) => record.request ?? (record.isOfCreation ? (record.offset ?? 0) - index : record),
  );
  let previous: PacketPosition | null = null;
  return Array.from(operations.values(), (entries): Update => {
    const records = entries.map(([, record]) => record) as NonEmpty<LogRecord>;
    const [{ request: write }] = records;
    const time = write?.sentAt ?? writtenAt(records[0]);
    const at = previous !== null && isAfter(previous, time) ? previous : time;
    previous = at;
    return { kind: kindOfRecord(records[0]), at, write, records };
  });
}

/**
 * The controller writes no record for a value that a topic already has (`ConfigurationControlManager`). So a request that has no record in
 * a log without gaps came before a concurrent one that replaced its value, even if it was captured later.
 */
function moveBeforeConcurrentWrite(updates: Update[], index: number): void {
  const update = updates[index] as Update;
  const { write } = update;
  if (write === null || update.kind !== 'alteration' || update.records.length > 0 || !isAccepted(write)) return;
  const states = new Map<string | null, ConfigValue>(write.edits.map((edit) => [edit.key, afterEdit(write.resource, edit, UNKNOWN)]));
  const differs = ({ key, value }: LogRecord) => key !== null && !agree(key, states.get(key) ?? UNKNOWN, stored(write.resource, value));
  const [concurrent, older] = updates
    .slice(Math.max(0, index - MAX_SEARCHED_ITEMS), index)
    .filter(({ records }) => records.some(({ key }) => states.has(key)))
    .reverse();
  const record = concurrent?.records.find(differs);
  if (!concurrent || !record?.run || older?.records.some(differs)) return;
  if (isAfter(write.answeredAt, record.run.last) || elapsed(concurrent.at, write.sentAt) > MAX_LAG_MILLIS) return;
  const place = updates.lastIndexOf(concurrent, index);
  updates.copyWithin(place + 1, place, index);
  updates[place] = { ...update, at: concurrent.at };
}
