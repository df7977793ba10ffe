import { unique } from '../../../../base/collections.ts';
import { FETCH } from '../../../../protocol/schema/api-keys.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Partition } from '../../../entities/topics/topics.ts';
import type { Evidence } from '../../../findings/evidence.ts';
import { countClients } from '../../../findings/harm.ts';
import { type Finding, lastRequestAt, type Rule, resourceFields, senderFields } from '../../../findings/rule.ts';
import { fetchObstacles } from '../../../inference/consumers/fetch-obstacles.ts';
import { delayMillisExplaining, dominantPartition } from '../../../inference/consumers/lag/lag-causes.ts';
import { type LagGrowth, lagGrowthOf } from '../../../inference/consumers/lag/lag-growth.ts';
import { topicLagsOf } from '../../../inference/consumers/lag/lag-measurements.ts';
import type { TopicLag } from '../../../inference/consumers/lag/topic-lag.ts';
import type { Model } from '../../../model/model.ts';
import { instantAt } from '../../../model/statistics/series.ts';
import * as say from '../../../names/say.ts';
import { shortName } from '../../../wording/consumers/consumer-names.ts';
import { joinSentences } from '../../../wording/sentences.ts';
import { growingShareLags } from './share-lag.ts';

// A `LagGrowth` has four points, each with a `time` in seconds and the lag as its `value`: `from` where the growth began, its `peak`, its
// `end` if the lag came down again, and the `latest` measurement. The lag may have risen again between `end` and `latest`.

/** A consumer has caught up once no more than this share of its highest lag is left. */
const CAUGHT_UP_SHARE = 0.2;

export const lagGrowing: Rule = {
  code: 'lag-growing',
  docs: {
    title: 'Growing consumer lag',
    what:
      'A group or a consumer reads a topic more slowly than the topic is written, so its lag keeps growing. ' +
      'Lag is measured at each commit, or at each Fetch if the capture has no commits. ' +
      'For a share group, it is the lag that the broker reports.',
    causes: [
      'The application processes records too slowly, or has too few consumers.',
      'A rate limit in the application is lower than the rate of the producers.',
    ],
    routineWhen: 'A batch job writes a burst of records, and the consumers catch up afterwards.',
    action: 'Speed up the processing, or add consumers up to one for each partition. Do so before retention deletes unread records.',
  },
  causedBy: ['consumer-stuck', 'transaction-open', 'group-unsettled', ...fetchObstacles, 'consumer-stopped', 'partition-hot'],
  *find(model) {
    for (const topicLag of topicLagsOf(model)) {
      const growth = lagGrowthOf(topicLag);
      if (growth !== null) yield describe(model, topicLag, growth);
    }
    yield* growingShareLags(model);
  },
};

function describe(model: Model, topicLag: TopicLag, growth: LagGrowth): Finding {
  const { requests, topic, group } = topicLag;
  const { from, peak, end, latest } = growth;
  const groups = group === null ? [] : [group];
  const clients = requests.map(({ client }) => client);
  const hotPartition = dominantPartition(growth);

  const isTemporary = isGrowthMostlyGone(growth);
  const responseDelayMillis = isTemporary ? null : delayMillisExplaining(model, requests, growth);
  const isBrokerSlow = responseDelayMillis !== null;
  const isConsumerTooSlow = !isTemporary && !isBrokerSlow;

  const title = message`${shortName({ request: requests[0], group })} fell ${say.pluralize(peak.value, 'record')} behind on ${say.topic(topic)}`;
  return {
    title,
    seen: [
      growthSentences(topicLag, growth),
      isBrokerSlow &&
        message`responses to the consumer were delayed by up to ${say.duration(responseDelayMillis)}, which can account for this much lag`,
    ],
    outcome: joinSentences(recoverySentence(topicLag, growth), latestLagSentence(growth)),
    action: isBrokerSlow
      ? "Find out why the broker's responses were late before you change the consumer."
      : capacityAdvice(topicLag, growth, hotPartition),
    about: { topics: [topic], groups, clients },
    count: peak.value,
    first: instantAt(from.time),
    last: instantAt((end ?? latest).time),
    // The lag is still growing only if its peak is recent.
    unresolved: end === null && !isTemporary ? [{ confirmedAt: instantAt(peak.time) }] : [],
    ...resourceAndEvidence(topicLag, growth),
    proof: lastRequestAt(requests),
    harm: isConsumerTooSlow ? { kind: 'blocked', clients: countClients(requests), millis: riseMillisOf(growth), effect: title } : null,
    subjects: [...clients, ...groups, hotPartition, topic].filter((subject) => subject !== undefined),
  };
}

