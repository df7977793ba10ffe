// A position says how far one client has fetched one partition.

import { groupBy } from '../../../../base/collections.ts';
import type { FetchPosition } from '../../../entities/consumers/positions.ts';
import { type ClientTopicTraffic, clientTopicKey } from '../../../entities/topics/topics.ts';
import { hasDroppedAtLimit } from '../../../inference/capture/blind-spots.ts';
import { secondsOf } from '../../../model/statistics/series.ts';
import { oncePerCapture } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';

const positionsByClientTopic = oncePerCapture(({ positions }) => groupBy([...positions.values()].flat(), clientTopicKey));

/** The latest position of some consumers in each partition that they fetched. Empty if the model dropped positions at its limit. */
export function latestPositions(facts: ScopeFacts, traffic: readonly ClientTopicTraffic[]): FetchPosition[] {
  if (hasDroppedAtLimit(facts.model, 'positions')) return [];

  const positions = traffic.flatMap((each) => positionsByClientTopic(facts).get(clientTopicKey(each)) ?? []);
  const positionsByPartition = groupBy(positions, ({ partition }) => partition);
  return Array.from(positionsByPartition.values(), (candidates) =>
    candidates.reduce((latest, each) => (lastActiveSeconds(each) >= lastActiveSeconds(latest) ? each : latest)),
  );
}

export function lastActiveSeconds({ fetchLag, request }: FetchPosition): number {
  // Only a response with records updates the lag.
  const lastRecordsAt = fetchLag?.lastSeenAt;
  const firstFetchAt = request.sentAt;
  return secondsOf(lastRecordsAt ?? firstFetchAt);
}
