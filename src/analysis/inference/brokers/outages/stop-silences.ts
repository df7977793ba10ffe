import { groupBy, lastWhere } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { elapsed } from '../../../../request/instants.ts';
import type { Server } from '../../../../request/server.ts';
import { EARLY_MILLIS } from '../../../../request/timings.ts';
import type { CapturedConnection } from '../../../entities/connections/connections.ts';
import type { ResponseSilence } from '../../../model/brokers/servers.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { lacksPackets } from '../../capture/coverage.ts';
import { RESTART_MILLIS, STOP_MILLIS } from './stop-timings.ts';

// A "silence" is a period in which a server sent no response. Its `from` is null if no response precedes it, and its `to` is null if none
// follows.

const silencesByServer = memoized((model) => groupBy(model.servers.silences(), ({ server }) => server));

/** The last silence that had begun by the end of a stop, which takes up to STOP_MILLIS. That silence may have ended before the stop. */
export function lastSilenceByStop(model: Model, server: Server, stopBeganAt: PacketPosition): ResponseSilence | undefined {
  const silences = silencesByServer(model).get(server) ?? [];
  return lastWhere(silences, ({ from }) => from === null || elapsed(stopBeganAt, from) < STOP_MILLIS);
}

/** Whether a server that had been responding fell silent for longer than a restart takes. */
export function fellSilent(model: Model, server: Server, at: PacketPosition): boolean {
  const silence = lastSilenceByStop(model, server, at);
  if (silence === undefined || silence.from === null) return false;
  // The broker needs time to finish stopping, and then to start.
  return elapsed(at, silence.to ?? model.capture.end) >= STOP_MILLIS + RESTART_MILLIS;
}

/**
 * Whether a connection may have been ended by a stop that the capture can't prove because it lacks packets: the server fell silent while
 * the connection was open, or within STOP_MILLIS after it closed.
 */
export function mayBeEndedByStop(model: Model, connection: CapturedConnection): boolean {
  if (!lacksPackets(model)) return false;

  const openedAt = connection.first;
  const closedAt = connection.ended ?? connection.last;
  const silence = lastSilenceByStop(model, connection.server, closedAt);
  if (silence === undefined || silence.from === null) return false;

  // The connection must have opened before the silence, or so early in it that a stopping broker would still accept connections.
  return elapsed(silence.from, openedAt) < STOP_MILLIS;
}

/** Whether a server sent no response between `start` + STOP_MILLIS and `end` - EARLY_MILLIS. A null `end` is the end of the capture. */
export function isSilent(model: Model, server: Server, start: PacketPosition, end: PacketPosition | null): boolean {
  const silence = lastSilenceByStop(model, server, start);
  if (silence === undefined) return model.servers.of(server).lastResponse === null;

  const respondedAgainAt = silence.to;
  if (respondedAgainAt === null) return true;
  const millisBeforeEnd = elapsed(respondedAgainAt, end ?? model.capture.end);
  return millisBeforeEnd < EARLY_MILLIS;
}
