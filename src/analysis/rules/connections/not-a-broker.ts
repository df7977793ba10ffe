import { groupBy } from '../../../base/collections.ts';
import { int16, int32 } from '../../../base/wire/bytes.ts';
import { API_VERSIONS, apiNames, isControllerOffer } from '../../../protocol/schema/api-keys.ts';
import { SIZE_PREFIX_BYTES } from '../../../protocol/schema/headers.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { TIMEOUT_MILLIS } from '../../../request/timings.ts';
import { type Message, message } from '../../../wording/message.ts';
import { isAdvertised, isAdvertisedPort } from '../../entities/brokers/brokers.ts';
import { connectionOf, tcpConnections } from '../../entities/connections/connections.ts';
import { beginsWith } from '../../entities/connections/first-bytes.ts';
import { blockedDuring } from '../../findings/harm.ts';
import { repeatedCloses } from '../../findings/repetitions.ts';
import { type Finding, findingFromRequests, type PartialNotice, type Rule } from '../../findings/rule.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { theClient } from '../../wording/connections/connection-advice.ts';
import { clientIdOrCount, perServer } from '../../wording/connections/per-server.ts';

/** How the first reply of each protocol begins. */
const GREETINGS = [
  { protocol: 'HTTP', greeting: 'HTTP/' },
  { protocol: 'SSH', greeting: 'SSH-' },
] as const;
/** A Kafka request has its size, and then at least an API key, a version and a correlation id. */
const MIN_HEADER_BYTES = 8;
const IMPLAUSIBLE_REQUEST_BYTES = 16 * 1024 * 1024;

export const notABroker: Rule = {
  code: 'not-a-broker',
  docs: {
    title: 'Server is not a broker',
    what:
      'A client sends Kafka requests to a web server, an SSH server, a KRaft controller or another server without the Metadata API. ' +
      'A client reads "HTTP" as the size of a response: librdkafka logs "Invalid response size 1213486160", and a Java client can fail with an OutOfMemoryError.',
    causes: [
      "The client's bootstrap.servers has the wrong address or port.",
      'A broker advertises the wrong address or port.',
      'A proxy in front of the broker runs in HTTP mode instead of TCP mode.',
      'The server is a mock, or implements only a part of the Kafka protocol.',
    ],
    routineWhen: 'Never.',
    action:
      "Put a broker's address into the client's bootstrap.servers. If a broker advertises the wrong address, correct its advertised.listeners.",
  },
  find: (model) => [...otherProtocols(model), ...serversWithoutMetadata(model)],
};

function otherProtocols(model: Model): Finding[] {
  return GREETINGS.flatMap(({ protocol, greeting }) => {
    const misdirectedConnections = tcpConnections(model).filter(
      ({ clientFirstBytes, serverFirstBytes }) => beginsWith(serverFirstBytes, greeting) && isKafkaRequest(clientFirstBytes),
    );
    const proxyAdvice = protocol === 'HTTP' ? '. If that address is a proxy for Kafka, switch it from HTTP to TCP mode instead' : '';

    return perServer(model, misdirectedConnections, ({ clients, connections }, [{ server, broker }]) => ({
      title: message`server ${say.server(server)} replied to Kafka requests in ${protocol}`,
      text: [
        message`${clients} sent Kafka requests to ${say.server(server)} on ${connections}`,
        message`the server replied in ${protocol}, so it is not a Kafka broker`,
        isAdvertised(model, server) && message`${say.broker(broker)} advertises that address (advertised.listeners)`,
      ],
      probableCause: !isAdvertisedPort(model, server) && message`the client has that address in its bootstrap.servers`,
      action: message`${addressAdvice(model, server)}${proxyAdvice}`,
    }));
  });
}

function addressAdvice(model: Model, server: Server): Message {
  return isAdvertised(model, server)
    ? message`correct ${say.server(server)} in the advertised.listeners of the broker that advertises it, and then restart that broker`
    : message`give the client the address and port of a broker's listener instead of ${say.server(server)}`;
}

/** Whether the bytes begin like a Kafka request: a plausible size, followed by a known API key. */
function isKafkaRequest(bytes: Uint8Array): boolean {
  if (bytes.length < SIZE_PREFIX_BYTES + MIN_HEADER_BYTES) return false;
  const size = int32(bytes, 0);
  const hasPlausibleSize = size >= MIN_HEADER_BYTES && size < IMPLAUSIBLE_REQUEST_BYTES;
  return hasPlausibleSize && apiNames.has(int16(bytes, SIZE_PREFIX_BYTES));
}

/** Finds clients that gave up on a server because it can't name any broker. */
function serversWithoutMetadata(model: Model): Finding[] {
  // The model records a bootstrap without advertised addresses when the server's ApiVersions response doesn't list Metadata.
  const withoutMetadata = [...model.bootstraps.unfinished.values()].filter(({ advertised }) => advertised.length === 0);
  const abandoned = withoutMetadata.map(({ request }) => request).filter((request) => hasGivenUp(model, request));

  return [...groupBy(abandoned, ({ server }) => server)].map(([server, requests]) => {
    const clients = requests.map(({ client }) => client);
    const { offer } = model.servers.of(server);
    const describe = offer !== null && isControllerOffer(offer.versions) ? controllerFields : incompleteServerFields;
    return findingFromRequests(requests, {
      ...describe(server, clients),
      about: { servers: [server] },
      ...spanOf(requests.map(({ answeredAt }) => answeredAt)),
      evidence: { view: 'lines', apis: [API_VERSIONS], server },
      course: [repeatedCloses(requests, null)],
      harm: blockedDuring(requests),
    });
  });
}

function controllerFields(server: Server, clients: readonly Client[]): PartialNotice {
  return {
    title: message`${clientIdOrCount(clients)} tried to bootstrap from a KRaft controller`,
    text: [message`${say.clients(clients)} connected to ${say.server(server)}, which is a KRaft controller and offers no Metadata API`],
    probableCause: message`the client has that address in its bootstrap.servers`,
    action: message`give ${theClient(clients)} the address and port of a broker's listener as its bootstrap server, instead of the controller's ${say.server(server)}`,
  };
}

function incompleteServerFields(server: Server, clients: readonly Client[]): PartialNotice {
  return {
    title: message`${clientIdOrCount(clients)} tried to bootstrap from a server without the Metadata API`,
    text: [
      message`${say.clients(clients)} connected to ${say.server(server)}, whose ApiVersions response does not list Metadata`,
      message`a client needs that API to find the brokers and partitions`,
    ],
    action: message`if ${say.server(server)} is meant to be a broker, make it offer Metadata in its ApiVersions response. Otherwise give ${theClient(clients)} the address of a broker`,
    variant: 'without-metadata',
  };
}

/** Whether a client gave up because of the ApiVersions response. Silence after a timeout or at the capture's end doesn't show that. */
function hasGivenUp(model: Model, request: RequestInfo): boolean {
  const wasAnsweredInTime = elapsed(request.sentAt, request.answeredAt) < TIMEOUT_MILLIS;
  const hasDisconnected = connectionOf(model, request)?.outcome === 'closed-by-client';
  const hasStayedSilent = elapsed(request.answeredAt, model.capture.end) > TIMEOUT_MILLIS;
  return wasAnsweredInTime && (hasDisconnected || hasStayedSilent);
}
