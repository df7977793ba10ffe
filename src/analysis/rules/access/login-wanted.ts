import { sumOf } from '../../../base/collections.ts';
import type { Client } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { type Message, message } from '../../../wording/message.ts';
import { speaksPlaintextKafka } from '../../entities/brokers/kafka-servers.ts';
import { mayLackCloses } from '../../entities/connections/connections.ts';
import type { Rule } from '../../findings/rule.ts';
import { closings } from '../../inference/connections/closings.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { clientSetting } from '../../wording/client-settings.ts';
import { closedFor, type Explanation, SENTENCES_ABOUT_SERVER } from '../../wording/connections/closing-findings.ts';
import { theClient } from '../../wording/connections/connection-advice.ts';

/** The end of the title `broker 1 closed 2 connections that had not authenticated with SASL`. */
const OCCASION = message`that had not authenticated with SASL`;

export const loginWanted: Rule = {
  code: 'login-wanted',
  docs: {
    title: 'SASL authentication required',
    what: 'A client did not log in, and the listener closed the connection at the first request after ApiVersions.',
    causes: ['The listener requires SASL. The broker then logs "Unexpected Kafka request of type METADATA during SASL handshake".'],
    routineWhen: 'The client is a port scanner.',
    action:
      'Configure SASL in the client, with a mechanism and credentials. In Java, set security.protocol=SASL_SSL if the listener has ' +
      'TLS, and otherwise SASL_PLAINTEXT, with which a PLAIN password travels unencrypted.',
  },
  find: (model) => closedFor(model, 'login-missing', ([{ request }], clients) => explain(model, request.server, clients)),
  sumUp(findings, model) {
    const servers = new Set(findings.flatMap(({ about }) => about.servers ?? []));
    const brokers = say.brokers(findings.flatMap(({ about }) => about.brokers ?? []));
    const clients = say.clients(findings.flatMap(({ about }) => about.clients ?? []));
    const connections = sumOf(findings, ({ count }) => count);

    const requests = closings(model)
      .filter(({ why, request }) => why === 'login-missing' && servers.has(request.server))
      .map(({ request }) => request);
    const isLowerBound = mayLackCloses(model, requests);
    const counted = (count: number, noun: string) => say.atLeastIf(isLowerBound, say.pluralize(count, noun));

    const closed = message`${brokers} closed ${counted(connections, 'connection')}`;
    // A finding's text begins with what its one server did. The rest gives the cause, which holds for all servers.
    const causeSentences = findings[0].text?.slice(SENTENCES_ABOUT_SERVER) ?? [];
    return {
      title: message`${closed} ${OCCASION}`,
      text: [
        message`${closed} of ${clients}, and left ${counted(requests.length, 'request')} unanswered`,
        ...causeSentences,
        message`the affected listeners are ${say.list([...servers].map(say.server))}`,
      ],
    };
  },
};

function explain(model: Model, server: Server, clients: readonly Client[]): Explanation {
  const action = loginAdvice(model, server, clients);
  if (saslServers(model).has(server)) {
    return { occasion: OCCASION, cause: [message`the listener requires a SASL login, and the client had not authenticated`], action };
  }
  return {
    occasion: OCCASION,
    cause: [message`the client had not authenticated`],
    probableCause: message`the listener requires a SASL login`,
    action,
  };
}

/** A listener that accepts a SASL login requires one on every connection. */
const saslServers = memoized(({ logins }) => new Set(Array.from(logins.all(), ({ request }) => request.server)));

function loginAdvice(model: Model, server: Server, clients: readonly Client[]): Message {
  const isPlaintext = speaksPlaintextKafka(model, server);
  const setting = clientSetting(model, clients, `security.protocol=${isPlaintext ? 'SASL_PLAINTEXT' : 'SASL_SSL'}`);
  const advice = message`configure SASL in ${theClient(clients)}: set ${setting}, with a mechanism and credentials`;
  return isPlaintext ? message`${advice}. This listener has no TLS, so a PLAIN password travels unencrypted` : advice;
}
