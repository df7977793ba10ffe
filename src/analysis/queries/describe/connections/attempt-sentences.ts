// Words a set of connection attempts that failed in the same way. The subjects are what the page of `describe` is about.

import { countWhile, type NonEmpty, unique } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { compareTimes, elapsed, inOrder, isAfter, isBefore } from '../../../../request/instants.ts';
import type { Client } from '../../../../request/request-info.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { wereSimilarConnectionsDropped } from '../../../entities/connections/connection-counts.ts';
import type { CapturedConnection } from '../../../entities/connections/connections.ts';
import type { Sentences } from '../../../findings/rule.ts';
import * as say from '../../../names/say.ts';
import { attemptsSentence, brokerHostSentence } from '../../../wording/connections/attempts.ts';
import { rangeMessage } from '../../../wording/range.ts';
import { connectionsAbout } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { type Subjects, soleClient } from '../../shared/subjects.ts';
import { hasOtherClients } from './connection-section.ts';

export function failedAttemptSentences(facts: ScopeFacts, subjects: Subjects, attempts: NonEmpty<CapturedConnection>): Sentences {
  const pageClients = new Set(subjects.clients);
  const hosts = unique(attempts, ({ host }) => host);
  const isHostShared = pageClients.size > 0 && hosts.some((host) => hasOtherClients(facts, host, pageClients));

  return [
    attemptsSentence(facts.model, attempts),
    brokerHostSentence(facts.model, attempts) || unlistedAddressSentence(facts, attempts[0]),
    nextConnectionSentence(facts, soleClient(subjects), attempts),
    isHostShared && literal('other clients run on that host too, and may have opened these connections'),
  ];
}

/** Says that the attempts went to an address that belongs to none of the brokers in Metadata responses; null if that isn't certain. */
function unlistedAddressSentence({ brokers }: ScopeFacts, { broker }: CapturedConnection): Message | null {
  const isKnownBroker = broker.nodeId !== null;
  if (isKnownBroker) return null;

  // An advertised host name may stand for any address, so the addresses of all listed brokers must be known.
  const listedBrokers = brokers.clusterMembers.filter((each) => brokers.listeners.has(each));
  if (listedBrokers.length === 0 || listedBrokers.some(({ servers }) => servers.length === 0)) return null;

  const addresses = listedBrokers.flatMap(({ servers }) => servers.map(say.server));
  return message`that address is not one of the brokers that Metadata listed (${say.list(addresses)}); clients get such an address from bootstrap.servers or from earlier Metadata`;
}

/** How long a client stayed without any connection while its host retransmitted a SYN. */
function nextConnectionSentence(facts: ScopeFacts, client: Client | undefined, attempts: readonly CapturedConnection[]): Message | null {
  if (client === undefined) return null;
  // If the model forgot connections at its memory limit, the client may have been connected through one of those.
  const wereConnectionsDropped = attempts.some(wereSimilarConnectionsDropped) || facts.model.network.withDroppedConnections.has(client);
  if (wereConnectionsDropped) return null;

  const connections = inOrder(connectionsAbout(facts, [client]));
  const closeTimes = connections.flatMap(({ ended }) => ended ?? []).sort(compareTimes);
  const delays = attempts.flatMap((attempt) => millisUntilConnected(attempt, connections, closeTimes) ?? []);
  if (delays.length === 0) return null;

  return message`during ${say.number(delays.length)} of these attempts the client had no connection; it reached a broker only ${rangeMessage(delays, say.duration)} after the attempt began`;
}

/** From a failed attempt to the client's next connection; null if it had a connection meanwhile. Both lists are sorted by time. */
function millisUntilConnected(
  attempt: CapturedConnection,
  connections: readonly CapturedConnection[],
  closeTimes: readonly PacketPosition[],
): number | null {
  const hasRetransmittedSyn = attempt.synCount > 1;
  if (!hasRetransmittedSyn) return null;

  const earlierOpenCount = countWhile(connections, ({ first }) => isBefore(first, attempt.first));
  const earlierCloseCount = countWhile(closeTimes, (closedAt) => isBefore(closedAt, attempt.first));
  const hadOpenConnection = earlierOpenCount !== earlierCloseCount;
  if (hadOpenConnection) return null;

  const next = connections[earlierOpenCount]; // The first connection that follows the earlier ones.
  if (next === undefined) return null;

  // Without a captured SYN, the connection may have been open all along.
  const hasSynAfterFailure = next.synCount > 0 && isAfter(next.first, attempt.last);
  return hasSynAfterFailure ? elapsed(attempt.first, next.first) : null;
}
