import { maxOf, type NonEmpty, unique } from '../../../base/collections.ts';
import { API_VERSIONS } from '../../../protocol/schema/api-keys.ts';
import { decidingConfigs } from '../../../protocol/schema/deciding-configs.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { type Message, message } from '../../../wording/message.ts';
import { connectionOf, isProxyHeader, peerHost, serverClosedAfter, tcpConnections } from '../../entities/connections.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import {
  idleTimeoutAdvice,
  olderVersionAdvice,
  ROLLING_RESTART,
  reauthenticationAdvice,
  theClient,
  useTlsAdvice,
} from '../../findings/wording/connection-advice.ts';
import { usesTls } from '../../inference/connections/unanswered-hellos.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import { closedFor, type Explanation } from './shared/closing-findings.ts';
import type { UnansweredClose } from './shared/closings.ts';
import { closedByProxies } from './shared/proxy-closings.ts';

/** A request is worth calling large from this size on, which is more than a default batch (`batch.size`). */
const NOTABLE_BYTES = 32 * 1024;
/** Nobody configures a shorter SASL session than this. */
const MIN_SESSION_MILLIS = 1000;
/** How much the time from connecting to the end of the login may vary. */
const LOGIN_MILLIS = 500;
/** A close this soon after a request is the server's reaction to it. */
const PROMPT_MILLIS = 1000;
const ZOOKEEPER_PORT = '2181';
const showValuesOf = decidingConfigs.requestTooLarge;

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

type Diagnosis = Omit<Explanation, 'occasion'>;

const NO_DIAGNOSIS: Diagnosis = { cause: [] };

function closedAtLargeRequest(model: Model): Finding[] {
  return closedFor(model, 'too-large', (group, clients) => ({
    occasion: message`on receiving a request of ${sizeOf(group)}`,
    cause: [],
    probableCause: message`the request of ${sizeOf(group)} is too large for the broker (socket.request.max.bytes)`,
    action: smallerRequestsAdvice(clients, group),
    showValuesOf,
  }));
}

