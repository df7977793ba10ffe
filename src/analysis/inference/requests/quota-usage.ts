import { PRODUCE } from '../../../protocol/schema/api-keys.ts';
import type { Quota } from '../../../protocol/schema/quotas.ts';
import { elapsed } from '../../../request/instants.ts';
import { mayBeOneCluster } from '../../entities/brokers.ts';
import type { Failure } from '../../entities/failures.ts';
import { flowsOf } from '../../entities/topics.ts';
import { type Model, memoized } from '../../model/model.ts';
import { secondsOf } from '../../model/series.ts';

/** A broker measures a rate over 10 to 11 s (`quota.window.num`). */
const WINDOW_SECONDS = 11;
/** Producers that sent less than this fraction of a quota can't have caused the throttling. */
const FAR_BELOW_FRACTION = 0.1;
/**
 * Sent bytes are stored in time buckets. If a bucket is wider than the quota window, only a share of its bytes counts. They may all have
 * been sent in one burst, so the share is at least 1/8. A bucket with 80 % of what a window allows is then never far below the quota.
 */
const MIN_BUCKET_SHARE = FAR_BELOW_FRACTION / 0.8;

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
  let bytesUntilThreshold = thresholdBytes;
  for (const { request: produce, principal, volume } of producerFlows(model)) {
    const sharesQuota = isByClientId ? produce.client.id === request.client.id : principal === request.principal;
    if (!sharesQuota || !mayBeOneCluster(model, produce.server, request.server)) continue;

    const windowStart = volume.resolution.bucketStartOf(windowEnd - WINDOW_SECONDS);
    const share = shareInWindow(volume.resolution.bucketSeconds);
    for (const { time, bytes } of volume.buckets()) {
      if (time >= windowStart && time <= windowEnd) bytesUntilThreshold -= share * bytes;
    }
    if (bytesUntilThreshold <= 0) break;
  }
  return bytesUntilThreshold > 0;
}

/** The share of a time bucket's bytes that counts as sent within the quota window: 11/32 for a bucket of 32 s. */
function shareInWindow(bucketSeconds: number): number {
  const shareAtEvenRate = Math.min(1, WINDOW_SECONDS / bucketSeconds);
  return Math.max(MIN_BUCKET_SHARE, shareAtEvenRate);
}
