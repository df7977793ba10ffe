// What the charts don't cover: the other hosts of the cluster, and the times at which traffic may have passed without being captured.

import { unique } from '../../../base/collections.ts';
import type { Band, MeasuredAt } from '../../../wording/report.ts';
import { brokerCount } from '../../entities/brokers.ts';
import { flowsOf } from '../../entities/topics.ts';
import { brokerOf, outages } from '../../inference/brokers/outages.ts';
import { capturedPartOfCluster, onlyClientHost } from '../../inference/capture-point.ts';
import { capturedSince, capturedUntil, uncapturedPeriods } from '../../inference/coverage.ts';
import { interruptionsOfCapture } from '../../inference/interruptions.ts';
import { type Interval, Intervals, interval, middleOf } from '../../inference/intervals.ts';
import type { Axis } from './axis.ts';
import { band } from './bands.ts';
import type { Labels } from './labels.ts';

const NOT_CAPTURED = 'not captured';

export function measuredAt(labels: Labels): MeasuredAt | null {
  const { model } = labels;
  const host = onlyClientHost(model);
  if (host !== null) return { side: 'client', name: labels.label('host', host).name };
  const [first, ...others] = capturedPartOfCluster(model);
  if (first === undefined) return null;
  const name = others.length === 0 ? labels.brokerLabel(first).name : `${1 + others.length} of ${brokerCount(model)} brokers`;
  return { side: 'broker', name };
}

/** For each interval of the axis, why the capture may lack its traffic; null if at least half of the interval was captured. */
export function unseenReasons(labels: Labels, axis: Axis): (string | null)[] {
  const byTime = new Intervals(unseenPeriods(labels), ({ period }) => period);
  return axis.map((start, end) => {
    const coversHalf = ([from, to]: Interval) => Math.min(to, end) - Math.max(from, start) >= (end - start) / 2;
    const found = byTime.overlapping(middleOf([start, end])).filter(({ period }) => coversHalf(period));
    const reasons = new Set(found.map(({ reason }) => reason));
    return reasons.size > 1 ? NOT_CAPTURED : ([...reasons][0] ?? null);
  });
}

function unseenPeriods(labels: Labels): { readonly period: Interval; readonly reason: string }[] {
  const { model } = labels;
  const interruptions = interruptionsOfCapture(model).map((period) => ({ period, reason: NOT_CAPTURED }));
  const usedByClients = flowsOf(model).filter(({ role }) => role !== 'follower');
  const ofServers = unique(usedByClients, ({ request }) => request.server).flatMap((server) => {
    const since = capturedSince(model, server);
    const until = capturedUntil(model, server);
    const pauses = uncapturedPeriods(model).get(server)?.overlapping(interval(since, until)) ?? [];
    const reason = `${labels.broker(server).name} ${NOT_CAPTURED}`;
    return [interval(null, since), ...pauses, interval(until, null)].map((period) => ({ period, reason }));
  });
  // The clients of a broker that is down go on with other brokers.
  const captured = capturedPartOfCluster(model);
  const failovers = outages(model)
    .filter((outage) => captured.includes(brokerOf(model, outage)))
    .map(({ first, back }) => ({ period: interval(first, back), reason: `broker down, and the others ${NOT_CAPTURED}` }));
  return [...interruptions, ...ofServers, ...failovers];
}

/** Joins successive intervals that have the same reason. */
export function unseenBands(reasons: readonly (string | null)[], axis: Axis): Band[] {
  const edges = axis.millis;
  const starts = reasons.flatMap((reason, index) =>
    index > 0 && reason === reasons[index - 1] ? [] : { reason, time: edges[index] as number },
  );
  return starts.flatMap(({ reason, time }, index) =>
    reason === null ? [] : band('unknown', reason, time, starts[index + 1]?.time ?? (edges.at(-1) as number)),
  );
}
