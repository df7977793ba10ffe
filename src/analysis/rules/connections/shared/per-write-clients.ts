import { groupBy, maxOf } from '../../../../base/collections.ts';
import { elapsed, isKnownBefore } from '../../../../request/instants.ts';
import type { Client } from '../../../../request/request-info.ts';
import { wereSimilarConnectionsDropped } from '../../../entities/connection-counts.ts';
import { type CapturedConnection, connectionsOf, tcpConnections } from '../../../entities/connections.ts';
import { type Flow, flowsByClient } from '../../../entities/topics.ts';
import { isFrequent } from '../../../inference/episodes.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { byService } from '../../../wording/services.ts';
import { clientOf, hasOneProduce, isLeftOpen, isShortLived } from './connection-use.ts';

// Finds the clients that open a new connection for each write. Jobs and probes (periodic health checks) do so by design, and are left out.

/** A cron job runs at most once a minute, and each pod of a deployment starts once. So neither writes this many times in a minute. */
const MIN_WRITES_PER_MINUTE = 5;

export const MINUTE_MILLIS = 60_000;

/** Connections within this time form a burst, which counts as one write: they may come from several jobs that start together. */
const BURST_MILLIS = 3000;

/** A probe's intervals differ by less than this factor. */
const PROBE_JITTER = 1.5;

/** Over hours, a probe is sometimes late or paused. So this share of its shortest intervals is ignored, and of its longest. */
const OUTLIER_SHARE = 0.1;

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
  const affectedServices = services.filter((service) => connectsPerWrite(model, service.items));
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

function connectsPerWrite(model: Model, instances: readonly ReconnectingWriter[]): boolean {
  return instances.some((writer) => {
    if (!isFrequent(writer.burstStarts, MIN_WRITES_PER_MINUTE, MINUTE_MILLIS)) return false;
    if (keepsConnectionAcrossWrites(model, writer)) return true;

    // Even at this rate, a single instance may be a job that is run again and again on one host.
    if (instances.length === 1) return false;
    const mayBeProbe = isPeriodic(writer.burstStarts);
    return !mayBeProbe;
  });
}

/** Such a client is a long-running process, since a job or probe closes all its connections after each run. */
function keepsConnectionAcrossWrites(model: Model, { client, burstStarts }: ReconnectingWriter): boolean {
  const secondWriteAt = burstStarts[1]?.first ?? null;
  return connectionsOf(model, client).some((each) => isLeftOpen(model, each) && isKnownBefore(each.first, secondWriteAt));
}

/** Whether the connections began at nearly equal intervals. Intervals of 9, 10 and 12 s qualify (12 < 1.5 * 9); 5, 10 and 12 s don't. */
function isPeriodic(burstStarts: readonly CapturedConnection[]): boolean {
  // At its memory limit, the analysis drops connections from the middle of a series. Then only the first intervals are real.
  const trustedCount = burstStarts.some(wereSimilarConnectionsDropped) ? MIN_WRITES_PER_MINUTE : burstStarts.length;
  const times = burstStarts.slice(0, trustedCount).map(({ first }) => first);
  const intervals: number[] = [];
  for (let i = 1; i < times.length; i++) intervals.push(elapsed(times[i - 1] ?? null, times[i] ?? null));

  const outlierCount = Math.floor(OUTLIER_SHARE * intervals.length);
  const usualIntervals = intervals.sort((one, other) => one - other).slice(outlierCount, intervals.length - outlierCount);
  const longestMillis = maxOf(usualIntervals, (millis) => millis);
  return usualIntervals.every((millis) => longestMillis < PROBE_JITTER * millis);
}

/** A client's writes to each topic, those with the most records first. */
export function writesOf(model: Model, client: Client): Flow[] {
  return (flowsByClient(model).get(client) ?? [])
    .filter(({ role }) => role === 'producer')
    .sort((one, other) => other.records - one.records);
}
