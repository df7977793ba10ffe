import { groupBy, maxOf, unique } from '../../../../base/collections.ts';
import { apiKeysOf } from '../../../../protocol/schema/api-keys.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import { Server } from '../../../../request/server.ts';
import { RECOVERY_MILLIS } from '../../../../request/timings.ts';
import type { Partition } from '../../../entities/topics/topics.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { secondsOf } from '../../../model/statistics/series.ts';
import { waitsByCause } from '../../brokers/outages/outage-waits.ts';
import type { LagGrowth } from './lag-growth.ts';
import { BUFFERED_POLLS } from './lag-jitter.ts';

// Looks for the cause of a growth in lag, which goes `from` one point to a `peak`. A point has a time in seconds, and the lag as its value.

/** A partition with more than this share of the growth may be a hot one. */
const DOMINANT_SHARE = 0.8;
/** The responses that a consumer waits for between two measurements of its lag. */
const POLL_APIS = apiKeysOf('Fetch', 'OffsetCommit');

/** The partition that accounts for most of the growth, if there is one. */
export function dominantPartition({ partitions: partitionLags, from, peak }: LagGrowth): Partition | undefined {
  const minGrowth = DOMINANT_SHARE * (peak.value - from.value);
  const dominantLag = partitionLags.find((lag) => lag.at(peak.time) - lag.at(from.time) > minGrowth);
  return dominantLag?.log?.partition;
}

/**
 * The longest delay of a response to these consumers around the peak, if it can account for the growth; otherwise null. Records that are
 * written while a response is late add to the lag, however fast the consumer is.
 */
export function delayMillisExplaining(model: Model, requests: readonly RequestInfo[], growth: LagGrowth): number | null {
  const millisFromPeak = ({ answeredAt }: RequestInfo) => Math.abs(secondsOf(answeredAt) - growth.peak.time) * 1000;
  const responsesNearPeak = unique(requests, ({ client }) => client)
    .flatMap((client) => lateResponsesByClient(model).get(client) ?? [])
    .filter(({ request }) => millisFromPeak(request) <= RECOVERY_MILLIS);
  const delayMillis = maxOf(responsesNearPeak, ({ overdueMillis }) => overdueMillis);

  // The delay can count twice: for the poll that the consumer is processing, and for the prefetched one.
  return growthInMillis(growth) <= BUFFERED_POLLS * delayMillis ? delayMillis : null;
}

/** How far the consumer fell behind in time. If it left a fifth of the records produced in 30 s unread, it fell 6 s behind. */
function growthInMillis({ from, peak, produced }: LagGrowth): number {
  const unreadShare = (peak.value - from.value) / produced;
  return unreadShare * (peak.time - from.time) * 1000;
}

/** The late responses to consumers that no outage explains. `waitsByCause` lists such waits under their `Server`. */
const lateResponsesByClient = memoized((model) => {
  const unexplainedWaits = [...waitsByCause(model)].flatMap(([cause, waits]) => (cause instanceof Server ? waits : []));
  const latePolls = unexplainedWaits.filter(({ outcome, request }) => outcome === 'late' && POLL_APIS.has(request.apiKey));
  return groupBy(latePolls, ({ request }) => request.client);
});
