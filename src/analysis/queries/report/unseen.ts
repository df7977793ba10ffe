// What the charts don't cover: the other hosts of the cluster, and the times at which traffic may have passed without being captured.

import { unique } from '../../../base/collections.ts';
import type { Period } from '../../../base/period.ts';
import type { Band, MeasuredAt } from '../../../wording/report.ts';
import { brokerCount } from '../../entities/brokers/brokers.ts';
import { trafficOf } from '../../entities/topics/topics.ts';
import { brokerOf } from '../../inference/brokers/outages/outage.ts';
import { outages } from '../../inference/brokers/outages/outages.ts';
import { coverageOf, onlyClientHost } from '../../inference/capture/capture-point.ts';
import { capturedSince, capturedUntil } from '../../inference/capture/captured-spans.ts';
import { interruptions } from '../../inference/capture/interruptions.ts';
import { uncapturedPeriods } from '../../inference/capture/uncaptured-periods.ts';
import { atMiddleOf, IntervalIndex, interval } from '../../inference/statistics/intervals.ts';
import type { Axis } from './axis.ts';
import { band } from './bands.ts';
import type { Labels } from './labels.ts';

const NOT_CAPTURED = 'not captured';

interface UnseenPeriod {
  readonly period: Period;
  readonly reason: string;
}

/** The client host or the brokers at which the capture was taken; null if it may cover the whole cluster. */
export function measuredAt(labels: Labels): MeasuredAt | null {
  const { model } = labels;
  const host = onlyClientHost(model);
  if (host !== null) return { side: 'client', name: labels.label('host', host).name };

  const [first, ...others] = coverageOf(model).partOfCluster;
  if (first === undefined) return null;

  const name = others.length === 0 ? labels.brokerLabel(first).name : `${1 + others.length} of ${brokerCount(model)} brokers`;
  return { side: 'broker', name };
}

/** For each interval of the axis, why the capture may lack its traffic; null if at least half of the interval was captured. */
export function unseenReasons(labels: Labels, axis: Axis): (string | null)[] {
  const periods = [...interruptionPeriods(labels), ...uncapturedServerPeriods(labels), ...failoverPeriods(labels)];
  const periodsByTime = new IntervalIndex(periods, ({ period }) => period);

  return axis.map((start, end) => {
    // A period that covers half of the interval must include its middle.
    const coversHalf = ({ from, to }: Period) => Math.min(to, end) - Math.max(from, start) >= (end - start) / 2;
    const coveringPeriods = periodsByTime.overlapping(atMiddleOf({ from: start, to: end })).filter(({ period }) => coversHalf(period));

    const reasons = unique(coveringPeriods, ({ reason }) => reason);
    // Several different reasons are summed up by the general one.
    if (reasons.length > 1) return NOT_CAPTURED;
    return reasons[0] ?? null;
  });
}

function interruptionPeriods({ model }: Labels): UnseenPeriod[] {
  return interruptions(model).map(({ period }) => ({ period, reason: NOT_CAPTURED }));
}

/** For each server that clients wrote to or read from: the times before and after it was captured, and the gaps in between. */
function uncapturedServerPeriods(labels: Labels): UnseenPeriod[] {
  const { model } = labels;
  const trafficOfClients = trafficOf(model).filter(({ role }) => role !== 'follower');

  return unique(trafficOfClients, ({ request }) => request.server).flatMap((server) => {
    const since = capturedSince(model, server);
    const until = capturedUntil(model, server);
    const gaps = uncapturedPeriods(model).get(server)?.overlapping(interval(since, until)) ?? [];
    const reason = `${labels.brokerLabelAt(server).name} ${NOT_CAPTURED}`;
    const beforeCapture = interval(null, since);
    const afterCapture = interval(until, null);
    return [beforeCapture, ...gaps, afterCapture].map((period) => ({ period, reason }));
  });
}

/** While a captured broker is down, its clients go on with brokers outside the capture. */
function failoverPeriods({ model }: Labels): UnseenPeriod[] {
  const capturedBrokers = coverageOf(model).partOfCluster;
  return outages(model)
    .filter((outage) => capturedBrokers.includes(brokerOf(model, outage)))
    .map(({ first, recoveredAt }) => ({ period: interval(first, recoveredAt), reason: `broker down, and the others ${NOT_CAPTURED}` }));
}

/** One band for each run of intervals that have the same reason. */
export function unseenBands(reasons: readonly (string | null)[], axis: Axis): Band[] {
  const edges = axis.millis;
  const bands: Band[] = [];
  let runStart = 0;
  for (const [index, reason] of reasons.entries()) {
    const next = index + 1;
    if (reasons[next] === reason) continue;

    if (reason !== null) bands.push(band('unknown', reason, edges[runStart] as number, edges[next] as number));
    runStart = next;
  }
  return bands;
}
