import { groupBy, lastWhere, type NonEmpty } from '../../../../base/collections.ts';
import { compareTimes, elapsed, isAfter, isKnownBefore } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import { REPETITION_MILLIS } from '../../../../request/timings.ts';
import { connectionOf } from '../../../entities/connections/connections.ts';
import { offsetsByGroup } from '../../../entities/consumers/offsets.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import type { Membership } from '../../../entities/groups/memberships.ts';
import type { LastingState } from '../../../findings/course.ts';
import { showsAllBrokers } from '../../../inference/capture/capture-point.ts';
import { wouldShowTraffic } from '../../../inference/capture/coverage.ts';
import { wouldShowClosing } from '../../../inference/capture/tcp-coverage.ts';
import type { PollTimeout } from '../../../inference/groups/poll-timeouts.ts';
import type { Removal } from '../../../inference/groups/removals.ts';
import { laterJoinOf } from '../../../inference/groups/successors.ts';
import { heartbeatMillisOf } from '../../../inference/groups/withdrawals.ts';
import { HEARTBEATS_PER_SESSION, type Member } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import { instantAt, secondsAt, secondsOf } from '../../../model/statistics/series.ts';

// Decides whether a loop of timeouts goes on. Consumers may share a client id, so they are told apart by their connections. But a loop
// outlasts its connection when the coordinator or the consumer restarts.

/** The requests that show the timeouts on one connection, in order. */
type Timeouts = NonEmpty<RequestInfo>;

/** A consumer that has timed out repeatedly is due to time out again after the same time, unless it has committed or exited since. */
export function nextTimeouts(model: Model, { group, members }: Membership, timeouts: readonly (Removal | PollTimeout)[]): LastingState[] {
  const requests = timeouts.map(({ request }) => request).sort((one, other) => compareTimes(one.sentAt, other.sentAt));
  const byConnection = [...groupBy(requests, ({ endpoint }) => endpoint).values()];
  const pollTimeouts = new Map(timeouts.filter((timeout) => 'rejoin' in timeout).map((timeout) => [timeout.request, timeout]));
  const previousTimeoutOf = previousTimeouts(model, byConnection);

  const commits = (offsetsByGroup(model).get(group) ?? []).flatMap(({ lastCommit }) => lastCommit ?? []);
  const commitsByClient = groupBy(commits, ({ client }) => client);
  const membersByClient = groupBy(members, ({ lastRequest }) => lastRequest.client);

  return byConnection.flatMap((itsTimeouts) => {
    const latest = latestOf(itsTimeouts);
    const previous = previousTimeoutOf(itsTimeouts);
    if (previous === undefined) return [];

    const intervalMillis = elapsed(previous.sentAt, latest.sentAt);
    const hasCommitted = commitsByClient.get(latest.client)?.some(({ sentAt }) => isAfter(sentAt, latest.sentAt));
    if (intervalMillis > REPETITION_MILLIS || hasCommitted) return [];
    if (!isStillRunning(model, latest, membersByClient.get(latest.client)?.at(-1))) return [];

    const dueAt = Math.max(secondsOf(latest.sentAt) + intervalMillis / 1000, nextSignAt(model, group, pollTimeouts.get(latest)));
    return [{ confirmedAt: instantAt(dueAt), isOver: false }];
  });
}

/**
 * Each batch takes longer while the backlog grows. But the fault lasts while the consumer is away, and returns one poll interval after it is
 * back. In seconds since 1970; 0 if the capture shows neither.
 */
function nextSignAt(model: Model, group: Group, timeout: PollTimeout | undefined): number {
  if (timeout === undefined) return 0;

  const { request, rejoin, intervalMillis, how, state } = timeout;
  const unnoticedMillis = how === 'silent' ? HEARTBEATS_PER_SESSION * heartbeatMillisOf(state) : 0;
  if (rejoin !== null) return secondsOf(rejoin.answeredAt) + ((intervalMillis ?? 0) + unnoticedMillis) / 1000;
  if (laterJoinOf(model, group, request) !== undefined) return 0;

  const isAway = connectionOf(model, request)?.outcome === 'open' && wouldShowClosing(model);
  return isAway && wouldShowTraffic(model, request, request.answeredAt, null) ? secondsAt(model.capture.end) : 0;
}

function latestOf(timeouts: Timeouts): RequestInfo {
  return timeouts.at(-1) ?? timeouts[0];
}

/**
 * Returns a function that finds the timeout before a connection's latest one. The first timeout on a connection continues those of a
 * closed one of the same client. A restarted consumer may have another address or id, so it also continues any loop that was cut off.
 */
function previousTimeouts(model: Model, byConnection: readonly Timeouts[]): (timeouts: Timeouts) => RequestInfo | undefined {
  const closed = byConnection
    .flatMap((timeouts) => {
      const latest = latestOf(timeouts);
      const closedAt = connectionOf(model, latest)?.ended;
      return closedAt ? { latest, closedAt, isLoop: timeouts.length > 1 } : [];
    })
    .sort((one, other) => compareTimes(one.closedAt, other.closedAt));
  const closedByClient = groupBy(closed, ({ latest }) => latest.client);
  const closedLoops = closed.filter(({ isLoop }) => isLoop);

  return (timeouts) => {
    if (timeouts.length > 1) return timeouts.at(-2);

    const [{ client, sentAt }] = timeouts;
    const lastClosedBefore = (some: typeof closed) => lastWhere(some, ({ closedAt }) => isKnownBefore(closedAt, sentAt));
    return (lastClosedBefore(closedByClient.get(client) ?? []) ?? lastClosedBefore(closedLoops))?.latest;
  };
}

/** `latestMember` is the latest one with the client id and host of `timeout`. */
function isStillRunning(model: Model, timeout: RequestInfo, latestMember: Member | undefined): boolean {
  const connection = connectionOf(model, timeout);
  if (connection?.outcome === 'open') return true;

  const latestConnection = latestMember && connectionOf(model, latestMember.lastRequest);
  const hasReconnected = latestConnection?.outcome === 'open' && isAfter(latestConnection.first, timeout.sentAt);
  if (hasReconnected) return true;

  // A consumer that is busy with a batch reconnects only with its next poll, and the capture must be able to show that.
  const endedByServer = (latestConnection ?? connection)?.endedBy === 'server';
  return endedByServer && showsAllBrokers(model);
}
