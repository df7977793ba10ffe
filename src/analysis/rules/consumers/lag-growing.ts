import {
  getOrCreate,
  groupBy,
  groupByFields,
  groupByFieldsWithin,
  maxOf,
  type NonEmpty,
  sumOf,
  unique,
} from '../../../base/collections.ts';
import { apiKeysOf, FETCH } from '../../../protocol/schema/api-keys.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { Server } from '../../../request/server.ts';
import { RECOVERY_MILLIS } from '../../../request/timings.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { Group } from '../../entities/groups.ts';
import { commitTimes, committedOffsetsOf, knownSince, lagAt } from '../../entities/offsets.ts';
import { type FetchPosition, positionsOf } from '../../entities/positions.ts';
import type { Partition, PartitionLog, Topic } from '../../entities/topics.ts';
import { countClients } from '../../findings/harm.ts';
import { aboutResource, type Finding, lastRequestAt, type Rule, sentBy } from '../../findings/rule.ts';
import { inSentences } from '../../findings/wording/sentences.ts';
import { waitsByCause } from '../../inference/brokers/outages.ts';
import { isLogEndOld } from '../../inference/consumers/lag-coverage.ts';
import { lagsOfConsumer } from '../../inference/consumers/partition-consumers.ts';
import { replacementsOf } from '../../inference/requests/replacements.ts';
import { exceedsError, MIN_RISE_SECONDS, type Rise, risesIn, summed } from '../../inference/trend.ts';
import { POLL_INTERVAL_MILLIS } from '../../model/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import { byTime, type Gauge, instantAt, type Point, secondsAt, secondsOf } from '../../model/series.ts';
import * as say from '../../wording/say.ts';
import { fetchObstacles } from './shared/causes.ts';
import { growingShareLags } from './shared/share-lag.ts';
import { shortName } from './shared/wording.ts';

/**
 * Lag must grow by at least this many seconds' worth of produced records, and by this many records. Less is jitter from polls and batches.
 */
const MIN_GROWTH_SECONDS = 3;
const MIN_GROWTH_RECORDS = 10;
/**
 * In a long capture, the lowest and the highest lag of a healthy consumer can look like the ends of a slow rise. So lag must also grow by
 * this share of the produced records, until it has grown by more than a pause explains (the default `max.poll.interval.ms`).
 */
const MIN_GROWTH_SHARE = 0.05;
const MAX_PAUSE_SECONDS = POLL_INTERVAL_MILLIS / 1000;
/** A consumer that keeps up may still be processing one poll and have the next one prefetched. */
const BUFFERED_POLLS = 2;
/** A partition with more than this share of the growth may be a hot one. */
const DOMINANT_SHARE = 0.8;
/** A consumer has caught up once no more than this share of its highest lag is left. */
const CAUGHT_UP_SHARE = 0.2;
/** The responses that a consumer waits for between two measurements of its lag. */
const POLL_APIS = apiKeysOf('Fetch', 'OffsetCommit');

/** The lag of one group, or of one consumer, in one topic. */
interface TopicLag {
  readonly requests: NonEmpty<RequestInfo>;
  readonly group: Group | null;
  readonly topic: Topic;
  readonly partitions: readonly PartitionLag[];
}

interface PartitionLag {
  readonly log: PartitionLog | undefined;
  /** The measurements. Those of different partitions are taken at different times. */
  readonly lag: readonly Point[];
  /** The series that the measurements come from. */
  readonly sources: readonly (Gauge | null | undefined)[];
  /** The time from which {@link at} is known. */
  readonly since: number;
  /** The lag at any time, also between two measurements. */
  at(time: number): number;
}

/** Each value is the lag of the partitions at one moment. */
interface Growth extends Rise {
  readonly partitions: readonly PartitionLag[];
  /** Records that were written during the rise. */
  readonly produced: number;
}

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
    for (const measure of [byCommits, byFetches])
      for (const topicLag of measure(model))
        for (const part of splitAtReplacements(model, topicLag)) {
          const growth = detectGrowth(part);
          if (growth !== null) yield describe(model, part, growth);
        }
    yield* growingShareLags(model);
  },
};

