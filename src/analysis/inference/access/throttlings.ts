// Joins the episodes of throttled responses into what one quota did to one sender. Times are seconds since 1970.

import { groupByFields, maxBy, maxOf, type NonEmpty, unique } from '../../../base/collections.ts';
import type { Period } from '../../../base/period.ts';
import { quotaKeysOf, REQUEST_PERCENTAGE } from '../../../protocol/schema/quotas.ts';
import { inOrder } from '../../../request/instants.ts';
import { type Failure, failuresOf } from '../../entities/failures.ts';
import { type Model, memoized } from '../../model/model.ts';
import { THROTTLED } from '../../model/requests/errors.ts';
import { secondsOf } from '../../model/statistics/series.ts';
import { quotasFor } from './quota-decisions.ts';
import { isFarBelowQuota, mayBeRequestThrottle, WINDOW_SECONDS } from './quota-usage.ts';

/** A client that exceeds its quota is throttled again within one quota window. The second window is a margin. */
export const QUIET_SECONDS = 2 * WINDOW_SECONDS;

/** A period in which quotas of one key throttled a client id and principal, without a pause of {@link QUIET_SECONDS}. */
export interface Throttling extends Period {
  readonly key: string;
  /** False if request_percentage may have caused it instead. */
  readonly isKeyCertain: boolean;
  /** In order of time. `to` is when the last of their throttle times runs out. */
  readonly failures: NonEmpty<Failure>;
  /** The episode with the last throttled response. */
  readonly latest: Failure;
  /** The one before it with the same sender and key. */
  readonly previous: Throttling | null;
  /** The last one with the same sender and key; null if this is the last. */
  last: Throttling | null;
}

type KeyDecision = Pick<Throttling, 'key' | 'isKeyCertain'>;

/** All hosts with the same client id and principal share a quota (`ClientQuotaManager`). */
export const senderOf = ({ request }: Failure) => [request.client.id, request.principal];

/** The throttlings that these failures are part of. Errors are ignored. */
export function throttlingsOf(model: Model, failures: readonly Failure[]): Throttling[] {
  return unique(failures, (failure) => throttlingByFailure(model).get(failure)).filter((each) => each !== undefined);
}

const throttlingByFailure = memoized((model) => {
  const throttles = inOrder(failuresOf(model).filter(({ code }) => code === THROTTLED));
  const bySender = groupByFields(throttles, (failure) => [...senderOf(failure), failure.broker.clusterId]);
  const throttlings = bySender.flatMap((failures) => throttlingsOfSender(model, failures));
  return new Map(throttlings.flatMap((throttling) => throttling.failures.map((failure) => [failure, throttling] as const)));
});

function throttlingsOfSender(model: Model, failures: readonly Failure[]): Throttling[] {
  const throttlings: Throttling[] = [];
  const lastByKey = new Map<string, Throttling>();

  for (const simultaneous of splitAtPauses(failures)) {
    const hasRequestThrottles = simultaneous.some(({ request }) => quotaKeysOf(request.apiKey).length === 1);
    const decisions = groupByFields(simultaneous, ({ request }) => request.apiKey).flatMap((ofApi) => {
      const decision = keyOf(model, ofApi, hasRequestThrottles);
      return ofApi.map((failure) => ({ failure, ...decision }));
    });

    for (const ofKey of groupByFields(decisions, ({ key }) => key)) {
      const [{ key }] = ofKey;
      const isKeyCertain = ofKey.some((each) => each.isKeyCertain);
      for (const episodes of splitAtPauses(inOrder(ofKey.map(({ failure }) => failure)))) {
        const throttling = throttlingOf(episodes, { key, isKeyCertain }, lastByKey.get(key) ?? null);
        throttlings.push(throttling);
        lastByKey.set(key, throttling);
      }
    }
  }

  for (const throttling of throttlings) {
    const last = lastByKey.get(throttling.key);
    if (last !== undefined && last !== throttling) throttling.last = last;
  }
  return throttlings;
}

function throttlingOf(failures: NonEmpty<Failure>, { key, isKeyCertain }: KeyDecision, previous: Throttling | null): Throttling {
  const latest = maxBy(failures, ({ last }) => secondsOf(last));
  return { key, isKeyCertain, failures, latest, from: secondsOf(failures[0].first), to: maxOf(failures, heldUntil), previous, last: null };
}

function heldUntil({ throttleTimes, last }: Failure): number {
  return throttleTimes?.until ?? secondsOf(last);
}

function splitAtPauses(failuresByTime: readonly Failure[]): NonEmpty<Failure>[] {
  const parts: NonEmpty<Failure>[] = [];
  let until = Number.NEGATIVE_INFINITY;
  for (const failure of failuresByTime) {
    if (secondsOf(failure.first) - until >= QUIET_SECONDS) parts.push([failure]);
    else parts.at(-1)?.push(failure);
    until = Math.max(until, heldUntil(failure));
  }
  return parts;
}

/**
 * Which quota throttled one API. A response doesn't say so, and request_percentage can throttle any API. `hasRequestThrottles` says that
 * the sender was also throttled in an API that has no other quota.
 */
function keyOf(model: Model, failures: NonEmpty<Failure>, hasRequestThrottles: boolean): KeyDecision {
  const failure = maxBy(failures, ({ last }) => secondsOf(last));
  const [key = REQUEST_PERCENTAGE] = quotaKeysOf(failure.request.apiKey);
  if (key === REQUEST_PERCENTAGE || !failures.every(mayBeRequestThrottle)) return { key, isKeyCertain: true };
  if (hasRequestThrottles) return { key: REQUEST_PERCENTAGE, isKeyCertain: true };

  const [quota] = quotasFor(model, failure.request, key);
  const hasRequestQuota = quotasFor(model, failure.request, REQUEST_PERCENTAGE).length > 0;
  const mayExceedQuota = quota !== undefined && !isFarBelowQuota(model, quota, failure);
  if (hasRequestQuota && !mayExceedQuota) return { key: REQUEST_PERCENTAGE, isKeyCertain: true };
  return { key, isKeyCertain: mayExceedQuota && !hasRequestQuota };
}
