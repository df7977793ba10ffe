import { groupBy, unique } from '../../../../base/collections.ts';
import { elapsed } from '../../../../request/instants.ts';
import type { Server } from '../../../../request/server.ts';
import { isAdvertised, mayBeOneCluster } from '../../../entities/brokers.ts';
import { type CapturedConnection, tcpConnections } from '../../../entities/connections.ts';
import { flowsOf } from '../../../entities/topics.ts';
import { isNotAccepted } from '../../../inference/brokers/connection-outcomes.ts';
import type { Bootstrap } from '../../../model/bootstraps.ts';
import { type Model, memoized } from '../../../model/model.ts';

// A `Bootstrap` is a client that got metadata from a server, and has sent nothing but bootstrap requests so far. This file decides whether
// such a client is stuck because it can't reach the advertised addresses, or only wanted metadata.

/** A client that can't reach a broker requests metadata again within seconds. Other clients wait for minutes (`metadata.max.age.ms`). */
const MIN_REQUESTS = 5;
const RETRY_MILLIS = 5000;
/** Stands for the client's host in attempts to reach a loopback address. These come from a loopback address, whatever other one it has. */
const LOOPBACK = 'loopback';

export function isStuckAtBootstrap(model: Model, bootstrap: Bootstrap): boolean {
  const { request, advertised, isRemote, namesTopics } = bootstrap;
  if (advertised.length === 0) return false;
  const usedServers = serversUsedBy(model, request.client.host, request.server);

  if (advertisesOtherPortOfOwnHost(bootstrap)) {
    const isAdvertisedPortOpen = advertised.some(({ address }) => acceptingAddresses(model).has(address));
    return keepsAskingForMetadata(bootstrap) && usedServers.length === 0 && !isAdvertisedPortOpen;
  }

  if (advertised.every(({ isLoopback }) => isLoopback)) {
    // An advertised `localhost` can work through a forwarded port, but in that case some remote client gets past its bootstrap.
    return isRemote && !model.bootstraps.reached.has(request.server);
  }

  if (advertised.every(({ isName }) => isName)) {
    // If another client on the host uses this listener, the names do resolve there, and this client is only a probe.
    const isReachable = usedServers.some((server) => advertised.some(({ port }) => port === server.port));
    return keepsAskingForMetadata(bootstrap) && namesTopics && !isReachable;
  }
  return false;
}

function keepsAskingForMetadata({ request, requests: requestCount, last }: Bootstrap): boolean {
  return requestCount >= MIN_REQUESTS && elapsed(request.answeredAt, last) < requestCount * RETRY_MILLIS;
}

/** Whether the server advertises only its own host, but not the port on which it responded. A capture of that port shows no refusal. */
function advertisesOtherPortOfOwnHost({ request: { server }, advertised, isRemote }: Bootstrap): boolean {
  return advertised.every(({ host, port, isLoopback }) => {
    const leadsToServerHost = isLoopback ? !isRemote : host === server.host;
    return leadsToServerHost && port !== server.port;
  });
}

/** Whether the advertised addresses lead to the bootstrap server's host, but to another port. For names, the failed attempts show that. */
export function isAdvertisedPortWrong(bootstrap: Bootstrap, attempts: readonly CapturedConnection[]): boolean {
  if (advertisesOtherPortOfOwnHost(bootstrap)) return true;

  const { server } = bootstrap.request;
  const triedServerHost = attempts.length > 0 && attempts.every((each) => each.server.host === server.host);
  return triedServerHost && bootstrap.advertised.every(({ port }) => port !== server.port);
}

/** The servers to which a host sent Produce or Fetch, in the cluster of a bootstrap server. */
export function serversUsedBy(model: Model, host: string, bootstrapServer: Server): Server[] {
  return (usedServersByHost(model).get(host) ?? []).filter((server) => mayBeOneCluster(model, server, bootstrapServer));
}

const usedServersByHost = memoized((model) => {
  const byHost = groupBy(flowsOf(model), ({ request }) => request.client.host);
  return new Map(Array.from(byHost, ([host, flows]) => [host, unique(flows, ({ request }) => request.server)]));
});

/** The failed attempts of some hosts to reach the advertised brokers. */
export function attemptsToReach(model: Model, { advertised }: Bootstrap, hosts: readonly string[]): CapturedConnection[] {
  const mayLeadToLoopback = advertised.some(({ isLoopback, isName }) => isLoopback || isName);
  const sources = mayLeadToLoopback ? [...hosts, LOOPBACK] : hosts;
  const attempts = sources.flatMap((source) => failedAttemptsByHost(model).get(source) ?? []);

  // The IP address of an advertised name is unknown, so only its port can be compared.
  const portsOfNames = advertised.filter(({ isName }) => isName).map(({ port }) => port);
  return attempts.filter(({ server }) => isAdvertised(model, server) || portsOfNames.includes(server.port));
}

/** The connection attempts that failed at addresses which never worked, by the client's host. */
const failedAttemptsByHost = memoized((model) => {
  const hasEverWorked = (server: Server) => acceptingAddresses(model).has(server.address) || model.servers.of(server).lastResponse !== null;
  const attempts = tcpConnections(model).filter((each) => isNotAccepted(each) && !hasEverWorked(each.server));
  return groupBy(attempts, ({ host, server }) => (server.isLoopback ? LOOPBACK : host));
});

const acceptingAddresses = memoized((model) => {
  const acceptedConnections = tcpConnections(model).filter(({ answer }) => answer === 'accepted');
  return new Set(acceptedConnections.map(({ server }) => server.address));
});
