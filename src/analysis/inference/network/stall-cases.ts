import { groupBy, lastWhere, maxBy, maxOf, type NonEmpty } from '../../../base/collections.ts';
import { type Episode, STALL_MILLIS, type StallEvidence } from '../../../pipeline/tcp/connection-facts.ts';
import { elapsed } from '../../../request/instants.ts';
import { IDLE_MILLIS as MIN_FIREWALL_TIMEOUT_MILLIS, MIN_RTO_MILLIS, RECOVERY_MILLIS } from '../../../request/timings.ts';
import { peerHost, type TcpStall } from '../../entities/connections/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { splitAtGaps, type Timed } from '../statistics/episodes.ts';
import { lossCountsOf } from './episode-counts.ts';
import { hasDataWithin, type NetworkPath, stalls } from './paths.ts';

// Collects the circumstances of stalls, from which causes.ts decides what caused them. Here a stall is a wait of seconds in which a
// connection's data was not acknowledged. A path is the network between one client host and one server.

/** Random loss explains a stall if it would produce one of that length in at least about one of 100 such episodes. */
const MIN_EXPECTED_STALLS = 0.01;
/** A connection counts as idle if it had been silent this long before its stall, and otherwise as active. */
const MIN_IDLE_MILLIS = STALL_MILLIS;

/**
 * Simultaneous stalls on one path, with their circumstances. The evidence is that of the longest stall, which had most time to collect it.
 */
export interface StallCase extends StallEvidence {
  readonly isIpv6: boolean;
  /** The packet loss rate at that time makes a stall of this length likely. */
  readonly isLikelyByLoss: boolean;
  /** All the connections had been idle, and none of them recovered. */
  readonly wereIdleAndNeverRecovered: boolean;
  /** The first connection to stall had been idle for long enough to hit a common firewall timeout. */
  readonly wasIdleLong: boolean;
  /** The receiving host sent data on this path during the stalls, or just after them. */
  readonly isPathWorking: boolean;
  /** Connections of the same client host or server that had not been idle stalled at the same time. */
  readonly didActiveConnectionsFail: boolean;
}

/** `simultaneousStalls` are on one path, and sorted by time. */
export function stallCaseOf(
  model: Model,
  simultaneousStalls: NonEmpty<TcpStall>,
  path: NetworkPath,
  { isLikelyByLoss }: Pick<StallCase, 'isLikelyByLoss'>,
): StallCase {
  const span = extent(simultaneousStalls.map(presumedSpan) as NonEmpty<Timed>);
  const { evidence, sender } = longestOf(simultaneousStalls);
  const directionFromReceiver = sender === 'client' ? path.toClient : path.toServer;

  const { byHost, byServer } = activeFailures(model);
  const failuresOfHost = byHost.get(path.host) ?? [];
  const failuresOfServer = byServer.get(path.server.address) ?? [];

  return {
    ...(evidence as StallEvidence),
    isIpv6: path.server.isIpv6,
    isLikelyByLoss,
    wereIdleAndNeverRecovered: simultaneousStalls.every((stall) => stall.idleMillis >= MIN_IDLE_MILLIS && stall.outcome !== 'recovered'),
    wasIdleLong: simultaneousStalls[0].idleMillis >= MIN_FIREWALL_TIMEOUT_MILLIS,
    isPathWorking: hasDataWithin(directionFromReceiver, span.first, span.millis + RECOVERY_MILLIS),
    didActiveConnectionsFail: overlapsAny(span, failuresOfHost) || overlapsAny(span, failuresOfServer),
  };
}

/** The periods in which active (not idle) connections stalled on a path that delivered nothing. */
const activeFailures = memoized((model) => {
  const activeStalls = stalls(model).filter((stall) => stall.evidence?.delivered === 'nothing' && stall.idleMillis < MIN_IDLE_MILLIS);
  return { byHost: periodsBy(activeStalls, peerHost), byServer: periodsBy(activeStalls, ({ server }) => server.address) };
});

/** For each key, the periods that its stalls cover. Stalls that overlap form one period. */
function periodsBy(sortedStalls: readonly TcpStall[], keyOf: (stall: TcpStall) => string): Map<string, Timed[]> {
  const periods = new Map<string, Timed[]>();
  const maxGapMillis = 0;
  for (const [key, group] of groupBy(sortedStalls, keyOf)) {
    periods.set(key, splitAtGaps(group.map(presumedSpan), maxGapMillis).map(extent));
  }
  return periods;
}

/** `periods` are sorted and disjoint, so only the last one that begins before the span's end needs to be checked. */
function overlapsAny(span: Timed, periods: readonly Timed[]): boolean {
  const beginsBySpanEnd = (period: Timed) => elapsed(span.first, period.first) <= span.millis;
  const lastsUntilSpanStart = (period: Timed) => period.millis >= elapsed(period.first, span.first);
  const candidate = lastWhere(periods, beginsBySpanEnd);
  return candidate !== undefined && lastsUntilSpanStart(candidate);
}

/** Whether an episode of random packet loss is likely to have produced a stall of this length. */
export function isExplainedByLoss(stall: TcpStall, episode: Episode): boolean {
  // The stall must begin within the episode, or less than STALL_MILLIS before or after it.
  const millisBeforeEpisode = elapsed(stall.first, episode.first);
  const millisAfterEpisode = elapsed(episode.last, stall.first);
  const isNearEpisode = millisBeforeEpisode < STALL_MILLIS && millisAfterEpisode < STALL_MILLIS;
  return episode.kind === 'loss' && isNearEpisode && expectedStallCount(episode, stall.maxPossibleMillis) >= MIN_EXPECTED_STALLS;
}

/** How many stalls of this length the episode's loss rate would produce by chance. */
function expectedStallCount(episode: Episode, stallMillis: number): number {
  const { lostSegments, sentSegments } = lossCountsOf(episode);
  // Each retransmission timeout (RTO) doubles the wait, so a stall of 3.2 s takes about log2(3200 / 200) = 4 timeouts in a row.
  const timeoutsInARow = Math.log2(stallMillis / MIN_RTO_MILLIS);
  // A timeout happens if either the segment or its ACK is lost, which is about twice as likely as one loss.
  const timeoutProbability = (2 * lostSegments) / sentSegments;
  return sentSegments * timeoutProbability ** timeoutsInARow;
}

/** Groups the stalls that overlap or are at most STALL_MILLIS apart. `stalls` must be sorted by time. */
export function groupSimultaneous(stalls: readonly TcpStall[]): NonEmpty<TcpStall>[] {
  const spans = stalls.map((stall) => ({ ...presumedSpan(stall), stall }));
  return splitAtGaps(spans, STALL_MILLIS).map((run) => run.map(({ stall }) => stall) as NonEmpty<TcpStall>);
}

export function longestOf(stalls: readonly TcpStall[]): TcpStall {
  return maxBy(stalls, ({ millis }) => millis);
}

/** The longest that a stall can have lasted: until its next retransmission was due. */
function presumedSpan({ first, maxPossibleMillis }: TcpStall): Timed {
  return { first, millis: maxPossibleMillis };
}

/** The period from the start of the first item to the latest end of any. */
export function extent(run: NonEmpty<Timed>): Timed {
  const [{ first }] = run;
  return { first, millis: maxOf(run, (item) => elapsed(first, item.first) + item.millis) };
}
