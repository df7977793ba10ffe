import { getOrCreate, groupBy, maxOf, sumOf, unique } from '../../../base/collections.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { Server } from '../../../request/server.ts';
import { RECOVERY_MILLIS } from '../../../request/timings.ts';
import type { Partition } from '../../entities/topics.ts';
import { POLL_INTERVAL_MILLIS } from '../../model/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import { secondsOf } from '../../model/series.ts';
import type { Point } from '../../model/thinning.ts';
import { waitsByCause } from '../brokers/outages.ts';
import { exceedsInterpolationError, type Rise, risesIn, sumOfSeries } from '../trend.ts';
import { type PartitionLag, recordsWrittenBetween, type TopicLag } from './lag-measurements.ts';

// Decides whether the measured lag in a topic grew by more than normal polling explains. Times are seconds since 1970.

/**
 * Lag must grow by at least this many seconds' worth of produced records, and by this many records. Less is jitter from polls and batches.
 */
const MIN_GROWTH_SECONDS = 3;
const MIN_GROWTH_RECORDS = 10;
/**
 * In a long capture, the lowest and the highest lag of a healthy consumer can look like the ends of a slow rise. So lag must also grow by
 * this share of the records that were produced during the rise.
 */
const MIN_GROWTH_SHARE = 0.05;
/** Caps what MIN_GROWTH_SHARE demands: a healthy consumer never stops polling for longer than the default `max.poll.interval.ms`. */
const MAX_PAUSE_SECONDS = POLL_INTERVAL_MILLIS / 1000;
/** A consumer that keeps up may still be processing one poll and have the next one prefetched. */
const BUFFERED_POLLS = 2;
/** A partition with more than this share of the growth may be a hot one. */
const DOMINANT_SHARE = 0.8;
/** The responses that a consumer waits for between two measurements of its lag. */
const POLL_APIS = apiKeysOf('Fetch', 'OffsetCommit');

/**
 * A rise of the total lag of some partitions. It has the time and the lag at its start (`from`), at its `peak`, at its `end` if it is over,
 * and at the `latest` measurement.
 */
export interface LagGrowth extends Rise {
  readonly partitions: readonly PartitionLag[];
  /** Records that were written during the rise. */
  readonly produced: number;
}

export function lagGrowthOf({ partitions }: TopicLag): LagGrowth | null {
  // The sum of each partition's latest measurement shows a trend, without the rise and fall between commits.
  const trend = sumOfSeries(partitions.map(({ measurements }) => measurements));

  for (const rise of risesIn(trend)) {
    if (!exceedsInterpolationError(rise, interpolationErrorOf(partitions, rise))) continue;
    if (!exceedsJitter(rise, producedIn(partitions, rise), trend)) continue;

    // The trend adds up measurements that were taken at different times, so the consumer may never have had that total lag. The trend
    // therefore gives only the times of the rise, and the actual lag at those times must have grown too.
    const growth = actualGrowthDuring(partitions, rise);
    if (exceedsJitter(growth, growth.produced, trend)) return growth;
  }
  return null;
}

/** By how many records the total lag may be off, because the time series of a long capture drop points and interpolate them. */
function interpolationErrorOf(partitions: readonly PartitionLag[], { from, peak }: Rise): number {
  return sumOf(partitions, ({ sources }) => maxOf(sources, (source) => source?.maxInterpolationError(from.time, peak.time) ?? 0));
}

function producedIn(partitions: readonly PartitionLag[], { from, peak }: Rise): number {
  return sumOf(partitions, ({ log }) => recordsWrittenBetween(log, from.time, peak.time));
}

/**
 * Whether the lag grew by more than that of a healthy consumer varies. There are three allowances, each in seconds' worth of produced
 * records, and the largest applies.
 *
 * For example, a rise of 100 s with 20 measurements (one for each poll) allows the minimum of 3 s, 10 s for two buffered polls, and 5 s as
 * a share of the rise. At 50 records per second, the lag must grow by 10 * 50 = 500 records.
 */
