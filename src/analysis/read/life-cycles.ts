import type { Model } from '../model/model.ts';
import type { ProfiledConnection } from '../model/profiles.ts';
import type { ReadExchange, Reader } from './reader.ts';

/** When each client connects, sends requests and disconnects. This reader creates the profiles, which `profileDetails` fills in. */
export const lifeCycles = {
  every(exchange, model) {
    const { origin, session } = exchange;
    const connection = session.profiledOf(origin.client) ?? addConnection(exchange, model);
    connection?.profile.lifeCycle.requested(origin);
  },

  LeaveGroup({ origin, request, response, session }) {
    if (request === null || response?.errorCode) session.profiledOf(origin.client)?.profile.lifeCycle.mayHaveLeft();
  },

  gap({ profiled }) {
    for (const { profile } of profiled.values()) profile.lifeCycle.mayHaveLeft();
  },

  closed(_connection, closing, { profiled }) {
    for (const { profile } of profiled.values()) profile.lifeCycle.closed(closing);
  },
} satisfies Reader;

/** Called for a client's first exchange on a connection. Null if the limit on profiles has been reached. */
function addConnection({ origin, session }: ReadExchange, model: Model): ProfiledConnection | null {
  const connection = model.profiles.connected(origin, session.connection);
  if (connection === null) return null;
  const [earlier] = session.profiled.values();
  if (earlier !== undefined) earlier.profile.sharesConnections = true;
  session.profiled.set(origin.client, connection);
  return connection;
}
