import { getOrCreate, maxOf, sumOf } from '../../../../base/collections.ts';
import type { Point } from '../../../model/statistics/gauge-intervals.ts';
import { exceedsInterpolationError, type Rise, risesIn, sumOfSeries } from '../../statistics/trend.ts';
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
  // A partition's lag is measured at each commit or Fetch response. The trend is a time series of the total lag, in which each partition
  // keeps its measured value until its next measurement. That leaves out the rise and fall between commits.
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

/** The same rise, with each total taken from the lag that all partitions had at that instant, even between their measurements. */
function actualGrowthDuring(allPartitions: readonly PartitionLag[], rise: Rise): LagGrowth {
  // The total can start only when the lag of all its partitions is known. Partitions that become known in the second half of the
  // rise are left out, so that at least half of the rise remains.
  const partitions = allPartitions.filter(({ knownFrom }) => knownFrom <= (rise.from.time + rise.peak.time) / 2);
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
