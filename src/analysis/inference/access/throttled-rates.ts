// Compares the rate of a throttled client with its rates before and after. Times are seconds since 1970, and rates are per second.

import { groupBy, maxBy, maxOf, sumOf, unique } from '../../../base/collections.ts';
import { lengthOf, type Period } from '../../../base/period.ts';
import { quotaKeysOf } from '../../../protocol/schema/quotas.ts';
import { type ClientTopicTraffic, trafficByClient } from '../../entities/topics/topics.ts';
import { type Model, memoized } from '../../model/model.ts';
import { secondsAt, secondsOf } from '../../model/statistics/series.ts';
import { topicLagsOf } from '../consumers/lag/lag-measurements.ts';
import type { TopicLag } from '../consumers/lag/topic-lag.ts';
import { roleByKey, WINDOW_SECONDS } from './quota-usage.ts';
import { QUIET_SECONDS, type Throttling } from './throttlings.ts';

// These limits are heuristics.

/** A client that is throttled sooner than this sends as fast as it may, or was throttled before the capture. That shows no demand. */
const MIN_UNTHROTTLED_SECONDS = 1;
/** A quota is meant to spread out a burst, so a shorter throttling is not judged. */
const MIN_THROTTLED_SECONDS = 20;
/** A client that waits for less than this part of the time has slowed down by itself. */
const MIN_HELD_FRACTION = 0.5;
/** A consumer whose lag amounts to less than this time at its earlier rate has nothing more to read. */
const MIN_BACKLOG_SECONDS = 2;
/** These are fractions of the rate before the throttling. */
const FAR_BELOW_FRACTION = 0.4;
const NEAR_FRACTION = 0.6;

/** In records per second. Bytes would mislead, because a producer that has to wait sends larger batches, which compress better. */
export interface Slowdown {
  readonly before: number;
  /** The mean over the whole throttling, or over its end if that is lower. */
  readonly during: number;
  /** Null if the rates lie between the two verdicts, or if the quota may not be why they differ. */
  readonly verdict: 'far-below-demand' | 'near-demand' | null;
}

/**
 * Takes a client's rate just before the throttling as its demand; null if the capture doesn't show that. The share of time that it waits
 * is no measure by itself: a client that exceeds its quota by a little also waits after nearly every response.
 */
export function slowdownOf(model: Model, throttling: Throttling): Slowdown | null {
  const traffic = trafficOf(model, throttling);
  const { from, failures, latest } = throttling;
  const to = Math.min(throttling.to, secondsAt(model.capture.end));
  const unthrottledUntil = from - bucketSecondsOf(traffic);
  const activeSeconds = maxOf(traffic, ({ first }) => unthrottledUntil - secondsOf(first));
  if (activeSeconds < MIN_UNTHROTTLED_SECONDS || to - from < MIN_THROTTLED_SECONDS) return null;

  const rateInLast = (seconds: number) =>
    rateIn(model, traffic, 'records', { from: unthrottledUntil - Math.min(activeSeconds, seconds), to: unthrottledUntil });
  const before = rateInLast(WINDOW_SECONDS);
  if (before === 0) return null;

  // The quota may have been changed meanwhile, so the end of the throttling counts too.
  const finalPeriod = { from: Math.max(from, secondsOf(latest.last) - QUIET_SECONDS), to };
  const during = Math.min(rateIn(model, traffic, 'records', { from, to }), rateIn(model, traffic, 'records', finalPeriod));
  // If the client had only just become busy, the mean over a whole window understates its demand.
  const isNear = during >= NEAR_FRACTION * Math.max(before, rateInLast(WINDOW_SECONDS / 2));
  if (isNear) return { before, during, verdict: 'near-demand' };

  const clientCount = unique(failures, ({ request }) => request.client).length;
  const heldSeconds = sumOf(failures, ({ throttleTimes }) => throttleTimes?.heldSeconds ?? 0) / clientCount;
  const isFarBelow = during < FAR_BELOW_FRACTION * before && heldSeconds >= MIN_HELD_FRACTION * (to - from);
  const hasDemand = lagOf(model, traffic, to) >= MIN_BACKLOG_SECONDS * before;
  return { before, during, verdict: isFarBelow && hasDemand ? 'far-below-demand' : null };
}

