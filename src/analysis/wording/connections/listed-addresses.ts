import type { NonEmpty } from '../../../base/collections.ts';
import type { Server } from '../../../request/server.ts';
import { type Message, message } from '../../../wording/message.ts';
import { isAdvertised, mayBeOneCluster } from '../../entities/brokers/brokers.ts';
import { brokersOnHost, type CapturedConnection } from '../../entities/connections/connections.ts';
import { trafficOf } from '../../entities/topics/topics.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../names/say.ts';

const respondingBrokers = memoized((model) =>
  [...model.servers.states.values()]
    .filter(({ server, lastResponse }) => lastResponse !== null && isAdvertised(model, server))
    .map(({ server }) => server),
);

/** Whether brokers that may be of this server's cluster respond at the addresses that they advertise. */
export function hasRespondingBrokers(model: Model, server: Server): boolean {
  return respondingBrokers(model).some((other) => mayBeOneCluster(model, other, server));
}

/** The hosts that sent Produce or Fetch to some broker. */
const hostsWithTraffic = memoized((model) => new Set(trafficOf(model).map(({ request }) => request.client.host)));

/**
 * Whether no known broker has the address of these failed attempts, and each of their hosts produces or fetches anyway, as with an old
 * entry in bootstrap.servers.
 */
export function mayBeUnneededAddress(model: Model, attempts: NonEmpty<CapturedConnection>): boolean {
  return attempts[0].broker.nodeId === null && attempts.every(({ host }) => hostsWithTraffic(model).has(host));
}

/** The doubt about an address for which {@link mayBeUnneededAddress} holds, unless Metadata shows where the cluster's brokers are. */
export function doubtWithoutMetadata(model: Model, server: Server): Message | null {
  if (hasRespondingBrokers(model, server)) return null;
  return message`the capture lacks the Metadata to tell a broker that clients need from an old entry in bootstrap.servers`;
}

/** Advice for an address that never responded and that Metadata doesn't list, although it lists others; otherwise null. */
export function unlistedAddressAdvice(model: Model, { server, broker, host }: CapturedConnection): Message | null {
  const isUnknownAddress = broker.nodeId === null && model.servers.of(server).lastResponse === null;
  if (!isUnknownAddress || !hasRespondingBrokers(model, server)) return null;

  // A broker also connects to controllers and to brokers that are down, neither of which Metadata lists.
  const isFromBroker = brokersOnHost(model, host).length > 0;
  if (isFromBroker) return message`if ${say.server(server)} is a controller or broker, check that it is running and reachable`;
  return message`if ${say.server(server)} is an old or wrong address, remove it from the client's bootstrap.servers. Otherwise check that the broker there runs, and that no firewall blocks it`;
}
