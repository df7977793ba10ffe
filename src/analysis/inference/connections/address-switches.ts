import { groupBy, type NonEmpty } from '../../../base/collections.ts';
import { FETCH, PRODUCE } from '../../../protocol/schema/api-keys.ts';
import { elapsed, isAfter, spanOf } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import type { Broker } from '../../entities/brokers/brokers.ts';
import { type CapturedConnection, connectionsOf, tcpConnections } from '../../entities/connections/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { mayReplace } from '../brokers/new-addresses.ts';
import { clientsOf } from '../network/paths.ts';

// A broker has moved, and a host's attempts to reach the old address failed. This file finds out whether the host then switched.

/** A client may get an old address for this long by default: the JVM and CoreDNS each cache a name for 30 s. */
const DNS_CACHE_MILLIS = 60_000;

/** How one host that tried the old address fared. */
export interface HostOutcome {
  readonly host: string;
  /** Its connection to the new address; null if it never switched. */
  readonly newConnection: CapturedConnection | null;
  /** It switched within the time for which DNS answers are usually cached. */
  readonly hasSwitchedSoon: boolean;
}

export function hostOutcomeOf(model: Model, attempts: NonEmpty<CapturedConnection>, broker: Broker): HostOutcome {
  const [{ host, first, server: oldServer }] = attempts;
  const newConnection = switchAfterLastAttempt(model, attempts, broker) ?? switchOfAllClients(model, host, oldServer, broker) ?? null;
  return { host, newConnection, hasSwitchedSoon: newConnection !== null && elapsed(first, newConnection.first) <= DNS_CACHE_MILLIS };
}

/** The host's first connection after its last failed attempt that may go to the broker's new address. */
function switchAfterLastAttempt(model: Model, attempts: NonEmpty<CapturedConnection>, broker: Broker): CapturedConnection | undefined {
  const [{ host, server: oldServer }] = attempts;
  const lastAttemptAt = spanOf(attempts.map(({ first }) => first)).last;
  const hostConnections = servedConnectionsByHost(model).get(host) ?? [];

  return hostConnections.find((each) => {
    if (!isAfter(each.first, lastAttemptAt)) return false;
    const mayBeSameBroker = each.broker === broker || isToUnidentifiedBroker(model, each);
    return mayBeSameBroker && mayReplace(model, each.server, oldServer);
  });
}

/**
 * A connection to the new address at any time, provided that every client of the old address on `host` has one. A single client is not
 * enough, because one process may have switched while another kept failing.
 */
function switchOfAllClients(model: Model, host: string, oldServer: Server, broker: Broker): CapturedConnection | undefined {
  const clients = formerClients(model, host, oldServer);
  const isToNewAddress = (each: CapturedConnection) =>
    each.broker === broker && each.serverBytes > 0 && mayReplace(model, each.server, oldServer);
  const newConnections = clients.map((client) => connectionsOf(model, client).find(isToNewAddress));
  const haveAllClientsSwitched = newConnections.every((connection) => connection !== undefined);
  return haveAllClientsSwitched ? newConnections.at(-1) : undefined;
}

/**
 * Whether the connection goes to a broker with an unknown node id, which may therefore be the broker that moved. Produce or Fetch requests
 * show that the server is a broker and not just a bootstrap address, but a consumer's Fetch doesn't reveal the node id.
 */
function isToUnidentifiedBroker(model: Model, { server, broker }: CapturedConnection): boolean {
  return broker.nodeId === null && [PRODUCE, FETCH].some((api) => model.servers.of(server).apis.has(api));
}

/** The clients on `host` that had used the old address while it worked. The failed attempts themselves reveal no client id. */
export function formerClients(model: Model, host: string, oldServer: Server): Client[] {
  const formerConnections = (servedConnectionsByHost(model).get(host) ?? []).filter(({ server }) => server === oldServer);
  return clientsOf(model, formerConnections).filter(({ id }) => id !== null);
}

const servedConnectionsByHost = memoized((model) =>
  groupBy(
    tcpConnections(model).filter(({ serverBytes }) => serverBytes > 0),
    ({ host }) => host,
  ),
);
