// Tells the servers that may be Kafka listeners from the other servers in a capture.

import { hostOf, portOf } from '../../../base/text/endpoint.ts';
import { hasKafkaPort, isLoopback } from '../../../contract/address.ts';
import type { Server } from '../../../request/server.ts';
import { type Model, memoized } from '../../model/model.ts';
import { hasSshOrHttpPort, pathFacts, SSH_PORT, withCorrectSides } from '../connections/connection-sides.ts';

export function speaksPlaintextKafka({ servers }: Model, server: Server): boolean {
  return servers.states.get(server)?.isPlaintext === true;
}

/** The ports and the hosts of the known Kafka listeners. */
const knownListeners = memoized(({ servers, brokers }) => {
  const addresses = [...servers.states.values()].filter(({ apis }) => apis.size > 0).map(({ server }) => server.address);
  const ports = new Set([...addresses.map(portOf), ...brokers.ports()]);
  const hosts = new Set(addresses.map(hostOf).filter((host) => !isLoopback(host)));
  return { ports, hosts, isEmpty: ports.size === 0 };
});

/** Whether clients probably meant to reach Kafka at a server, even if no connection to it succeeded. */
export function isExpectedToBeKafka(model: Model, server: Server): boolean {
  if (hasSshOrHttpPort(server.address)) return carriesKafka(model, server);

  // Comparing with the known listeners excludes the databases and web servers in a capture of a whole host.
  const known = knownListeners(model);
  return known.isEmpty || known.ports.has(server.port) || known.hosts.has(server.host);
}

/** The addresses of the servers whose traffic is Kafka, or may be. */
export const kafkaServers = memoized((model) => {
  const allAddresses = pathFacts(model).map((facts) => withCorrectSides(model, facts).server);
  const decodedAddresses = Array.from(model.servers.states.keys(), ({ address }) => address);
  const likelyAddresses = new Set([...decodedAddresses, ...possibleListeners(model, allAddresses)]);
  if (likelyAddresses.size > 0) return likelyAddresses;

  // Nothing looks like Kafka, so every server but SSH is a candidate, even one on port 443.
  return new Set(allAddresses.filter((address) => portOf(address) !== SSH_PORT));
});

function possibleListeners(model: Model, addresses: readonly string[]): string[] {
  const known = knownListeners(model);
  const tlsConnections = [...model.connections.tls.values()].filter(({ facts }) => facts.reason !== 'not-kafka');
  const tlsAddresses = new Set(tlsConnections.map(({ facts }) => withCorrectSides(model, facts).server));

  return addresses.filter((address) => {
    if (hasSshOrHttpPort(address)) return false;
    if (hasKafkaPort(address) || known.ports.has(portOf(address))) return true;
    // TLS on another port may be one more listener of a known broker's host. If no listener is known, any TLS server may be one.
    return tlsAddresses.has(address) && (known.isEmpty || known.hosts.has(hostOf(address)));
  });
}

/** Whether the traffic of a server is Kafka, or may be Kafka but can't be read. */
export function carriesKafka(model: Model, server: Server): boolean {
  return kafkaServers(model).has(server.address);
}
