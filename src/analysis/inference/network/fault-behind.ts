import { groupBy, lastWhere, maxOf } from '../../../base/collections.ts';
import { unacknowledgedKinds } from '../../../contract/path-row.ts';
import type { PacketTime } from '../../../pipeline/capture/packet.ts';
import { elapsed, inOrder } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { type Model, memoized } from '../../model/model.ts';
import { splitAtGaps, type Timed } from '../statistics/episodes.ts';
import { faultsOf, type PathFault } from './path-faults.ts';
import { pathKey } from './paths.ts';
import { extent } from './stall-cases.ts';

// A broker is blamed only for waits that the network doesn't explain. A stall is a TCP delay of seconds on one connection, and a path is
// the network between one client host and one server.

/**
 * The network fault that explains at least half of a wait for a response; null if the broker is responsible. A wait of 10 s needs a fault
 * that was present for 5 of those seconds.
 */
export function faultBehind(
  model: Model,
  { endpoint, server }: Pick<RequestInfo, 'endpoint' | 'server'>,
  waitEnd: PacketTime | null,
  waitMillis: number,
): PathFault | null {
  const halfWaitMillis = waitMillis / 2;
  const beganByMiddleOfWait = ({ first }: Timed) => elapsed(first, waitEnd) >= halfWaitMillis;
  const lastedHalfOfWait = (period: Timed) => millisAfterWaitStart(period, waitEnd, waitMillis) >= halfWaitMillis;

  // A stall that never recovered lasted for the rest of the wait.
  const stall = lastWhere(stallsByConnection(model).get(`${endpoint} ${server}`) ?? [], beganByMiddleOfWait);
  if (stall !== undefined && (stall.outcome !== 'recovered' || lastedHalfOfWait(stall))) return stall.fault;

  // A response that is dropped before the capture point leaves no evidence on its own connection, so check the whole path.
  const path = pathKey({ client: endpoint, server });
  const blockedPeriod = lastWhere(blockedPeriodsByPath(model).get(path) ?? [], beganByMiddleOfWait);
  if (blockedPeriod !== undefined && lastedHalfOfWait(blockedPeriod)) return blockedPeriod.fault;

  // Packet loss delays only some segments, so it explains waits only up to the longest delay that it was seen to cause.
  const loss = lastWhere(lossesByPath(model).get(path) ?? [], ({ fault }) => beganByMiddleOfWait(fault));
  if (loss !== undefined && lastedHalfOfWait(loss.fault) && waitMillis <= loss.longestDelayMillis) return loss.fault;
  return null;
}

/** How much of a period lies after the start of a wait. */
function millisAfterWaitStart(period: Timed, waitEnd: PacketTime | null, waitMillis: number): number {
  const periodEndToWaitEnd = elapsed(period.first, waitEnd) - period.millis;
  const waitStartToPeriodEnd = waitMillis - periodEndToWaitEnd;
  return Math.min(period.millis, waitStartToPeriodEnd);
}

/**
 * The stalls that delay responses, sorted by time. Each is presumed to last until its next retransmission was due. A zero window of the
 * server is left out, because the broker is responsible for that.
 */
const delayingStalls = memoized((model) => {
  const faults = faultsOf(model, ...unacknowledgedKinds, 'client-window');
  const stalls = faults.flatMap((fault) => fault.stalls.map((stall) => ({ ...stall, millis: stall.maxPossibleMillis, fault })));
  return inOrder(stalls);
});

const stallsByConnection = memoized((model) => groupBy(delayingStalls(model), ({ client, server }) => `${client} ${server}`));

/** The periods in which a cut or an MTU problem affected all connections of a path. Stalls that overlap form one period. */
const blockedPeriodsByPath = memoized((model) => {
  const blockingStalls = delayingStalls(model).filter(({ fault }) => fault.causes.includes('mtu') || fault.causes.includes('cut'));

  const periodsByPath = new Map<string, (Timed & { readonly fault: PathFault })[]>();
  const maxGapMillis = 0;
  for (const [key, stalls] of groupBy(blockingStalls, pathKey)) {
    const periods = splitAtGaps(stalls, maxGapMillis).map((run) => ({ ...extent(run), fault: run[0].fault }));
    periodsByPath.set(key, periods);
  }
  return periodsByPath;
});

const lossesByPath = memoized((model) => {
  const losses = faultsOf(model, 'loss').flatMap((fault) => {
    const longestDelayMillis = maxOf(fault.episodes, ({ longestMillis }) => longestMillis);
    return fault.paths.map(({ host, server }) => ({ client: host, server, longestDelayMillis, fault }));
  });
  return groupBy(losses, pathKey);
});