/** Whether more than half of the growth is gone again. After a rise from 100 to 500 records, the latest lag must be below 300. */
function isGrowthMostlyGone({ from, peak, latest }: LagGrowth): boolean {
  return latest.value < (from.value + peak.value) / 2;
}

function riseMillisOf({ from, peak }: LagGrowth): number {
  return (peak.time - from.time) * 1000;
}

function growthSentences({ group, topic }: TopicLag, growth: LagGrowth): Message {
  const { partitions, from, peak, produced } = growth;
  const partitionCount = topic.partitionCount ?? 0;
  const hasOffsetsWithoutRecords = partitions.some(({ log }) => log?.skipped);
  const duration = say.duration(riseMillisOf(growth));
  const method = group === null ? '' : ", measured at the group's commits";

  return joinSentences(
    message`the lag grew from ${say.number(from.value)} to ${say.pluralize(peak.value, 'record')} in ${duration}${method}`,
    message`in that time, producers wrote ${hasOffsetsWithoutRecords ? 'up to ' : ''}${say.pluralize(produced, 'record')}`,
    partitions.length < partitionCount && message`these figures cover ${partitions.length} of the topic's ${partitionCount} partitions`,
  );
}

function recoverySentence({ group }: TopicLag, { peak, end }: LagGrowth): Message | null {
  if (end === null) return null;

  const reader = group === null ? 'client' : 'group';
  const duration = say.duration((end.time - peak.time) * 1000);
  if (end.value <= CAUGHT_UP_SHARE * peak.value) return message`the ${reader} caught up ${duration} later`;
  return message`the lag was back at ${say.number(end.value)} ${duration} later`;
}

/** States the latest lag if it is surprising: high again after a recovery, or low without a full recovery. */
function latestLagSentence(growth: LagGrowth): Message | null {
  const hadRecovered = growth.end !== null;
  const isLowNow = isGrowthMostlyGone(growth);
  if (hadRecovered && !isLowNow) return message`the lag has since risen to ${say.number(growth.latest.value)}`;
  if (!hadRecovered && isLowNow) return message`the lag has since fallen to ${say.number(growth.latest.value)}`;
  return null;
}

/** Another consumer helps only if it can take over a partition that lags. */
function capacityAdvice({ requests, group, topic, partitions }: TopicLag, growth: LagGrowth, hotPartition: Partition | undefined): Message {
  const speedUp = message`speed up the processing in ${say.clientsInBrief(requests.map(({ client }) => client))}`;
  if (isGrowthMostlyGone(growth)) return message`only if such a temporary lag is too much, ${speedUp}`;
  if (hotPartition && partitions.length > 1)
    return message`${speedUp}, or spread the records more evenly. Most of the growth is in partition ${hotPartition.index}, which only one consumer can read`;

  const { partitionCount } = topic;
  const unlessMorePartitions = message`unless you add partitions, which moves keys and cannot be undone`;
  if (!partitionCount)
    return message`${speedUp}, or add consumers up to one for each partition. Any further ones are idle ${unlessMorePartitions}. Act before retention deletes unread records`;

  const consumerCount = group === null ? 1 : unique(requests, ({ endpoint }) => endpoint).length;
  if (consumerCount >= partitionCount) return message`${speedUp}. Further consumers would be idle ${unlessMorePartitions}`;
  return message`${speedUp}, or add consumers up to one for each of the topic's ${partitionCount} partitions. Do so before retention deletes unread records`;
}

function resourceAndEvidence({ requests, group, topic }: TopicLag, growth: LagGrowth) {
  if (group === null) {
    const evidence: Evidence = { view: 'lines', apis: [FETCH], clients: requests.map(({ client }) => client) };
    return { ...senderFields(requests[0]), ...resourceFields(topic), evidence };
  }

  // The table normally shows the lag at the end of the capture. If the lag has fallen by then, show it at its peak instead.
  const asOf = isGrowthMostlyGone(growth) ? instantAt(growth.peak.time) : null;
  const evidence: Evidence = { view: 'traffic', rows: 'lag', resource: group, asOf };
  return { ...resourceFields(group), evidence };
}
