// What counts as the same attempt succeeding after a fault. findings/course.ts decides whether that ends the fault.

import { groupBy, type NonEmpty } from '../../../base/collections.ts';
import { isAfter, laterRequest, type Span, spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { type CapturedConnection, connectionsOf, tcpConnections } from '../../entities/connections/connections.ts';
import { type Model, memoized } from '../../model/model.ts';

type Attempt = Pick<RequestInfo, 'client' | 'apiKey'>;

/**
 * The client's responses of this API since its last one with an error, at the server that responded last. They follow a fault that doesn't
 * make every attempt fail: see `Successes.timeToFailMillis`.
 */
export function intermittentSuccesses(model: Model, { client, apiKey }: Attempt, timeToFailMillis = 0) {
  let latest: Span | null = null;
  for (const servedByApi of model.profiles.of(client)?.served?.values() ?? []) {
    const served = servedByApi.get(apiKey);
    if (!served?.first) continue;
    if (latest === null || isAfter(served.last, latest.last)) latest = { first: served.first, last: served.last };
  }
  return latest && { ...latest, timeToFailMillis };
}

/** The same after the latest of some requests that a server answered wrongly. Only that server's responses count. */
export function successesAfterWrongResponses(model: Model, requests: readonly RequestInfo[]) {
  const latest = requests.reduce<RequestInfo | null>(laterRequest, null);
  const served = latest && model.profiles.of(latest.client)?.served?.get(latest.server)?.get(latest.apiKey);
  return served?.first ? { first: served.first, last: served.last, timeToFailMillis: 0 } : null;
}

type Route = Pick<CapturedConnection, 'host' | 'server'>;

export function hostAndServer({ host, server }: Route): string {
  return `${host} ${server}`;
}

const connectionsByRoute = memoized((model) => groupBy(tcpConnections(model), hostAndServer));

/**
 * The successes of a client at a server that closed its connections. Any API that was cut off will do, since a client sends some only when
 * it connects. They count from its next connection on.
 */
export function successesAfterCloses(model: Model, cutOff: NonEmpty<RequestInfo>, timeToFailMillis: number) {
  const [{ client, server }] = cutOff;
  const lastClose = spanOf(cutOff).last;
  const servedByApi = model.profiles.of(client)?.served?.get(server);
  const isRetried = cutOff.some(({ apiKey }) => isAfter(servedByApi?.get(apiKey)?.last ?? lastClose, lastClose));
  if (!isRetried || servedByApi === undefined) return null;

  const { last } = spanOf(servedByApi.values().map((served) => served.last));
  const next = connectionsOf(model, client).find((each) => each.server === server && isAfter(each.first, lastClose));
  return { first: next?.first ?? lastClose, last, timeToFailMillis };
}

/** The connections that a host opened to a server, and that got more responses than any of its failed ones. */
export function workingConnections(model: Model, route: Route, mostResponsesOfFailed: number): CapturedConnection[] {
  return (connectionsByRoute(model).get(hostAndServer(route)) ?? []).filter(({ responses }) => responses > mostResponsesOfFailed);
}
