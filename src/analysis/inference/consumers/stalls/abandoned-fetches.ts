import { groupBy } from '../../../../base/collections.ts';
import { FETCH } from '../../../../protocol/schema/api-keys.ts';
import { elapsed } from '../../../../request/instants.ts';
import type { Client, RequestInfo } from '../../../../request/request-info.ts';
import { connectionOf } from '../../../entities/connections/connections.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { secondsAt } from '../../../model/statistics/series.ts';
import { wouldShowResponse } from '../../capture/coverage.ts';
import { historyOf } from '../group-partitions.ts';
import type { Consumer } from './consumer.ts';
import type { Wait } from './waits.ts';

/** Client libraries let the broker hold a Fetch for at most this long by default. */
const USUAL_WAIT_MILLIS = 5000;

/** A Fetch that the client gave up by closing the connection, although it had allowed the broker to wait longer. */
export interface AbandonedFetch {
  readonly request: RequestInfo;
  readonly waitedMillis: number;
  readonly allowedMillis: number;
}

export type ConsumerWait = Wait & { readonly consumer: Consumer; readonly isFetching: boolean };

/** A Fetch that the consumer gave up during a stall in which it was still there (`present`), but got no records. */
export function abandonedFetchOf(model: Model, stall: ConsumerWait): AbandonedFetch | null {
  const client = clientOfStall(stall);
  if (client === undefined || stall.state !== 'present' || stall.isFetching) return null;

  const overlapsStall = ({ request, waitedMillis }: AbandonedFetch) => {
    const sentAt = secondsAt(request.sentAt);
    return sentAt < stall.to && sentAt + waitedMillis / 1000 > stall.from;
  };
  return abandonedFetchesByClient(model).get(client)?.find(overlapsStall) ?? null;
}

export function clientOfStall({ consumer, consumed }: ConsumerWait): Client | undefined {
  return consumer.member?.lastRequest.client ?? historyOf(consumed)?.lastCommit?.client;
}

const abandonedFetchesByClient = memoized((model) => {
  const fetches: AbandonedFetch[] = [];
  for (const { request, allowedWait } of model.connections.unanswered.all()) {
    const { allowedMillis } = allowedWait;
    if (request.apiKey !== FETCH || !Number.isFinite(allowedMillis)) continue;

    const connection = connectionOf(model, request);
    if (connection?.outcome !== 'closed-by-client' || !wouldShowResponse(model, request, connection.ended)) continue;

    const waitedMillis = elapsed(request.sentAt, connection.ended);
    if (waitedMillis > USUAL_WAIT_MILLIS && waitedMillis < allowedMillis) fetches.push({ request, waitedMillis, allowedMillis });
  }
  return groupBy(fetches, ({ request }) => request.client);
});
