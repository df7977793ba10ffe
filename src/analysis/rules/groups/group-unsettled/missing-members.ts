// Tells a hang from a slow batch. Both make a consumer withdraw from its group, but a slow one joins again as soon as its batch is done.

import { maxOf } from '../../../../base/collections.ts';
import type { Instant } from '../../../../contract/time.ts';
import { elapsed, isKnownBefore } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import { connectionOf } from '../../../entities/connections/connections.ts';
import { offsetsByGroup } from '../../../entities/consumers/offsets.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import { trafficHiddenSince } from '../../../inference/capture/coverage.ts';
import { wouldShowClosing } from '../../../inference/capture/tcp-coverage.ts';
import { movedAt } from '../../../inference/consumers/commit-rhythm.ts';
import { MAX_UNSEEN_MARKERS } from '../../../inference/consumers/consumers.ts';
import { commitsHiddenSince } from '../../../inference/consumers/lag/lag-coverage.ts';
import { POLL_TOLERANCE_MILLIS } from '../../../inference/groups/poll-intervals.ts';
import type { PollTimeout } from '../../../inference/groups/poll-timeouts.ts';
import { laterJoinOf } from '../../../inference/groups/successors.ts';
import type { Model } from '../../../model/model.ts';
import { instantAt, secondsAt } from '../../../model/statistics/series.ts';
import type { PartitionOffset } from '../../../wording/consumers/partition-offsets.ts';

/** A consumer probably hangs once it has stayed away for this long, or for one more poll interval if that is shorter. This is a heuristic. */
const HANG_MILLIS = 60_000;

/** A member that did not join again on the same connection after its poll timeout. */
export interface MissingMember {
  readonly timeout: PollTimeout;
  /**
   * - `hung`: it kept its connection, and stayed away for long.
   * - `replaced`: it joined on a new connection, as after a restart.
   * - `unknown`: the capture shows too little of the time after its timeout.
   */
  readonly fate: 'hung' | 'replaced' | 'unknown';
  /** It kept its connection and stayed away for long, whether or not it was replaced afterwards. */
  readonly hasStayedAway: boolean;
  /** Until when its connection to the coordinator stayed open, as far as the capture would show a JoinGroup on it. */
  readonly connectedUntil: Instant | null;
}

/** In the order of their timeouts. If some members came back from a slow batch, only the `hung` ones are returned. */
export function missingMembers(model: Model, group: Group, timeouts: readonly PollTimeout[]): MissingMember[] {
  const returnsMillis = timeouts.flatMap(({ request, rejoin }) => (rejoin ? elapsed(request.sentAt, rejoin.sentAt) : []));
  const longestReturnMillis = maxOf(returnsMillis, (millis) => millis);

  const missing = timeouts
    .filter(({ rejoin }) => rejoin === null)
    .map((timeout) => missingMember(model, group, timeout, longestReturnMillis));
  return returnsMillis.length === 0 ? missing : missing.filter(({ fate }) => fate === 'hung');
}

function missingMember(model: Model, group: Group, timeout: PollTimeout, longestReturnMillis: number): MissingMember {
  const { request, intervalMillis } = timeout;
  const connectedUntil = observedUntil(model, request);
  const laterJoin = laterJoinOf(model, group, request);
  const absentUntil = laterJoin && isKnownBefore(laterJoin.sentAt, connectedUntil) ? laterJoin.sentAt : connectedUntil;

  const minAbsentMillis = Math.max(Math.min(intervalMillis ?? HANG_MILLIS, HANG_MILLIS), 2 * longestReturnMillis);
  const hasStayedAway = wouldShowClosing(model) && elapsed(request.sentAt, absentUntil) >= minAbsentMillis;

  const facts = { timeout, connectedUntil, hasStayedAway };
  if (laterJoin !== undefined) return { ...facts, fate: 'replaced' };
  return { ...facts, fate: hasStayedAway ? 'hung' : 'unknown' };
}

/** The end of a request's connection, or the first time after the request at which the capture may lack some of its packets. */
function observedUntil(model: Model, request: RequestInfo): Instant | null {
  const end = connectionOf(model, request)?.ended ?? model.capture.end;
  if (end === null) return null;

  const hiddenSince = trafficHiddenSince(model, request, request.answeredAt, end);
  return hiddenSince === null ? end : instantAt(hiddenSince);
}

/** The committed offsets at which a member stopped, if records wait there and no member has committed any of them since. */
export function unpassedOffsets(model: Model, group: Group, { member, request }: PollTimeout): PartitionOffset[] {
  const leftAt = secondsAt(request.answeredAt);
  const end = secondsAt(model.capture.end);
  return (offsetsByGroup(model).get(group) ?? []).flatMap((committedOffset) => {
    const { partition, committed, log } = committedOffset;
    // A successor may repeat the member's offset, just as the member may have repeated that of a predecessor.
    const isOfMember = committedOffset.advancingMember === member || committedOffset.member === member;
    if (committed.value === null || !isOfMember) return [];

    // Records that were written after the member left cannot have made it hang.
    const logEndAtLeave = log?.highWatermark.at(leftAt) ?? null;
    if (logEndAtLeave !== null && logEndAtLeave <= committed.value) return [];

    const hasWaitingRecords = (log?.highWatermark.value ?? 0) - committed.value > MAX_UNSEEN_MARKERS;
    // A consumer may commit as it leaves.
    const hasMovedSince = movedAt(committedOffset) > leftAt + POLL_TOLERANCE_MILLIS / 1000;
    const wouldShowCommit = commitsHiddenSince(model, committedOffset, end) === null;
    return hasWaitingRecords && !hasMovedSince && wouldShowCommit ? { partition, offset: committed.value } : [];
  });
}
