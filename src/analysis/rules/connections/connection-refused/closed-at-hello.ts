import { groupBy, type NonEmpty } from '../../../../base/collections.ts';
import { elapsed, isKnownBefore, spanOf } from '../../../../request/instants.ts';
import { TIMEOUT_MILLIS } from '../../../../request/timings.ts';
import { message } from '../../../../wording/message.ts';
import type { CapturedConnection } from '../../../entities/connections/connections.ts';
import type { Finding, PartialFinding } from '../../../findings/rule.ts';
import { lacksUsualServerName } from '../../../inference/connections/server-names.ts';
import { unansweredHellos } from '../../../inference/connections/unanswered-hellos.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { comparedConnections } from '../../../wording/connections/connection-peers.ts';
import { type ConnectionWords, perServer } from '../../../wording/connections/per-server.ts';
import { SEND_SERVER_NAME, serverNameSentence } from '../../../wording/connections/server-names.ts';
import { joinSentences } from '../../../wording/sentences.ts';
import { successesAt } from './connection-successes.ts';
import { outageCovering } from './covering-outage.ts';

/** Connections that a TLS listener accepted, and then closed without a reply to the ClientHello. */
export function* closedAtHelloFindings(model: Model): Generator<Finding> {
  const { atTlsListeners } = unansweredHellos(model);
  for (const [lacksServerName, connections] of groupBy(atTlsListeners, (each) => lacksUsualServerName(model, each))) {
    if (lacksServerName) yield* perServer(model, connections, findingOfMissingServerName);
    else yield* perServer(model, connections, (words, group) => findingOfClosedAtHello(model, words, group));
  }
}

/**
 * Describes connections that were closed after the ClientHello. A proxy must accept a connection and read the server name before it finds
 * that the broker is down, so it can only close the connection, not refuse it.
 */
function findingOfClosedAtHello(model: Model, words: ConnectionWords, group: NonEmpty<CapturedConnection>): PartialFinding {
  const { first, last } = spanOf(group);
  const outage = outageCovering(model, group);
  const isServedLater = isKnownBefore(last, successesAt(model, group[0].server).lastServed);
  const isHarmless = outage !== undefined || (isServedLater && elapsed(first, last) < TIMEOUT_MILLIS);

  return {
    title: message`${words.briefServer} closed ${say.connections(group, 'new connection')} before the TLS handshake`,
    cause: outage && message`the broker was down at the time`,
    seen: [
      joinSentences(serverNameSentence(model, group), message`other connections to that address did use TLS`),
      !isHarmless && joinSentences(...comparedConnections(model, group)),
    ],
    impact: message`${words.clients} got no reply to the ClientHello from ${words.server}`,
    outcome: isServedLater && message`later connections succeeded`,
    ...(isServedLater && { course: [{ confirmedAt: last, isOver: true }] }),
    followUp: message`unless the broker behind ${say.endpoint(group[0].server.address)} was down at that time, read the log of its proxy. Without a proxy, look for a connection limit in the broker's log`,
    action: message`check that the proxy at ${say.endpoint(group[0].server.address)} has a route for the server name, and that the broker behind it is running. Without a proxy, look for a connection limit in the broker's log`,
    ...(isHarmless && { harm: null }),
    ...(outage && { explainedBy: [outage] }),
  };
}

/** Describes connections that were closed after a ClientHello without a server name, at an address that accepts those with one. */
function findingOfMissingServerName(words: ConnectionWords): PartialFinding {
  return {
    title: message`${words.briefServer} closed ${words.connections} whose ClientHello had no server name`,
    seen: [message`every ClientHello that this address accepted had a server name (SNI)`],
    impact: message`${words.clients} got no reply to the ClientHello from ${words.server}`,
    probableCause: message`the server is a proxy that routes by server name`,
    action: SEND_SERVER_NAME,
    variant: 'no-server-name',
  };
}
