import { groupBy, maxOf } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, type Span } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { failuresOf } from '../../entities/failures.ts';
import { type Model, memoized } from '../../model/model.ts';
import { THROTTLED } from '../../model/requests/errors.ts';

/** How long the broker may have muted the connection: it doesn't read from a client while throttling it (KIP-219). */
export function mutedMillis(model: Model, { client, sentAt }: RequestInfo): number {
  const throttlingPeriods = throttlesByClient(model).get(client) ?? [];
  const nearbyPeriods = throttlingPeriods.filter((period) => isInOrNear(sentAt, period, period.longestThrottleMillis));
  return maxOf(nearbyPeriods, ({ longestThrottleMillis }) => longestThrottleMillis);
}

const throttlesByClient = memoized((model) =>
  groupBy(
    failuresOf(model).filter(({ code }) => code === THROTTLED),
    ({ request }) => request.client,
  ),
);

function isInOrNear(at: PacketPosition, period: Span, marginMillis: number): boolean {
  const millisBeforeStart = elapsed(at, period.first);
  const millisAfterEnd = elapsed(period.last, at);
  return millisBeforeStart < marginMillis && millisAfterEnd < marginMillis;
}
