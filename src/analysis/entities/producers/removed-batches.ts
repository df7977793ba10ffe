// A batch that a producer sent twice is a duplicate only if both copies stayed in the log. This file says whether a truncation removed one.
// A "leadership" is what one broker appended while it led a partition, as `ranges` of offsets.

import { groupBy } from '../../../base/collections.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { REQUEST_TIMEOUT_MILLIS } from '../../../request/timings.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { Leadership } from '../../model/replication/leadership.ts';
import { ACKS_ALL } from '../../model/traffic/traffic.ts';
import type { Produced } from '../../model/traffic/traffic-events.ts';
import { brokerAt } from '../brokers/brokers.ts';
import { firstCutOffset, isCutOff, truncatedLeaderships } from '../replication/truncations.ts';
import { type Partition, topicAt } from '../topics/topics.ts';

/** The offsets `[from, to)`, which one connection wrote and a truncation removed. */
interface RemovedRange {
  readonly partition: Partition;
  readonly from: number;
  readonly to: number;
  /** The Produce request with the last batch of the range. */
  readonly request: RequestInfo;
}

/** Whether a batch that a broker appended is no longer in the log, even if a retry wrote its records again. */
export function isRemoved(model: Model, { request, topic, partition: index, baseOffset }: Produced): boolean {
  const partition = topicAt(model, topic, request.server).partition(index);
  const removedRanges = removedRangesByEndpoint(model).get(request.endpoint) ?? [];

  return removedRanges.some((range) => {
    const isSameLog = range.partition === partition && range.request.server === request.server;
    const isInRange = baseOffset >= range.from && baseOffset < range.to;
    // A later batch may have reused the offset after the truncation.
    const isLaterBatch = isAfter(request.sentAt, range.request.sentAt);
    return isSameLog && isInRange && !isLaterBatch;
  });
}

/** The key is the producer's address and port. */
const removedRangesByEndpoint = memoized((model) => {
  const removedRanges: RemovedRange[] = [];
  for (const { partition, leadership, truncations } of truncatedLeaderships(model)) {
    for (const range of leadership.ranges) {
      const truncation = truncations.find((each) => isCutOff(range, each));
      if (truncation === undefined) continue;
      removedRanges.push({ partition, from: firstCutOffset(range, truncation.offset), to: range.to, request: range.request });
    }
  }
  return groupBy(removedRanges, ({ request }) => request.endpoint);
});

/** Whether a leader change may have removed one of two acknowledged copies of a batch, although the capture doesn't show it. */
export function mayBeRemoved(model: Model, original: Produced, retry: Produced): boolean {
  // With acks=all, every in-sync replica has the batch, so a clean leader change keeps it.
  if (original.acks === ACKS_ALL) return false;

  const hasLeaderChanged = brokerAt(model, original.request.server) !== brokerAt(model, retry.request.server);
  if (hasLeaderChanged) return true;

  // One broker took both copies. If it lost the partition soon afterwards, its followers may not have fetched them yet.
  const leaderships = model.traffic.logOf(retry)?.history?.leaderships ?? [];
  return leaderships.some((leadership) => endedSoonAfter(leadership, retry.request));
}

/** Whether the server that accepted a Produce returned an error soon afterwards, because it no longer led the partition. */
function endedSoonAfter({ end }: Leadership, produce: RequestInfo): boolean {
  if (!end?.errorCode || end.request.server !== produce.server) return false;

  const millisUntilError = elapsed(produce.answeredAt, end.request.answeredAt);
  return millisUntilError >= 0 && millisUntilError < REQUEST_TIMEOUT_MILLIS;
}
