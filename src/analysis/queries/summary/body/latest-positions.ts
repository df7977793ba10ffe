// A position says how far one client has fetched one partition. A flow holds the counts of one client's reads of one topic.

import { groupBy } from '../../../../base/collections.ts';
import type { FetchPosition } from '../../../entities/consumers/positions.ts';
import { type Flow, flowKey } from '../../../entities/topics/topics.ts';
import { hasDroppedAtLimit } from '../../../inference/capture/blind-spots.ts';
import { secondsOf } from '../../../model/statistics/series.ts';
import { oncePerCapture } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';

const positionsByFlow = oncePerCapture(({ positions }) => groupBy([...positions.values()].flat(), flowKey));

/** The latest position of some consumers in each partition that they fetched. Empty if the model dropped positions at its limit. */
export function latestPositions(facts: ScopeFacts, flows: readonly Flow[]): FetchPosition[] {
  if (hasDroppedAtLimit(facts.model, 'positions')) return [];

  const positions = flows.flatMap((flow) => positionsByFlow(facts).get(flowKey(flow)) ?? []);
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
