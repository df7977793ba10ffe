import { groupBy } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { PRODUCE, recordApis } from '../../../../protocol/schema/api-keys.ts';
import { elapsed, isAfter, isBefore } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import type { Server } from '../../../../request/server.ts';
import { EARLY_MILLIS } from '../../../../request/timings.ts';
import { brokerAt } from '../../../entities/brokers/brokers.ts';
import { connectionOf } from '../../../entities/connections/connections.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { hadRejoinedBefore, outOfSyncPeriodsWithin } from '../../replication/isr.ts';
import { interval } from '../../statistics/intervals.ts';
import type { Closure } from './closures.ts';
import { endedWithRedirects } from './redirects.ts';
import { lastSilenceByStop } from './stop-silences.ts';
import { BROKER_SHUTDOWN_MILLIS, STOP_MILLIS } from './stop-timings.ts';

/** A client requests metadata within this time after a broker has closed its connection. */
const LOOKUP_MILLIS = 1000;

/** What a broker did just before a listener closed its connections. */
export interface FinalActivity {
  /** It served Produce or Fetch until the end, and had not handed over its partitions. */
  readonly wasBusy: boolean;
  /** It was busy only with Fetch requests, which a broker still serves after it has handed over its partitions. */
  readonly wasOnlyFetchedFrom: boolean;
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

  // The time of the last Produce response before the broker fell silent.
  const lastProduce = lastSilenceByStop(model, server, at)?.lastProduce ?? null;
  const hasRedirected = endedWithRedirects(model, server, at, lastProduce);
  const tookWritesUntilStop = !hasRedirected && lastProduce !== null && elapsed(lastProduce, at) < STOP_MILLIS;
  const wasServing = cutOffRecordRequests.length > 0 || tookWritesUntilStop;

  const isrExits = isrExitsBefore(model, server, at);
  const wasBusy = wasServing && !isrExits.some((exit) => isHandover(exit, lastProduce));
  const wasOnlyFetchedFrom = wasBusy && !tookWritesUntilStop && cutOffRecordRequests.every(({ apiKey }) => apiKey !== PRODUCE);
  return { cutOff, cutOffRecordRequests, hasRedirected, isrExits, wasBusy, wasOnlyFetchedFrom };
}

/**
 * Leaving an ISR counts as a handover unless the broker kept taking writes, beyond those already in flight. Fetch requests prove nothing:
 * they still come from consumers in the broker's rack (KIP-392), and for partitions without a leader.
 */
function isHandover(isrExit: PacketPosition, lastProduce: PacketPosition | null): boolean {
  const keptTakingWrites = lastProduce !== null && elapsed(isrExit, lastProduce) > EARLY_MILLIS;
  return !keptTakingWrites;
}

/**
 * When the broker was seen to have left ISRs shortly before it stopped, without rejoining them. A client may learn that only from the
 * Metadata that it requests after the close. A leader that has crashed can't be out so soon, since its session has to expire first.
 */
function isrExitsBefore(model: Model, server: Server, stopAt: PacketPosition): PacketPosition[] {
  const aroundStop = interval(stopAt, stopAt, { millisBefore: BROKER_SHUTDOWN_MILLIS, millisAfter: LOOKUP_MILLIS });
  return outOfSyncPeriodsWithin(model, server, aroundStop)
    .filter((period) => period.nodeId === brokerAt(model, server).nodeId && !hadRejoinedBefore(period, stopAt))
    .filter(({ nodeId, state, inSyncState }) => !isAfter(state.since, stopAt) || inSyncState?.leader === nodeId)
    .map(({ state }) => state.since);
}
