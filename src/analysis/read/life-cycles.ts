import type { Model } from '../model/model.ts';
import type { ProfiledConnection } from '../model/profiles.ts';
import type { Handler, ReadExchange } from './handler.ts';

/** When each client connects, sends requests and disconnects. This handler creates the profiles, which `profileDetails` fills in. */
export const lifeCycles = {
  anyApi(exchange, model) {
    const { request, connectionState } = exchange;
    const connection = connectionState.profiledOf(request.client) ?? addConnection(exchange, model);
    connection?.profile.lifeCycle.requested(request);
  },

  LeaveGroup({ request, requestBody, responseBody, connectionState }) {
    if (requestBody === null || responseBody?.errorCode) connectionState.profiledOf(request.client)?.profile.lifeCycle.mayHaveLeft();
  },

  gap({ profiled }) {
    for (const { profile } of profiled.values()) profile.lifeCycle.mayHaveLeft();
  },

  closed(_connection, closing, { profiled }) {
    for (const { profile } of profiled.values()) profile.lifeCycle.closed(closing);
  },
} satisfies Handler;

/** Called for a client's first exchange on a connection. Null if the limit on profiles has been reached. */
function addConnection({ request, connectionState }: ReadExchange, model: Model): ProfiledConnection | null {
  const connection = model.profiles.connected(request, connectionState.connection);
  if (connection === null) return null;
  const [earlier] = connectionState.profiled.values();
  if (earlier !== undefined) earlier.profile.sharesConnections = true;
  connectionState.profiled.set(request.client, connection);
  return connection;
}
