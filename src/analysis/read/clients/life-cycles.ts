import type { ProfiledConnection } from '../../model/clients/profile.ts';
import type { Model } from '../../model/model.ts';
import type { Handler, ReadExchange } from '../handler.ts';

/** When each client connects, sends requests and disconnects. This handler creates the profiles, which `profileDetails` fills in. */
export const lifeCycles = {
  anyApi(exchange, model) {
    const { request, connectionState } = exchange;
    const connection = connectionState.profiledOf(request.client) ?? addConnection(exchange, model);
    connection?.profile.lifeCycle.recordRequest(request);
  },

  // ../groups/groups.ts records the leaves that succeed. After an unreadable or refused request, the client may still have tried to leave.
  LeaveGroup({ request, requestBody, responseBody, connectionState }) {
    const hasUnknownEffect = requestBody === null || Boolean(responseBody?.errorCode);
    if (hasUnknownEffect) connectionState.profiledOf(request.client)?.profile.lifeCycle.recordPossibleLeave();
  },

  // The missing bytes may have held a LeaveGroup, or any other request.
  gap({ profiled }) {
    for (const { profile } of profiled.values()) {
      profile.lifeCycle.recordPossibleLeave();
      profile.lifeCycle.idleRuns.excludeCurrent();
    }
  },

  closed(_connection, closing, { profiled }) {
    for (const { profile } of profiled.values()) profile.lifeCycle.recordClose(closing);
  },
} satisfies Handler;

/** Called for a client's first exchange on a connection. Null if the limit on profiles has been reached. */
function addConnection({ request, connectionState }: ReadExchange, model: Model): ProfiledConnection | null {
  const connection = model.profiles.recordConnection(request, connectionState.connection);
  if (connection === null) return null;

  // Another client id may have used this connection before.
  const [firstUser] = connectionState.profiled.values();
  if (firstUser !== undefined) firstUser.profile.sharesConnections = true;
  connectionState.profiled.set(request.client, connection);
  return connection;
}
