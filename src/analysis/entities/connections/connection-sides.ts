// If the capture lacks the SYN of a connection, the TCP analysis guesses from the ports which side is the server. This file corrects that
// guess with what the whole capture shows. An endpoint is an address with a port.

import { groupBy } from '../../../base/collections.ts';
import { portOf } from '../../../base/text/endpoint.ts';
import { hasKafkaPort } from '../../../contract/address.ts';
import type { ConnectionFacts } from '../../../pipeline/tcp/connection-facts.ts';
import { type Model, memoized } from '../../model/model.ts';

export const SSH_PORT = '22';
const SSH_AND_HTTP_PORTS = [SSH_PORT, '80', '443'];

/**
 * What the TCP analysis measured on each path, which is the traffic between one client host and one server. A path's `client` and `server`
 * are the endpoints of its first connection.
 */
export const pathFacts = memoized(({ connections }) => connections.watched.paths());

/** The endpoints that are known to be servers. */
const knownServers = memoized((model) => {
  const decodedServers = Array.from(model.servers.states.keys(), ({ address }) => address);
  return new Set([...decodedServers, ...confirmedServers(model), ...serversMistakenForClients(model)]);
});

/** The endpoints that were taken for servers, and that a SYN or several connections confirm. */
function confirmedServers(model: Model): string[] {
  const servers: string[] = [];
  for (const [server, paths] of groupBy(pathFacts(model), (path) => path.server)) {
    const [firstPath] = paths;
    const hasSeveralConnections = paths.length > 1 || firstPath.connections > 1;
    if (firstPath.isServerCertain || hasSeveralConnections) servers.push(server);
  }
  return servers;
}

/** A supposed client that has several peers on one port is really a server, unless one of those peers looks like a server itself. */
function serversMistakenForClients(model: Model): string[] {
  const guessedPaths = pathFacts(model).filter(({ isServerCertain, connections }) => !isServerCertain && connections === 1);

  const servers: string[] = [];
  for (const [supposedClient, paths] of groupBy(guessedPaths, (path) => path.client)) {
    const peers = paths.map((path) => path.server);
    if (peers.length > 1 && !peers.some(hasWellKnownPort)) servers.push(supposedClient);
  }
  return servers;
}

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
