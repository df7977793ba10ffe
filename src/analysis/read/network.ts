import { PRODUCE } from '../../protocol/schema/api-keys.ts';
import { elapsed } from '../../request/instants.ts';
import type { Handler } from './handler.ts';

/** Faster requests aren't kept. This is less than any delayed ACK or retransmission timeout. */
const SLOW_MILLIS = 30;

/** Records which clients use each connection and each path (the network between two hosts), and the slowest Produce requests of a path. */
export const pathUses: Handler = {
  requestFinished(call, connectionState, { network, clients, connections }) {
    const { connection, apiKey, first, response } = call;
    if (connectionState.use === null) {
      connectionState.use = network.recordConnection(connection.stream, connectionState.requestInfo(clients, call, first));
      connectionState.transitTime = connections.watched.transitTime(connection.client, connection.server);
    }

    const { use } = connectionState;
    if (apiKey !== PRODUCE) return;
    use.produces++;
    // A request without a response gets 0 ms, and so is never slow.
    const millis = elapsed(first, response?.last ?? response?.first ?? first);
    if (millis >= SLOW_MILLIS && use.path.isAmongSlowest(millis))
      use.path.addSlowProduce(connectionState.requestInfo(clients, call, first), millis);
  },

  tls({ stream, alert, lacksServerName }, { network }) {
    if (alert !== null) network.alerted.set(stream, true);
    if (lacksServerName) network.withoutServerName.set(stream, true);
  },
};
