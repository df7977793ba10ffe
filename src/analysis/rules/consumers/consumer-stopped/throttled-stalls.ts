import { isMemberThrottled } from '../../../inference/consumers/stalls/fetch-activity.ts';
import type { Model } from '../../../model/model.ts';
import { secondsAt } from '../../../model/statistics/series.ts';
import type { CommitStall } from './combined-stalls.ts';

/** Whether the stalled member is still there, and asks for records that a quota keeps from it. */
export function isCausedByQuota(model: Model, { state, isFetching, owner, from }: CommitStall): boolean {
  if (state !== 'present' || isFetching || owner === null) return false;
  return isMemberThrottled(model, owner, { from, to: secondsAt(model.capture.end) });
}
