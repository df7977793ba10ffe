import { groupBy, sumOf } from '../../../base/collections.ts';
import { elapsed, type Span } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { EARLY_MILLIS } from '../../../request/timings.ts';
import { type Broker, brokerAt, brokerWithId } from '../../entities/brokers.ts';
import type { CoarseLatency } from '../../model/coarse-latency.ts';
import { type ReplicationLink, SLOW_FOLLOWER_MILLIS, type SlowPeriod } from '../../model/confirmations.ts';
import { type Model, memoized } from '../../model/model.ts';
import { Intervals, interval } from '../intervals.ts';
import { type Path, pathKey, paths, pathsTo } from '../network/paths.ts';
import type { Wait } from './waits.ts';

/** On a busy host, followers take turns at being slow for a few seconds. */
const MIN_PERIOD_MILLIS = 10_000;
/** A follower stands out if it takes this many times as long as another. */
const TIMES_SLOWER = 4;
/** Records that just miss a Fetch response wait for its confirmation, and then for their own. */
const CONFIRMATIONS_PER_WRITE = 2;

/** How a follower kept up with a leader in some period. */
export interface FollowerPace {
  readonly broker: Broker;
  /** The median time from a Fetch response with uncommitted records to the next Fetch. */
  readonly delayMillis: number;
  readonly path: Path | undefined;
}

/** A period in which the writes at a leader waited for one follower in the ISR. */
export interface SlowFollower extends FollowerPace, Span {
  readonly leader: Broker;
  readonly link: ReplicationLink;
  readonly count: number;
  /** The follower was slow for all the time in which it was seen to confirm records. */
  readonly isThroughout: boolean;
  /** The leader's other followers in the same period, the fastest first. */
  readonly others: readonly FollowerPace[];
}

export const slowFollowers = memoized((model): SlowFollower[] => {
  const periods = model.confirmations.slowPeriods.all();
  const byTime = new Intervals(periods, ({ first, last }) => interval(first, last));
  const links = groupBy(model.confirmations.links.values(), ({ request }) => request.server);
  return periods.flatMap(({ link, first, last, delays, slowCount }) => {
    const own = paceOf(model, link, delays);
    if (!(elapsed(first, last) >= MIN_PERIOD_MILLIS && own.delayMillis >= SLOW_FOLLOWER_MILLIS)) return [];
    const { server } = link.request;
    const simultaneous = groupBy(byTime.overlapping(interval(first, last)), (period) => period.link);
    const others = (links.get(server) ?? [])
      .filter((other) => other.nodeId !== link.nodeId && !other.delays.isEmpty)
      .map((other) => paceOf(model, other, delaysDuring({ first, last }, other, simultaneous.get(other) ?? [])))
      .sort((one, other) => one.delayMillis - other.delayMillis);
    const leader = brokerAt(model, server);
    // If all followers are slow, or the only one is no further away than the clients, the cause may be the leader's own network.
    const usualMillis = others[0]?.delayMillis ?? shortestRoundTrip(model, leader);
    const isThroughout = link.current?.first === first && elapsed(link.request.answeredAt, first) < EARLY_MILLIS;
    return own.delayMillis >= TIMES_SLOWER * usualMillis
      ? { ...own, leader, link, first, last, count: slowCount, isThroughout, others }
      : [];
  });
});

function paceOf(model: Model, { nodeId, request }: ReplicationLink, delays: CoarseLatency): FollowerPace {
  return {
    broker: brokerWithId(model, nodeId, request.server),
    delayMillis: delays.percentiles()?.p50 ?? Number.NaN,
    path: paths(model).get(pathKey({ client: request.endpoint, server: request.server })),
  };
}

/** The delays of a follower's slow periods if these cover most of a span, and otherwise all its delays. */
function delaysDuring({ first, last }: Span, link: ReplicationLink, periods: readonly SlowPeriod[]): CoarseLatency {
  const millis = elapsed(first, last);
  const covered = sumOf(periods, (period) => Math.min(millis, elapsed(first, period.last)) - Math.max(0, elapsed(first, period.first)));
  return covered < millis / 2 ? link.delays : periods.map(({ delays }) => delays).reduce((one, other) => one.joined(other));
}

/** Infinite if no round trip to the broker is known. */
function shortestRoundTrip(model: Model, { servers }: Broker): number {
  const all = servers.flatMap((server) => pathsTo(model, server)).flatMap(({ rttMillis }) => rttMillis ?? []);
  return all.reduce((one, other) => Math.min(one, other), Number.POSITIVE_INFINITY);
}

/** Whether a server is a listener of the leader. The listener for followers may never be advertised, which leaves only its host to go by. */
export function isLeader({ leader, link }: SlowFollower, server: Server): boolean {
  return leader.nodeId === null ? server.host === link.request.server.host : leader.servers.includes(server);
}

/** Whether the TCP round trip accounts for most of a follower's delay. */
export function hasSlowNetwork({ path, delayMillis }: FollowerPace): boolean {
  return (path?.rttMillis ?? 0) >= delayMillis / 2;
}

const slowByTime = memoized((model) => new Intervals(slowFollowers(model), ({ first, last }) => interval(first, last, EARLY_MILLIS)));

/**
 * Groups the waits at one server by the slow follower that explains them, or by null. A follower explains the waits for the ISR during its
 * slow periods if its delay accounts for at least half of their median.
 */
export function waitsByFollower(model: Model, waits: readonly Wait[]) {
  const periodOf = ({ needsIsr, request, until }: Wait) =>
    needsIsr ? slowByTime(model).findLast(interval(request.sentAt, until), (period) => isLeader(period, request.server)) : undefined;
  const explained = new Map<Wait, Broker>();
  for (const [period, during] of groupBy(waits, periodOf)) {
    const median = during.map(({ millis }) => millis).sort((one, other) => one - other)[during.length >> 1] ?? 0;
    if (period === undefined || CONFIRMATIONS_PER_WRITE * period.delayMillis < median / 2) continue;
    for (const wait of during) explained.set(wait, period.broker);
  }
  return groupBy(waits, (wait) => explained.get(wait) ?? null);
}
