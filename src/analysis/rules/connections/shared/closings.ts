import { groupBy, lastWhere, type NonEmpty, unique } from '../../../../base/collections.ts';
import { STALL_MILLIS } from '../../../../pipeline/tcp/connection-facts.ts';
import { API_VERSIONS, FETCH } from '../../../../protocol/schema/api-keys.ts';
import { elapsed, inOrder } from '../../../../request/instants.ts';
import type { Client, RequestInfo } from '../../../../request/request-info.ts';
import { EARLY_MILLIS, IDLE_MILLIS } from '../../../../request/timings.ts';
import { type Message, message } from '../../../../wording/message.ts';
import {
  type Connection,
  connectionOf,
  isProxyHeader,
  isTls,
  mayLackCloses,
  peerHost,
  serverClosedAfter,
} from '../../../entities/connections.ts';
import { blockedDuring } from '../../../findings/harm.ts';
import { atServers, type Finding, findingFrom, type Sentences } from '../../../findings/rule.ts';
import { outageConnections } from '../../../inference/brokers/outages.ts';
import { mayBeEndedByStop } from '../../../inference/brokers/stops.ts';
import { proxyFailures } from '../../../inference/connections/proxy-failures.ts';
import { shortConnections } from '../../../inference/connections/short-connections.ts';
import { lacksTcpEvidence, NO_TCP_EVIDENCE, wouldShowResponse } from '../../../inference/coverage.ts';
import { isFrequent } from '../../../inference/episodes.ts';
import { faultBehind } from '../../../inference/network/path-faults.ts';
import { pathKey } from '../../../inference/network/paths.ts';
import type { Unanswered } from '../../../model/connections.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { versionKey } from '../../../model/requests.ts';
import * as say from '../../../wording/say.ts';
import { comparedUnanswered } from './connection-peers.ts';

/** The default of `socket.request.max.bytes`. */
const MAX_REQUEST_BYTES = 100 << 20;
/** The default of `sasl.server.max.receive.size`; nobody sets either limit lower. */
const LARGE_REQUEST_BYTES = 512 << 10;
/** The time from the request to the close is mentioned only if it is at least this long. */
const NOTABLE_WAIT_MILLIS = 1000;

/** A request after which the server closed the connection instead of responding. `why` is inferred; only the server's log is certain. */
export interface Closing extends Unanswered {
  readonly why:
    | 'version'
    | 'old-version'
    | 'unnegotiated'
    | 'login-missing'
    | 'login-expired'
    | 'too-large'
    | 'not-kafka'
    | 'idle'
    | 'stale'
    | 'unknown';
  readonly afterMillis: number;
}

/** The reasons in which nothing about the request itself made the server close. */
const NOT_CAUSED_BY_REQUEST: readonly Closing['why'][] = ['unknown', 'idle', 'stale'];

/** The reasons for which a comparison with a working client may help. */
const COMPARED_WITH_PEER: readonly Closing['why'][] = ['unknown', 'login-missing'];

const closedRequests = memoized(({ connections }) => connections.unanswered.all().filter(({ isEndedByClose }) => isEndedByClose));

/** The closings that are not explained by an outage, a local proxy, a network fault, a connection limit or a protocol mismatch. */
export const closings = memoized((model): Closing[] => {
  const requests = closedRequests(model);
  const expired = new Set(requests.filter(({ login }) => login === 'expired').map(({ request }) => request.endpoint));
  const limited = new Set(shortConnections(model, 'rejected').map(([first]) => pathKey(first)));
  return requests.flatMap((unanswered): Closing[] => {
    const { request } = unanswered;
    const connection = connectionOf(model, request);
    const afterMillis = elapsed(request.sentAt, connection?.ended ?? null);
    if (connection && (outageConnections(model).has(connection) || proxyFailures(model).has(connection))) return [];
    if (unanswered.isUnsupported && !answeredVersions(model).has(serverVersionKey(request, unanswered.apiVersion)))
      return [{ ...unanswered, why: 'version', afterMillis }];
    if (connection?.outcome !== 'closed-by-server' || isPassedOnByProxy(model, request, connection)) return [];
    if (afterMillis >= STALL_MILLIS && faultBehind(model, request, connection.ended, afterMillis) !== null) return [];
    if (connection.serverBytes === 0 && limited.has(pathKey(connection))) return [];
    if (isTls(connection.serverFirstBytes) && !isTls(connection.clientFirstBytes)) return [];
    if (serverClosedAfter(isProxyHeader, connection)) return [];
    // When a SASL session has expired, a broker also drops the pending responses (KIP-368).
    const why = expired.has(request.endpoint) ? 'login-expired' : whyClosed(model, unanswered, connection);
    const isDoubtful = mayBeEndedByStop(model, connection) || !wouldShowResponse(model, request, connection.ended);
    return isDoubtful && NOT_CAUSED_BY_REQUEST.includes(why) ? [] : [{ ...unanswered, why, afterMillis }];
  });
});

function serverVersionKey({ server, apiKey }: Pick<RequestInfo, 'server' | 'apiKey'>, apiVersion: number): string {
  return `${server} ${apiKey} ${apiVersion}`;
}

/** The versions to which a server responded, if only with UNSUPPORTED_VERSION (KIP-511). They are not why it closes a connection. */
const answeredVersions = memoized(({ requests, profiles }) => {
  const refused = [...requests.unsupported.values()].filter(({ outcome }) => outcome === 'error-35');
  const keys = new Set(refused.map(({ request, apiVersion }) => serverVersionKey(request, apiVersion)));
  for (const { served } of profiles.all())
    for (const [server, versions] of served ?? [])
      for (const [apiKey, version] of versions) keys.add(serverVersionKey({ server, apiKey }, version));
  return keys;
});

