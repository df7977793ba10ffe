import { maxOf } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import { connectionOf } from '../../entities/connections.ts';
import type { Group } from '../../entities/groups.ts';
import { type Membership, memberships } from '../../entities/memberships.ts';
import { type CommittedOffset, knownSince, lagAt, offsetsByGroup } from '../../entities/offsets.ts';
import { AUTO_COMMIT_MILLIS, HEARTBEATS_PER_SESSION, type Member } from '../../model/members.ts';
import type { Model } from '../../model/model.ts';
import { secondsOf } from '../../model/series.ts';
import { MAX_UNSEEN_MARKERS } from '../consumers/consumers.ts';
import { wouldShowClosing } from '../coverage.ts';
import type { Removal } from './removals.ts';
import { POLL_KEY, pollLimitOf, sendsPollInterval, successorOf, timeoutSourceOf, WORKER_POLL_KEY } from './timeouts.ts';

// A consumer leaves its group by itself if its application doesn't poll in time (`AbstractCoordinator.handlePollTimeoutExpiry`), and joins
// again with the next poll. Only some clients state that reason (KIP-800). For the others, the process must have kept running: it
// joined again on the same connection, or kept that connection open. A timeout is then:
//
// - certain, if it left one poll interval after it got records or partitions;
// - probable, if it left later than that, while records were waiting and its commits had stopped advancing.
//   librdkafka fetches in the background, so its Fetch requests don't show when the application polled.

/** A poll may come a little before or after a Fetch response, and librdkafka checks the interval only twice a second. */
const TOLERANCE_MILLIS = 750;
/** A consumer that is being closed disconnects within this time after it left. */
const SHUTDOWN_MILLIS = 2000;

/** A member that left because its application did not poll in time. */
export interface PollTimeout {
  readonly member: Member;
  /** The request with which it left. */
  readonly request: RequestInfo;
  /** The value of its poll limit; null if the capture doesn't show it. */
  readonly intervalMillis: number | null;
  /** The time until it left, from the event that is the best estimate of its last poll; null if the capture has none. */
  readonly wait: Wait | null;
  /** The consumer gave that reason, or left exactly one interval after it got records or partitions. */
  readonly isCertain: boolean;
}

export interface Wait {
  /** The last Fetch that returned records, the last commit that advanced an offset, or the assignment. */
  readonly since: 'fetch' | 'commit' | 'assignment';
  readonly millis: number;
}

export function pollTimeoutsOf(model: Model, { group, members }: Membership): PollTimeout[] {
  const offsets = offsetsByGroup(model).get(group) ?? [];
  const candidates = members.flatMap((member) => pollTimeoutOf(model, member, offsets) ?? []);
  // The log end offset is out of date while a consumer doesn't fetch, so it is enough that records were waiting at the first or last leave.
  if ([candidates[0], candidates.at(-1)].some((each) => each && !isIdle(model, offsets, each))) return candidates;
  const certain = new Set(candidates.flatMap(({ request, isCertain }) => (isCertain ? request.client : [])));
  return candidates.filter(({ request }) => certain.has(request.client));
}

function pollTimeoutOf(model: Model, member: Member, offsets: readonly CommittedOffset[]): PollTimeout | null {
  const { end } = member;
  if (end?.how !== 'left') return null;
  const limit = pollLimitOf(model, member);
  if (limit === null) return null;
  const { request, reason } = end;
  if (reason === null ? !keptRunning(model, member, request) : !/poll/i.test(reason)) return null;

  const waits = waitsUntil(member, request.sentAt);
  const intervalMillis = pollIntervalOf(model, member, waits, reason !== null);
  // A worker neither fetches nor commits, so only its reason shows a timeout.
  if (limit === WORKER_POLL_KEY) return reason === null ? null : { member, request, intervalMillis, wait: null, isCertain: true };
  const exact = intervalMillis === null ? undefined : waits.find((wait) => lastsFor(wait, intervalMillis));
  const long = waits.find(({ millis }) => millis >= (intervalMillis ?? AUTO_COMMIT_MILLIS) - TOLERANCE_MILLIS);
  const commit = waitSinceCommit(member, request.sentAt);
  const isCertain = reason !== null || exact !== undefined;
  const wait = exact ?? (long?.since === 'fetch' ? long : (commit ?? long));
  // An event less than one poll interval before the member left can't have been its last poll.
  const isEstimate = wait !== undefined && wait.millis >= (intervalMillis ?? 0) - TOLERANCE_MILLIS;
  const timeout = { member, request, intervalMillis, wait: isEstimate ? wait : null, isCertain };
  if (isCertain) return timeout;

  // An automatic commit may come up to one auto.commit.interval.ms after the last poll. A later commit shows that it polled again.
  const hasProgressed =
    commit !== null && commit.millis <= Math.max(2 * TOLERANCE_MILLIS, (intervalMillis ?? 0) - AUTO_COMMIT_MILLIS - TOLERANCE_MILLIS);
  if (hasProgressed || (long === undefined && member.isNew) || successorOf(model, member) === undefined) return null;
  // Without any record or commit, only the length of the membership suggests a timeout.
  const hasWorked = offsets.length > 0 || member.fetchedAt !== null;
  return hasWorked || long === undefined || long.millis <= 2 * (intervalMillis ?? 0) ? timeout : null;
}