/** The offsets of a topic that was created again have nothing to do with those of the old one. */
function splitAtReplacements(model: Model, topicLag: TopicLag): TopicLag[] {
  const spans = replacementsOf(model, topicLag.topic);
  if (spans.length === 0) return [topicLag];
  const starts = [0, ...spans.map(({ last }) => secondsOf(last))].sort((one, other) => one - other);
  const ends = spans.map(({ first }) => secondsOf(first)).sort((one, other) => one - other);
  return starts.map((start, index) => {
    const partitions = topicLag.partitions.flatMap((partition) => {
      const lag = partition.lag.filter(({ time }) => time >= start && time <= (ends[index] ?? time));
      return lag[0] === undefined ? [] : { ...partition, lag, since: Math.max(partition.since, lag[0].time) };
    });
    return { ...topicLag, partitions };
  });
}

function detectGrowth(topicLag: TopicLag): Growth | null {
  const trend = summed(topicLag.partitions.map(({ lag }) => lag));
  for (const rise of risesIn(trend)) {
    const growth = confirmedGrowth(topicLag, trend, rise);
    if (growth !== null) return growth;
  }
  return null;
}

/**
 * The sum of each partition's latest measurement shows a trend without the rise and fall between commits. But the consumer may never have
 * had that lag, so the trend gives only the times, and the lag at those times must have grown too.
 */
function confirmedGrowth(topicLag: TopicLag, trend: readonly Point[], rise: Rise): Growth | null {
  if (!exceedsError(rise, errorOf(topicLag.partitions, rise)) || !exceedsJitter(rise, producedIn(topicLag.partitions, rise), trend))
    return null;
  // A partition that becomes known only late would leave too little of the rise.
  const partitions = topicLag.partitions.filter(({ since }) => since <= (rise.from.time + rise.peak.time) / 2);
  // The rise often peaks and ends at its latest point.
  const sums = new Map<number, Point>();
  const lagAtTime = (time: number) => getOrCreate(sums, time, () => ({ time, value: sumOf(partitions, ({ at }) => at(time)) }));
  const exact = {
    from: lagAtTime(
      Math.max(
        rise.from.time,
        maxOf(partitions, ({ since }) => since),
      ),
    ),
    peak: lagAtTime(rise.peak.time),
    end: rise.end && lagAtTime(rise.end.time),
    latest: lagAtTime(rise.latest.time),
  };
  const produced = producedIn(partitions, exact);
  return exceedsJitter(exact, produced, trend) ? { ...exact, partitions, produced } : null;
}

function errorOf(partitions: readonly PartitionLag[], { from, peak }: Rise): number {
  return sumOf(partitions, ({ sources }) => maxOf(sources, (source) => source?.error(from.time, peak.time) ?? 0));
}

function producedIn(partitions: readonly PartitionLag[], { from, peak }: Rise): number {
  return sumOf(partitions, ({ log }) => endAt(log, peak.time) - endAt(log, from.time));
}

function exceedsJitter({ from, peak }: Rise, produced: number, measurements: readonly Point[]): boolean {
  const seconds = peak.time - from.time;
  const pollSeconds = seconds / measurements.filter(({ time }) => time > from.time && time <= peak.time).length;
  const pauseSeconds = Math.min(MIN_GROWTH_SHARE * seconds, MAX_PAUSE_SECONDS);
  const jitterRecords = Math.max(MIN_GROWTH_SECONDS, BUFFERED_POLLS * pollSeconds, pauseSeconds) * (produced / seconds);
  return produced > 0 && peak.value - from.value >= Math.max(MIN_GROWTH_RECORDS, jitterRecords);
}

function endAt(log: PartitionLog | undefined, time: number): number {
  return log?.highWatermark.at(time) ?? log?.highWatermark.first?.value ?? 0;
}

/** Measures lag at each commit. The lag of any group rises between two commits, so only the lag that remains after a commit counts. */
function* byCommits(model: Model): Generator<TopicLag> {
  // A rise needs two measurements of a partition. Grouping the other topics too would take much memory in a large cluster.
  const measured = new Set(
    committedOffsetsOf(model).flatMap(({ topic, commits, committed }) =>
      commits > 1 || committed.first?.time !== secondsAt(committed.seen) ? topic : [],
    ),
  );
  const lags = committedOffsetsOf(model).filter((lag) => measured.has(lag.topic) && lag.commits > 0 && knownSince(lag) !== null);
  for (const same of groupByFieldsWithin(
    lags,
    ({ topic }) => topic,
    ({ group }) => group.serial,
  )) {
    const [request, ...others] = same.flatMap(({ committer }) => committer ?? []);
    const partitions = same.map((lag) => {
      const since = knownSince(lag) ?? 0;
      const known = commitTimes(lag).filter((time) => time >= since && !(lag.log && isLogEndOld(model, lag.log, time, lag.committed)));
      const at = (time: number) => lagAt(lag, time);
      return {
        log: lag.log,
        lag: known.map((time) => ({ time, value: at(time) })),
        sources: [lag.committed, lag.log?.highWatermark],
        since,
        at,
      };
    });
    if (request !== undefined) yield { requests: [request, ...others], group: same[0].group, topic: same[0].topic, partitions };
  }
}

