import { groupBy, sumOf } from '../../../base/collections.ts';
import { hostOf } from '../../../base/text/endpoint.ts';
import { isLoopback } from '../../../contract/address.ts';
import type { Unread } from '../../../contract/unread.ts';
import type { ConnectionFacts, Stall as StallFacts, TcpSide } from '../../../pipeline/tcp/connection-facts.ts';
import { isAfter, isBefore } from '../../../request/instants.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import type { AtServer } from '../../../request/server.ts';
import { type Model, memoized } from '../../model/model.ts';
import { type Broker, brokerAt } from '../brokers/brokers.ts';
import { kafkaServers } from '../brokers/kafka-servers.ts';
import { serverAt } from '../brokers/servers.ts';
import { wereSimilarConnectionsDropped } from './connection-counts.ts';
import { isReversed } from './connection-sides.ts';
import { relabelNetworkDrops } from './network-drops.ts';

interface Endpoints {
  readonly client: string;
  readonly server: string;
  readonly stream?: number;
}

/** Facts about a connection, in which the server's address is replaced by its `Server`. */
export type WithServerAndHost<Facts extends Endpoints> = AtServer<Facts> & {
  /** The client's host: the source in the PROXY header where that is known, else the TCP peer's host. */
  readonly host: string;
};

/**
 * What became of a connection.
 *
 * - `refused`: the server answered the SYN with a reset.
 * - `unanswered`: the SYN was retransmitted and got no reply.
 * - `closed-by-client`, `closed-by-server`: that side sent the first FIN or reset.
 * - `closed`: the capture has only one direction, so it doesn't show which side closed first.
 * - `reset-by-network`: a firewall or proxy on the path sent a reset.
 * - `open`: the capture shows no end. That proves nothing unless `wouldShowClosing` (inference/capture/coverage.ts) is true.
 */
export type ConnectionOutcome = 'refused' | 'unanswered' | `closed-by-${TcpSide}` | 'closed' | 'reset-by-network' | 'open';

/** A TCP connection, whatever it speaks. */
export type CapturedConnection = WithServerAndHost<ConnectionFacts> & { readonly outcome: ConnectionOutcome; readonly broker: Broker };
export type TcpStall = WithServerAndHost<StallFacts>;

/** Resolves the server and the client's host in what TCP or TLS analysis says of a connection. */
export function withServerAndHost<Facts extends Endpoints>(model: Model, facts: Facts): WithServerAndHost<Facts> {
  const { client, server, stream } = facts;
  const sender = stream === undefined ? undefined : model.network.byStream.get(stream)?.client;
  // `host` comes first for speed: objects that begin with a spread and then add a member don't share a hidden class in V8.
  return { host: sender?.host ?? hostOf(client), ...facts, server: serverAt(model, server, stream) };
}

/** The host of the TCP peer, where the connection's network path begins. With a proxy, this is the proxy's host. */
export function peerHost({ client }: Pick<Endpoints, 'client'>): string {
  return hostOf(client);
}

const serversByHost = memoized(({ directory }) => groupBy(directory.all(), ({ host }) => host));

/** The brokers that listen at a host's address. None for a loopback address, which every process of a host shares. */
export function brokersOnHost(model: Model, host: string): Broker[] {
  const servers = isLoopback(host) ? [] : (serversByHost(model).get(host) ?? []);
  return servers.map((server) => brokerAt(model, server)).filter(({ nodeId }) => nodeId !== null);
}

/** Swaps `client` and `server`. Any other value, such as `network` or null, is returned as it is. */
export function otherSide<Other>(side: TcpSide | Other): TcpSide | Other {
  if (side === 'client') return 'server';
  if (side === 'server') return 'client';
  return side;
}

/** The TCP connections, in the order in which they began. */
export const tcpConnections = memoized((model): CapturedConnection[] => {
  const connections: CapturedConnection[] = [];
  for (const facts of model.connections.watched.facts()) {
    if (facts.synCount > 0) {
      connections.push(connectionFrom(model, facts));
      continue;
    }

    // Without a SYN, the sides were guessed, and the connection counts only if it may carry Kafka.
    const corrected = isReversed(model, facts) ? withSidesSwapped(facts) : facts;
    if (kafkaServers(model).has(corrected.server)) connections.push(connectionFrom(model, corrected));
  }
  return connections;
});

