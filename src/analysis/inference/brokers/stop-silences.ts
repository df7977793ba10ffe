import { groupBy, lastWhere } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { EARLY_MILLIS } from '../../../request/timings.ts';
import type { CapturedConnection } from '../../entities/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { ResponseSilence } from '../../model/servers.ts';
import { lacksPackets } from '../coverage.ts';
import { RESTART_MILLIS, STOP_MILLIS } from './stop-timings.ts';

const silencesByServer = memoized((model) => groupBy(model.servers.silences(), ({ server }) => server));

/**
 * The server's latest period without responses that began before `at`, or within the STOP_MILLIS in which a stopping broker may still
 * respond. The period may have ended before `at`. Its `from` is null if it precedes the server's first response.
 */
export function silenceAt(model: Model, server: Server, at: PacketPosition): ResponseSilence | undefined {
  return lastWhere(silencesByServer(model).get(server) ?? [], ({ from }) => from === null || elapsed(at, from) < STOP_MILLIS);
}

/** Whether a server that had been responding fell silent for longer than a restart takes. */
export function fellSilent(model: Model, server: Server, at: PacketPosition): boolean {
  const silence = silenceAt(model, server, at);
  if (silence === undefined || silence.from === null) return false;
  // The broker needs time to finish stopping, and then to start.
  return elapsed(at, silence.to ?? model.capture.end) >= STOP_MILLIS + RESTART_MILLIS;
}

/**
 * Whether a connection may have been ended by a stop that the capture can't prove because it lacks packets: the server fell silent while
 * the connection was open.
 */
export function mayBeEndedByStop(model: Model, { server, first, ended, last }: CapturedConnection): boolean {
  if (!lacksPackets(model)) return false;

  const silentSince = silenceAt(model, server, ended ?? last)?.from ?? null;
  if (silentSince === null) return false;

  // A broker that is stopping may still accept connections for STOP_MILLIS after its last response.
  const openedBeforeStopEnded = elapsed(silentSince, first) < STOP_MILLIS;
  return openedBeforeStopEnded;
}

/** Whether a server sent no response from shortly after one time until shortly before another; a null `to` is the end of the capture. */
export function isSilent(model: Model, server: Server, from: PacketPosition, to: PacketPosition | null): boolean {
  const silence = silenceAt(model, server, from);
  if (silence === undefined) return model.servers.of(server).lastResponse === null;
  return silence.to === null || elapsed(silence.to, to ?? model.capture.end) < EARLY_MILLIS;
}