/**
 * Measures lag at each Fetch, for consumers without captured commits. A capture at one broker has the commits of only those groups that the
 * broker coordinates.
 */
function* byFetches(model: Model): Generator<TopicLag> {
  const positions = positionsOf(model).filter((position) => position.behind?.first?.time !== position.behind?.last?.time);
  const byClientId = groupByFieldsWithin(
    positions,
    ({ topic }) => topic,
    ({ request }) => request.client.serial,
  );
  for (const same of [...byClientId].flatMap(byProcess)) {
    const { first, last } = spanOf(
      same.map(({ request, behind }) => ({ first: request.sentAt, last: behind?.seen ?? request.answeredAt })),
    );
    if (elapsed(first, last) < MIN_RISE_SECONDS * 1000) continue;
    if (same.some((position) => lagsOfConsumer(model, position).some(({ commits }) => commits > 0))) continue;
    // A consumer has another position in a partition after each change of its leader.
    const partitions = groupByFields(same, ({ partition }) => partition).map(lagOfConsumer);
    // Each partition may return its backlog in one response, as after a broker's outage. Such jumps at different times add up to a slope.
    if (partitions.some(({ lag }) => risesIn(lag).length > 0))
      yield { requests: [same[0].request], group: null, topic: same[0].topic, partitions };
  }
}

/** Between two responses, a consumer lacks those records of the next response's lag that had already been written. */
function lagOfConsumer(positions: NonEmpty<FetchPosition>): PartitionLag {
  const { log } = positions[0].partition;
  const lag = positions.flatMap(lagAtFetches).sort(byTime);
  const lastResponse = maxOf(positions, ({ behind }) => secondsAt(behind?.seen));
  const at = (time: number) => {
    const next = lag.find((point) => point.time >= time);
    if (next !== undefined) return Math.max(0, next.value - (endAt(log, next.time) - endAt(log, time)));
    const last = lag.at(-1)?.value ?? 0;
    // After its last response the partition may have gone to another consumer, so the lag doesn't grow further.
    return time <= lastResponse ? last : Math.min(last, Math.max(0, endAt(log, time) - maxOf(positions, ({ deliveredTo }) => deliveredTo)));
  };
  return { log, lag, sources: positions.map(({ behind }) => behind), since: 0, at };
}

/** The lag at each response with records. It was 0 before, if the first response had none. */
function lagAtFetches({ request, behind }: FetchPosition): Point[] {
  const points = behind?.samples() ?? [];
  const time = secondsOf(request.answeredAt);
  return time < (points[0]?.time ?? time) ? [{ time, value: 0 }, ...points] : points;
}

/** Splits positions by process. Connections that read the same partition at the same time are processes that share a client id. */
function byProcess(positions: NonEmpty<FetchPosition>): NonEmpty<FetchPosition>[] {
  const overlap = (same: readonly FetchPosition[]) =>
    same.some(({ behind }, at) => elapsed(same[at + 1]?.request.sentAt ?? null, behind?.seen ?? null) > 0);
  return groupByFields(positions, ({ partition }) => partition).some(overlap)
    ? groupByFields(positions, ({ request }) => request.endpoint)
    : [positions];
}

/** The partition that accounts for most of the growth, if there is one. */
function dominantPartition({ partitions, from, peak }: Growth): Partition | undefined {
  return partitions.find(({ at }) => at(peak.time) - at(from.time) > DOMINANT_SHARE * (peak.value - from.value))?.log?.partition;
}

/** The late responses to consumers that no outage explains. */
const slowPolls = memoized((model) =>
  groupBy(
    [...waitsByCause(model)]
      .flatMap(([cause, all]) => (cause instanceof Server ? all : []))
      .filter(({ outcome, request }) => outcome === 'late' && POLL_APIS.has(request.apiKey)),
    ({ request }) => request.client,
  ),
);

/**
 * The longest delay of a response to these consumers around the peak, if it can account for the growth; otherwise null. Records that are
 * written while a response is late add to the lag, however fast the consumer is.
 */
