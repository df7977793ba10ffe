// Decides whether a quota stopped a consumer, instead of only slowing it down. Times are seconds since 1970.

import { maxOf } from '../../../../base/collections.ts';
import { lengthOf, type Period } from '../../../../base/period.ts';
import type { Client, RequestInfo } from '../../../../request/request-info.ts';
import { type Broker, brokerAt } from '../../../entities/brokers/brokers.ts';
import { connectionOf } from '../../../entities/connections/connections.ts';
import { fetchersByClient } from '../../../entities/consumers/positions.ts';
import type { QuotaHalt } from '../../../model/consumers/quota-halts.ts';
import type { Model } from '../../../model/model.ts';
import { secondsAt, secondsOf } from '../../../model/statistics/series.ts';

/**
 * Only the bytes that a broker delivered count towards the quota, and they do so for 11 s (`quota.window.num`). So a consumer whose fetches
 * fit its quota gets records at least once in two such windows. The rest is a margin.
 */
const MIN_HALT_SECONDS = 30;

/** A long period in which one connection got only throttled, empty responses, although records were waiting. */
export interface HaltedFetches extends Period {
  /** The latest Fetch of the connection. */
  readonly request: RequestInfo;
  readonly broker: Broker;
  /** It includes the latest response, and the connection is still open. */
  readonly isLatest: boolean;
}

export function haltedFetchesOf(model: Model, client: Client): HaltedFetches[] {
  return (fetchersByClient(model).get(client) ?? []).flatMap(({ quotaHalts, latestRound: { request }, isClosed }) => {
    if (quotaHalts === null) return [];

    const { longestEnded, current } = quotaHalts;
    const broker = brokerAt(model, request.server);
    return [longestEnded, current]
      .filter((halt) => halt !== null)
      .map((halt) => ({ ...observedPeriodOf(model, request, halt), request, broker, isLatest: halt === current && !isClosed }))
      .filter((period) => lengthOf(period) >= MIN_HALT_SECONDS);
  });
}

/** The part of a halt that the capture shows. Missing bytes may have had a response with records, so it begins after the last of them. */
function observedPeriodOf(model: Model, request: RequestInfo, { first, last, lastThrottleMillis }: QuotaHalt): Period {
  const observedUntil = secondsAt(connectionOf(model, request)?.ended ?? model.capture.end);
  const to = Math.min(secondsOf(last) + lastThrottleMillis / 1000, observedUntil);

  const holes = model.connections.holes.of(request.endpoint, request.server).filter(({ from }) => secondsAt(from) < secondsOf(last));
  const lastHoleEnd = maxOf(holes, (hole) => secondsOf(hole.to ?? last));
  return { from: Math.max(secondsOf(first), lastHoleEnd), to };
}
