import type { NonEmpty } from '../../../../base/collections.ts';
import type { Client } from '../../../../request/request-info.ts';
import type { Server } from '../../../../request/server.ts';
import { message } from '../../../../wording/message.ts';
import { peerHost, serverClosedAfter, tcpConnections } from '../../../entities/connections/connections.ts';
import { isProxyHeader } from '../../../entities/connections/first-bytes.ts';
import type { UnansweredClose } from '../../../inference/connections/close-reasons.ts';
import { PROMPT_MILLIS } from '../../../inference/connections/close-reasons.ts';
import { usesTls } from '../../../inference/connections/unanswered-hellos.ts';
import { type Model, memoized } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { theClient, useTlsAdvice } from '../../../wording/connections/connection-advice.ts';
import type { Diagnosis } from './unexplained-closings.ts';

const ZOOKEEPER_PORT = '2181';

/** Why a server closed connections without ever sending a Kafka response. */
export function diagnoseSilentServer(model: Model, group: NonEmpty<UnansweredClose>, clients: readonly Client[]): Diagnosis {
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

  // A TLS listener closes a connection as soon as it reads plaintext.
  const mayRequireTls = group.every(({ closedAfterMillis }) => closedAfterMillis < PROMPT_MILLIS) && isUnidentified(model, server);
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
