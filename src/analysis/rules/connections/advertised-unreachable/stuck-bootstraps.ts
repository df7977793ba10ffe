import { groupBy, unique } from '../../../../base/collections.ts';
import { elapsed } from '../../../../request/instants.ts';
import type { Server } from '../../../../request/server.ts';
import { TIMEOUT_MILLIS } from '../../../../request/timings.ts';
import { isAdvertised, mayBeOneCluster } from '../../../entities/brokers/brokers.ts';
import { type CapturedConnection, connectionOf, tcpConnections } from '../../../entities/connections/connections.ts';
import { trafficOf } from '../../../entities/topics/topics.ts';
import { isNotAccepted } from '../../../inference/brokers/connection-outcomes.ts';
import type { Bootstrap } from '../../../model/connections/bootstraps.ts';
import { type Model, memoized } from '../../../model/model.ts';

// A `Bootstrap` is a client that got metadata from a server, and has sent nothing but bootstrap requests so far. This file decides whether
// such a client is stuck because it can't reach the advertised addresses, or only wanted metadata.

// A client that can't reach a broker requests metadata again within seconds, while other clients wait for minutes (`metadata.max.age.ms`).
const MIN_REQUESTS = 5;
const MAX_MILLIS_PER_REQUEST = 5000;

export function isStuckAtBootstrap(model: Model, bootstrap: Bootstrap): boolean {
  const { advertised } = bootstrap;
  if (advertised.length === 0) return false;
  if (advertisesOnlyOtherPortsOfItsHost(bootstrap)) return isStuckOnOtherPorts(model, bootstrap);
  if (advertised.every(({ isLoopback }) => isLoopback)) return isStuckOnLoopback(model, bootstrap);
  if (advertised.every(({ isName }) => isName)) return isStuckOnHostNames(model, bootstrap);
  return false;
}

function isStuckOnOtherPorts(model: Model, bootstrap: Bootstrap): boolean {
  const { request, advertised } = bootstrap;
  const usesSomeBroker = serversUsedBy(model, request.client.host, request.server).length > 0;
  const isAdvertisedPortOpen = advertised.some(({ address }) => acceptingAddresses(model).has(address));
  return keepsAskingForMetadata(bootstrap) && !usesSomeBroker && !isAdvertisedPortOpen;
}

/** An advertised `localhost` sends a remote client to the client's own machine. That works only through a forwarded port. */
function isStuckOnLoopback(model: Model, { request, isRemote }: Bootstrap): boolean {
  const worksForSomeRemoteClient = model.bootstraps.reached.has(request.server);
  return isRemote && !worksForSomeRemoteClient;
}

function isStuckOnHostNames(model: Model, bootstrap: Bootstrap): boolean {
  const { request, advertised, namesTopics } = bootstrap;
  // A client that asks about no particular topic may only want metadata, as a health check does.
  if (!namesTopics) return false;

  // If the client's host produces or fetches at an advertised port, the names do resolve there.
  const usedServers = serversUsedBy(model, request.client.host, request.server);
  const doNamesResolve = usedServers.some((server) => advertised.some(({ port }) => port === server.port));
  return keepsAskingForMetadata(bootstrap) && !doNamesResolve;
}

/** Whether a client asked about no topic, and disconnected at once, as a health check does. */
export function mayOnlyWantMetadata(model: Model, bootstrap: Bootstrap): boolean {
  if (bootstrap.namesTopics || keepsAskingForMetadata(bootstrap)) return false;

  const connection = connectionOf(model, bootstrap.request);
  return connection?.outcome === 'closed-by-client' && elapsed(bootstrap.request.answeredAt, connection.ended) < TIMEOUT_MILLIS;
}

function keepsAskingForMetadata({ request, metadataRequestCount, last }: Bootstrap): boolean {
  const askingMillis = elapsed(request.answeredAt, last);
  return metadataRequestCount >= MIN_REQUESTS && askingMillis < metadataRequestCount * MAX_MILLIS_PER_REQUEST;
}

/**
 * Whether every advertised address is another port on the bootstrap server's host: for example, 10.0.0.1:9092 advertises 10.0.0.1:29092.
 * This is judged from the addresses alone, because a capture that is filtered to port 9092 lacks the refused connections to port 29092.
 */
function advertisesOnlyOtherPortsOfItsHost({ request: { server }, advertised, isRemote }: Bootstrap): boolean {
  return advertised.every(({ host, port, isLoopback }) => {
    // A loopback address leads to the server's host only for a client that runs on that host.
    const leadsToServerHost = isLoopback ? !isRemote : host === server.host;
    return leadsToServerHost && port !== server.port;
  });
}

/**
 * Like {@link advertisesOnlyOtherPortsOfItsHost}, but also works if host names are advertised. A name can't be compared with the server's IP
 * address, so the destinations of the client's failed `attempts` are used to tell what the name resolved to.
 */
export function isAdvertisedPortWrong(bootstrap: Bootstrap, attempts: readonly CapturedConnection[]): boolean {
  if (advertisesOnlyOtherPortsOfItsHost(bootstrap)) return true;

  const { server } = bootstrap.request;
  const triedServerHost = attempts.length > 0 && attempts.every((each) => each.server.host === server.host);
  return triedServerHost && bootstrap.advertised.every(({ port }) => port !== server.port);
}

/** The servers to which a host sent Produce or Fetch, in the cluster of a bootstrap server. */
export function serversUsedBy(model: Model, host: string, bootstrapServer: Server): Server[] {
  return (usedServersByHost(model).get(host) ?? []).filter((server) => mayBeOneCluster(model, server, bootstrapServer));
}

const usedServersByHost = memoized((model) => {
  const byHost = groupBy(trafficOf(model), ({ request }) => request.client.host);
  return new Map(Array.from(byHost, ([host, traffic]) => [host, unique(traffic, ({ request }) => request.server)]));
});

/** Stands in for the client's host in attempts to reach a loopback address, which come from 127.0.0.1 and not from its usual address. */
const LOOPBACK = 'loopback';

/** The failed attempts of some hosts to reach the advertised brokers. */
export function attemptsToReach(model: Model, { advertised }: Bootstrap, hosts: readonly string[]): CapturedConnection[] {
  const mayResolveToLoopback = advertised.some(({ isLoopback, isName }) => isLoopback || isName);
  const sources = mayResolveToLoopback ? [...hosts, LOOPBACK] : hosts;
  const attempts = sources.flatMap((source) => failedAttemptsBySource(model).get(source) ?? []);

  // The IP address of an advertised name is unknown, so only its port can be compared.
  const portsOfNames = advertised.filter(({ isName }) => isName).map(({ port }) => port);
  return attempts.filter(({ server }) => isAdvertised(model, server) || portsOfNames.includes(server.port));
}

/** The connection attempts that failed at addresses which never worked, by the client's host or LOOPBACK. */
const failedAttemptsBySource = memoized((model) => {
  const hasEverWorked = (server: Server) => acceptingAddresses(model).has(server.address) || model.servers.of(server).lastResponse !== null;
  const attempts = tcpConnections(model).filter((each) => isNotAccepted(each) && !hasEverWorked(each.server));
  return groupBy(attempts, ({ host, server }) => (server.isLoopback ? LOOPBACK : host));
});

const acceptingAddresses = memoized((model) => {
  const acceptedConnections = tcpConnections(model).filter(({ answer }) => answer === 'accepted');
  return new Set(acceptedConnections.map(({ server }) => server.address));
});
