// The caveats which say that the capture lacks, or may lack, the clients' requests to some brokers.

import type { Client } from '../../../../request/request-info.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Broker } from '../../../entities/brokers/brokers.ts';
import type { Sentences } from '../../../findings/rule.ts';
import { coverageOf } from '../../../inference/capture/capture-point.ts';
import { capturedBroker } from '../../../inference/capture/captured-broker.ts';
import * as say from '../../../names/say.ts';
import { oncePerCapture } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';

/** Names those of the brokers whose clients' requests are not in the capture. `nameOf` formats a list of brokers. */
export function uncapturedBrokersCaveats(
  facts: ScopeFacts,
  brokers: readonly Broker[],
  nameOf: (some: readonly Broker[]) => Message,
): Sentences {
  const distinctBrokers = [...new Set(brokers)];
  const seenFromPeers = distinctBrokers.filter((broker) => isSeenOnlyFromPeers(facts, broker));
  const withoutRequests = distinctBrokers.filter((broker) => !facts.clientsByBroker.has(broker));
  const unreadableBrokers = withoutRequests.filter((broker) => brokersWithData(facts).has(broker));
  const unseenBrokers = withoutRequests.filter((broker) => !unreadableBrokers.includes(broker));

  return [
    seenFromPeers.length > 0 && onlyFromPeersSentence(facts, nameOf(seenFromPeers)),
    unreadableBrokers.length > 0 && message`the capture has no readable request to ${nameOf(unreadableBrokers)}`,
    unseenBrokers.length > 0 && noRequestSentence(facts, nameOf(unseenBrokers)),
  ];
}

/** For when the brokers that matter to a page are unknown, so that we can't tell whether they were captured. */
export function unknownBrokersCaveats(facts: ScopeFacts, unknown: Message): Sentences {
  return isCertainlyAtClient(facts) ? [] : [message`the capture doesn't show ${unknown}, so it may lack some traffic`];
}

const brokersWithData = oncePerCapture(
  ({ connections }) => new Set(connections.flatMap(({ broker, clientBytes }) => (clientBytes > 0 ? broker : []))),
);

const hostsOfBrokers = oncePerCapture(
  ({ brokers }) => new Set(brokers.clusterMembers.flatMap(({ servers }) => servers.map(({ host }) => host))),
);

/**
 * Whether all captured requests to a broker came from the hosts of other brokers. For example, a capture on broker 1's host has the
 * requests from broker 1 to broker 2, but not those from applications to broker 2.
 */
function isSeenOnlyFromPeers(facts: ScopeFacts, broker: Broker): boolean {
  const ownHosts = new Set(broker.servers.map(({ host }) => host));
  const brokerHosts = hostsOfBrokers(facts);
  const isOnOtherBrokerHost = (client: Client) => !ownHosts.has(client.host) && (isFollower(client) || brokerHosts.has(client.host));

  const clients = facts.clientsByBroker.get(broker) ?? [];
  return clients.length > 0 && clients.every(isOnOtherBrokerHost);
}

function isFollower({ nodeId }: Client): boolean {
  return nodeId !== null;
}

function onlyFromPeersSentence({ model }: ScopeFacts, brokers: Message): Message {
  const capturedAt = capturedBroker(model);
  if (capturedAt === null) return message`the capture has requests to ${brokers} only from other brokers' hosts`;
  return message`captured at ${say.broker(capturedAt)}, so the clients' requests to ${brokers} are missing`;
}

function noRequestSentence(facts: ScopeFacts, brokers: Message): Message | null {
  const isUnidentified = ({ nodeId }: Broker) => nodeId === null;
  const unidentifiedWithRequests = [...facts.clientsByBroker.keys()].filter(isUnidentified);
  if (unidentifiedWithRequests.length > 0) return unknownAddressSentence(facts, brokers, unidentifiedWithRequests);

  // An unidentified server that got only unreadable data, such as TLS, may be one of `brokers`.
  const mayBeUnread = [...brokersWithData(facts)].some(isUnidentified);
  return message`the capture has no ${mayBeUnread ? 'readable ' : ''}request to ${brokers}`;
}

/** Behind NAT or a proxy, a broker is not at its advertised address, so any unidentified server may be one of `brokers`. */
function unknownAddressSentence(facts: ScopeFacts, brokers: Message, unidentified: readonly Broker[]): Message | null {
  // A capture on the clients' host misses none of their requests, whichever broker is at which address.
  if (isCertainlyAtClient(facts)) return null;

  const addresses = say.list(unidentified.flatMap(({ servers }) => servers.map(say.server)));
  return message`requests to ${brokers} may be missing: the capture doesn't show which broker is at ${addresses}`;
}

/** A capture on the clients' host has all their requests. */
function isCertainlyAtClient({ model }: ScopeFacts): boolean {
  const { brokers, atClient } = coverageOf(model);
  return atClient === 'yes' && brokers === 'all';
}
