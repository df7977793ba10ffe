import { groupBy, maxOf, unique } from '../../../base/collections.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { Server } from '../../../request/server.ts';
import { RECOVERY_MILLIS } from '../../../request/timings.ts';
import type { Partition } from '../../entities/topics.ts';
import { type Model, memoized } from '../../model/model.ts';
import { secondsOf } from '../../model/series.ts';
import { waitsByCause } from '../brokers/outage-waits.ts';
import type { LagGrowth } from './lag-growth.ts';
import { BUFFERED_POLLS } from './lag-jitter.ts';

// Looks for the cause of a growth in lag, which goes `from` one point to a `peak`. A point has a time in seconds, and the lag as its value.

/** A partition with more than this share of the growth may be a hot one. */
const DOMINANT_SHARE = 0.8;
/** The responses that a consumer waits for between two measurements of its lag. */
const POLL_APIS = apiKeysOf('Fetch', 'OffsetCommit');

/** The partition that accounts for most of the growth, if there is one. */
export function dominantPartition({ partitions, from, peak }: LagGrowth): Partition | undefined {
  const totalGrowth = peak.value - from.value;
  return partitions.find((lag) => lag.at(peak.time) - lag.at(from.time) > DOMINANT_SHARE * totalGrowth)?.log?.partition;
}

/**
 * The longest delay of a response to these consumers around the peak, if it can account for the growth; otherwise null. Records that are
 * written while a response is late add to the lag, however fast the consumer is.
 */
export function delayMillisExplaining(model: Model, requests: readonly RequestInfo[], { from, peak, produced }: LagGrowth): number | null {
  const waitsNearPeak = unique(requests, ({ client }) => client)
    .flatMap((client) => lateResponsesByClient(model).get(client) ?? [])
    .filter(({ request }) => Math.abs(secondsOf(request.answeredAt) - peak.time) * 1000 <= RECOVERY_MILLIS);
  const delayMillis = maxOf(waitsNearPeak, ({ overdueMillis }) => overdueMillis);

  // `produced` counts the records written during the growth. A consumer that leaves a fifth of them unread for 30 s falls 6 s behind.
  const unreadShare = (peak.value - from.value) / produced;
  const fellBehindMillis = unreadShare * (peak.time - from.time) * 1000;
  // A consumer that keeps up may still hold BUFFERED_POLLS: the poll it is processing, and a prefetched one. Each may have been delayed.
  const explainedMillis = BUFFERED_POLLS * delayMillis;
  return fellBehindMillis <= explainedMillis ? delayMillis : null;
}

/** The late responses to consumers that no outage explains. `waitsByCause` lists such waits under their `Server`. */
const lateResponsesByClient = memoized((model) => {
  const unexplainedWaits = [...waitsByCause(model)].flatMap(([cause, waits]) => (cause instanceof Server ? waits : []));
  const latePolls = unexplainedWaits.filter(({ outcome, request }) => outcome === 'late' && POLL_APIS.has(request.apiKey));
  return groupBy(latePolls, ({ request }) => request.client);
});
