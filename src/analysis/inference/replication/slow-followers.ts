import { groupBy, sumOf } from '../../../base/collections.ts';
import { elapsed, type Span } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { EARLY_MILLIS } from '../../../request/timings.ts';
import { type Broker, brokerAt, brokerWithId } from '../../entities/brokers/brokers.ts';
import { type Model, memoized } from '../../model/model.ts';
import { type ReplicationLink, SLOW_FOLLOWER_MILLIS, type SlowPeriod } from '../../model/replication/confirmations.ts';
import type { CoarseLatency } from '../../model/statistics/coarse-latency.ts';
import { type NetworkPath, pathKey, paths, pathsTo } from '../network/paths.ts';
import { IntervalIndex, interval } from '../statistics/intervals.ts';

// A follower confirms the records of a Fetch response by sending its next Fetch. A write with acks=all waits for that confirmation from
// each follower in the ISR. A link is one follower's replication from one listener of a leader.

/** On a busy host, followers take turns at being slow for a few seconds. */
const MIN_PERIOD_MILLIS = 10_000;
/** A follower stands out if it takes this many times as long as another. */
const TIMES_SLOWER = 4;

/** How a follower kept up with a leader in some period. */
export interface FollowerPace {
  readonly broker: Broker;
  /** The median time from a Fetch response with uncommitted records to the next Fetch. */
  readonly delayMillis: number;
  readonly path: NetworkPath | undefined;
}

/** A period in which the writes at a leader waited for one follower in the ISR. */
export interface SlowFollowerPeriod extends FollowerPace, Span {
  readonly leader: Broker;
  readonly link: ReplicationLink;
  /** The number of slow confirmations. */
  readonly count: number;
  /** The follower was slow for all the time in which it was seen to confirm records. */
  readonly isThroughout: boolean;
  /** The leader's other followers in the same period, the fastest first. */
  readonly others: readonly FollowerPace[];
}

export const slowFollowers = memoized((model): SlowFollowerPeriod[] =>
  model.confirmations.slowPeriods.all().flatMap((period) => slowFollowerIn(model, period) ?? []),
);

/** Null unless the follower was slow for long enough, and much slower than is usual at its leader. */
function slowFollowerIn(model: Model, period: SlowPeriod): SlowFollowerPeriod | null {
  const { link, first, last, delays, slowCount } = period;
  const pace = paceOf(model, link, delays);
  const isSlowForLong = elapsed(first, last) >= MIN_PERIOD_MILLIS && pace.delayMillis >= SLOW_FOLLOWER_MILLIS;
  if (!isSlowForLong) return null;

  // If the baseline is slow too, the cause may be the leader's own network.
  const others = pacesOfOtherFollowers(model, period);
  const [fastestOther] = others;
  const leader = brokerAt(model, link.request.server);
  const baselineMillis = fastestOther?.delayMillis ?? shortestRoundTrip(model, leader);
  const standsOut = pace.delayMillis >= TIMES_SLOWER * baselineMillis;
  if (!standsOut) return null;

  const wasSlowFromStart = elapsed(link.request.answeredAt, first) < EARLY_MILLIS;
  const isStillSlow = link.openSlowPeriod?.first === first;
  return { ...pace, leader, link, first, last, count: slowCount, isThroughout: wasSlowFromStart && isStillSlow, others };
}

const slowPeriodsByTime = memoized(
  (model) => new IntervalIndex(model.confirmations.slowPeriods.all(), ({ first, last }) => interval(first, last)),
);
const linksByLeader = memoized((model) => groupBy(model.confirmations.links.values(), ({ request }) => request.server));

/** The fastest comes first. */
function pacesOfOtherFollowers(model: Model, { link, first, last }: SlowPeriod): FollowerPace[] {
  const simultaneousPeriods = groupBy(slowPeriodsByTime(model).overlapping(interval(first, last)), (period) => period.link);
  const linksOfLeader = linksByLeader(model).get(link.request.server) ?? [];
  const otherLinks = linksOfLeader.filter(({ nodeId, delays }) => nodeId !== link.nodeId && !delays.isEmpty);
  const paces = otherLinks.map((otherLink) => {
    const delays = delaysDuring({ first, last }, otherLink, simultaneousPeriods.get(otherLink) ?? []);
    return paceOf(model, otherLink, delays);
  });
  return paces.sort((one, other) => one.delayMillis - other.delayMillis);
}

function paceOf(model: Model, { nodeId, request }: ReplicationLink, delays: CoarseLatency): FollowerPace {
  return {
    broker: brokerWithId(model, nodeId, request.server),
    delayMillis: delays.percentiles()?.p50 ?? Number.NaN,
    path: paths(model).get(pathKey({ client: request.endpoint, server: request.server })),
  };
}

/** Approximates a follower's delays in a span. The model has delays only for each slow period, and for the link as a whole. */
function delaysDuring(span: Span, link: ReplicationLink, slowPeriods: readonly SlowPeriod[]): CoarseLatency {
  const slowMillis = sumOf(slowPeriods, (period) => overlapMillis(span, period));
  const wasMostlyPrompt = slowMillis < elapsed(span.first, span.last) / 2;
  if (wasMostlyPrompt) return link.delays;

  return slowPeriods.map(({ delays }) => delays).reduce((one, other) => one.joined(other));
}

function overlapMillis(span: Span, period: SlowPeriod): number {
  const origin = span.first;
  const start = Math.max(0, elapsed(origin, period.first));
  const end = Math.min(elapsed(origin, span.last), elapsed(origin, period.last));
  return end - start;
}

/** Infinite if no round trip to the broker is known. */
function shortestRoundTrip(model: Model, { servers }: Broker): number {
  const roundTrips = servers.flatMap((server) => pathsTo(model, server)).flatMap(({ rttMillis }) => rttMillis ?? []);
  return roundTrips.reduce((one, other) => Math.min(one, other), Number.POSITIVE_INFINITY);
}

/** Whether a server is a listener of the leader. The listener for followers may never be advertised, which leaves only its host to go by. */
export function isLeader({ leader, link }: SlowFollowerPeriod, server: Server): boolean {
  return leader.nodeId === null ? server.host === link.request.server.host : leader.servers.includes(server);
}

/** Whether the TCP round trip accounts for most of a follower's delay. */
export function hasSlowNetwork({ path, delayMillis }: FollowerPace): boolean {
  return (path?.rttMillis ?? 0) >= delayMillis / 2;
}
