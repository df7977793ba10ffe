import { groupBy, lastWhere, maxOf } from '../../../base/collections.ts';
import { unacknowledgedKinds } from '../../../contract/path-row.ts';
import type { PacketTime } from '../../../pipeline/capture/packet.ts';
import { elapsed, inOrder } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { type Model, memoized } from '../../model/model.ts';
import { runsBetweenPauses, type Timed } from '../episodes.ts';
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
  const wait = { end: waitEnd, millis: waitMillis };
  const beganByMiddleOfWait = ({ first }: Timed) => elapsed(first, waitEnd) >= waitMillis / 2;

  // A stall that never recovered lasted for the rest of the wait.
  const stall = lastWhere(stallsByConnection(model).get(`${endpoint} ${server}`) ?? [], beganByMiddleOfWait);
  if (stall !== undefined && (stall.outcome !== 'recovered' || coversHalfOfWait(stall, wait))) return stall.fault;

  // A response that is dropped before the capture point leaves no evidence on its own connection, so check the whole path.
  const key = pathKey({ client: endpoint, server });
  const blockedPeriod = lastWhere(blockedPeriodsByPath(model).get(key) ?? [], beganByMiddleOfWait);
  if (blockedPeriod !== undefined && coversHalfOfWait(blockedPeriod, wait)) return blockedPeriod.fault;

  // Packet loss delays only some segments, so it explains no wait that is longer than the longest delay it was seen to cause.
  const loss = lastWhere(lossesByPath(model).get(key) ?? [], ({ fault }) => beganByMiddleOfWait(fault));
  if (loss !== undefined && coversHalfOfWait(loss.fault, wait) && waitMillis <= loss.longestDelayMillis) return loss.fault;
  return null;
}

/** Whether a fault that began by the middle of a wait lasted for half of that wait. */
function coversHalfOfWait(fault: Timed, wait: { readonly end: PacketTime | null; readonly millis: number }): boolean {
  // Only the overlap counts: the whole fault, or its part after the start of the wait, whichever is shorter. If a fault of 60 s ended 3 s
  // before the end of a wait of 10 s, that part is -3 + 10 = 7 s. A fault that outlasts the wait always covers its second half.
  const waitStartToFaultEndMillis = millisRemainingAt(fault, wait.end) + wait.millis;
  return Math.min(fault.millis, waitStartToFaultEndMillis) >= wait.millis / 2;
}

/** How much longer a fault lasted after a time; negative if it had already ended. */
function millisRemainingAt({ first, millis }: Timed, time: PacketTime | null): number {
  return millis - elapsed(first, time);
}

/**
 * The stalls that delay responses, sorted by time. Each is presumed to last until its next retransmission was due. A zero window of the
 * server is left out, because the broker is responsible for that.
 */
const delayingStalls = memoized((model) => {
  const faults = faultsOf(model, ...unacknowledgedKinds, 'client-window');
  return inOrder(faults.flatMap((fault) => fault.stalls.map((stall) => ({ ...stall, millis: stall.maxPossibleMillis, fault }))));
});

const stallsByConnection = memoized((model) => groupBy(delayingStalls(model), ({ client, server }) => `${client} ${server}`));

/** The periods in which a cut or an MTU problem affected all connections of a path. Stalls that overlap form one period. */
const blockedPeriodsByPath = memoized((model) => {
  const blockingStalls = delayingStalls(model).filter(({ fault }) => fault.causes.includes('mtu') || fault.causes.includes('cut'));

  const periodsByPath = new Map<string, (Timed & { readonly fault: PathFault })[]>();
  const maxGapMillis = 0;
  for (const [key, stalls] of groupBy(blockingStalls, pathKey)) {
    const periods = runsBetweenPauses(stalls, maxGapMillis).map((run) => ({ ...extent(run), fault: run[0].fault }));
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
