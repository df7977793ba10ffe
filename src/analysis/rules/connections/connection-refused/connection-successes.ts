import { groupBy } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import type { Server } from '../../../../request/server.ts';
import { type CapturedConnection, tcpConnections } from '../../../entities/connections/connections.ts';
import { isResetAtOnce } from '../../../inference/brokers/connection-outcomes.ts';
import { type Model, memoized } from '../../../model/model.ts';

/** When the successful connections to a server began; null if there was none. A connection was served if the server sent data on it. */
interface Successes {
  readonly lastAccepted: PacketPosition | null;
  readonly firstServed: PacketPosition | null;
  readonly lastServed: PacketPosition | null;
}

export function successesAt(model: Model, server: Server): Successes {
  return successesByServer(model).get(server) ?? successesAmong([]);
}

const successesByServer = memoized((model) => {
  const byServer = groupBy(tcpConnections(model), ({ server }) => server);
  return new Map(Array.from(byServer, ([server, connections]) => [server, successesAmong(connections)]));
});

function successesAmong(connections: readonly CapturedConnection[]): Successes {
  const wasAccepted = (connection: CapturedConnection) => connection.answer === 'accepted' && !isResetAtOnce(connection);
  const wasServed = ({ serverBytes }: CapturedConnection) => serverBytes > 0;
  return {
    lastAccepted: connections.findLast(wasAccepted)?.first ?? null,
    firstServed: connections.find(wasServed)?.first ?? null,
    lastServed: connections.findLast(wasServed)?.first ?? null,
  };
}
