// Decides which slow responses of a server belong together, and whether they were confined to the shutdown of another broker.

import { groupBy, isNonEmpty, maxOf, type NonEmpty } from '../../../base/collections.ts';
import { elapsed } from '../../../request/instants.ts';
import { TIMEOUT_MILLIS } from '../../../request/timings.ts';
import type { Model } from '../../model/model.ts';
import { isFrequent, splitAtGaps } from '../statistics/episodes.ts';
import { brokerOf, type Outage } from './outages/outage.ts';
import { outageAt } from './outages/outages.ts';
import { BROKER_SHUTDOWN_MILLIS } from './outages/stop-timings.ts';
import type { ResponseWait } from './waits.ts';

/** Fewer slow responses within a minute may come from a broker that was busy for a moment. */
export const MIN_SLOW_RESPONSES = 5;
/** The window in which MIN_SLOW_RESPONSES are counted. */
const WINDOW_MILLIS = 60_000;
/** An episode is a series of slow responses (waits) at one server. It ends after this long without one. */
const MAX_PAUSE_MILLIS = WINDOW_MILLIS;

export interface SlowEpisode {
  readonly waits: NonEmpty<ResponseWait>;
  /** The controlled shutdown of another broker, if all the waits happened while it handed over its partitions. */
  readonly shutdown: Outage | null;
}

/** The episodes that are worth a finding, the one with the longest wait first. `waits` are those of one server, sorted by time. */
export function slowEpisodes(model: Model, waits: readonly ResponseWait[]): SlowEpisode[] {
  return splitAtPauses(model, waits)
    .flatMap((run) => splitAtShutdowns(model, run))
    .filter((episode) => isNotable(episode.waits))
    .sort((one, other) => longestMillis(other.waits) - longestMillis(one.waits));
}

/** The shutdown that explains all of `selectedWaits`, which are some of the waits at a server; null if there is none. */
export function shutdownBehind(model: Model, selectedWaits: NonEmpty<ResponseWait>, serverWaits: readonly ResponseWait[]): Outage | null {
  const episode = slowEpisodes(model, serverWaits).find(({ waits }) => waits.includes(selectedWaits[0]));
  if (episode === undefined) return null;

  const inEpisode = new Set(episode.waits);
  return selectedWaits.every((wait) => inEpisode.has(wait)) ? episode.shutdown : null;
}

/** Whether the waits of an episode are more than a few. Long waits in a row count even if they don't fit into one window. */
export function isSustained(waits: readonly ResponseWait[]): boolean {
  if (waits.filter(({ overdueMillis }) => overdueMillis >= TIMEOUT_MILLIS).length >= MIN_SLOW_RESPONSES) return true;

  const requests = waits.map(({ request }) => request);
  return isFrequent(requests, MIN_SLOW_RESPONSES, WINDOW_MILLIS);
}

function isNotable(waits: readonly ResponseWait[]): boolean {
  return longestMillis(waits) >= TIMEOUT_MILLIS || isSustained(waits);
}

function longestMillis(waits: readonly ResponseWait[]): number {
  return maxOf(waits, ({ overdueMillis }) => overdueMillis);
}

function splitAtPauses(model: Model, waits: readonly ResponseWait[]): NonEmpty<ResponseWait>[] {
  const timed = waits.map((wait) => ({ wait, first: wait.request.sentAt, millis: millisWithDowntime(model, wait) }));
  return splitAtGaps(timed, MAX_PAUSE_MILLIS)
    .map((run) => run.map(({ wait }) => wait))
    .filter(isNonEmpty);
}

/**
 * The length of a wait, extended to the end of the broker's outage if the wait ended in one. A broker that is down sends no slow responses,
 * so its downtime must not count as a pause that ends the episode.
 */
function millisWithDowntime(model: Model, { broker, request: { server, sentAt, answeredAt }, delayMillis }: ResponseWait): number {
  const isOfSameBroker = (outage: Outage) => brokerOf(model, outage) === broker;
  const recoveredAt = outageAt(model, server, answeredAt, isOfSameBroker)?.recoveredAt;
  return recoveredAt ? Math.max(delayMillis, elapsed(sentAt, recoveredAt)) : delayMillis;
}

function splitAtShutdowns(model: Model, run: NonEmpty<ResponseWait>): SlowEpisode[] {
  const byShutdown = groupBy(run, (wait) => shutdownDuring(model, wait));

  // A shutdown explains nothing if the server was also slow outside it, with a wait of at least half the longest one (a heuristic).
  const atOtherTimes = byShutdown.get(null) ?? [];
  const isSlowAnyway = isNotable(atOtherTimes) && longestMillis(atOtherTimes) >= longestMillis(run) / 2;
  if (isSlowAnyway) return [{ waits: run, shutdown: null }];

  return Array.from(byShutdown, ([shutdown, waits]) => ({ waits, shutdown }));
}

/** In the first seconds of a controlled shutdown, the other brokers take over the partitions and load the groups of the one that stops. */
function shutdownDuring(model: Model, { broker, until: waitEnd, request: { server, sentAt } }: ResponseWait): Outage | null {
  const isHandover = (outage: Outage) => {
    const isShutdownOfOtherBroker = outage.kind === 'shutdown' && brokerOf(model, outage) !== broker;
    const millisIntoShutdown = elapsed(outage.first, waitEnd);
    return isShutdownOfOtherBroker && millisIntoShutdown > 0 && millisIntoShutdown < BROKER_SHUTDOWN_MILLIS;
  };
  return outageAt(model, server, sentAt, isHandover) ?? null;
}
