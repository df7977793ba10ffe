import { groupBy } from '../../../base/collections.ts';
import type { Server } from '../../../request/server.ts';
import { message } from '../../../wording/message.ts';
import { carriesKafka } from '../../entities/brokers/kafka-servers.ts';
import { pathFacts, withCorrectSides } from '../../entities/connections/connection-sides.ts';
import { type CapturedConnection, peerHost, tcpConnections } from '../../entities/connections/connections.ts';
import { type Model, memoized } from '../../model/model.ts';

// Says which kinds of TCP packets, and which directions, the capture has.
//
// - A path is the traffic between one client host and one server.
// - An extract is a capture that kafka-dissect wrote itself. It has selected messages, without the original TCP headers.

/**
 * Whether the capture would show connections being closed. A Wireshark export of only the packets displayed as Kafka has no FIN or RST, so
 * every connection in it seems to stay open. Any segment without data (a bare segment) shows that the capture is no such export.
 */
export const wouldShowClosing = memoized((model) => tcpConnections(model).some(({ hasBareSegment }) => hasBareSegment));

/**
 * Whether the capture lacks the ACKs without data, as after an export with a display filter. Without them, a response looks like
 * the end of a long round trip, and a needless retransmission like a loss. False for an extract, which already states that it omits
 * packets.
 */
export const lacksPureAcks = memoized((model) => {
  const connections = tcpConnections(model);
  if (!hasTcpHeaders(model) || connections.some(({ hasPureAck }) => hasPureAck)) return false;

  const hasOnlyDataSegments = !connections.some(({ hasBareSegment }) => hasBareSegment);
  if (hasOnlyDataSegments) return true;

  // A completed handshake ends with a pure ACK, but a capture of failed attempts rightly has none.
  const hasCompletedHandshake = ({ synCount, clientBytes, isOneWay }: CapturedConnection) => synCount > 0 && clientBytes > 0 && !isOneWay;
  return connections.some(hasCompletedHandshake);
});

/** False for an extract. A direction of a path `isSeen` if the capture has original TCP headers of that direction. */
function hasTcpHeaders(model: Model): boolean {
  return pathFacts(model).some(({ toServer, toClient }) => toServer.isSeen || toClient.isSeen);
}

const pathsByServer = memoized((model) => groupBy(pathFacts(model), ({ server }) => server));

const oneWayPaths = memoized((model) => {
  if (!hasTcpHeaders(model)) return new Set<string>();
  const oneWay = pathFacts(model).filter(({ toServer, toClient }) => !toServer.isSeen || !toClient.isSeen);
  const orientedPaths = oneWay.map((path) => withCorrectSides(model, path));
  return new Set(orientedPaths.map((path) => `${peerHost(path)} ${path.server}`));
});

/**
 * Whether the capture may have only one direction of an established connection. It then can't show that a side sent nothing, or closed
 * first. Where a connection has too few packets to tell, its path decides.
 */
export function lacksOneDirection(model: Model, connection: CapturedConnection): boolean {
  const { isOneWay, outcome, server } = connection;
  if (isOneWay) return true;

  const wasEstablished = outcome !== 'refused' && outcome !== 'unanswered';
  return wasEstablished && oneWayPaths(model).has(`${peerHost(connection)} ${server.address}`);
}

/** What is left of the exchanges if the whole capture lacks one direction; otherwise null. Encrypted connections count too. */
export function onlyCapturedSide(model: Model): 'requests' | 'responses' | null {
  const { requests = 0, responses = 0 } = model.capture.record?.frames ?? {};
  const hasRequests = requests > 0;
  const hasResponses = responses > 0;
  if (hasRequests === hasResponses) return null;

  const connections = tcpConnections(model).filter((each) => each.clientBytes + each.serverBytes > 0 && carriesKafka(model, each.server));
  const isAnyProvenOneWay = connections.some(({ isOneWay }) => isOneWay);
  if (!isAnyProvenOneWay) return null;
  const mayAllBeOneWay = connections.every((each) => lacksOneDirection(model, each));
  if (!mayAllBeOneWay) return null;
  return hasRequests ? 'requests' : 'responses';
}

/** A sentence for the findings about a server that {@link lacksTcpEvidence}. */
export const NO_TCP_EVIDENCE = message`the capture lacks the TCP evidence to tell the broker from the network`;

/**
 * Whether the TCP headers or the ACKs of a server's traffic are missing, as in an extract or an export. Without ACKs, retransmissions and
 * TTLs, we can't tell whether the broker or the network caused a wait, or who sent a reset.
 */
export function lacksTcpEvidence(model: Model, server: Server): boolean {
  if (lacksPureAcks(model)) return true;
  const paths = pathsByServer(model).get(server.address);
  if (paths === undefined) return false;
  const hasHeaders = paths.some(({ toServer, toClient }) => toServer.isSeen || toClient.isSeen);
  return !hasHeaders;
}
