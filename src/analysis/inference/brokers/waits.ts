import { groupBy, maxOf, type NonEmpty } from '../../../base/collections.ts';
import type { Instant } from '../../../contract/time.ts';
import { isSamePacket } from '../../../pipeline/capture/packet.ts';
import { compareTimes, elapsed } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { TIMEOUT_MILLIS } from '../../../request/timings.ts';
import { type Broker, brokerAt } from '../../entities/brokers.ts';
import { connectionOf } from '../../entities/connections.ts';
import { type Failure, failuresOf } from '../../entities/failures.ts';
import type { LateResponse } from '../../model/connections.ts';
import { THROTTLED } from '../../model/errors.ts';
import { type Model, memoized } from '../../model/model.ts';
import { pendingUntil } from '../interruptions.ts';
import { faultBehind, type PathFault } from '../network/path-faults.ts';

/** A client's wait for a response, not counting the time that the request allowed the broker to wait. */
export interface Wait extends Omit<LateResponse, 'until'> {
  readonly broker: Broker;
  readonly outcome: 'late' | 'given-up' | 'overdue';
  readonly until: Instant | null;
  /** The earlier request of the connection that had no response yet, and so held this one up. */
  readonly behind?: RequestInfo | undefined;
}

const everyWait = memoized(allWaits);

const byFault = memoized((model) => groupBy(everyWait(model), ({ request, until, millis }) => faultBehind(model, request, until, millis)));

/** The waits for which the broker is responsible, because no network fault explains them. Sorted by start time. */
export function waits(model: Model): Wait[] {
  return byFault(model).get(null) ?? [];
}

/** The waits that a fault explains: the network delayed the request or the response, or the client did not read from its socket. */
export function waitsByFault(model: Model): [PathFault, NonEmpty<Wait>][] {
  return [...byFault(model)].flatMap(([fault, group]) => (fault === null ? [] : [[fault, group]]));
}

/** The requests in flight that had waited so long at the end that a client may time out. Tables count them as unanswered. */
export const requestsOverdue = memoized((model) =>
  everyWait(model).flatMap(({ request, outcome, millis }) => (outcome === 'overdue' && millis >= TIMEOUT_MILLIS ? request : [])),
);

const overdueByEndpoint = memoized((model) => groupBy(requestsOverdue(model), ({ endpoint }) => endpoint));

export function isOverdue(model: Model, { endpoint, sentAt }: RequestInfo): boolean {
  return (overdueByEndpoint(model).get(endpoint) ?? []).some((each) => isSamePacket(each.sentAt, sentAt));
}

function allWaits(model: Model): Wait[] {
  const { late, unanswered } = model.connections;
  const withoutResponse = unanswered.all().flatMap(({ request, isEndedByClose, allowedWait, behind, answeredAt, isSentWhole }): Wait[] => {
    const connection = connectionOf(model, request);
    const isGivenUp = isEndedByClose && connection?.endedBy === 'client';
    if (!isSentWhole || !(isGivenUp || request.responseState === 'in-flight')) return [];
    const until = isGivenUp ? connection.ended : pendingUntil(model, request);
    // A broker processes one request per connection at a time (`SocketServer`), so the time behind an earlier request doesn't count.
    const queuedMillis = Math.max(
      0,
      elapsed(request.sentAt, answeredAt) || 0,
      behind ? behind.allowedWait.allowedMillis - elapsed(behind.request.sentAt, request.sentAt) : 0,
    );
    const millis = elapsed(request.sentAt, until) - queuedMillis - allowedWait.allowedMillis - mutedMillis(model, request);
    const { needsIsr } = behind?.allowedWait ?? allowedWait;
    const broker = brokerAt(model, request.server);
    const outcome = isGivenUp ? 'given-up' : 'overdue';
    return millis > 0
      ? [{ request, behind: behind?.request, broker, millis, needsIsr, until, outcome, queued: 0, clientMillis: millis }]
      : [];
  });
  const answered = late
    .all()
    .filter(({ request, millis }) => millis > 2 * mutedMillis(model, request))
    .map((each): Wait => ({ ...each, broker: brokerAt(model, each.request.server), outcome: 'late' }));
  return [...answered, ...withoutResponse].sort((one, other) => compareTimes(one.request.sentAt, other.request.sentAt));
}

const throttles = memoized((model) =>
  groupBy(
    failuresOf(model).filter(({ code }) => code === THROTTLED),
    ({ request }) => request.client,
  ),
);

/** How long the broker may have muted the connection: it doesn't read from a client while throttling it (KIP-219). */
function mutedMillis(model: Model, { client, sentAt }: RequestInfo): number {
  const isAround = (each: Failure) =>
    elapsed(sentAt, each.first) < each.longestThrottleMillis && elapsed(each.last, sentAt) < each.longestThrottleMillis;
  return maxOf(throttles(model).get(client)?.filter(isAround) ?? [], (each) => each.longestThrottleMillis);
}
