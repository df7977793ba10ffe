import { maxOf, type NonEmpty, unique } from '../../../base/collections.ts';
import { API_VERSIONS } from '../../../protocol/schema/api-keys.ts';
import { decidingConfigs } from '../../../protocol/schema/deciding-configs.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { type Message, message } from '../../../wording/message.ts';
import { connectionOf, isProxyHeader, peerHost, serverClosedAfter, tcpConnections } from '../../entities/connections.ts';
import type { Rule } from '../../findings/rule.ts';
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
import { type Closing, closedFor, type Explanation } from './shared/closings.ts';
import { closedByProxies } from './shared/proxy-closings.ts';

/** More than a default batch (`batch.size`). */
const NOTABLE_BYTES = 32 << 10;
/** A shorter SASL session would be of no use. */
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
    yield* closedFor(model, 'too-large', (group, clients) => ({
      occasion: message`on receiving a request of ${sizeOf(group)}`,
      cause: [],
      probableCause: message`the request of ${sizeOf(group)} is too large for the broker (socket.request.max.bytes)`,
      action: smallerRequestsAdvice(clients, group),
      showValuesOf,
    }));
    const silent = closedFor(model, 'not-kafka', (group, clients) => ({
      occasion: message`without sending any data`,
      ...silentServer(model, group, clients),
    }));
    // If the server is a proxy, the finding about its own connections to a broker explains these.
    for (const finding of silent) yield { ...finding, subjects: finding.about.servers ?? [] };
    yield* closedFor(model, 'idle', (group, clients) => {
      const idle = say.atLeast(
        group.map(({ answeredAt, request }) => elapsed(answeredAt, request.sentAt)),
        say.duration,
      );
      return {
        occasion: message`that had been idle for ${idle}`,
        cause: [message`the connection had been idle for ${idle}`],
        probableCause: message`an idle timeout had expired`,
        action: idleTimeoutAdvice(model, clients, message`broker or its proxy`),
      };
    });
    yield* closedFor(model, 'stale', (group) => {
      const isOne = unique(group, ({ request }) => request.endpoint).length === 1;
      return {
        occasion: message`that began before the capture`,
        cause: [message`the capture shows no earlier response on ${isOne ? 'it' : 'them'}`],
        routine: isOne && message`one old connection that ${say.listener(model, group[0].request.server, 'short')} closed`,
      };
    });
    yield* closedFor(model, 'unknown', (group, clients) => ({
      occasion: message`without a response`,
      ...commonTrait(model, group, clients),
    }));
  },
};

type Diagnosis = Omit<Explanation, 'occasion'>;

function silentServer(model: Model, group: NonEmpty<Closing>, clients: readonly Client[]): Diagnosis {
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
  const mayRequireTls = group.every(({ afterMillis }) => afterMillis < PROMPT_MILLIS) && isUnknown(model, server);
  if (!mayRequireTls) return { cause, action: checkAddress };
  return {
    cause: [...cause, message`the client sent plaintext: the listener may require TLS, or be a proxy that cannot reach a broker`],
    action: message`${useTlsAdvice(model, clients)}. If that fails too, ${checkAddress}`,
  };
}

function smallerRequestsAdvice(clients: readonly Client[], requests: readonly Pick<Closing, 'bytes'>[]): Message {
  const largestBytes = maxOf(requests, ({ bytes }) => bytes);
  return message`make ${theClient(clients)} send smaller requests. Or raise socket.request.max.bytes to at least ${largestBytes}, which takes more of the heap, and ${ROLLING_RESTART}`;
}

const sendingServers = memoized(
  (model) => new Set(tcpConnections(model).flatMap(({ serverBytes, server }) => (serverBytes > 0 ? server : []))),
);
const rejectedProxyHosts = memoized(
  (model) => new Set(tcpConnections(model).flatMap((each) => (serverClosedAfter(isProxyHeader, each) ? peerHost(each) : []))),
);