function closedBySilentServer(model: Model): Finding[] {
  const findings = closedFor(model, 'not-kafka', (group, clients) => ({
    occasion: message`without sending any data`,
    ...diagnoseSilentServer(model, group, clients),
  }));
  // If the server is a proxy, the finding about its own connections to a broker explains these. The subjects link the two.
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

/** Looks for what the connections have in common, by the oldest unanswered request of each. Later requests only queued behind that one. */
function closedForUnknownReason(model: Model): Finding[] {
  return closedFor(model, 'unknown', (group, clients) => {
    const oldestRequests = group.filter(({ behind }) => behind === null);
    const diagnosis =
      diagnoseLargeRequests(model, oldestRequests, clients) ??
      diagnoseExpiredSessions(model, oldestRequests, clients) ??
      diagnoseVersion(model, oldestRequests);
    return { occasion: message`without a response`, ...diagnosis };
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

  const mayRequireTls = group.every(({ afterMillis }) => afterMillis < PROMPT_MILLIS) && isUnidentified(model, server);
  if (!mayRequireTls) return { cause, action: checkAddress };
  return {
    cause: [...cause, message`the client sent plaintext: the listener may require TLS, or be a proxy that cannot reach a broker`],
    action: message`${useTlsAdvice(model, clients)}. If that fails too, ${checkAddress}`,
  };
}

function smallerRequestsAdvice(clients: readonly Client[], requests: readonly Pick<UnansweredClose, 'bytes'>[]): Message {
  const largestBytes = maxOf(requests, ({ bytes }) => bytes);
  return message`make ${theClient(clients)} send smaller requests. Or raise socket.request.max.bytes to at least ${largestBytes}, which takes more of the heap, and ${ROLLING_RESTART}`;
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

function sizeOf(group: readonly UnansweredClose[]): Message {
  return say.atLeast(
    group.map(({ bytes }) => bytes),
    say.bytes,
  );
}

/** Whether a connection was opened after the first of these requests. Otherwise a single event may have closed them all. */
function recursAfterReconnect(model: Model, closings: readonly UnansweredClose[]): boolean {
  const firstSentAt = spanOf(closings.map(({ request }) => request)).first;
  return closings.some((each) => elapsed(firstSentAt, openedAt(model, each)) > 0);
}

function openedAt(model: Model, { request }: UnansweredClose) {
  return connectionOf(model, request)?.first ?? null;
}

function diagnoseLargeRequests(model: Model, closings: readonly UnansweredClose[], clients: readonly Client[]): Diagnosis | null {
  if (closings.length === 0 || closings.some(({ bytes }) => bytes < NOTABLE_BYTES)) return null;

  const cause = [message`the request had ${sizeOf(closings)}`];
  if (!recursAfterReconnect(model, closings)) return { cause, showValuesOf };
  return {
    cause,
    probableCause: message`the request is too large for the broker (socket.request.max.bytes)`,
    action: smallerRequestsAdvice(clients, closings),
    showValuesOf,
  };
}

/** A broker closes the connection at the first request after the SASL session has expired, even if it couldn't tell the client (KIP-368). */
function diagnoseExpiredSessions(model: Model, closings: readonly UnansweredClose[], clients: readonly Client[]): Diagnosis | null {
  if (!recursAfterReconnect(model, closings) || closings.some(({ login }) => login !== 'lifetime-unknown')) return null;

  // All sessions have the same lifetime, so no connection can have been closed at a younger age than another was still served at.
  const closedAgesMillis = closings.map((each) => elapsed(openedAt(model, each), each.request.sentAt));
  const oldestServedAgeMillis = maxOf(closings, (each) => elapsed(openedAt(model, each), each.answeredAt));
  const minLifetimeMillis = Math.max(MIN_SESSION_MILLIS, oldestServedAgeMillis - LOGIN_MILLIS);
  if (!closedAgesMillis.every((age) => age >= minLifetimeMillis)) return null;

  return {
    cause: [
      message`each had been open for ${say.atLeast(closedAgesMillis, say.duration)}`,
      message`the client logs in with a request version that is too old for re-authentication`,
    ],
    probableCause: message`the SASL sessions had expired (connections.max.reauth.ms)`,
    action: reauthenticationAdvice(clients),
  };
}

/**
 * A broker closes the connection at once on a version that it doesn't know (`RequestContext.parseRequest`). If its ApiVersions response
 * is in the capture, version-refused reports that instead.
 */
function diagnoseVersion(model: Model, closings: readonly UnansweredClose[]): Diagnosis {
  const [first] = closings;
  if (first === undefined) return NO_DIAGNOSIS;

  const { apiKey, server } = first.request;
  const isOneVersion = closings.every(({ request, apiVersion }) => request.apiKey === apiKey && apiVersion === first.apiVersion);
  const { offer, apis: answeredApis } = model.servers.of(server);
  // There is a response but no offer if a snapshot length cut the response short.
  const hasAnsweredApiVersions = offer !== null || answeredApis.has(API_VERSIONS);
  if (!isOneVersion || hasAnsweredApiVersions) return NO_DIAGNOSIS;

  const servedVersions = [...model.profiles.all()].flatMap((profile) => profile.served?.get(server)?.get(apiKey) ?? []);
  if (servedVersions.some((version) => version >= first.apiVersion)) return NO_DIAGNOSIS;

  // `servedVersions` lacks the versions whose responses all had an error, and this version may be one of them.
  const mayHaveAnsweredVersion = answeredApis.has(apiKey) && servedVersions.length === 0;
  const closedWorkingConnectionsAtOnce = closings.every(
    ({ answeredAt, afterMillis }) => answeredAt !== null && afterMillis < PROMPT_MILLIS,
  );
  const isVersionSuspect = recursAfterReconnect(model, closings) && closedWorkingConnectionsAtOnce && !mayHaveAnsweredVersion;

  const versionName = message`${say.api(apiKey)} version ${first.apiVersion}`;
  const observation = message`${closings.length === 1 ? 'the' : 'each'} request was ${versionName}`;
  if (!isVersionSuspect) return { cause: [observation] };
  return {
    cause: [
      observation,
      message`the broker responded to other requests, but the capture has no ApiVersions response that lists its versions`,
    ],
    probableCause: message`the broker does not support ${versionName}`,
    action: olderVersionAdvice(closings.map(({ request }) => request.client)),
  };
}
