// If the capture lacks the SYN of a connection, the TCP analysis guesses from the ports which side is the server. This file corrects that
// guess with what the whole capture shows. An endpoint is an address with a port.

import { groupBy } from '../../base/collections.ts';
import { hasKafkaPort, portOf } from '../../contract/address.ts';
import type { ConnectionFacts } from '../../pipeline/tcp/connection-facts.ts';
import { type Model, memoized } from '../model/model.ts';

export const SSH_PORT = '22';
const SSH_AND_HTTP_PORTS = [SSH_PORT, '80', '443'];

/** What the TCP analysis measured on each path, which is the traffic between one client host and one server. */
export const pathFacts = memoized(({ connections }) => connections.watched.paths());

/** Endpoints that are known to be servers: from the protocol, from a SYN, or because they have several peers. */
const knownServers = memoized((model) => {
  const paths = pathFacts(model);
  const servers = new Set(Array.from(model.servers.states.keys(), ({ address }) => address));

  for (const [server, pathsToServer] of groupBy(paths, (path) => path.server)) {
    const [firstPath] = pathsToServer;
    const hasSeveralConnections = pathsToServer.length > 1 || firstPath.connections > 1;
    if (firstPath.isServerCertain || hasSeveralConnections) servers.add(server);
  }

  // A wrong guess makes a server look like one client endpoint that is connected to several servers, so such an endpoint counts as a
  // server. But a real client may also use one source port for several servers, so the guess stands if a peer has a well-known port.
  const guessedPaths = paths.filter(({ isServerCertain, connections }) => !isServerCertain && connections === 1);
  for (const [supposedClient, pathsToPeers] of groupBy(guessedPaths, (path) => path.client)) {
    if (pathsToPeers.length > 1 && !pathsToPeers.some(({ server }) => hasWellKnownPort(server))) servers.add(supposedClient);
  }
  return servers;
});

function hasWellKnownPort(endpoint: string): boolean {
  return hasKafkaPort(endpoint) || hasSshOrHttpPort(endpoint);
}

export function hasSshOrHttpPort(endpoint: string): boolean {
  return SSH_AND_HTTP_PORTS.includes(portOf(endpoint));
}

/** Whether the ports of a connection without a handshake suggested the wrong side as the server. */
export function isReversed(model: Model, { client, server }: Pick<ConnectionFacts, 'client' | 'server'>): boolean {
  const servers = knownServers(model);
  return servers.has(client) && !servers.has(server);
}

/** Swaps the client and the server if they were guessed the wrong way round. */
export function withCorrectSides<Ends extends Pick<ConnectionFacts, 'client' | 'server'>>(model: Model, ends: Ends): Ends {
  return isReversed(model, ends) ? { ...ends, client: ends.server, server: ends.client } : ends;
}
