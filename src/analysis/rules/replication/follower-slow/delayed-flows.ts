// A "flow" is what one client wrote to one topic, or read from it.

import { groupBy, type NonEmpty, unique } from '../../../../base/collections.ts';
import { type Flow, flowsOf } from '../../../entities/topics/topics.ts';
import { isLeader, type SlowFollowerPeriod } from '../../../inference/replication/slow-followers.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { ACKS_ALL } from '../../../model/traffic/traffic.ts';

/** The producers' flows that one follower may have delayed in its slow periods, the busiest first. */
export function delayedFlows(model: Model, periods: NonEmpty<SlowFollowerPeriod>): Flow[] {
  const followerFlows = followerFlowsByNodeId(model).get(periods[0].link.nodeId) ?? [];
  const followedTopics = unique(followerFlows, ({ topic }) => topic);

  const onePeriodPerLeader = Array.from(groupBy(periods, ({ leader }) => leader).values(), ([first]) => first);
  const goesToFollowedLeader = ({ request }: Flow) => onePeriodPerLeader.some((period) => isLeader(period, request.server));

  const shortestDelayMillis = periods.reduce((least, { delayMillis }) => Math.min(least, delayMillis), Number.POSITIVE_INFINITY);
  const wasEverAsSlowAsFollower = ({ latency }: Flow) => (latency.percentiles()?.max ?? 0) >= shortestDelayMillis;

  return followedTopics
    .flatMap(({ flows }) => flows)
    .filter((flow) => flow.acks === ACKS_ALL && goesToFollowedLeader(flow) && wasEverAsSlowAsFollower(flow))
    .sort((one, other) => other.requests - one.requests);
}

const followerFlowsByNodeId = memoized((model) =>
  groupBy(
    flowsOf(model).filter(({ role, bytes }) => role === 'follower' && bytes > 0),
    ({ request }) => request.client.nodeId,
  ),
);
