import { type NonEmpty, unique } from '../../../base/collections.ts';
import { hasKafkaPort } from '../../../contract/address.ts';
import { elapsed } from '../../../request/instants.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { brokersOnHost, type CapturedConnection } from '../../entities/connections/connections.ts';
import { isProxyHeader, isTls } from '../../entities/connections/first-bytes.ts';
import { isHelloGivenUp, SHORTEST_TIMEOUT_MILLIS } from '../../inference/connections/failed-attempts.ts';
import { proxyFailures } from '../../inference/connections/proxy-failures.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { rangeMessage } from '../range.ts';

/** `3 connections from 10.0.0.9 to broker 1 (10.0.0.1:9092): refused`, for connections with the same server and outcome. */
export function attemptsSentence(model: Model, attempts: NonEmpty<CapturedConnection>): Message {
  const [first] = attempts;
  const noun = wasIdle(first) && first.outcome !== 'refused' ? 'idle connection' : 'connection';
  const defaultMaxListed = undefined;
  const hosts = say.list(unique(attempts, ({ host }) => host).map(say.host), defaultMaxListed, 'more hosts');
  return message`${say.connections(attempts, noun)} from ${hosts} to ${say.listener(model, first.server)}: ${outcomeText(model, attempts)}`;
}

/** Says that the connections came from the hosts of brokers, if they all did. */
export function brokerHostSentence(model: Model, attempts: NonEmpty<CapturedConnection>): Message | false {
  const [{ broker, server }] = attempts;
  const brokersPerHost = unique(attempts, ({ host }) => host).map((host) => brokersOnHost(model, host));
  if (brokersPerHost.some(({ length }) => length === 0)) return false;

  // Metadata doesn't list controllers, so only the source of the connections suggests that an unknown server is one.
  const mayBeController = broker.nodeId === null && hasKafkaPort(server.address);
  const source = message`the connections came from the ${say.plural(brokersPerHost.length, 'host')} of ${say.brokers(brokersPerHost.flat())}`;
  return mayBeController ? message`${source}, so they may be a broker's failed attempts to reach a controller` : source;
}

/** Whether the capture has neither the SYN of a connection nor any data from its client. */
export const wasIdle = ({ clientBytes, synCount }: CapturedConnection) => clientBytes === 0 && synCount === 0;

/**
 * What the client had sent, as the end of a phrase such as "closed by the server after a TLS ClientHello". Empty for an idle connection,
 * whose beginning is not in the capture.
 */
export function closingStageText(connection: CapturedConnection): string {
  const { clientBytes, clientFirstBytes: bytes } = connection;
  if (clientBytes === 0) return wasIdle(connection) ? '' : 'before any data was sent to the server';
  if (isProxyHeader(bytes)) return 'after a PROXY protocol header';
  if (isHelloGivenUp(connection)) return 'after its TLS ClientHello got no reply';
  if (isTls(bytes)) return 'after a TLS ClientHello';
  return 'without a readable Kafka request';
}

function outcomeText(model: Model, connections: NonEmpty<CapturedConnection>): Message {
  const [{ outcome }] = connections;
  if (outcome === 'refused') return literal('refused by the destination');
  if (outcome === 'unanswered') return message`no answer to ${say.syns(connections)}`;
  if (connections.every((each) => proxyFailures(model).has(each)))
    return literal('closed by a local proxy that could not reach the broker');

  const ending = literal(`${closeText(outcome)} ${closingStageText(connections[0])}`.trimEnd());
  // How long the connections lasted is mentioned only if it may reveal a timeout.
  const lifetimesMillis = connections.map(({ first, ended }) => elapsed(first, ended));
  const areStartsCaptured = connections.every(({ synCount }) => synCount > 0);
  const mayBeTimeout = areStartsCaptured && lifetimesMillis.every((millis) => millis >= SHORTEST_TIMEOUT_MILLIS);
  return mayBeTimeout ? message`${ending}, ${rangeMessage(lifetimesMillis, say.duration)} after connecting` : ending;
}

/** Turns `closed-by-server` into `closed by the server`. */
function closeText(outcome: CapturedConnection['outcome']): string {
  if (outcome === 'reset-by-network') return 'reset by a firewall or proxy';

  const [verb, side] = outcome.split('-by-');
  return `${verb} by the ${side}`;
}