function exceedsJitter({ from, peak }: Rise, produced: number, measurements: readonly Point[]): boolean {
  if (produced <= 0) return false;

  const riseSeconds = peak.time - from.time;
  const pollCount = measurements.filter(({ time }) => time > from.time && time <= peak.time).length;
  const bufferedSeconds = BUFFERED_POLLS * (riseSeconds / pollCount);
  const shareOfRiseSeconds = Math.min(MIN_GROWTH_SHARE * riseSeconds, MAX_PAUSE_SECONDS);

  const recordsPerSecond = produced / riseSeconds;
  const jitterRecords = Math.max(MIN_GROWTH_SECONDS, bufferedSeconds, shareOfRiseSeconds) * recordsPerSecond;
  return peak.value - from.value >= Math.max(MIN_GROWTH_RECORDS, jitterRecords);
}

function actualGrowthDuring(allPartitions: readonly PartitionLag[], rise: Rise): LagGrowth {
  // The total can start only when the lag of all its partitions is known (`since`). Partitions that become known in the second half of the
  // rise are left out, so that at least half of the rise remains.
  const partitions = allPartitions.filter(({ since }) => since <= (rise.from.time + rise.peak.time) / 2);
  const allKnownFrom = maxOf(partitions, ({ since }) => since);

  // The totals are cached, because the peak, the end and the latest point are often the same.
  const totals = new Map<number, Point>();
  const totalLagAt = (time: number) => getOrCreate(totals, time, () => ({ time, value: sumOf(partitions, (lag) => lag.at(time)) }));

  const actualRise = {
    from: totalLagAt(Math.max(rise.from.time, allKnownFrom)),
    peak: totalLagAt(rise.peak.time),
    end: rise.end && totalLagAt(rise.end.time),
    latest: totalLagAt(rise.latest.time),
  };
  return { ...actualRise, partitions, produced: producedIn(partitions, actualRise) };
}

/** The partition that accounts for most of the growth, if there is one. */
export function dominantPartition({ partitions, from, peak }: LagGrowth): Partition | undefined {
  const totalGrowth = peak.value - from.value;
  return partitions.find((lag) => lag.at(peak.time) - lag.at(from.time) > DOMINANT_SHARE * totalGrowth)?.log?.partition;
}

/**
 * The longest delay of a response to these consumers around the peak, if it can account for the growth; otherwise null. Records that are
 * written while a response is late add to the lag, however fast the consumer is.
 */
export function delayMillisExplaining(model: Model, requests: readonly RequestInfo[], { from, peak, produced }: LagGrowth): number | null {
  const waitsNearPeak = unique(requests, ({ client }) => client)
    .flatMap((client) => lateResponsesByClient(model).get(client) ?? [])
    .filter(({ request }) => Math.abs(secondsOf(request.answeredAt) - peak.time) * 1000 <= RECOVERY_MILLIS);
  const delayMillis = maxOf(waitsNearPeak, ({ millis }) => millis);

  // Express the growth as the time that the producers took to write that many records: a growth of 200, of 1,000 records produced in 30 s,
  // is 6 s. One delay is allowed for each buffered poll, so a delay of 3 s explains that growth.
  const unreadShare = (peak.value - from.value) / produced;
  const growthMillis = unreadShare * (peak.time - from.time) * 1000;
  return growthMillis <= BUFFERED_POLLS * delayMillis ? delayMillis : null;
}

/** The late responses to consumers that no outage explains. `waitsByCause` lists such waits under their `Server`. */
const lateResponsesByClient = memoized((model) => {
  const unexplainedWaits = [...waitsByCause(model)].flatMap(([cause, waits]) => (cause instanceof Server ? waits : []));
  const latePolls = unexplainedWaits.filter(({ outcome, request }) => outcome === 'late' && POLL_APIS.has(request.apiKey));
  return groupBy(latePolls, ({ request }) => request.client);
});
