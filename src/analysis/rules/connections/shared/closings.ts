import { grouped } from '../../../../printed/grouped.ts';
import { type Message, message } from '../../../../printed/message.ts';
import { API_VERSIONS } from '../../../../schema/api-keys.ts';
import { STALL_MILLIS } from '../../../../tcp/connection-facts.ts';
import type { Connection } from '../../../entities/connections.ts';
import { closedAt, connectionOf, isProxyHeader, isTls } from '../../../entities/connections.ts';
import { attributed, wouldShowResponse } from '../../../findings/coverage.ts';
import { blockedDuring } from '../../../findings/harm.ts';
import { type Finding, sentBy } from '../../../findings/rule.ts';
import * as say from '../../../findings/say.ts';
import * as see from '../../../findings/see.ts';
import { elapsed, spanOf } from '../../../instants.ts';
import { type Cluster, derived } from '../../../model/cluster.ts';
import { isClosed, type Unanswered } from '../../../model/connections.ts';
import { versionKey } from '../../../model/requests.ts';
import { IDLE_MILLIS } from '../../../timings.ts';
import { outageConnections } from '../../brokers/shared/outages.ts';
import { mayBeOfStop } from '../../brokers/shared/stops.ts';
import { faultBehind } from '../../network/shared/path-faults.ts';
import { pathKey } from '../../network/shared/paths.ts';
import { shortConnections } from './short-connections.ts';

/** The default of `socket.request.max.bytes`. */
const MAX_REQUEST_BYTES = 100 << 20;
/** The default of `sasl.server.max.receive.size`; nobody sets either limit lower. */
const LARGE_REQUEST_BYTES = 512 << 10;

/** A request at which the server closed the connection. Only the server's log says why for certain. */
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

/** Nothing in the request gave the server a reason to close. */
const UNPROVOKED: readonly Closing['why'][] = ['unknown', 'idle', 'stale'];

/** All that no outage and no mismatch of protocols explains. */
export const closings = derived((cluster): Closing[] => {
  const unanswered = cluster.connections.unanswered.all().filter(({ reason }) => isClosed(reason) || reason === 'frame-too-large');
  const clientHosts = new Set(unanswered.map(({ origin }) => origin.client.host));
  const expired = new Set(unanswered.filter(({ login }) => login === 'expired').map(({ origin }) => origin.endpoint));
  const limited = new Set(shortConnections(cluster, 'rejected').map(([first]) => pathKey(first)));
  return unanswered.flatMap((request): Closing[] => {
    const { client, server, endpoint, first } = request.origin;
    const connection = connectionOf(cluster, request.origin);
    const afterMillis = elapsed(first, connection?.ended ?? null);
    if (request.isUnsupported) return [{ ...request, why: 'version', afterMillis }];
    // A proxy whose own request failed only passes that on.
    const isProxy = client.host !== server.host && clientHosts.has(server.host);
    if (connection?.endedBy !== 'server' || isProxy || outageConnections(cluster).has(connection)) return [];
    if (afterMillis >= STALL_MILLIS && faultBehind(cluster, request.origin, connection.ended, afterMillis) !== null) return [];
    if (connection.serverBytes === 0 && limited.has(pathKey(connection))) return [];
    if (isTls(connection.serverBegins) && !isTls(connection.clientBegins)) return [];
    if (closedAt(isProxyHeader, connection)) return [];
    // A broker also drops the responses under way when a login has expired (KIP-368).
    const why = expired.has(endpoint) ? 'login-expired' : whyClosed(cluster, request, connection);
    const isDoubtful = mayBeOfStop(cluster, connection) || !wouldShowResponse(cluster, request.origin, connection.ended);
    return isDoubtful && UNPROVOKED.includes(why) ? [] : [{ ...request, why, afterMillis }];
  });
});

function whyClosed(cluster: Cluster, request: Unanswered, { serverBytes, attempts }: Connection): Closing['why'] {
  const { origin, bytes, isSentWhole } = request;
  const server = cluster.servers.of(origin.server);
  if (cluster.requests.belowKafka4.get(versionKey(origin, request.apiVersion))?.answered === 0) return 'old-version';
  // A broker closes as soon as it has read the size (`NetworkReceive`).
  if (bytes > MAX_REQUEST_BYTES || (!isSentWhole && bytes > LARGE_REQUEST_BYTES)) return 'too-large';
  if (request.isUnnegotiated && server.offer === null && origin.apiKey !== API_VERSIONS) return 'unnegotiated';
  if (request.login === 'missing' && !server.servesWithoutLogin) return 'login-missing';
  if (bytes > LARGE_REQUEST_BYTES && request.answeredAt !== null && request.behind === null) return 'too-large';
  if (attempts === 0 && request.answeredAt === null) return 'stale';
  if (serverBytes === 0 && server.apis.size === 0) return 'not-kafka';
  return elapsed(request.answeredAt, origin.first) >= IDLE_MILLIS ? 'idle' : 'unknown';
}

/** One finding for each server that closed connections for this reason. */
export function closedFor(cluster: Cluster, why: Closing['why'], explain: (first: Closing) => Message): Finding[] {
  const chosen = closings(cluster).filter((closing) => closing.why === why);
  return grouped(chosen, ({ origin }) => origin.server).map((group) => {
    const [{ origin, afterMillis }] = group;
    const origins = group.map((each) => each.origin);
    const count = new Set(origins.map((each) => connectionOf(cluster, each))).size;
    const apis = say.listed(origins.map(({ apiKey }) => say.api(apiKey)));
    const after = afterMillis >= 1000 ? message` after ${say.duration(afterMillis)}` : '';
    const server = say.server(origin.server);
    const connections = message`${say.counted(count, 'connection')} of ${say.clientIds(origins)}`;
    const blamed = message`${server} closed ${connections} at ${apis}${after}${explain(group[0])}`;
    const seen = message`${connections} to ${server} ended at ${apis}${after} without a response`;
    const mayBeNetwork = UNPROVOKED.includes(why) && origins.some((each) => connectionOf(cluster, each)?.isReset);
    return {
      message: mayBeNetwork ? attributed(cluster, origin.server, { blamed, seen }) : blamed,
      count,
      ...spanOf(origins),
      ...sentBy(origin),
      see: see.steps(['--server', group[0].origin.server.address], see.byClient(origins.map(({ client }) => client.id))),
      harm: why === 'stale' ? null : blockedDuring(origins),
    };
  });
}
