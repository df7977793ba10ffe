import { groupBy } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { recordApis } from '../../../protocol/schema/api-keys.ts';
import { elapsed, isBefore } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { EARLY_MILLIS } from '../../../request/timings.ts';
import { brokerAt } from '../../entities/brokers.ts';
import { connectionOf } from '../../entities/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { interval } from '../intervals.ts';
import type { Closure } from './closures.ts';
import { hadRejoinedBefore, outOfSyncPeriodsWithin } from './isr.ts';
import { endedWithRedirects } from './redirects.ts';
import { silenceAt } from './stop-silences.ts';
import { SHUTDOWN_MILLIS, STOP_MILLIS } from './stop-timings.ts';

/** What a broker did just before a listener closed its connections. */
export interface FinalActivity {
  /** It served Produce or Fetch until the end, and took writes even after any exit from an ISR. */
  readonly wasBusy: boolean;
  /** The requests that were in flight when the connections closed. */
  readonly cutOff: readonly RequestInfo[];
  /** The Produce and Fetch requests among those. */
  readonly cutOffRecordRequests: readonly RequestInfo[];
  /** It redirected a client shortly before, and did not lead a partition after that. */
  readonly hasRedirected: boolean;
  readonly isrExits: readonly PacketPosition[];
}

const cutOffByConnection = memoized((model) => {
  const requests = model.connections.unanswered
    .all()
    .filter(({ isEndedByClose }) => isEndedByClose)
    .map(({ request }) => request);
  return groupBy(requests, (request) => connectionOf(model, request));
});

export function finalActivityOf(model: Model, server: Server, { at, closedConnections }: Closure): FinalActivity {
  const cutOff = closedConnections
    .flatMap((connection) => cutOffByConnection(model).get(connection) ?? [])
    .filter(({ sentAt }) => isBefore(sentAt, at));
  const cutOffRecordRequests = cutOff.filter(({ apiKey }) => recordApis.has(apiKey));

  // A stop begins a period without responses, for which the model keeps the time of the last Produce response before it.
  // Without that time, `elapsed` returns NaN, and both comparisons with `lastProduce` below are false.
  const lastProduce = silenceAt(model, server, at)?.lastProduce ?? null;
  const hasRedirected = endedWithRedirects(model, server, at, lastProduce);
  const tookWritesUntilStop = !hasRedirected && elapsed(lastProduce, at) < STOP_MILLIS;
  const wasServing = cutOffRecordRequests.length > 0 || tookWritesUntilStop;

  // After its handover a broker still gets Fetch requests: from consumers in its rack (KIP-392), and for partitions without a leader. So
  // once it has left an ISR, only a later Produce shows that it was busy. EARLY_MILLIS allows for requests that were already in flight.
  const isrExits = isrExitsBefore(model, server, at);
  const hadNoIsrExitAfterLastWrite = isrExits.every((exit) => elapsed(exit, lastProduce) > EARLY_MILLIS);
  const wasBusy = wasServing && hadNoIsrExitAfterLastWrite;
  return { cutOff, cutOffRecordRequests, hasRedirected, isrExits, wasBusy };
}

/** When the broker left ISRs shortly before it stopped, without rejoining them. */
function isrExitsBefore(model: Model, server: Server, stopAt: PacketPosition): PacketPosition[] {
  const shutdownPeriodBeforeStop = interval(stopAt, stopAt, { millisBefore: SHUTDOWN_MILLIS });
  return outOfSyncPeriodsWithin(model, server, shutdownPeriodBeforeStop)
    .filter((period) => period.nodeId === brokerAt(model, server).nodeId && !hadRejoinedBefore(period, stopAt))
    .map(({ state }) => state.since);
}
