// A record of the metadata log doesn't name the request that caused it. They are matched by resource, key, value and time.

import { countWhile, groupBy, groupByFields } from '../../base/collections.ts';
import { isSameValue } from '../../protocol/schema/config-verdicts.ts';
import { compareTimes, elapsed, isAfter } from '../../request/instants.ts';
import { type ConfigEdit, isUnknownOperation, mayResultFrom } from '../semantics/values.ts';
import {
  type ConfigResource,
  type ConfigWrite,
  type LogRecord,
  MAX_LAG_MILLIS,
  MAX_RECORD_DISTANCE_MILLIS,
  MAX_SEARCHED_ITEMS,
  writtenAt,
} from './facts.ts';
import type { ConfigServers } from './servers.ts';
import { isCreation, leftOut, mayBeApplied, replacesAll } from './writes.ts';

/** The part of a request that may have caused a record: one edit or, if that is null, the creation or deletion of a topic. */
interface Source {
  readonly write: ConfigWrite;
  readonly edit: ConfigEdit | null;
}

interface Match extends Source {
  readonly record: LogRecord;
  /** How long after the response the record was written. Negative if that was before the request, and 0 if in between. */
  readonly gapMillis: number;
}

/** How many of the nearest requests are considered for a record. */
const MAX_CANDIDATES = 4;
/** Two time offsets that differ by less than this may both come from the same pair of clocks. */
const JITTER_MILLIS = 1000;

/** Sets `request` and `edit` of all records. The nearest pairs are matched first, and each edit of a request has at most one record. */
export function matchRequests(resources: readonly ConfigResource[], servers: ConfigServers): void {
  const candidates = resources.flatMap((resource) => (resource.records.length === 0 ? [] : [candidatesIn(resource, servers)]));
  const isPlausible = plausibilityAmong(candidates.flatMap(nearestPairs));
  for (const { records } of resources)
    for (const record of records) {
      record.request = null;
      record.edit = null;
    }
  for (const ofResource of candidates) {
    const matches = nearestPairs(ofResource.filter(isPlausible));
    for (const equal of groupByFields(matches, ({ record }) => [record.log.clusterId, record.key, record.value, record.isOfCreation]))
      assignInOrder(equal);
  }
}

/** Sorted by distance. */
function candidatesIn({ writes, deletions, records }: ConfigResource, servers: ConfigServers): Match[] {
  const applied = writes.filter(mayBeApplied);
  const edits = groupBy(
    applied.flatMap((write) => write.edits.map((edit) => ({ write, edit }))),
    ({ edit }) => edit.key,
  );
  const [replacing, created, deleted] = [applied.filter(replacesAll), applied.filter(isCreation), deletions].map((some) =>
    some.map((write) => ({ write, edit: null })),
  );
  const sourcesOf = (record: LogRecord): Source[] => {
    const { key, value, isOfCreation } = record;
    if (key === null) return around(record, isOfCreation ? created : deleted);
    const named = around(record, edits.get(key));
    const omitting = value === null ? around(record, replacing).filter(({ write }) => !named.some((each) => each.write === write)) : [];
    return [
      ...named.filter(({ write, edit }) => mayGive(edit, value) && (isCreation(write) || !isOfCreation)),
      ...omitting.filter(({ write }) => !isCreation(write)).map(({ write }) => ({ write, edit: leftOut(key) })),
    ];
  };
  const candidatesFor = (record: LogRecord) =>
    sourcesOf(record)
      .filter(
        ({ write }) => servers.clusterKeyOf(write.server) === servers.clusterKeyOf(record.log.server) && !wasFetchedBefore(record, write),
      )
      .map(({ write, edit }) => ({ write, edit, record, gapMillis: gapBetween(write, record) }))
      .filter(({ gapMillis }) => Math.abs(gapMillis) <= MAX_LAG_MILLIS)
      .sort(byDistance)
      .slice(0, MAX_CANDIDATES);
  return records.flatMap((record) => (record.offset === null ? [] : candidatesFor(record))).sort(byDistance);
}