/**
 * The poll interval of a member whose heartbeats stopped about that long after it got records or partitions; otherwise null. A static
 * member doesn't leave after a poll timeout (KIP-345), and librdkafka with KIP-848 leaves only at the next poll, so their sessions expire.
 */
export function pollIntervalCausingRemoval(model: Model, { member, first: lastRequestAt, timeout }: Removal): number | null {
  if ((member.instanceId === null && member.protocol !== 'consumer') || pollLimitOf(model, member) !== POLL_KEY) return null;
  const waits = waitsUntil(member, lastRequestAt);
  const intervalMillis = pollIntervalOf(model, member, waits, false);
  if (intervalMillis === null) return null;
  const heartbeatMillis = member.heartbeatIntervalMillis ?? (timeout?.millis ?? 0) / HEARTBEATS_PER_SESSION;
  const isAtInterval = ({ millis }: Wait) =>
    millis > intervalMillis - heartbeatMillis - TOLERANCE_MILLIS && millis < intervalMillis + TOLERANCE_MILLIS;
  return waits.some(isAtInterval) ? intervalMillis : null;
}

function keptRunning(model: Model, member: Member, leave: RequestInfo): boolean {
  if (successorOf(model, member) !== undefined) return true;
  return wouldShowClosing(model) && elapsed(leave.sentAt, connectionOf(model, leave)?.ended ?? model.capture.end) >= SHUTDOWN_MILLIS;
}

function waitsUntil({ fetchedAt: fetched, assignment, request, isNew }: Member, end: PacketPosition): Wait[] {
  // An earlier Fetch belongs to the previous membership.
  const hasFetched = fetched !== null && !(isNew && isAfter(request.sentAt, fetched));
  const assigned = assignment?.since ?? (isNew ? request.answeredAt : null);
  return [
    ...(hasFetched ? [{ since: 'fetch', millis: elapsed(fetched, end) } as const] : []),
    ...(assigned ? [{ since: 'assignment', millis: elapsed(assigned, end) } as const] : []),
  ];
}

/** Leaves out the commit that a consumer sends as it gives up its partitions. */
function waitSinceCommit({ advancedAt, advancedBefore }: Member, end: PacketPosition): Wait | null {
  const millis = [advancedAt, advancedBefore].map((at) => elapsed(at, end)).find((each) => each > TOLERANCE_MILLIS);
  return millis === undefined ? advancedBefore && { since: 'commit', millis: 0 } : { since: 'commit', millis };
}

function lastsFor({ millis }: Wait, intervalMillis: number): boolean {
  return Math.abs(millis - intervalMillis) <= Math.min(TOLERANCE_MILLIS, intervalMillis / 4);
}

/** Those of a group's clients whose rebalance timeout is their poll interval, as their library or a poll timeout shows. */
export function clientsWithPollInterval(model: Model, group: Group, clients: readonly Client[]): Set<Client> {
  const membership = memberships(model).get(group);
  const timeouts = membership ? pollTimeoutsOf(model, membership) : [];
  const timedOut = new Set(
    timeouts.flatMap(({ request, intervalMillis, isCertain }) => (isCertain && intervalMillis !== null ? request.client : [])),
  );
  return new Set(clients.filter((client) => sendsPollInterval(model, client) ?? timedOut.has(client)));
}

/** The rebalance timeout of a join, if the client library sends its poll interval in that field. */
function pollIntervalOf(model: Model, member: Member, waits: readonly Wait[], hasReason: boolean): number | null {
  const source = timeoutSourceOf(model, member);
  if (source === undefined) return null;
  const { pollIntervalMillis, sessionTimeoutMillis, lastRequest } = source;
  const isPollInterval = sendsPollInterval(model, lastRequest.client);
  if (isPollInterval !== null) return isPollInterval ? pollIntervalMillis : null;
  // aiokafka sends its session timeout there by default, and version 0 of JoinGroup has no such field.
  const isOwnValue = pollIntervalMillis !== sessionTimeoutMillis || hasReason || waits.some((wait) => lastsFor(wait, pollIntervalMillis));
  return isOwnValue ? pollIntervalMillis : null;
}

/**
 * Whether the group had committed all records when a member left. If the consumer was back soon, the records that it then found count too:
 * most of them were written while it sent no Fetch.
 */
function isIdle(model: Model, offsets: readonly CommittedOffset[], { member, request, wait }: PollTimeout): boolean {
  const known = offsets.filter((lag) => knownSince(lag) !== null);
  const back = successorOf(model, member)?.request.answeredAt ?? null;
  const isBackSoon = back !== null && wait?.since === 'fetch' && elapsed(request.sentAt, back) < wait.millis / 2;
  const times = [secondsOf(request.sentAt), ...(isBackSoon ? [secondsOf(back) + TOLERANCE_MILLIS / 1000] : [])];
  return known.length > 0 && times.every((time) => maxOf(known, (lag) => lagAt(lag, time)) <= MAX_UNSEEN_MARKERS);
}
