import { type NonEmpty, unique } from '../../../base/collections.ts';
import { hasKafkaPort } from '../../../contract/address.ts';
import { elapsed } from '../../../request/instants.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { brokersOnHost, type Connection, isProxyHeader, isTls } from '../../entities/connections.ts';
import { isHelloGivenUp, SHORTEST_TIMEOUT_MILLIS } from '../../inference/connections/failed-attempts.ts';
import { proxyFailures } from '../../inference/connections/proxy-failures.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import { range } from './range.ts';

/** `3 connections from 10.0.0.9 to broker 1 (10.0.0.1:9092): refused`, for connections with the same server and outcome. */
export function attemptsSentence(model: Model, alike: NonEmpty<Connection>): Message {
  const hosts = unique(alike, ({ host }) => host).map(say.host);
  const connections = say.connections(alike, wasIdle(alike[0]) && alike[0].outcome !== 'refused' ? 'idle connection' : 'connection');
  return message`${connections} from ${say.list(hosts, undefined, 'more hosts')} to ${say.listener(model, alike[0].server)}: ${outcomeText(model, alike)}`;
}

/** Metadata doesn't list controllers, so only the source of the connections suggests that an unknown server is one. */
export function brokerHostSentence(model: Model, alike: NonEmpty<Connection>): Message | false {
  const [{ broker, server }] = alike;
  const sources = unique(alike, ({ host }) => host).map((host) => brokersOnHost(model, host));
  if (sources.some(({ length }) => length === 0)) return false;
  const mayBeController = broker.nodeId === null && hasKafkaPort(server.address);
  const source = message`the connections came from the ${say.plural(sources.length, 'host')} of ${say.brokers(sources.flat())}`;
  return mayBeController ? message`${source}, so they may be a broker's failed attempts to reach a controller` : source;
}

export const wasIdle = ({ clientBytes, attempts }: Connection) => clientBytes === 0 && attempts === 0;

/** What the client had sent. Empty for an idle connection, whose beginning is not in the capture. */
export function beginningOf(connection: Connection): string {
  const { clientBytes, clientFirstBytes: bytes } = connection;
  if (clientBytes === 0) return wasIdle(connection) ? '' : 'before any data was sent to the server';
  if (isProxyHeader(bytes)) return 'after a PROXY protocol header';
  if (isHelloGivenUp(connection)) return 'after its TLS ClientHello got no reply';
  if (isTls(bytes)) return 'after a TLS ClientHello';
  return 'without a readable Kafka request';
}

function outcomeText(model: Model, alike: NonEmpty<Connection>): Message {
  const [{ outcome }] = alike;
  if (outcome === 'refused') return literal('refused by the destination');
  if (outcome === 'unanswered') return message`no answer to ${say.syns(alike)}`;
  if (alike.every((each) => proxyFailures(model).has(each))) return literal('closed by a local proxy that could not reach the broker');
  const [verb, , closer] = outcome.split('-');
  const how = literal(`${verb} by ${closer === 'network' ? 'a firewall or proxy' : `the ${closer}`} ${beginningOf(alike[0])}`.trimEnd());
  const ages = alike.map(({ attempts, first, ended }) => (attempts > 0 ? elapsed(first, ended) : 0));
  return ages.every((millis) => millis >= SHORTEST_TIMEOUT_MILLIS) ? message`${how}, ${range(ages, say.duration)} after connecting` : how;
}
