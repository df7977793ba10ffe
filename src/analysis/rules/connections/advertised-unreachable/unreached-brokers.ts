// A `Bootstrap` is a client's Metadata request to its bootstrap server, with the broker addresses that the response advertised.

import { type NonEmpty, unique } from '../../../../base/collections.ts';
import { METADATA } from '../../../../protocol/schema/api-keys.ts';
import { decidingConfigs } from '../../../../protocol/schema/deciding-configs.ts';
import { elapsed, spanOf } from '../../../../request/instants.ts';
import type { Client } from '../../../../request/request-info.ts';
import type { Server } from '../../../../request/server.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { serverAt } from '../../../entities/brokers/servers.ts';
import type { CapturedConnection } from '../../../entities/connections/connections.ts';
import type { RepeatedFailure } from '../../../findings/course.ts';
import { type Finding, senderFields } from '../../../findings/rule.ts';
import type { Bootstrap } from '../../../model/connections/bootstraps.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { otherListenerAdvice, ROLLING_RESTART, theClient } from '../../../wording/connections/connection-advice.ts';
import { clientIdOrCount, failedConnections } from '../../../wording/connections/per-server.ts';
import { attemptsToReach, isAdvertisedPortWrong, mayOnlyWantMetadata, serversUsedBy } from './stuck-bootstraps.ts';

/** Describes clients that got the same addresses from one server, and reached none of them. */
export function findingOfUnreached(model: Model, bootstraps: NonEmpty<Bootstrap>): Finding {
  const [{ request, advertised }] = bootstraps;
  const clients = bootstraps.map((each) => each.request.client);
  const hosts = unique(clients, ({ host }) => host);
  const attempts = attemptsToReach(model, bootstraps[0], hosts);
  const mayBeProbes = attempts.length === 0 && bootstraps.every((each) => mayOnlyWantMetadata(model, each));

  return {
    title: message`${clientIdOrCount(clients)} reached the bootstrap server, but not the advertised brokers`,
    ...diagnose(model, bootstraps[0], clients, attempts),
    about: { servers: [request.server, ...advertised.map(({ address }) => serverAt(model, address))], clients, hosts },
    showValuesOf: decidingConfigs.addressUnreachable,
    count: bootstraps.length,
    ...spanOf(bootstraps.map((each) => each.request.answeredAt)),
    ...senderFields(request),
    evidence: { view: 'lines', apis: [METADATA], clients: [request.client] },
    course: [...bootstraps.map(metadataRetries), ...failedConnections(model, attempts)],
    ...(mayBeProbes
      ? { doubt: message`${theClient(clients)} may have wanted only the list of brokers, as a health check does` }
      : { harm: { kind: 'blocked', clients: bootstraps.length, millis: elapsed(request.answeredAt, model.capture.end) } }),
    subjects: attempts,
    until: model.capture.end,
  };
}

/** A client asks for metadata again after each failed connection, which the capture may not show. */
function metadataRetries({ request, last, metadataRequestCount }: Bootstrap): RepeatedFailure {
  return { first: request.answeredAt, last, count: metadataRequestCount, mayBackOff: true, successes: null };
}

/** What is wrong with the advertised addresses: their port, that they are loopback addresses, or else their names. */
function diagnose(
  model: Model,
  bootstrap: Bootstrap,
  clients: readonly Client[],
  attempts: readonly CapturedConnection[],
): Partial<Finding> {
  const { request, advertised } = bootstrap;
  const hosts = say.hosts(unique(clients, ({ host }) => host));
  const addresses = say.list(advertised.map(({ address }) => say.endpoint(address)));
  const advertisement = message`${say.listener(model, request.server)} advertises brokers at ${addresses} (advertised.listeners)`;

  // Failed attempts are the better evidence. If there are any, the lack of requests moves to the details (`more`).
  const hasTriedToConnect = attempts.length > 0;
  const noRequest = message`the capture shows no request beyond bootstrapping from ${say.clients(clients)}`;
  const failure = hasTriedToConnect ? failedAttemptsSentence(attempts) : noRequest;
  const more = [hasTriedToConnect && noRequest];

  if (isAdvertisedPortWrong(bootstrap, attempts)) {
    return {
      seen: [advertisement, failure],
      probableCause: message`the advertised port is wrong, since the server responded on port ${Number(request.server.port)}`,
      action: portAdvice(bootstrap),
      more,
    };
  }

  const action = listenerAdvice(model, bootstrap, theClient(clients));
  if (advertised.every(({ isLoopback }) => isLoopback)) {
    return {
      cause: message`${advertisement}. For a client on ${hosts}, a loopback address means its own host`,
      seen: [failure],
      action,
      more,
    };
  }
  return {
    seen: [advertisement, failure],
    probableCause: message`${hosts} cannot reach the brokers by the advertised ${say.plural(advertised.length, 'name')}`,
    action,
    more,
  };
}

function failedAttemptsSentence(attempts: readonly CapturedConnection[]): Message {
  return message`${say.connections(attempts, 'connection attempt')} to ${say.list(attempts.map(({ server }) => say.server(server)))} failed`;
}

function portAdvice({ request, advertised }: Bootstrap): Message {
  const ports = unique(advertised, ({ port }) => Number(port)).map((port) => message`${port}`);
  if (ports.length > 1)
    return message`publish or forward ports ${say.list(ports)} to their brokers. Or, if nothing else uses them, put the published ports into advertised.listeners and ${ROLLING_RESTART}`;
  return message`publish or forward port ${say.list(ports)} to the broker. Or, if nothing else uses that port, change it to ${Number(request.server.port)} in advertised.listeners and restart the broker`;
}

function listenerAdvice(model: Model, { request, advertised }: Bootstrap, who: Message): Message {
  const { client, server } = request;
  const portsOfThisListener = [server.port, ...advertised.map(({ port }) => port)];
  const isOtherListener = (other: Server) => other.host === server.host && !other.isLoopback && !portsOfThisListener.includes(other.port);
  const workingListener = serversUsedBy(model, client.host, server).find(isOtherListener);

  if (workingListener === undefined) return message`${otherListenerAdvice(who)}. Changing the present address may cut off other clients`;
  return message`point ${who} at the other listener, ${say.server(workingListener)}, which its host already uses. Or, if nothing relies on the present addresses, correct advertised.listeners and ${ROLLING_RESTART}`;
}
