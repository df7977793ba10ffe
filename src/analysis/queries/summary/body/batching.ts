// How an application batches its writes to a topic, for its line in `summary`. `total` sums the counts of all its instances.

import { millisText } from '../../../../base/text/quantities.ts';
import { literal, message } from '../../../../wording/message.ts';
import { failuresByClient } from '../../../entities/failures.ts';
import type { ClientTopicTraffic } from '../../../entities/topics/topics.ts';
import { RequestIntervals } from '../../../model/details/request-intervals.ts';
import { TopicWriter } from '../../../model/details/writers.ts';
import type { Model } from '../../../model/model.ts';
import { THROTTLED } from '../../../model/requests/errors.ts';
import { roughly } from '../../shared/tables/figures.ts';
import { type Clauses, clause } from './clauses.ts';

/** Requests follow a timer if 95 % of the intervals are at most this many times the median. */
const STEADY_RATIO = 1.1;
/** A single interval of more than this many times the median shows that the requests don't follow a timer. */
const PAUSE_RATIO = 2;
/** If the interval between requests is more than this many times the latency, waiting for the broker can't explain the interval. */
const WAIT_RATIO = 10;
const MIN_REQUESTS_FOR_STEADY = 10;

/** The records in each request, and the time between requests: `1 per request, about 100 ms apart`. */
export function batchingClauses(
  model: Model,
  writers: readonly TopicWriter[],
  traffic: readonly ClientTopicTraffic[],
  total: ClientTopicTraffic,
): Clauses {
  const instanceCount = traffic.length;
  const sentRecords = total.records + total.recordsInRefusedAttempts + total.recordsDeduplicated;
  const hasUnreadableBatches = total.uncounted > 0;
  if (total.requests < 2 || sentRecords === 0 || hasUnreadableBatches) return [];

  const size = message`${roughly(sentRecords / total.requests)} per request`;
  const intervals = RequestIntervals.summaryOf(writers.map((each) => each.intervals));
  if (intervals === null) return [clause(size)];

  if (writers.some(({ hasParallelConnections }) => hasParallelConnections))
    return [clause(message`${size}, about ${literal(millisText(TopicWriter.millisPerConnection(writers)))} apart on each connection`)];

  const perInstance = instanceCount > 1 ? ' in each instance' : '';
  const followsTimer = areSteady(intervals) && total.requests >= MIN_REQUESTS_FOR_STEADY * instanceCount;
  if (!followsTimer) return [clause(message`${size}, about ${literal(millisText(intervals.mean))} apart${perInstance}`)];

  const sendsSingleRecords = sentRecords === total.requests;
  const medianLatencyMillis = total.latency.percentiles()?.p50 ?? 0;
  const isPacedByClient =
    sendsSingleRecords && intervals.p50 > WAIT_RATIO * medianLatencyMillis && !traffic.some((each) => wasThrottled(model, each));
  return [
    clause(message`${size}, about ${literal(millisText(intervals.p50))} apart${perInstance}`),
    isPacedByClient && clause(literal('the client sets this pace, not the broker')),
  ];
}

/** A client waits out a throttle time before its next request (KIP-219), so the latency doesn't show that wait. */
function wasThrottled(model: Model, { request }: ClientTopicTraffic): boolean {
  return (failuresByClient(model).get(request.client) ?? []).some(({ code }) => code === THROTTLED);
}

/** Whether the intervals between requests are all about as long as their median. */
function areSteady({ p50, p95, max, mean }: Record<'p50' | 'p95' | 'max' | 'mean', number>): boolean {
  const hasNoLongIntervals = p95 <= STEADY_RATIO * p50 && max <= PAUSE_RATIO * p50;
  // Short intervals show only in a mean below the median. For example, 100, 100 and 1 ms have a median of 100, but a mean of 67.
  const hasNoShortIntervals = p50 <= STEADY_RATIO * mean;
  return hasNoLongIntervals && hasNoShortIntervals;
}