function withSidesSwapped(facts: ConnectionFacts): ConnectionFacts {
  const { lastData } = facts;
  return {
    ...facts,
    client: facts.server,
    server: facts.client,
    clientBytes: facts.serverBytes,
    serverBytes: facts.clientBytes,
    endedBy: otherSide(facts.endedBy),
    // Any reply times were measured in the wrong direction.
    replies: null,
    lastData: lastData && { ...lastData, sender: otherSide(lastData.sender) },
  };
}

function connectionFrom(model: Model, facts: ConnectionFacts): CapturedConnection {
  const connection = withServerAndHost(model, facts);
  return { outcome: outcomeOf(facts), broker: brokerAt(model, connection.server), ...connection };
}

function outcomeOf({ answer, synCount, clientBytes, endedBy, ended }: ConnectionFacts): ConnectionOutcome {
  if (answer === 'refused') return 'refused';
  // A client that went on to send data did get a reply to its SYN, and the capture only lacks the server's direction.
  if (answer === null && synCount > 1 && clientBytes === 0) return 'unanswered';
  if (endedBy === null) return ended === null ? 'open' : 'closed';
  if (endedBy === 'network') return 'reset-by-network';
  return endedBy === 'client' ? 'closed-by-client' : 'closed-by-server';
}

const byClient = memoized((model) => groupBy(tcpConnections(model), ({ stream }) => model.network.byStream.get(stream)?.client));

/**
 * The connections on which a client sent the first request, in the order in which they began. A connection without a request, such as a
 * refused one, has no client id: only its `host` is known.
 */
export function connectionsOf(model: Model, client: Client): readonly CapturedConnection[] {
  return byClient(model).get(client) ?? [];
}

const byHost = memoized((model) => groupBy(tcpConnections(model), ({ host }) => host));

/** The connections of a client's host, with or without a request. */
export function connectionsOfHost(model: Model, host: CapturedConnection['host']): readonly CapturedConnection[] {
  return byHost(model).get(host) ?? [];
}

/** The totals of the data that could not be read, by reason. */
export const unreadData = memoized((model): readonly Unread[] => {
  const totals = model.capture.record?.unread ?? [];
  const gaps = totals.find(({ diagnostic, reason }) => diagnostic === 'tcp-gap' && reason === 'not-captured');
  if (gaps === undefined) return totals;

  const droppedBytes = sumOf(tcpConnections(model), (connection) => connection.droppedBytes);
  return relabelNetworkDrops(totals, gaps, droppedBytes);
});

const byEndpoints = memoized((model) => {
  const byServer = groupBy(tcpConnections(model), ({ server }) => String(server));
  return new Map(Array.from(byServer, ([server, connections]) => [server, groupBy(connections, ({ client }) => client)]));
});

/** The connection that carried a request. Several connections may have the same endpoints, because ports are reused. */
export function connectionOf(
  model: Model,
  { endpoint, server, sentAt }: Pick<RequestInfo, 'endpoint' | 'server' | 'sentAt'>,
): CapturedConnection | undefined {
  const withSameEndpoints = byEndpoints(model).get(String(server))?.get(endpoint);
  const wasOpenedByThen = ({ first }: CapturedConnection) => !isAfter(first, sentAt);
  const candidate = withSameEndpoints?.findLast(wasOpenedByThen);
  if (candidate === undefined) return undefined;

  // If the TCP analysis discarded the request's own connection to limit memory, the candidate is an earlier use of the same port.
  const wereConnectionsDiscarded = model.connections.watched.dropped > 0;
  const endedBeforeRequest = isBefore(candidate.last, sentAt);
  return wereConnectionsDiscarded && endedBeforeRequest ? undefined : candidate;
}

/**
 * Whether a count of closed connections is only a lower bound, because similar ones may have been discarded to limit memory. `requests` are
 * the requests after which the counted connections were closed.
 */
export function mayLackCloses(model: Model, requests: readonly RequestInfo[]): boolean {
  const { unanswered, closeTriggers } = model.connections;
  return (
    unanswered.hasEvicted ||
    closeTriggers.hasEvicted ||
    requests.some((request) => wereSimilarConnectionsDropped(connectionOf(model, request)))
  );
}

/** Whether the server closed a connection without sending any data, after the client's first bytes passed the given test. */
export function serverClosedAfter(
  matchesFirstBytes: (bytes: Uint8Array) => boolean,
  { clientFirstBytes, serverBytes, outcome }: CapturedConnection,
): boolean {
  return serverBytes === 0 && outcome === 'closed-by-server' && matchesFirstBytes(clientFirstBytes);
}
