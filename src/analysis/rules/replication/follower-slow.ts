import { groupBy, isNonEmpty, maxBy, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { FETCH } from '../../../protocol/schema/api-keys.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { Broker } from '../../entities/brokers/brokers.ts';
import { type ClientTopicTraffic, trafficOf } from '../../entities/topics/topics.ts';
import { type Finding, type Rule, type Sentences, senderFields } from '../../findings/rule.ts';
import { networkFindingCodes } from '../../inference/network/path-faults.ts';
import {
  type FollowerPace,
  hasSlowNetwork,
  isLeader,
  type SlowFollowerPeriod,
  slowFollowers,
} from '../../inference/replication/slow-followers.ts';
import { type Model, memoized } from '../../model/model.ts';
import { ACKS_ALL } from '../../model/traffic/traffic.ts';
import * as say from '../../names/say.ts';

// A follower "confirms" records with its next Fetch, whose offset tells the leader that the follower has them.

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
  causedBy: [...networkFindingCodes],
  *find(model) {
    for (const periods of groupBy(slowFollowers(model), ({ broker }) => broker).values()) {
      const traffic = delayedTraffic(model, periods);
      if (isNonEmpty(traffic)) yield slowFollower(periods, traffic);
    }
  },
};

/** What the TCP round trip to the follower points to. */
type Bottleneck = 'network' | 'follower' | 'unknown';

function slowFollower(periods: NonEmpty<SlowFollowerPeriod>, traffic: NonEmpty<ClientTopicTraffic>): Finding {
  const longest = maxBy(periods, ({ first, last }) => elapsed(first, last));
  const { broker, others, delayMillis, link } = longest;
  const leaders = unique(periods, (period) => period.leader);
  const clients = unique(traffic, (each) => each.request.client);
  const bottleneck = bottleneckOf(longest);

  return {
    title: message`writes with acks=all waited for ${say.broker(broker)}, a slow follower in the ISR`,
    text: [...delaySentences(longest, leaders, bottleneck), ...impactSentences(clients, traffic, delayMillis)],
    ...causeAndAdvice(bottleneck, broker, leaders),
    about: {
      brokers: [broker],
      // The fastest of the other followers, which the text names for comparison.
      resources: others.slice(0, 1).map((compared) => ({ typeName: 'BROKER', name: `${compared.broker.nodeId}` })),
      servers: unique(periods, (period) => period.link.request.server),
      clients,
      topics: unique(traffic, ({ topic }) => topic),
    },
    count: sumOf(periods, ({ count }) => count),
    ...spanOf(periods),
    course: periods.map(({ first, last, count }) => ({ first, last, count, successes: null })),
    ...senderFields(link.request),
    evidence: { view: 'lines', apis: [FETCH], host: link.request.client.host, server: link.request.server },
    harm: delayMillis >= HARMFUL_MILLIS ? { kind: 'blocked', clients: clients.length, millis: delayMillis } : null,
    subjects: [broker, link.request.client, ...clients],
  };
}

function bottleneckOf(period: SlowFollowerPeriod): Bottleneck {
  if (hasSlowNetwork(period)) return 'network';

  // Only the shortest round trip of the capture is known. It may date from a time when the follower was still fast.
  const wasRttMeasuredWhileSlow = period.isThroughout && typeof period.path?.rttMillis === 'number';
  return wasRttMeasuredWhileSlow ? 'follower' : 'unknown';
}

function delaySentences(period: SlowFollowerPeriod, leaders: readonly Broker[], bottleneck: Bottleneck): Sentences {
  const [fastest, ...slower] = period.others;
  const otherLeaders = leaders.filter((leader) => leader !== period.leader);

  const follower = say.broker(period.broker);
  const host = say.host(period.link.request.endpoint);
  const confirming = message`to confirm the records that it fetched from ${say.broker(period.leader)}`;
  const roundTrip = (pace: FollowerPace) => (bottleneck === 'unknown' ? [] : roundTripClause(pace));

  return [
    message`${follower} (${host}) took ${say.duration(period.delayMillis)} (median) ${confirming}${roundTrip(period)}`,
    fastest && message`by comparison, ${say.broker(fastest.broker)} took ${say.duration(fastest.delayMillis)}${roundTrip(fastest)}`,
    slower.length > 0 && message`the other followers took ${say.list(slower.map((pace) => say.duration(pace.delayMillis)))}`,
    otherLeaders.length > 0 && message`${follower} was also slow to follow ${say.brokers(otherLeaders)}`,
  ];
}

function roundTripClause({ path }: FollowerPace): Message {
  if (typeof path?.rttMillis !== 'number') return [];
  return message`, with a TCP round trip of ${say.duration(path.rttMillis)}`;
}

function impactSentences(clients: readonly Client[], traffic: NonEmpty<ClientTopicTraffic>, delayMillis: number): Sentences {
  const latency = traffic.map((each) => each.latency).reduce((one, other) => one.joined(other));
  const medianMillis = latency.percentiles()?.p50 ?? 0;

  return [
    message`this delayed the writes of ${say.clients(clients)}`,
    // This median covers the whole capture. If it is below the follower's delay, most writes were not delayed, and it is left out.
    medianMillis >= delayMillis && message`those Produce requests took ${say.duration(medianMillis)} (median)`,
  ];
}

function causeAndAdvice(bottleneck: Bottleneck, broker: Broker, leaders: readonly Broker[]): Pick<Finding, 'probableCause' | 'action'> {
  const follower = say.broker(broker);
  const whileInIsr = message`Writes wait for it as long as it stays in the ISR`;
  const ifByDesign = message`If the distance is by design, reassign the replicas of these topics to closer brokers`;

  switch (bottleneck) {
    case 'network':
      return {
        probableCause: message`the network of ${follower} is slow`,
        action: message`repair the network between ${follower} and ${say.brokers(leaders)}. ${ifByDesign}`,
      };
    case 'follower':
      return {
        probableCause: message`${follower} is short of CPU or bandwidth, or its disks are slow`,
        action: message`check the disks, CPU and bandwidth of ${follower}. ${whileInIsr}`,
      };
    case 'unknown':
      return { action: message`check the disks, CPU and network of ${follower}. ${whileInIsr}` };
  }
}

/** The producers' traffic that one follower may have delayed in its slow periods, the busiest first. */
function delayedTraffic(model: Model, periods: NonEmpty<SlowFollowerPeriod>): ClientTopicTraffic[] {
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
