import { groupBy, type NonEmpty } from '../../../base/collections.ts';
import { MAX_LOGIN_RESPONSES } from '../../../pipeline/tcp/connection-facts.ts';
import { isAfter, spanOf } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { message } from '../../../wording/message.ts';
import { hasSeveralClusters, isOneCluster } from '../../entities/brokers/brokers.ts';
import { carriesKafka } from '../../entities/brokers/kafka-servers.ts';
import { type CapturedConnection, tcpConnections } from '../../entities/connections/connections.ts';
import { isTls } from '../../entities/connections/first-bytes.ts';
import { attemptOf, comparedWithPeer, comparedWithSuccessfulClient } from '../../findings/peers.ts';
import type { Sentences } from '../../findings/rule.ts';
import type { ClientAttempt } from '../../findings/similar-peer.ts';
import type { Unanswered } from '../../model/connections/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../names/say.ts';

// Sentences that compare a failing client with a peer: a similar client or connection that worked.

/** The members of a failed connection that the comparison needs. */
type FailedConnection = Pick<CapturedConnection, 'host' | 'server' | 'first' | 'last' | 'stream'>;

/**
 * Compares failed connections with one that worked at the same time or later: from another host to the same server, or else to the same
 * port in the other address family. A connection that ended earlier says nothing about the server's state at the time.
 */
export function comparedConnections(model: Model, group: NonEmpty<FailedConnection>): Sentences {
  const [{ server }] = group;
  const failures = group.map((each) => connectionAttempt(model, each)) as NonEmpty<ClientAttempt>;
  const failedHosts = new Set(group.map(({ host }) => host));
  const firstFailureAt = spanOf(group).first;

  const outlastsFirstFailure = (peer: CapturedConnection) => isAfter(peer.last, firstFailureAt);
  const isFromOtherHost = (peer: CapturedConnection) => !failedHosts.has(peer.host);
  const isToSameCluster = (peer: CapturedConnection) => !hasSeveralClusters(model) || isOneCluster(model, server, peer.server);

  const { byServer, byPortAndFamily } = workingConnections(model);
  const sameServerComparison = comparedWithPeer(
    failures,
    byServer.get(server),
    (peer) => (outlastsFirstFailure(peer) && isFromOtherHost(peer) ? connectionAttempt(model, peer) : null),
    () => message`had a working connection to the same address`,
  );
  if (sameServerComparison.length > 0) return sameServerComparison;

  const peersInOtherFamily = byPortAndFamily.get(portAndFamily({ port: server.port, isIpv6: !server.isIpv6 }));
  return comparedWithPeer(
    failures,
    peersInOtherFamily,
    (peer) => (outlastsFirstFailure(peer) && isToSameCluster(peer) ? connectionAttempt(model, peer) : null),
    (peer) => message`had a working connection to the same port (${say.server(peer.server)})`,
  );
}

/** Compares unanswered requests to one server with a client whose requests succeeded there. Only the first request's API is compared. */
export function comparedUnanswered(model: Model, group: NonEmpty<Unanswered>): Sentences {
  const { apiKey } = group[0].request;
  const failed = group
    .filter(({ request }) => request.apiKey === apiKey)
    .map(({ request, apiVersion }): ClientAttempt => ({ ...attemptOf(model, request), api: { key: apiKey, version: apiVersion } }));
  const clients = group.map(({ request }) => request.client);
  return comparedWithSuccessfulClient(model, failed as NonEmpty<ClientAttempt>, apiKey, clients);
}

function connectionAttempt(model: Model, { stream, host, server, first, last }: FailedConnection): ClientAttempt {
  const client = model.network.byStream.get(stream)?.client;
  const span = { first, last };
  if (client === undefined) return { client: null, host, server, span };
  return { ...attemptOf(model, { client, server, principal: null }), span };
}

/** The latest working connection of each host to each server. */
const workingConnections = memoized((model) => {
  const connections = tcpConnections(model).filter((connection) => isWorking(model, connection));
  const byHostAndServer = groupBy(connections, ({ host, server }) => `${host} ${server}`);
  const latestConnections = [...byHostAndServer.values()].map(latestOf);
  return {
    byServer: groupBy(latestConnections, ({ server }) => server),
    byPortAndFamily: groupBy(latestConnections, ({ server }) => portAndFamily(server)),
  };
});

/** Whether the server accepted the client. */
function isWorking(model: Model, { stream, server, responses, clientFirstBytes, synCount }: CapturedConnection): boolean {
  const client = model.network.byStream.get(stream)?.client;
  if (client !== undefined) {
    const hasSucceededAtServer = model.profiles.of(client)?.served?.has(server) === true;
    return responses > 0 && hasSucceededAtServer;
  }

  // No request was decoded, as with TLS without keys. Then the only evidence is that the server sent more responses than a login needs. A
  // connection without a SYN began before the capture, so its TLS handshake would not be visible.
  const mayBeTls = synCount === 0 || isTls(clientFirstBytes);
  return mayBeTls && responses > MAX_LOGIN_RESPONSES && carriesKafka(model, server);
}

function latestOf(connections: NonEmpty<CapturedConnection>): CapturedConnection {
  return connections.reduce((latest, each) => (isAfter(each.last, latest.last) ? each : latest));
}

function portAndFamily({ port, isIpv6 }: Pick<Server, 'port' | 'isIpv6'>): string {
  return `${port} ${isIpv6 ? 'IPv6' : 'IPv4'}`;
}