function delayBehind(model: Model, requests: readonly RequestInfo[], { from, peak, produced }: Growth): number | null {
  const recent = [...new Set(requests.map(({ client }) => client))]
    .flatMap((client) => slowPolls(model).get(client) ?? [])
    .filter(({ request }) => Math.abs(secondsOf(request.answeredAt) - peak.time) * 1000 <= RECOVERY_MILLIS);
  const millis = maxOf(recent, (wait) => wait.millis);
  const growthMillis = ((peak.value - from.value) / produced) * (peak.time - from.time) * 1000;
  return growthMillis <= BUFFERED_POLLS * millis ? millis : null;
}

function describe(model: Model, topicLag: TopicLag, growth: Growth): Finding {
  const { requests, topic, group } = topicLag;
  const partitionCount = topic.partitionCount ?? 0;
  const [request] = requests;
  const { partitions, from, peak, end, latest, produced } = growth;
  const isRecovering = latest.value < (from.value + peak.value) / 2;
  const groups = group === null ? [] : [group];
  const clients = requests.map(({ client }) => client);
  const dominant = dominantPartition(growth);
  const millis = (peak.time - from.time) * 1000;
  const delay = isRecovering ? null : delayBehind(model, requests, growth);

  const who = shortName({ request, group });
  const title = message`${who} fell ${say.pluralize(peak.value, 'record')} behind on ${say.topic(topic)}`;
  const measured = group === null ? '' : ", measured at the group's commits";
  const recovery = ({ value }: Point) => {
    if (value <= CAUGHT_UP_SHARE * peak.value) return message`the ${group === null ? 'client' : 'group'} caught up`;
    return message`the lag was back at ${say.number(value)}`;
  };
  return {
    title,
    seen: [
      inSentences(
        message`the lag grew from ${say.number(from.value)} to ${say.pluralize(peak.value, 'record')} in ${say.duration(millis)}${measured}`,
        message`in that time, producers wrote ${partitions.some(({ log }) => log?.skipped) ? 'up to ' : ''}${say.pluralize(produced, 'record')}`,
        partitions.length < partitionCount && message`these figures cover ${partitions.length} of the topic's ${partitionCount} partitions`,
      ),
      delay !== null &&
        message`responses to the consumer were delayed by up to ${say.duration(delay)}, which can account for this much lag`,
    ],
    outcome: inSentences(
      end && message`${recovery(end)} ${say.duration((end.time - peak.time) * 1000)} later`,
      (end ? !isRecovering : isRecovering) && message`the lag has since ${end ? 'risen' : 'fallen'} to ${say.number(latest.value)}`,
    ),
    action:
      delay === null
        ? capacityAdvice(topicLag, dominant, isRecovering)
        : "Find out why the broker's responses were late before you change the consumer.",
    about: { topics: [topic], groups, clients },
    count: peak.value,
    first: instantAt(from.time),
    last: instantAt((end ?? latest).time),
    ...(group === null ? { ...sentBy(request), ...aboutResource(topic) } : aboutResource(group)),
    proof: lastRequestAt(requests),
    evidence:
      group === null
        ? { view: 'lines', apis: [FETCH], clients }
        : { view: 'traffic', rows: 'lag', resource: group, asOf: isRecovering ? instantAt(peak.time) : null },
    harm: isRecovering || delay !== null ? null : { kind: 'blocked', clients: countClients(requests), millis, effect: title },
    subjects: [...clients, ...groups, ...(dominant === undefined ? [] : [dominant]), topic],
  };
}

/** Another consumer helps only if it can take over a partition that lags. */
function capacityAdvice({ requests, group, topic, partitions }: TopicLag, dominant: Partition | undefined, isRecovering: boolean): Message {
  const speedUp = message`speed up the processing in ${say.clientsInBrief(requests.map(({ client }) => client))}`;
  if (isRecovering) return message`only if such a temporary lag is too much, ${speedUp}`;
  if (dominant && partitions.length > 1)
    return message`${speedUp}, or spread the records more evenly. Most of the growth is in partition ${dominant.index}, which only one consumer can read`;
  const { partitionCount } = topic;
  const consumers = group === null ? 1 : unique(requests, ({ endpoint }) => endpoint).length;
  if (partitionCount && consumers >= partitionCount)
    return message`${speedUp}. Further consumers would be idle unless you add partitions, which moves keys and cannot be undone`;
  if (partitionCount)
    return message`${speedUp}, or add consumers up to one for each of the topic's ${partitionCount} partitions. Do so before retention deletes unread records`;
  return message`${speedUp}, or add consumers up to one for each partition. Any further ones are idle unless you add partitions, which moves keys and cannot be undone. Act before retention deletes unread records`;
}
