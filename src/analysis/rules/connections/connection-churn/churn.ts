import { groupByFields } from '../../../../base/collections.ts';
import type { Client } from '../../../../request/request-info.ts';
import { connectionCount } from '../../../entities/connections/connection-counts.ts';
import { hasSshOrHttpPort } from '../../../entities/connections/connection-sides.ts';
import { type CapturedConnection, tcpConnections } from '../../../entities/connections/connections.ts';
import { isFrequent } from '../../../inference/statistics/episodes.ts';
import type { Model } from '../../../model/model.ts';
import { byService } from '../../../names/services.ts';
import { clientOf, hasOneProduce, isLeftOpen, isShortLived } from './connection-use.ts';
import { isOfClientConnectingPerWrite, MINUTE_MILLIS } from './per-write-clients.ts';

// Finds clients that churn, which means that they open far more connections than they need. Cron jobs and probes (periodic health checks)
// also connect often, and must not be reported. There are two ways to qualify:
// - A host opens barely used connections to one server at a rate that no job or probe reaches.
// - At a lower rate, a client opens a new connection for each write, and behaves like neither a job nor a probe.

/** This many connections within a minute are more than a cron job, a probe or a deployment opens, whatever they are used for. */
const MIN_CONNECTIONS_PER_MINUTE = 30;

/** A service with fewer connections that carried a single Produce may be a job, or a producer that rarely writes. */
const MIN_SINGLE_WRITES = 5;

/** All connections of the clients that churn at a server, however those connections ended. */
export function churningConnections(model: Model): CapturedConnection[] {
  const openedConnections = tcpConnections(model).filter(({ synCount, serverBytes }) => synCount > 0 && serverBytes > 0);
  return groupByFields(openedConnections, ({ host, server }) => [host, server])
    .filter(([{ server }]) => !hasSshOrHttpPort(server.address))
    .flatMap((connections) => churningAmong(model, connections));
}

/** `connections` go from one host to one server. All connections whose client is unknown are treated as belonging to one client. */
function churningAmong(model: Model, connections: readonly CapturedConnection[]): CapturedConnection[] {
  const barelyUsed = connections.filter((each) => isBarelyUsed(model, each));
  const isHighRate = isFrequent(barelyUsed, MIN_CONNECTIONS_PER_MINUTE, MINUTE_MILLIS);
  const evidenceOfChurn = barelyUsed.filter((each) => isHighRate || isOfClientConnectingPerWrite(model, each));

  const churningClients = new Set(evidenceOfChurn.map((each) => clientOf(model, each)));
  return connections.filter((each) => churningClients.has(clientOf(model, each)));
}

function isBarelyUsed(model: Model, connection: CapturedConnection): boolean {
  if (isShortLived(model, connection)) return true;
  return isLeftOpen(model, connection) && hasOneProduce(model, connection);
}

/** What some churning connections were used for, and how they ended. */
export interface ChurnUsage {
  readonly shortLived: readonly CapturedConnection[];
  readonly leftOpen: readonly CapturedConnection[];
  readonly withOneProduce: readonly CapturedConnection[];
  readonly isOneProduceCommon: boolean;
  /** The application seems to create a new producer for each write. */
  readonly hasProducerPerWrite: boolean;
  /** The application seems to leave its producers open after their single write. */
  readonly leaksProducers: boolean;
}

export function usageOf(model: Model, connections: readonly CapturedConnection[]): ChurnUsage {
  // A new producer may open three connections: one to bootstrap, one to get its producer id, and one to write. So even with a new producer
  // for each write, only a third of the connections may carry a Produce request.
  const isCommon = (subset: readonly CapturedConnection[]) => connectionCount(subset) >= connectionCount(connections) / 3;

  const withOneProduce = connections.filter((each) => hasOneProduce(model, each));
  // The application is to blame only for connections that it closed or left open. The server or the network may have ended the others.
  const abandonedByClient = withOneProduce.filter((each) => isShortLived(model, each) || isLeftOpen(model, each));

  return {
    shortLived: connections.filter((each) => isShortLived(model, each)),
    leftOpen: connections.filter((each) => isLeftOpen(model, each)),
    withOneProduce,
    isOneProduceCommon: isCommon(withOneProduce),
    hasProducerPerWrite: isCommon(abandonedByClient) || withOneProduce.some((each) => isOfClientConnectingPerWrite(model, each)),
    leaksProducers: isCommon(withOneProduce.filter((each) => isLeftOpen(model, each))),
  };
}

/**
 * The clients that create a producer for each write, among others on their host. If no service wrote often, each producer may have its own
 * client id, so all of these writers count.
 */
export function perWriteProducers(model: Model, { withOneProduce }: ChurnUsage): Client[] {
  const writes = withOneProduce.flatMap((connection) => {
    const client = clientOf(model, connection);
    return client === null ? [] : { client, connection };
  });

  const services = byService(model, writes, ({ client }) => client);
  const frequentServices = services.filter(({ items }) => connectionCount(items.map(({ connection }) => connection)) >= MIN_SINGLE_WRITES);
  return (frequentServices.length > 0 ? frequentServices : services).flatMap(({ clients }) => clients);
}
