import { groupBy, groupByFields, maxOf } from '../../../../base/collections.ts';
import { elapsed, isKnownBefore } from '../../../../request/instants.ts';
import type { Client } from '../../../../request/request-info.ts';
import { connectionCount, wereSimilarConnectionsDropped } from '../../../entities/connection-counts.ts';
import { hasSshOrHttpPort } from '../../../entities/connection-sides.ts';
import { type CapturedConnection, connectionsOf, tcpConnections } from '../../../entities/connections.ts';
import { type Flow, flowsByClient } from '../../../entities/topics.ts';
import { shortConnections } from '../../../inference/connections/short-connections.ts';
import { wouldShowClosing } from '../../../inference/coverage.ts';
import { isFrequent } from '../../../inference/episodes.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { byService } from '../../../wording/services.ts';

// Finds clients that churn, which means that they open far more connections than they need. Cron jobs and probes (periodic health checks)
// also connect often, and must not be reported. There are two ways to qualify:
// - A host opens barely used connections to one server at a rate that no job or probe reaches.
// - At a lower rate, a client opens a new connection for each write, and behaves like neither a job nor a probe.

/** This many connections within a minute are more than a cron job, a probe or a deployment opens, whatever they are used for. */
const MIN_CONNECTIONS = 30;
const WINDOW_MILLIS = 60_000;
/** A cron job runs at most once a minute, and each pod of a deployment starts once. So neither writes this many times in a minute. */
const MIN_WRITES = 5;
/** Connections that follow each other more closely may be those of several jobs that start together. */
const SAME_START_MILLIS = 3000;
/** A probe's intervals differ by less than this factor. */
const PROBE_JITTER = 1.5;
/** Over hours, a probe is sometimes late or paused. So this share of its shortest intervals is ignored, and of its longest. */
const OUTLIER_SHARE = 0.1;

/** All connections of the clients that churn at a server, however those connections ended. */
export function churningConnections(model: Model): CapturedConnection[] {
  const openedConnections = tcpConnections(model).filter(({ synCount, serverBytes }) => synCount > 0 && serverBytes > 0);
  return groupByFields(openedConnections, ({ host, server }) => [host, server])
    .filter(([{ server }]) => !hasSshOrHttpPort(server.address))
    .flatMap((connections) => churningAmong(model, connections));
}