/** The {@link MAX_SEARCHED_ITEMS} requests around the time of a record. `sources` are in order of time. */
function around<Item extends Source>(record: LogRecord, sources: readonly Item[] = []): Item[] {
  const at = writtenAt(record);
  const index = countWhile(sources, ({ write }) => !isAfter(write.sentAt, at));
  return sources.slice(Math.max(0, index - MAX_SEARCHED_ITEMS / 2), index + MAX_SEARCHED_ITEMS / 2);
}

function mayGive(edit: ConfigEdit, value: string | null): boolean {
  if (isUnknownOperation(edit.op)) return true;
  if (edit.op === 'DELETE' || edit.value === null || value === null) return value === null && (edit.op === 'DELETE' || edit.value === null);
  return edit.op === 'APPEND' || edit.op === 'SUBTRACT' ? mayResultFrom(edit, value) : isSameValue(edit.key, edit.value, value);
}

/**
 * Whether a broker had fetched the record before it forwarded the request. Both packets are between the same two hosts, so they are on one
 * clock even in a merged capture.
 */
function wasFetchedBefore({ fetch }: LogRecord, { server, forwardedIn }: ConfigWrite): boolean {
  return forwardedIn?.capture === fetch.answeredAt.capture && server.host === fetch.client.host && isAfter(forwardedIn, fetch.answeredAt);
}

/** The record's own timestamp counts too: {@link writtenAt} is too late if the capture has no record that was fetched at once. */
function gapBetween({ sentAt, answeredAt }: ConfigWrite, record: LogRecord): number {
  const [estimated = 0, stated = 0] = [writtenAt(record), record.at].map(
    (at) => Math.min(elapsed(sentAt, at), 0) + Math.max(elapsed(answeredAt, at), 0) || 0,
  );
  return Math.abs(stated) < Math.abs(estimated) ? stated : estimated;
}

function byDistance(one: Match, other: Match): number {
  return Math.abs(one.gapMillis) - Math.abs(other.gapMillis);
}

/** Takes the candidates in order, except those whose record or edit is already taken. */
function nearestPairs(candidates: readonly Match[]): Match[] {
  const records = new Set<LogRecord>();
  const keys = new Map<ConfigWrite, Set<string | null>>();
  return candidates.filter(({ record, write }) => {
    const taken = keys.get(write) ?? new Set();
    if (records.has(record) || taken.has(record.key)) return false;
    records.add(record);
    keys.set(write, taken.add(record.key));
    return true;
  });
}

/**
 * A request that is far from a record may only have repeated the value, after a request outside the capture had set it. So a long gap in time
 * is accepted only if another request has the same gap, which shows that two clocks differ by that much.
 */
function plausibilityAmong(pairs: readonly Match[]): (match: Match) => boolean {
  const sorted = pairs.toSorted((one, other) => one.gapMillis - other.gapMillis);
  return ({ write, gapMillis }) => {
    if (Math.abs(gapMillis) <= MAX_RECORD_DISTANCE_MILLIS) return true;
    const start = countWhile(sorted, (other) => other.gapMillis < gapMillis - JITTER_MILLIS);
    return sorted
      .slice(start, start + MAX_SEARCHED_ITEMS)
      .some((other) => other.gapMillis <= gapMillis + JITTER_MILLIS && compareTimes(other.write.sentAt, write.sentAt) !== 0);
  };
}

/** Equal records get their requests in order. With an offset between the clocks, the nearest request may be that of the next record. */
function assignInOrder(matches: readonly Match[]): void {
  const records = matches.map(({ record }) => record).sort((one, other) => (one.offset ?? 0) - (other.offset ?? 0));
  const sources = matches.toSorted((one, other) => compareTimes(one.write.sentAt, other.write.sentAt));
  for (const [index, record] of records.entries()) {
    const { write, edit } = sources[index] as Source;
    record.request = write;
    record.edit = edit;
  }
}