/** The requests that ended in a close, by the TCP peer that sent them, sorted by time. */
const closedRequestsByHost = memoized((model) =>
  groupBy(inOrder(closedRequests(model).map(({ request }) => request)), ({ endpoint }) => peerHost({ client: endpoint })),
);

/** Whether the server is a proxy whose own request to a broker failed at that time. Then only that request is reported. */
function isPassedOnByProxy(model: Model, { sentAt }: RequestInfo, connection: Connection): boolean {
  const { server, ended } = connection;
  if (peerHost(connection) === server.host) return false;
  const own = lastWhere(closedRequestsByHost(model).get(server.host) ?? [], (each) => !(elapsed(ended, each.sentAt) > EARLY_MILLIS));
  return own !== undefined && !(elapsed(own.sentAt, sentAt) > EARLY_MILLIS);
}

function whyClosed(model: Model, unanswered: Unanswered, { serverBytes, attempts }: Connection): Closing['why'] {
  const { request, bytes, isSentWhole } = unanswered;
  const server = model.servers.of(request.server);
  if (model.requests.belowKafka4.get(versionKey(request, unanswered.apiVersion))?.answered === 0) return 'old-version';
  // A broker closes the connection as soon as it has read an excessive size (`NetworkReceive`).
  if (bytes > MAX_REQUEST_BYTES || (!isSentWhole && bytes > LARGE_REQUEST_BYTES)) return 'too-large';
  if (unanswered.isUnnegotiated && server.offer === null && request.apiKey !== API_VERSIONS) return 'unnegotiated';
  if (unanswered.login === 'missing' && !server.servesWithoutLogin) return 'login-missing';
  if (bytes > LARGE_REQUEST_BYTES && unanswered.answeredAt !== null && unanswered.behind === null) return 'too-large';
  if (attempts === 0 && unanswered.answeredAt === null) return 'stale';
  if (serverBytes === 0 && server.apis.size === 0) return 'not-kafka';
  return elapsed(unanswered.answeredAt, request.sentAt) >= IDLE_MILLIS ? 'idle' : 'unknown';
}

/** A consumer or follower nearly always has a Fetch pending, so any shutdown cuts one off, even if the capture shows nothing else of it. */
function isHarmless(group: NonEmpty<Closing>): boolean {
  const [{ why }] = group;
  if (why !== 'unknown') return why === 'stale';

  const areRunningFetches = group.every(({ request, answeredAt }) => request.apiKey === FETCH && answeredAt !== null);
  const requests = group.map(({ request }) => request);
  const isRepeated = isFrequent(requests, 2);
  return areRunningFetches && !isRepeated;
}

export interface Explanation extends Pick<Finding, 'showValuesOf' | 'probableCause' | 'action' | 'routine'> {
  /** The end of the title `broker 1 closed 2 connections …`. */
  readonly occasion: Message;
  readonly cause: Sentences;
}

/** How many sentences at the start of a text of {@link closedFor} say what its one server did. The others give the cause. */
export const SENTENCES_ABOUT_SERVER = 3;

/** One finding for each server that closed connections for this reason. */
export function closedFor(
  model: Model,
  why: Closing['why'],
  explain: (group: NonEmpty<Closing>, clients: readonly Client[]) => Explanation,
): Finding[] {
  const chosen = closings(model).filter((closing) => closing.why === why);
  return [...groupBy(chosen, ({ request }) => request.server)].map(([server, group]) => {
    const [{ answeredAt, afterMillis }] = group;
    const requests = group.map((each) => each.request);
    const clients = unique(requests, ({ client }) => client);
    const closed = unique(requests, (each) => connectionOf(model, each));
    const listener = say.listener(model, server);
    const briefListener = say.listener(model, server, 'short');
    const connections = say.atLeastIf(mayLackCloses(model, requests), say.pluralize(closed.length, 'connection'));
    const apis = say.list(requests.map(({ apiKey }) => say.api(apiKey)));
    const what = requests.length > closed.length ? message`${say.pluralize(requests.length, 'request')} (${apis})` : apis;
    const unanswered = message`${say.clients(clients)} got no response to ${what}`;
    const delay =
      afterMillis >= NOTABLE_WAIT_MILLIS &&
      message`the ${closed.length === 1 ? '' : 'first '}connection ended ${say.duration(afterMillis)} after the request`;
    const finding = findingFrom(requests, {
      title: message`requests to ${briefListener} ended in a reset on ${connections}`,
      text: [unanswered, message`a reset ended ${connections} to ${listener}`, delay, NO_TCP_EVIDENCE],
      about: atServers(model, [server]),
      variant: why,
      count: closed.length,
      evidence: { view: 'trace', server, clients, since: why === 'idle' ? answeredAt : null },
      harm: isHarmless(group) ? null : blockedDuring(requests),
    });
    // The capture may not show whether the server or the network ended the connections.
    if (NOT_CAUSED_BY_REQUEST.includes(why) && closed.some((each) => each?.isReset) && lacksTcpEvidence(model, server)) return finding;
    const { occasion, cause, ...rest } = explain(group, clients);
    const compared = COMPARED_WITH_PEER.includes(why) ? comparedUnanswered(model, group) : [];
    const text = [unanswered, message`${listener} closed ${connections} instead of responding`, delay, ...cause, ...compared];
    return { ...finding, title: message`${briefListener} closed ${connections} ${occasion}`, text, ...rest };
  });
}
