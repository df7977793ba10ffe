import { groupBy, type NonEmpty } from '../../../../base/collections.ts';
import { MAX_LOGIN_RESPONSES } from '../../../../pipeline/tcp/connection-facts.ts';
import { isAfter, spanOf } from '../../../../request/instants.ts';
import { message } from '../../../../wording/message.ts';
import { hasSeveralClusters, isOneCluster } from '../../../entities/brokers.ts';
import { type Connection, carriesKafka, isTls, tcpConnections } from '../../../entities/connections.ts';
import { type Attempt, attemptOf, comparedWithPeer, comparedWithServed } from '../../../findings/peers.ts';
import type { Sentences } from '../../../findings/rule.ts';
import type { Unanswered } from '../../../model/connections.ts';
import { type Model, memoized } from '../../../model/model.ts';
import * as say from '../../../wording/say.ts';

/** The members of a failed connection that the comparison needs. */
type Failed = Pick<Connection, 'host' | 'server' | 'first' | 'last' | 'stream'>;

/** The latest working connection of each host to each server. */
const working = memoized((model) => {
  const all = tcpConnections(model).filter((connection) => isWorking(model, connection));
  const latest = Array.from(groupBy(all, ({ host, server }) => `${host} ${server}`).values(), (same) =>
    same.reduce((one, other) => (isAfter(other.last, one.last) ? other : one)),
  );
  return {
    byServer: groupBy(latest, ({ server }) => server),
    byPort: groupBy(latest, ({ server }) => `${server.port} ${server.isIpv6}`),
  };
});

/** Whether the server accepted the client. Without TLS keys, the only evidence is that it sent more responses than a login needs. */
function isWorking(model: Model, { stream, server, responses, clientFirstBytes, attempts }: Connection): boolean {
  const client = model.network.byStream.get(stream)?.client;
  if (client !== undefined) return responses > 0 && model.profiles.of(client)?.served?.has(server) === true;
  return responses > MAX_LOGIN_RESPONSES && (attempts === 0 || isTls(clientFirstBytes)) && carriesKafka(model, server);
}

function connectionAttempt(model: Model, { stream, host, server, first, last }: Failed): Attempt {
  const client = model.network.byStream.get(stream)?.client;
  const sender = client === undefined ? { client: null, host, server } : attemptOf(model, { client, server, principal: null });
  return { ...sender, span: { first, last } };
}

/**
 * Compares failed connections with one that worked at the same time or later: from another host to the same server, or else to the same
 * port in the other address family. A connection that ended earlier says nothing about the server's state at the time.
 */
export function comparedConnections(model: Model, group: NonEmpty<Failed>): Sentences {
  const [{ server }] = group;
  const failed = group.map((each) => connectionAttempt(model, each)) as NonEmpty<Attempt>;
  const hosts = new Set(group.map(({ host }) => host));
  const { first } = spanOf(group);
  const toPeer = (peer: Connection) => {
    const isComparable =
      peer.server === server ? !hosts.has(peer.host) : !hasSeveralClusters(model) || isOneCluster(model, server, peer.server);
    return isComparable && isAfter(peer.last, first) ? connectionAttempt(model, peer) : null;
  };
  const success = (peer: Attempt) =>
    message`had a working connection to ${peer.server === server ? 'the same address' : message`the same port (${say.server(peer.server)})`}`;
  const { byServer, byPort } = working(model);
  const atServer = comparedWithPeer(failed, byServer.get(server), toPeer, success);
  return atServer.length > 0 ? atServer : comparedWithPeer(failed, byPort.get(`${server.port} ${!server.isIpv6}`), toPeer, success);
}

/** Compares unanswered requests to one server with a client whose requests succeeded there. Only the first request's API is compared. */
export function comparedUnanswered(model: Model, group: NonEmpty<Unanswered>): Sentences {
  const { apiKey } = group[0].request;
  const failed = group
    .filter(({ request }) => request.apiKey === apiKey)
    .map(({ request, apiVersion }): Attempt => ({ ...attemptOf(model, request), api: { key: apiKey, version: apiVersion } }));
  const clients = group.map(({ request }) => request.client);
  return comparedWithServed(model, failed as NonEmpty<Attempt>, apiKey, clients);
}
