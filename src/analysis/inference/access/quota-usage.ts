import { PRODUCE } from '../../../protocol/schema/api-keys.ts';
import type { Quota } from '../../../protocol/schema/quotas.ts';
import { elapsed } from '../../../request/instants.ts';
import { mayBeOneCluster } from '../../entities/brokers/brokers.ts';
import type { Failure } from '../../entities/failures.ts';
import { flowsOf } from '../../entities/topics/topics.ts';
import { type Model, memoized } from '../../model/model.ts';
import { secondsOf } from '../../model/statistics/series.ts';

/** A broker measures a rate over 10 to 11 s (`quota.window.num`). */
const WINDOW_SECONDS = 11;
/** Producers that sent less than this fraction of a quota can't have caused the throttling. */
const FAR_BELOW_FRACTION = 0.1;
/**
 * At least this fraction of a time bucket's bytes counts, however wide the bucket is, because they may all have been sent in one burst.
 * A burst of 80 % of the quota then still reaches {@link FAR_BELOW_FRACTION}.
 */
const MIN_BUCKET_FRACTION = 1 / 8;

/** A producer's flow is what one client wrote to one topic. */
const producerFlows = memoized((model) => flowsOf(model).filter(({ role }) => role === 'producer'));

/** Whether the captured producers that may share a quota sent far too little to exceed it, before one of them was throttled. */
export function sentFarLessThan(model: Model, { entity, key, value }: Quota, { request, first }: Failure): boolean {
  if (key !== 'producer_byte_rate' || request.apiKey !== PRODUCE) return false;

  const isByClientId = entity.some(({ type }) => type === 'client-id');
  const windowEnd = secondsOf(first);
  const capturedSeconds = Math.min(WINDOW_SECONDS, elapsed(model.capture.start, first) / 1000);

  // For a quota of 1 MB/s and a fully captured window, the threshold is 0.1 × 1 MB/s × 11 s = 1.1 MB.
  const thresholdBytes = FAR_BELOW_FRACTION * value * capturedSeconds;
  let sentBytes = 0;
  for (const { request: produce, principal, volume } of producerFlows(model)) {
    const sharesQuota = isByClientId ? produce.client.id === request.client.id : principal === request.principal;
    if (!sharesQuota || !mayBeOneCluster(model, produce.server, request.server)) continue;

    const windowStart = volume.resolution.bucketStartOf(windowEnd - WINDOW_SECONDS);
    const fraction = fractionInWindow(volume.resolution.bucketSeconds);
    for (const { time, bytes } of volume.buckets()) {
      if (time >= windowStart && time <= windowEnd) sentBytes += fraction * bytes;
    }
    if (sentBytes >= thresholdBytes) break;
  }
  return sentBytes < thresholdBytes;
}

/** The fraction of a time bucket's bytes that counts as sent within the quota window: 11/32 for a bucket of 32 s. */
function fractionInWindow(bucketSeconds: number): number {
  if (bucketSeconds <= WINDOW_SECONDS) return 1;
  return Math.max(MIN_BUCKET_FRACTION, WINDOW_SECONDS / bucketSeconds);
}
