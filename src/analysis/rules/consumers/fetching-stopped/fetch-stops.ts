import { groupBy } from '../../../../base/collections.ts';
import { middleOf, type Period } from '../../../../base/period.ts';
import { FETCH } from '../../../../protocol/schema/api-keys.ts';
import { isAfter } from '../../../../request/instants.ts';
import { connectionOf } from '../../../entities/connections/connections.ts';
import type { FetchPosition } from '../../../entities/consumers/positions.ts';
import { memberships } from '../../../entities/groups/memberships.ts';
import { wouldShowTraffic } from '../../../inference/capture/coverage.ts';
import { MIN_INTERVALS, STALL_FACTOR } from '../../../inference/consumers/commit-rhythm.ts';
import { hasLogGrownAtBroker, lastRecordsTime, RESTART_SECONDS } from '../../../inference/consumers/consumers.ts';
import { committedOffsetsOfConsumer, startsIn } from '../../../inference/consumers/partition-consumers.ts';
import { waitingSince } from '../../../inference/consumers/stalls/waiting-records.ts';
import { usualSilenceSeconds } from '../../../inference/statistics/rare-pauses.ts';
import { MIN_STALL_SECONDS } from '../../../model/consumers/group-offset.ts';
import { type Model, memoized } from '../../../model/model.ts';
import type { Gauge } from '../../../model/statistics/gauge.ts';
import { secondsAt } from '../../../model/statistics/series.ts';

// Finds out from a `FetchPosition`, which describes how one connection read one partition, whether the consumer stopped fetching.

/** The time, in seconds since 1970, in which records arrived in a partition and a connection did not fetch them. */
export interface FetchStop extends Period {
  readonly position: FetchPosition;
  readonly records: number;
}

export function fetchStopOf(model: Model, position: FetchPosition): FetchStop | null {
  const { request, partition, deliveredTo } = position;
  const lastRecordsAt = lastResponseWithRecords(position);
  const logEnd = partition.log?.highWatermark;
  if (!lastRecordsAt || logEnd === undefined) return null;

  const waitsForTransaction = position.transactionWait !== null;
  if (waitsForTransaction || position.errorCode !== 0) return null;

  const span = longUnreadSpan(model, position, logEnd);
  if (span === null) return null;

  // The consumer may have gone on in packets that the capture lacks, or at another broker.
  const wouldShowFetches = wouldShowTraffic(model, request, lastRecordsAt, connectionOf(model, request)?.ended ?? model.capture.end);
  if (!wouldShowFetches || !hasLogGrownAtBroker(position, span)) return null;

  // If the consumer waited for a response during most of the stop, it is the broker or the network that stopped.
  const middleOfStop = middleOf(span);
  if (hasUnansweredFetchBefore(model, position, middleOfStop)) return null;

  // If the capture has the consumer's commits, the rule `consumer-stopped` reports it instead.
  if (committedOffsetsOfConsumer(model, position).length > 0) return null;
  if (mayBeReassigned(model, position, secondsAt(lastRecordsAt))) return null;

  return { position, ...span, records: (logEnd.at(span.to) ?? 0) - deliveredTo };
}

/** When the connection last got records. The lag is sampled only at responses with records, so its last sample has that time. */
export function lastResponseWithRecords({ fetchLag }: FetchPosition) {
  return fetchLag?.lastSeenAt ?? null;
}

/** The time in which unread records were waiting and the connection was open; null unless it is unusually long. */
function longUnreadSpan(model: Model, position: FetchPosition, logEnd: Gauge): Period | null {
  const lastRecordsAt = lastRecordsTime(position);
  const logEndSeenAt = secondsAt(logEnd.lastSeenAt);
  const minSeconds = minStopSeconds(position);

  const secondsWithoutRecords = Math.min(secondsAt(model.capture.end), logEndSeenAt) - lastRecordsAt;
  if (secondsWithoutRecords < minSeconds) return null;

  const firstUnreadOffset = Math.max(position.deliveredTo, position.offset);
  const from = waitingSince(logEnd, firstUnreadOffset, lastRecordsAt);
  if (from === null) return null;

  const closedAt = connectionOf(model, position.request)?.ended;
  const to = closedAt ? Math.min(logEndSeenAt, secondsAt(closedAt)) : logEndSeenAt;
  return to - from < minSeconds ? null : { from, to };
}

/** How long a stop must last to be unusual, given the earlier pauses in which this consumer got no records. */
function minStopSeconds(position: FetchPosition): number {
  const { request: firstFetch, longestPauseMillis, pausedMillis } = position;
  const activeSeconds = lastRecordsTime(position) - secondsAt(firstFetch.sentAt);
  const usualPauseSeconds = usualSilenceSeconds(longestPauseMillis / 1000, pausedMillis / 1000, activeSeconds);

  // A consumer that was not keeping up stops fetching whenever its buffer is full, so only a long stop counts.
  const minSeconds = wasKeepingUp(position) ? MIN_STALL_SECONDS : RESTART_SECONDS;
  return Math.max(minSeconds, STALL_FACTOR * usualPauseSeconds);
}

/** Whether several responses took the consumer to the log end. */
export function wasKeepingUp({ catchUps }: FetchPosition): boolean {
  const intervalsBetweenCatchUps = catchUps - 1;
  return intervalsBetweenCatchUps >= MIN_INTERVALS;
}

const unansweredByEndpoint = memoized(({ connections }) => groupBy(connections.unanswered.values(), ({ request }) => request.endpoint));

function hasUnansweredFetchBefore(model: Model, { request: firstFetch }: FetchPosition, time: number): boolean {
  const unanswered = unansweredByEndpoint(model).get(firstFetch.endpoint) ?? [];
  return unanswered
    .filter(({ request }) => request.apiKey === FETCH && request.server === firstFetch.server)
    .some(({ request }) => isAfter(request.sentAt, firstFetch.sentAt) && secondsAt(request.sentAt) < time);
}

/** Whether, after `since`, another connection began to read the partition or the consumer's group rebalanced. */
function mayBeReassigned(model: Model, { group, partition }: FetchPosition, since: number): boolean {
  if (startsIn(model, partition).latest > since) return true;
  if (group === null) return false;

  const lastRebalanceAt = memberships(model).get(group)?.rebalances?.last;
  return secondsAt(lastRebalanceAt) > since;
}
