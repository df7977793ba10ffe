import { groupBy, type NonEmpty, unique } from '../../../../base/collections.ts';
import { type ClientTopicTraffic, trafficOf } from '../../../entities/topics/topics.ts';
import { isLeader, type SlowFollowerPeriod } from '../../../inference/replication/slow-followers.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { ACKS_ALL } from '../../../model/traffic/traffic.ts';

/** The producers' traffic that one follower may have delayed in its slow periods, the busiest first. */
export function delayedTraffic(model: Model, periods: NonEmpty<SlowFollowerPeriod>): ClientTopicTraffic[] {
  const followerTraffic = followerTrafficByNodeId(model).get(periods[0].link.nodeId) ?? [];
  const followedTopics = unique(followerTraffic, ({ topic }) => topic);

  const onePeriodPerLeader = Array.from(groupBy(periods, ({ leader }) => leader).values(), ([first]) => first);
  const goesToFollowedLeader = ({ request }: ClientTopicTraffic) => onePeriodPerLeader.some((period) => isLeader(period, request.server));

  const shortestDelayMillis = periods.reduce((least, { delayMillis }) => Math.min(least, delayMillis), Number.POSITIVE_INFINITY);
  const wasEverAsSlowAsFollower = ({ latency }: ClientTopicTraffic) => (latency.percentiles()?.max ?? 0) >= shortestDelayMillis;

  return followedTopics
    .flatMap(({ traffic }) => traffic)
    .filter((each) => each.acks === ACKS_ALL && goesToFollowedLeader(each) && wasEverAsSlowAsFollower(each))
    .sort((one, other) => other.requests - one.requests);
}

const followerTrafficByNodeId = memoized((model) =>
  groupBy(
    trafficOf(model).filter(({ role, bytes }) => role === 'follower' && bytes > 0),
    ({ request }) => request.client.nodeId,
  ),
);