/** `connections` go from one host to one server. All connections whose client is unknown are treated as belonging to one client. */
function churningAmong(model: Model, connections: readonly CapturedConnection[]): CapturedConnection[] {
  const barelyUsed = connections.filter((each) => isShortLived(model, each) || (isLeftOpen(model, each) && hasOneProduce(model, each)));
  const isHighRate = isFrequent(barelyUsed, MIN_CONNECTIONS, WINDOW_MILLIS);
  const churn = isHighRate ? barelyUsed : barelyUsed.filter((each) => isOfClientConnectingPerWrite(model, each));

  const churningClients = new Set(churn.map((each) => clientOf(model, each)));
  return connections.filter((each) => churningClients.has(clientOf(model, each)));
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
  // A producer also reconnects when the server or the network ends its connection, which is not the application's doing.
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

function isOfClientConnectingPerWrite(model: Model, connection: CapturedConnection): boolean {
  const client = clientOf(model, connection);
  return client !== null && clientsConnectingPerWrite(model).has(client);
}

/** A client that more than once connected, sent a single Produce and disconnected. */
interface ReconnectingWriter {
  readonly client: Client;
  /** These single-use connections, with only the first of any that were opened within SAME_START_MILLIS. */
  readonly starts: readonly CapturedConnection[];
}

/** If one instance of a service evidently connects for each write, then so do its other instances that reconnect at all. */
const clientsConnectingPerWrite = memoized((model) => {
  const services = byService(model, reconnectingWriters(model), ({ client }) => client);
  const affectedServices = services.filter(({ items: writers }) =>
    writers.some((writer) => connectsPerWrite(model, writer, writers.length)),
  );
  return new Set(affectedServices.flatMap(({ clients }) => clients));
});

function reconnectingWriters(model: Model): ReconnectingWriter[] {
  const singleUseConnections = tcpConnections(model).filter((each) => isShortLived(model, each) && hasOneProduce(model, each));

  const writers: ReconnectingWriter[] = [];
  for (const [client, connections] of groupBy(singleUseConnections, (each) => clientOf(model, each))) {
    if (client === null || connections.length < 2) continue;

    // Some libraries close a connection after an error, and retry on a new one.
    const didAllWritesSucceed = writesOf(model, client).every(({ errors, records }) => errors === null && records > 0);
    if (didAllWritesSucceed) writers.push({ client, starts: firstOfEachBurst(connections) });
  }
  return writers;
}

function firstOfEachBurst(connections: readonly CapturedConnection[]): CapturedConnection[] {
  const starts: CapturedConnection[] = [];
  for (const connection of connections) {
    const burstStart = starts.at(-1);
    const isInSameBurst = burstStart !== undefined && elapsed(burstStart.first, connection.first) < SAME_START_MILLIS;
    if (!isInSameBurst) starts.push(connection);
  }
  return starts;
}

/** Whether a writer reconnects often, and is neither a job nor a probe. `instanceCount` is the number of such writers in its service. */
function connectsPerWrite(model: Model, { client, starts }: ReconnectingWriter, instanceCount: number): boolean {
  if (!isFrequent(starts, MIN_WRITES, WINDOW_MILLIS)) return false;

  // A job or probe closes all its connections after each run. So if a connection from before the second write was never closed, the client
  // is a long-running process.
  const secondStartAt = starts[1]?.first ?? null;
  const keptConnection = connectionsOf(model, client).some((each) => isLeftOpen(model, each) && isKnownBefore(each.first, secondStartAt));
  if (keptConnection) return true;

  // A job runs on one host, so several instances rule out a job. A probe runs at fixed intervals, so irregular writes rule out a probe.
  return instanceCount > 1 && !isPeriodic(starts);
}

/** Whether the connections began at nearly equal intervals. Intervals of 9, 10 and 12 s qualify (12 < 1.5 * 9); 5, 10 and 12 s don't. */
function isPeriodic(starts: readonly CapturedConnection[]): boolean {
  // At its memory limit, the analysis drops connections from the middle of a series. Then only the first intervals are real.
  const gaplessStarts = starts.some(wereSimilarConnectionsDropped) ? starts.slice(0, MIN_WRITES) : starts;
  const intervals = gaplessStarts.slice(1).map(({ first }, previousIndex) => elapsed(gaplessStarts[previousIndex]?.first ?? null, first));

  const outlierCount = Math.floor(OUTLIER_SHARE * intervals.length);
  const usualIntervals = intervals.sort((one, other) => one - other).slice(outlierCount, intervals.length - outlierCount);
  const longestMillis = maxOf(usualIntervals, (millis) => millis);
  return usualIntervals.every((millis) => PROBE_JITTER * millis > longestMillis);
}

/** A client's writes to each topic, those with the most records first. */
export function writesOf(model: Model, client: Client): Flow[] {
  return (flowsByClient(model).get(client) ?? [])
    .filter(({ role }) => role === 'producer')
    .sort((one, other) => other.records - one.records);
}

function clientOf({ network }: Model, { stream }: CapturedConnection): Client | null {
  return network.byStream.get(stream)?.client ?? null;
}

function hasOneProduce({ network }: Model, { stream }: CapturedConnection): boolean {
  return network.byStream.get(stream)?.produces === 1;
}

/** Whether the client got its responses, and closed the connection within seconds. */
function isShortLived(model: Model, connection: CapturedConnection): boolean {
  return shortLivedConnections(model).has(connection);
}

const shortLivedConnections = memoized((model) => new Set(shortConnections(model, 'completed').flat()));

function isLeftOpen(model: Model, { outcome }: CapturedConnection): boolean {
  return outcome === 'open' && wouldShowClosing(model);
}
