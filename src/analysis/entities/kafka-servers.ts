// Tells the servers that may be Kafka listeners from the other servers in a capture. There are two tests:
//
// - `isExpectedToBeKafka`: did clients mean to reach Kafka there? Being on a broker's host is enough.
// - `carriesKafka`: may the traffic be Kafka? Being on a broker's host is enough only for a server that uses TLS.

import { hasKafkaPort, hostOf, isLoopback, portOf } from '../../contract/address.ts';
import type { ConnectionFacts } from '../../pipeline/tcp/connection-facts.ts';
import type { Server } from '../../request/server.ts';
import { type Model, memoized } from '../model/model.ts';
import { hasSshOrHttpPort, pathFacts, SSH_PORT, withCorrectSides } from './connection-sides.ts';

export function speaksPlaintextKafka({ servers }: Model, server: Server): boolean {
  return servers.states.get(server)?.isPlaintext === true;
}

/** The ports and the hosts of the known Kafka listeners. They can share a set, since a port never reads like a host. */
const kafkaPortsAndHosts = memoized(({ servers, brokers }) => {
  const addresses = [...servers.states.values()].filter(({ apis }) => apis.size > 0).map(({ server }) => server.address);
  return new Set([...addresses.map(portOf), ...brokers.ports(), ...addresses.map(hostOf).filter((host) => !isLoopback(host))]);
});

/**
 * Whether clients probably meant to reach Kafka at an address, even if no connection to it succeeded. That is assumed if the address shares
 * its port or its host with a known listener, which excludes the databases and web servers in a capture of a whole host. If no listener is
 * known, every address counts. On the ports of SSH and HTTP(S), {@link carriesKafka} decides instead.
 */
export function isExpectedToBeKafka(model: Model, server: Server): boolean {
  const portsAndHosts = kafkaPortsAndHosts(model);
  if (hasSshOrHttpPort(server.address)) return carriesKafka(model, server);
  return portsAndHosts.size === 0 || portsAndHosts.has(server.port) || portsAndHosts.has(server.host);
}

/** The addresses of the servers whose traffic is Kafka, or may be. */
export const kafkaServers = memoized((model) => {
  const serverAddressOf = (ends: Pick<ConnectionFacts, 'client' | 'server'>) => withCorrectSides(model, ends).server;
  const tlsConnections = [...model.connections.tls.values()].filter(({ facts }) => facts.reason !== 'not-kafka');
  const tlsServers = new Set(tlsConnections.map(({ facts }) => serverAddressOf(facts)));
  const portsAndHosts = kafkaPortsAndHosts(model);
  const isNoListenerKnown = portsAndHosts.size === 0;

  const mayBeListener = (address: string) => {
    if (hasSshOrHttpPort(address)) return false;
    if (hasKafkaPort(address) || portsAndHosts.has(portOf(address))) return true;
    // TLS on another port may be one more listener of a known broker's host. If no listener is known, any TLS server may be one.
    return tlsServers.has(address) && (isNoListenerKnown || portsAndHosts.has(hostOf(address)));
  };

  const tcpServers = pathFacts(model).map(serverAddressOf);
  const decodedServers = Array.from(model.servers.states.keys(), ({ address }) => address);
  const likelyServers = new Set([...decodedServers, ...tcpServers.filter(mayBeListener)]);
  if (likelyServers.size > 0) return likelyServers;

  // Nothing looks like Kafka, so every server but SSH is a candidate, even one on port 443.
  return new Set(tcpServers.filter((address) => portOf(address) !== SSH_PORT));
});

/** Whether the traffic of a server is Kafka, or may be Kafka but can't be read. */
export function carriesKafka(model: Model, server: Server): boolean {
  return kafkaServers(model).has(server.address);
}