const lagsByTopic = memoized((model) => groupBy(topicLagsOf(model), ({ topic }) => topic));

/** The records that waited for the consumers at a time. Infinity for producers, and if the capture doesn't show a lag. */
function lagOf(model: Model, traffic: readonly ClientTopicTraffic[], time: number): number {
  return sumOf(traffic, ({ role, topic, group, request }) => {
    const isOwn = (lag: TopicLag) => (group ? lag.group === group : lag.requests.some(({ client }) => client === request.client));
    const lag = role === 'consumer' ? lagsByTopic(model).get(topic)?.find(isOwn) : undefined;
    return lag ? sumOf(lag.partitions, (partition) => partition.at(time)) : Infinity;
  });
}

/**
 * The client's rate in a period right after the throttling, divided by its rate at the end of the throttling. 0 if it was idle, and null
 * if the period is shorter than a time bucket.
 */
export function relativeRateIn(model: Model, throttling: Throttling, period: Period): number | null {
  if (!roleByKey.has(throttling.key)) return relativeRequestRate(throttling, period);

  const traffic = trafficOf(model, throttling);
  const after = { from: period.from + bucketSecondsOf(traffic), to: period.to };
  if (lengthOf(after) <= 0) return null;

  const rateAfter = rateIn(model, traffic, 'bytes', after);
  if (rateAfter === 0) return 0;

  const lastThrottledAt = secondsOf(throttling.latest.last);
  return rateAfter / rateIn(model, traffic, 'bytes', { from: lastThrottledAt - WINDOW_SECONDS, to: period.from });
}

/** Heartbeats go on while a client is idle, so the API that was throttled most often decides. */
function relativeRequestRate({ failures }: Throttling, period: Period): number {
  const mostThrottled = maxBy(failures, ({ count }) => count);
  const { client, apiKey } = mostThrottled.request;
  const times = failures.findLast(({ request }) => request.client === client && request.apiKey === apiKey)?.throttleTimes;
  if (!times || !mostThrottled.throttleTimes) return 0;

  const { until, unthrottledBetween } = mostThrottled.throttleTimes;
  const rateDuring = (mostThrottled.count + unthrottledBetween) / Math.max(until - secondsOf(mostThrottled.first), WINDOW_SECONDS);
  return times.unthrottledSince / (period.to - Math.min(times.until, period.from)) / rateDuring;
}

/** What the throttled clients produced, if Produce was throttled, and what they fetched, if Fetch was. */
function trafficOf(model: Model, { failures }: Throttling): ClientTopicTraffic[] {
  const roles = unique(failures, ({ request }) => request.apiKey).flatMap((apiKey) => quotaKeysOf(apiKey).map((key) => roleByKey.get(key)));
  const clients = unique(failures, ({ request }) => request.client);
  return clients.flatMap((client) => trafficByClient(model).get(client) ?? []).filter(({ role }) => roles.includes(role));
}

/** The buckets in which a throttling begins and ends mix two rates. In a long capture, they are minutes wide. */
function bucketSecondsOf(traffic: readonly ClientTopicTraffic[]): number {
  return maxOf(traffic, ({ volume }) => volume.resolution.bucketSeconds);
}

/** The mean over the time buckets that a period touches. The last bucket counts only until the capture's end. */
function rateIn(model: Model, traffic: readonly ClientTopicTraffic[], unit: 'records' | 'bytes', period: Period): number {
  const captureEnd = secondsAt(model.capture.end);

  return sumOf(traffic, ({ volume }) => {
    const { resolution } = volume;
    const covered = { from: resolution.bucketStartOf(period.from), to: resolution.bucketStartOf(period.to) + resolution.bucketSeconds };
    const buckets = [...volume.buckets()].filter(({ time }) => time >= covered.from && time < covered.to);
    const seenSeconds = Math.min(covered.to, captureEnd) - covered.from;
    // One request in the first moment of a bucket would otherwise look like a high rate.
    const leastSeconds = Math.min(resolution.bucketSeconds, WINDOW_SECONDS);
    return sumOf(buckets, (bucket) => bucket[unit]) / Math.max(seenSeconds, leastSeconds);
  });
}