/** Whether nothing shows what a server is: it never sent data, and is not a proxy whose PROXY header a broker rejects. */
function isUnknown(model: Model, server: Server): boolean {
  return !sendingServers(model).has(server) && !rejectedProxyHosts(model).has(server.host);
}

function sizeOf(group: readonly Closing[]): Message {
  return say.atLeast(
    group.map(({ bytes }) => bytes),
    say.bytes,
  );
}

/**
 * A broker closes the connection at once on a version that it doesn't know (`RequestContext.parseRequest`). If its ApiVersions response
 * is in the capture, version-refused reports that instead.
 */
function commonVersion(model: Model, oldest: readonly Closing[], isRepeated: boolean): Diagnosis {
  const [first] = oldest;
  if (first === undefined) return { cause: [] };
  const { apiKey, server } = first.request;
  const { offer, apis } = model.servers.of(server);
  const isSame = oldest.every(({ request, apiVersion }) => request.apiKey === apiKey && apiVersion === first.apiVersion);
  // A snapshot length may have cut the ApiVersions response short.
  if (!isSame || offer !== null || apis.has(API_VERSIONS)) return { cause: [] };
  const served = [...model.profiles.all()].flatMap((profile) => profile.served?.get(server)?.get(apiKey) ?? []);
  if (served.some((version) => version >= first.apiVersion)) return { cause: [] };
  const isPrompt = oldest.every(({ answeredAt, afterMillis }) => answeredAt !== null && afterMillis < PROMPT_MILLIS);
  // `served` lacks the versions whose responses all had an error.
  const isSuspect = isRepeated && isPrompt && (served.length > 0 || !apis.has(apiKey));
  return {
    cause: [
      message`${oldest.length === 1 ? 'the' : 'each'} request was ${say.api(apiKey)} version ${first.apiVersion}`,
      isSuspect && message`the broker responded to other requests, but the capture has no ApiVersions response that lists its versions`,
    ],
    probableCause: isSuspect && message`the broker does not support ${say.api(apiKey)} version ${first.apiVersion}`,
    action: isSuspect ? olderVersionAdvice(oldest.map(({ request }) => request.client)) : undefined,
  };
}

/** What the closed connections have in common. It suggests a cause only if they were closed one after another, not by a single event. */
function commonTrait(model: Model, group: readonly Closing[], clients: readonly Client[]): Diagnosis {
  const oldest = group.filter(({ behind }) => behind === null);
  const opened = ({ request }: Closing) => connectionOf(model, request)?.first ?? null;
  const { first } = spanOf(oldest.map(({ request }) => request));
  const isRepeated = oldest.some((each) => elapsed(first, opened(each)) > 0);
  if (oldest.length > 0 && oldest.every(({ bytes }) => bytes >= NOTABLE_BYTES)) {
    const probableCause = isRepeated && message`the request is too large for the broker (socket.request.max.bytes)`;
    return {
      cause: [message`the request had ${sizeOf(oldest)}`],
      probableCause,
      action: isRepeated ? smallerRequestsAdvice(clients, oldest) : undefined,
      showValuesOf,
    };
  }
  // A broker closes the connection at the first request after the session has expired, even if it couldn't tell the client (KIP-368).
  const closedAges = oldest.map((each) => elapsed(opened(each), each.request.sentAt));
  const servedAge = maxOf(oldest, (each) => elapsed(opened(each), each.answeredAt));
  const isSameAge = closedAges.every((age) => age >= Math.max(MIN_SESSION_MILLIS, servedAge - LOGIN_MILLIS));
  if (!isRepeated || !isSameAge || oldest.some(({ login }) => login !== 'lifetime-unknown'))
    return commonVersion(model, oldest, isRepeated);
  return {
    cause: [
      message`each had been open for ${say.atLeast(closedAges, say.duration)}`,
      message`the client logs in with a request version that is too old for re-authentication`,
    ],
    probableCause: message`the SASL sessions had expired (connections.max.reauth.ms)`,
    action: reauthenticationAdvice(clients),
  };
}
