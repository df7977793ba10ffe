import { getOrCreate, maxOf, sumOf } from '../../../base/collections.ts';
import type { Point } from '../../model/gauge-intervals.ts';
import { exceedsInterpolationError, type Rise, risesIn, sumOfSeries } from '../trend.ts';
import { exceedsJitter } from './lag-jitter.ts';
import { type PartitionLag, recordsWrittenBetween, type TopicLag } from './topic-lag.ts';

// Decides whether the measured lag in a topic grew by more than normal polling explains. Times are seconds since 1970.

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
  // The trend is the sum of each partition's latest measured lag. Lag is measured only at commits or Fetch responses, so the trend leaves
  // out the rise and fall between them.
  const trend = sumOfSeries(partitions.map(({ measurements }) => measurements));

  for (const rise of risesIn(trend)) {
    if (!exceedsInterpolationError(rise, interpolationErrorOf(partitions, rise))) continue;
    if (!exceedsJitter(rise, producedIn(partitions, rise), trend)) continue;

    // Confirm the rise with the actual lag. The trend adds up measurements of different ages, so it may show a total that never existed.
    const growth = actualGrowthDuring(partitions, rise);
    if (exceedsJitter(growth, growth.produced, trend)) return growth;
  }
  return null;
}

/** By how many records the total lag may be off, because the time series of a long capture drop points and interpolate them. */
function interpolationErrorOf(partitions: readonly PartitionLag[], { from, peak }: Rise): number {
  const errorInPartition = ({ sources }: PartitionLag) =>
    maxOf(sources, (series) => series?.maxInterpolationError(from.time, peak.time) ?? 0);
  return sumOf(partitions, errorInPartition);
}

function producedIn(partitions: readonly PartitionLag[], { from, peak }: Rise): number {
  return sumOf(partitions, ({ log }) => recordsWrittenBetween(log, from.time, peak.time));
}

/** The same rise, with each total taken from the lag that all partitions had at that instant, even between their measurements. */
function actualGrowthDuring(allPartitions: readonly PartitionLag[], rise: Rise): LagGrowth {
  // Partitions whose lag becomes known after the midpoint are left out. Waiting for them would cut off more than half of the rise.
  const midpoint = (rise.from.time + rise.peak.time) / 2;
  const partitions = allPartitions.filter(({ knownFrom }) => knownFrom <= midpoint);
  const allKnownFrom = maxOf(partitions, ({ knownFrom }) => knownFrom);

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
