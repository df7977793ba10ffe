import { Offsets } from './consumers/offsets.ts';
import { Shares } from './consumers/share-groups/shares.ts';
import type { Model } from './model.ts';
import { Errors } from './requests/errors.ts';
import { Requests } from './requests/requests.ts';
import { Traffic } from './traffic/traffic.ts';

/**
 * The stores that hold sums or latest values, which can't be filtered afterwards. The model's stores count all exchanges. So a user's
 * filter needs a second set of these stores, which counts only the exchanges that match.
 */
export type CountingStores = Pick<Model, 'limits' | 'requests' | 'errors' | 'traffic' | 'offsets' | 'shares'>;

/** Counts for a filter. They use the model's brokers and topics, and have their own limits. */
export function emptyCounts(model: Model): CountingStores {
  const { brokers, topics } = model;
  const limits = model.limits.separate();
  limits.priorityOf = (entry) => model.limits.priorityOf(entry);
  const traffic = new Traffic(limits, topics);
  const offsets = new Offsets(limits, brokers, traffic.resolution);
  const shares = new Shares(limits, brokers);
  return { limits, requests: new Requests(limits, brokers), errors: new Errors(limits, brokers), traffic, offsets, shares };
}
