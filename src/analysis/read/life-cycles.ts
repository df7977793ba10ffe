import type { Model } from '../model/model.ts';
import type { ProfiledConnection } from '../model/profiles.ts';
import type { Handler, ReadExchange } from './handler.ts';

/** When each client connects, sends requests and disconnects. This handler creates the profiles, which `profileDetails` fills in. */
export const lifeCycles = {
  anyApi(exchange, model) {
    const { origin, connectionState } = exchange;
    const connection = connectionState.profiledOf(origin.client) ?? addConnection(exchange, model);
    connection?.profile.lifeCycle.requested(origin);
  },

  LeaveGroup({ origin, requestBody, responseBody, connectionState }) {
    if (requestBody === null || responseBody?.errorCode) connectionState.profiledOf(origin.client)?.profile.lifeCycle.mayHaveLeft();
  },

  gap({ profiled }) {
    for (const { profile } of profiled.values()) profile.lifeCycle.mayHaveLeft();
  },

  closed(_connection, closing, { profiled }) {
    for (const { profile } of profiled.values()) profile.lifeCycle.closed(closing);
  },
} satisfies Handler;

/** Called for a client's first exchange on a connection. Null if the limit on profiles has been reached. */
function addConnection({ origin, connectionState }: ReadExchange, model: Model): ProfiledConnection | null {
  const connection = model.profiles.connected(origin, connectionState.connection);
  if (connection === null) return null;
  const [earlier] = connectionState.profiled.values();
  if (earlier !== undefined) earlier.profile.sharesConnections = true;
  connectionState.profiled.set(origin.client, connection);
  return connection;
}
