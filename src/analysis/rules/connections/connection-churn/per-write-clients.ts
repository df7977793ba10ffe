import { groupBy, maxOf } from '../../../../base/collections.ts';
import { elapsed, isKnownBefore } from '../../../../request/instants.ts';
import type { Client } from '../../../../request/request-info.ts';
import { wereSimilarConnectionsDropped } from '../../../entities/connections/connection-counts.ts';
import { type CapturedConnection, connectionsOf, tcpConnections } from '../../../entities/connections/connections.ts';
import { type ClientTopicTraffic, trafficByClient } from '../../../entities/topics/topics.ts';
import { isFrequent } from '../../../inference/statistics/episodes.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { byService } from '../../../names/services.ts';
import { clientOf, hasOneProduce, isLeftOpen, isShortLived } from './connection-use.ts';

// Finds the clients that open a new connection for each write. Jobs and probes (periodic health checks) do so by design, and are left out.

/** A cron job runs at most once a minute, and each pod of a deployment starts once. So neither writes this many times in a minute. */
const MIN_WRITES_PER_MINUTE = 5;

export const MINUTE_MILLIS = 60_000;

/** Connections within this time form a burst, which counts as one write: they may come from several jobs that start together. */
const BURST_MILLIS = 3000;

/** A probe's intervals differ by less than this factor. */
const PROBE_JITTER = 1.5;

/** Over hours, a probe is sometimes late or paused. So the shortest 10 % and the longest 10 % of its intervals are ignored. */
const OUTLIER_SHARE = 0.1;

/** At its memory limit, the analysis drops connections from the middle of a series. Then only this many at the start are trusted. */
const TRUSTED_SERIES_START = 5;

/** A client that more than once connected, sent a single Produce and disconnected. */
interface ReconnectingWriter {
  readonly client: Client;
  /** The first connection of each burst of these single-use connections, in order of time. */
  readonly burstStarts: readonly CapturedConnection[];
}

export function isOfClientConnectingPerWrite(model: Model, connection: CapturedConnection): boolean {
  const client = clientOf(model, connection);
  return client !== null && clientsConnectingPerWrite(model).has(client);
}

/** If one instance of a service evidently connects for each write, then so do its other instances that reconnect at all. */
const clientsConnectingPerWrite = memoized((model) => {
  const services = byService(model, reconnectingWriters(model), ({ client }) => client);
  const affectedServices = services.filter(({ items: writers }) => writers.some((each) => connectsPerWrite(model, each, writers.length)));
  return new Set(affectedServices.flatMap(({ clients }) => clients));
});

function reconnectingWriters(model: Model): ReconnectingWriter[] {
  const singleUseConnections = tcpConnections(model).filter((each) => isShortLived(model, each) && hasOneProduce(model, each));

  const writers: ReconnectingWriter[] = [];
  for (const [client, connections] of groupBy(singleUseConnections, (each) => clientOf(model, each))) {
    if (client === null || connections.length < 2) continue;

    // Some libraries close a connection after an error, and retry on a new one.
    const didAllWritesSucceed = writesOf(model, client).every(({ errors, records }) => errors === null && records > 0);
    if (didAllWritesSucceed) writers.push({ client, burstStarts: firstOfEachBurst(connections) });
  }
  return writers;
}

function firstOfEachBurst(connections: readonly CapturedConnection[]): CapturedConnection[] {
  const burstStarts: CapturedConnection[] = [];
  for (const connection of connections) {
    const latestStart = burstStarts.at(-1);
    const isInSameBurst = latestStart !== undefined && elapsed(latestStart.first, connection.first) < BURST_MILLIS;
    if (!isInSameBurst) burstStarts.push(connection);
  }
  return burstStarts;
}

function connectsPerWrite(model: Model, writer: ReconnectingWriter, instanceCount: number): boolean {
  if (!isFrequent(writer.burstStarts, MIN_WRITES_PER_MINUTE, MINUTE_MILLIS)) return false;
  if (keepsConnectionAcrossWrites(model, writer)) return true;

  // Even at this rate, a single instance may be a job that is run in a loop, and a periodic writer may be a probe.
  return instanceCount > 1 && !isPeriodic(writer.burstStarts);
}

/** Such a client is a long-running process, since a job or probe closes all its connections after each run. */
function keepsConnectionAcrossWrites(model: Model, { client, burstStarts }: ReconnectingWriter): boolean {
  const secondWriteAt = burstStarts[1]?.first ?? null;
  return connectionsOf(model, client).some((each) => isLeftOpen(model, each) && isKnownBefore(each.first, secondWriteAt));
}

/** Whether the connections began at nearly equal intervals. Intervals of 9, 10 and 12 s qualify (12 < 1.5 * 9); 5, 10 and 12 s don't. */
function isPeriodic(burstStarts: readonly CapturedConnection[]): boolean {
  const trustedStarts = burstStarts.some(wereSimilarConnectionsDropped) ? burstStarts.slice(0, TRUSTED_SERIES_START) : burstStarts;
  const intervals = withoutOutliers(millisBetween(trustedStarts));
  const longestMillis = maxOf(intervals, (millis) => millis);
  return intervals.every((millis) => longestMillis < PROBE_JITTER * millis);
}

function millisBetween(connections: readonly CapturedConnection[]): number[] {
  return connections.flatMap((connection, index) => {
    const next = connections[index + 1];
    return next ? [elapsed(connection.first, next.first)] : [];
  });
}

function withoutOutliers(intervals: readonly number[]): number[] {
  const outlierCount = Math.floor(OUTLIER_SHARE * intervals.length);
  return intervals.toSorted((one, other) => one - other).slice(outlierCount, intervals.length - outlierCount);
}

/** A client's writes to each topic, those with the most records first. */
export function writesOf(model: Model, client: Client): ClientTopicTraffic[] {
  return (trafficByClient(model).get(client) ?? [])
    .filter(({ role }) => role === 'producer')
    .sort((one, other) => other.records - one.records);
}
