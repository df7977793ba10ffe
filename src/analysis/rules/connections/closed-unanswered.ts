// shared/closings.ts infers a reason, such as 'idle', for each request after which a server closed the connection. `closedFor` makes one
// finding per server from the requests with one reason. Its callback words the explanation, in which `occasion` ends the title: "broker 1
// closed 2 connections" + "without sending any data".

import { type NonEmpty, unique } from '../../../base/collections.ts';
import { decidingConfigs } from '../../../protocol/schema/deciding-configs.ts';
import { elapsed } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { message } from '../../../wording/message.ts';
import { peerHost, serverClosedAfter, tcpConnections } from '../../entities/connections.ts';
import { isProxyHeader } from '../../entities/first-bytes.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import { idleTimeoutAdvice, theClient, useTlsAdvice } from '../../findings/wording/connection-advice.ts';
import { usesTls } from '../../inference/connections/unanswered-hellos.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import { closedFor } from './shared/closing-findings.ts';
import type { UnansweredClose } from './shared/closings.ts';
import { closedByProxies } from './shared/proxy-closings.ts';
import {
  closedForUnknownReason,
  type Diagnosis,
  PROMPT_MILLIS,
  requestSizeMessage,
  smallerRequestsAdvice,
} from './shared/unexplained-closings.ts';

const ZOOKEEPER_PORT = '2181';

export const closedUnanswered: Rule = {
  code: 'closed-unanswered',
  docs: {
    title: 'Connection closed without a response',
    what: 'A server closed the connection instead of responding to a request.',
    causes: [
      'The broker stopped.',
      'The broker, a proxy or a firewall had dropped an idle connection.',
      'The request was larger than socket.request.max.bytes, or malformed.',
      "The connection's SASL session had expired (connections.max.reauth.ms), and the client is too old to be told its lifetime.",
      'The client does not negotiate versions, and the broker does not know the version of the request.',
      'The server is a proxy that cannot reach the broker, or lost its connection to it.',
      'The listener requires TLS, or belongs to another service, such as ZooKeeper.',
    ],
    routineWhen: 'The connection had been idle or the broker was shutting down, and the client retried.',
    action: "Read the server's log at that time. Only the log gives the reason for certain.",
  },
  causedBy: ['proxy-header', 'connection-refused', 'server-silent', 'broker-stopped'],
  *find(model) {
    yield* closedByProxies(model);
    yield* closedAtLargeRequest(model);
    yield* closedBySilentServer(model);
    yield* closedAfterIdling(model);
    yield* closedOldConnections(model);
    yield* closedForUnknownReason(model);
  },
};

function closedAtLargeRequest(model: Model): Finding[] {
  return closedFor(model, 'too-large', (group, clients) => ({
    occasion: message`on receiving a request of ${requestSizeMessage(group)}`,
    cause: [],
    probableCause: message`the request of ${requestSizeMessage(group)} is too large for the broker (socket.request.max.bytes)`,
    action: smallerRequestsAdvice(clients, group),
    showValuesOf: decidingConfigs.requestTooLarge,
  }));
}

function closedBySilentServer(model: Model): Finding[] {
  const findings = closedFor(model, 'not-kafka', (group, clients) => ({
    occasion: message`without sending any data`,
    ...diagnoseSilentServer(model, group, clients),
  }));
  // The server may be a proxy that closes its clients' connections because its own connections to a broker fail. With the server as a
  // subject, this finding is shown as a symptom of the finding about those failures.
  return findings.map((finding) => ({ ...finding, subjects: finding.about.servers ?? [] }));
}

function closedAfterIdling(model: Model): Finding[] {
  return closedFor(model, 'idle', (group, clients) => {
    const idleMillis = group.map(({ answeredAt: lastResponseAt, request }) => elapsed(lastResponseAt, request.sentAt));
    const idleTime = say.atLeast(idleMillis, say.duration);
    return {
      occasion: message`that had been idle for ${idleTime}`,
      cause: [message`the connection had been idle for ${idleTime}`],
      probableCause: message`an idle timeout had expired`,
      action: idleTimeoutAdvice(model, clients, message`broker or its proxy`),
    };
  });
}

function closedOldConnections(model: Model): Finding[] {
  return closedFor(model, 'stale', (group) => {
    const isOneConnection = unique(group, ({ request }) => request.endpoint).length === 1;
    return {
      occasion: message`that began before the capture`,
      cause: [message`the capture shows no earlier response on ${isOneConnection ? 'it' : 'them'}`],
      routine: isOneConnection && message`one old connection that ${say.listener(model, group[0].request.server, 'short')} closed`,
    };
  });
}

function diagnoseSilentServer(model: Model, group: NonEmpty<UnansweredClose>, clients: readonly Client[]): Diagnosis {
  const { server } = group[0].request;
  const cause = [message`the capture has no Kafka response from that address`];
  const checkAddress = message`check that ${say.server(server)} is a broker's listener, or a proxy that can reach one`;

  if (usesTls(model, server))
    return {
      cause,
      probableCause: message`the listener requires TLS, which other connections to it use`,
      action: useTlsAdvice(model, clients),
    };
  if (server.port === ZOOKEEPER_PORT)
    return {
      cause,
      probableCause: message`the server is ZooKeeper, which uses this port by default`,
      action: message`give ${theClient(clients)} the address of a broker, usually with port 9092, instead of ${say.server(server)}`,
    };

  // A TLS listener closes a connection as soon as it reads plaintext. `afterMillis` is the time from the request to the close.
  const mayRequireTls = group.every(({ afterMillis }) => afterMillis < PROMPT_MILLIS) && isUnidentified(model, server);
  if (!mayRequireTls) return { cause, action: checkAddress };
  return {
    cause: [...cause, message`the client sent plaintext: the listener may require TLS, or be a proxy that cannot reach a broker`],
    action: message`${useTlsAdvice(model, clients)}. If that fails too, ${checkAddress}`,
  };
}

const sendingServers = memoized((model) => {
  const servedConnections = tcpConnections(model).filter(({ serverBytes }) => serverBytes > 0);
  return new Set(servedConnections.map(({ server }) => server));
});

const rejectedProxyHosts = memoized((model) => {
  const rejectedConnections = tcpConnections(model).filter((each) => serverClosedAfter(isProxyHeader, each));
  return new Set(rejectedConnections.map(peerHost));
});

/** Whether nothing shows what a server is: it never sent data, and is not a proxy whose PROXY header a broker rejects. */
function isUnidentified(model: Model, server: Server): boolean {
  return !sendingServers(model).has(server) && !rejectedProxyHosts(model).has(server.host);
}
