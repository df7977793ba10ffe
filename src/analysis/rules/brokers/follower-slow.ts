import { groupBy, isNonEmpty, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { FETCH } from '../../../protocol/schema/api-keys.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import { message } from '../../../wording/message.ts';
import { type Flow, flowsOf } from '../../entities/topics.ts';
import { type Finding, type Rule, sentBy } from '../../findings/rule.ts';
import { type FollowerPace, hasSlowNetwork, isLeader, type SlowFollower, slowFollowers } from '../../inference/brokers/slow-followers.ts';
import { networkCauses } from '../../inference/network/path-faults.ts';
import { type Model, memoized } from '../../model/model.ts';
import { ACKS_ALL } from '../../model/traffic.ts';
import * as say from '../../wording/say.ts';

/** More than the round trip between regions that a stretched cluster accepts by design. */
const HARMFUL_MILLIS = 250;

export const followerSlow: Rule = {
  code: 'follower-slow',
  docs: {
    title: 'Slow follower',
    what:
      'A follower in the ISR took much longer than the others to confirm records, from a Fetch response to its next Fetch. Writes with ' +
      'acks=all, offset commits and transactions wait for it, often for two such rounds.',
    causes: ['The network between the follower and its leader is slow.', 'The follower is short of CPU, or its disks are slow.'],
    routineWhen: 'The follower is in another region by design.',
    action:
      "If the TCP round trip is long, check the follower's network. Otherwise check its disks and CPU. A follower stays in the ISR as " +
      'long as it catches up within replica.lag.time.max.ms.',
  },
  causedBy: [...networkCauses],
  *find(model) {
    for (const periods of groupBy(slowFollowers(model), ({ broker }) => broker).values()) {
      const flows = waitingFlows(model, periods);
      if (isNonEmpty(flows)) yield slowFollower(periods, flows);
    }
  },
};

function slowFollower(periods: NonEmpty<SlowFollower>, flows: NonEmpty<Flow>): Finding {
  const longest = periods.reduce((one, other) => (elapsed(other.first, other.last) > elapsed(one.first, one.last) ? other : one));
  const { broker, leader, link, others, delayMillis, path } = longest;
  const { request } = link;
  const leaders = unique(periods, (period) => period.leader);
  const clients = unique(flows, (flow) => flow.request.client);
  const median =
    flows
      .map(({ latency }) => latency)
      .reduce((one, other) => one.joined(other))
      .percentiles()?.p50 ?? 0;
  const isNetwork = hasSlowNetwork(longest);
  // Only the shortest round trip of a path is known. It says nothing about a slow period that followed a normal one.
  const showsRoundTrip = typeof path?.rttMillis === 'number' && (isNetwork || longest.isThroughout);
  const roundTrip = (pace: FollowerPace) =>
    showsRoundTrip && typeof pace.path?.rttMillis === 'number'
      ? message`, with a TCP round trip of ${say.duration(pace.path.rttMillis)}`
      : [];
  return {
    title: message`writes with acks=all waited for ${say.broker(broker)}, a slow follower in the ISR`,
    text: [
      message`${say.broker(broker)} (${say.host(request.endpoint)}) took ${say.duration(delayMillis)} (median) to confirm the records that it fetched from ${say.broker(leader)}${roundTrip(longest)}`,
      others[0] &&
        message`by comparison, ${say.broker(others[0].broker)} took ${say.duration(others[0].delayMillis)}${roundTrip(others[0])}`,
      others.length > 1 && message`the other followers took ${say.list(others.slice(1).map((each) => say.duration(each.delayMillis)))}`,
      leaders.length > 1 &&
        message`${say.broker(broker)} was also slow to follow ${say.brokers(leaders.filter((each) => each !== leader))}`,
      message`this delayed the writes of ${say.clients(clients)}`,
      // The median is that of the whole capture, of which the slow periods may be a small part.
      median >= delayMillis && message`those Produce requests took ${say.duration(median)} (median)`,
    ],
    probableCause: isNetwork
      ? message`the network of ${say.broker(broker)} is slow`
      : showsRoundTrip && message`${say.broker(broker)} is short of CPU or bandwidth, or its disks are slow`,
    action: isNetwork
      ? message`repair the network between ${say.broker(broker)} and ${say.brokers(leaders)}. If the distance is by design, reassign the replicas of these topics to closer brokers`
      : message`check the disks, CPU and ${showsRoundTrip ? 'bandwidth' : 'network'} of ${say.broker(broker)}. Writes wait for it as long as it stays in the ISR`,
    about: {
      brokers: [broker],
      resources: others.slice(0, 1).map((compared) => ({ typeName: 'BROKER', name: `${compared.broker.nodeId}` })),
      servers: unique(periods, (period) => period.link.request.server),
      clients,
      topics: unique(flows, ({ topic }) => topic),
    },
    count: sumOf(periods, ({ count }) => count),
    ...spanOf(periods),
    ...sentBy(request),
    evidence: { view: 'lines', apis: [FETCH], host: request.client.host, server: request.server },
    harm: delayMillis >= HARMFUL_MILLIS ? { kind: 'blocked', clients: clients.length, millis: delayMillis } : null,
    subjects: [broker, request.client, ...clients],
  };
}

const followedFlows = memoized((model) =>
  groupBy(
    flowsOf(model).filter(({ role, bytes }) => role === 'follower' && bytes > 0),
    ({ request }) => request.client.nodeId,
  ),
);

/** The flows with acks=all to the follower's topics, at its leaders, of which a request took as long as the follower did. */
function waitingFlows(model: Model, periods: NonEmpty<SlowFollower>): Flow[] {
  const topics = unique(followedFlows(model).get(periods[0].link.nodeId) ?? [], ({ topic }) => topic);
  const oneForEachLeader = Array.from(groupBy(periods, ({ leader }) => leader).values(), ([first]) => first);
  const leastMillis = periods.reduce((least, { delayMillis }) => Math.min(least, delayMillis), Number.POSITIVE_INFINITY);
  return topics
    .flatMap(({ flows }) => flows)
    .filter(({ acks, request }) => acks === ACKS_ALL && oneForEachLeader.some((period) => isLeader(period, request.server)))
    .filter(({ latency }) => (latency.percentiles()?.max ?? 0) >= leastMillis)
    .sort((one, other) => other.requests - one.requests);
}
