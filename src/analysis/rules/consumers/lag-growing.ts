import { grouped, groupedWithin, maxOf, type NonEmpty, sumOf } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { groupAt } from '../../entities/groups.ts';
import { topicAt } from '../../entities/topics.ts';
import { knownSince, lagAt, lagsOf, logOf, partitionOf } from '../../entities/traffic.ts';
import { countClients } from '../../findings/harm.ts';
import { type Finding, latestRequest, type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { byClient, byResource, lines } from '../../findings/see.ts';
import { MIN_RISE_SECONDS, type Rise, riseOf, summed } from '../../findings/trend.ts';
import { elapsed, spanOf } from '../../instants.ts';
import type { Origin } from '../../model/clients.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { FetchPosition } from '../../model/fetch-position.ts';
import { instantAt, type Point, secondsOf } from '../../model/series.ts';
import type { PartitionLog } from '../../model/traffic.ts';
import { networkCauses } from '../network/shared/path-faults.ts';
import { aboutTopic, positionsOf } from './shared/consumers.ts';
import { lagsOfReader } from './shared/readers.ts';

/** Lag must grow by what is produced in so many seconds, and by so many records: less is the jitter of polls and batches. */
const MIN_GROWTH_SECONDS = 3;
const MIN_GROWTH_RECORDS = 10;
/** A consumer that keeps up may have one poll in process and the next prefetched. */
const BUFFERED_POLLS = 2;

/** A group or a consumer in one topic. */
interface Reading {
  readonly origins: readonly [Origin, ...Origin[]];
  readonly group: string | null;
  readonly topic: string;
  readonly partitions: readonly { readonly log: PartitionLog | undefined; readonly lag: readonly Point[] }[];
}

export const lagGrowing: Rule = {
  code: 'lag-growing',
  docs: {
    what:
      'A group or a consumer reads a topic more slowly than the topic is written, so its lag keeps growing. ' +
      'Lag is measured at each commit, or at each Fetch if the capture has no commits.',
    routineWhen: 'A batch job writes a burst of records, and the consumers catch up afterwards.',
    action: 'Speed up the processing, or add consumers up to one for each partition. Do so before retention deletes unread records.',
  },
  causedBy: [
    'consumer-stuck',
    'transaction-open',
    'group-unsettled',
    'change-broke-requests',
    'throttled',
    'right-missing',
    'broker-stopped',
    'broker-unresponsive',
    ...networkCauses,
    'consumer-stopped',
    'partition-hot',
  ],
  *find(cluster) {
    for (const reading of readings(cluster)) {
      const points = summed(reading.partitions.map(({ lag }) => lag));
      const rise = riseOf(points);
      if (rise === null) continue;
      const { from, peak } = rise;
      const produced = sumOf(reading.partitions, ({ log }) => endAt(log, peak.time) - endAt(log, from.time));
      const perSecond = produced / (peak.time - from.time);
      const pollSeconds = (peak.time - from.time) / points.filter(({ time }) => time > from.time && time <= peak.time).length;
      const jitterSeconds = Math.max(MIN_GROWTH_SECONDS, BUFFERED_POLLS * pollSeconds);
      if (produced > 0 && peak.value - from.value >= Math.max(MIN_GROWTH_RECORDS, jitterSeconds * perSecond))
        yield findingOf(cluster, reading, rise, produced);
    }
  },
};

function* readings(cluster: Cluster): Generator<Reading> {
  yield* byCommits(cluster);
  yield* byFetches(cluster);
}

function endAt(log: PartitionLog | undefined, time: number): number {
  return log?.highWatermark.at(time) ?? log?.highWatermark.first?.value ?? 0;
}

/** Between two commits the lag of any group rises: only what a commit leaves behind counts. */
function* byCommits(cluster: Cluster): Generator<Reading> {
  const lags = lagsOf(cluster).filter((lag) => lag.commits > 0 && knownSince(cluster, lag) !== null);
  for (const same of groupedWithin(
    lags,
    ({ topic }) => topic,
    ({ group }) => group,
  )) {
    const [origin, ...others] = same.flatMap(({ committer }) => committer ?? []);
    const partitions = same.map((lag) => {
      const times = [...lag.committed.points().map(({ time }) => time), lag.committer ? secondsOf(lag.committer.last) : 0];
      const since = knownSince(cluster, lag) ?? 0;
      const known = times.filter((time, index) => time >= since && time > (times[index - 1] ?? 0));
      return { log: logOf(cluster, lag), lag: known.map((time) => ({ time, value: lagAt(cluster, lag, time) })) };
    });
    if (origin !== undefined) yield { origins: [origin, ...others], group: same[0].group, topic: same[0].topic, partitions };
  }
}

/** A capture at one broker has the commits of only those groups that it coordinates. */
function* byFetches(cluster: Cluster): Generator<Reading> {
  const positions = positionsOf(cluster).filter((position) => position.behind?.first?.time !== position.behind?.last?.time);
  const byClientId = groupedWithin(
    positions,
    ({ topic }) => cluster.topics.name(topic),
    ({ origin }) => origin.client.serial,
  );
  for (const same of [...byClientId].flatMap(byProcess)) {
    const { first, last } = spanOf(same.map(({ origin, behind }) => ({ first: origin.first, last: behind?.seen ?? origin.last })));
    if (elapsed(first, last) < MIN_RISE_SECONDS * 1000) continue;
    if (same.some((position) => lagsOfReader(cluster, position).some(({ commits }) => commits > 0))) continue;
    const topic = cluster.topics.name(same[0].topic);
    const newest = new Map(same.map((position) => [position.partition, position]));
    const partitions = [...newest.values()].map(({ origin, partition, behind }) => ({
      log: partitionOf(cluster, topic, partition, origin.server),
      lag: behind?.points() ?? [],
    }));
    yield { origins: [same[0].origin], group: null, topic, partitions };
  }
}

/** Connections that read one partition at the same time are processes that share a client id. */
function byProcess(positions: NonEmpty<FetchPosition>): NonEmpty<FetchPosition>[] {
  const overlap = (same: readonly FetchPosition[]) =>
    same.some(({ behind }, at) => elapsed(same[at + 1]?.origin.first ?? null, behind?.seen ?? null) > 0);
  return grouped(positions, ({ partition }) => partition).some(overlap) ? grouped(positions, ({ origin }) => origin.endpoint) : [positions];
}

function findingOf(
  cluster: Cluster,
  { origins, group, topic, partitions }: Reading,
  { from, peak, end, latest }: Rise,
  produced: number,
): Finding {
  const who = group === null ? say.sender(origins[0]) : message`group ${say.groupName(group)}`;
  const millis = (peak.time - from.time) * 1000;
  // The tables give the lag at the start and the end of the capture, which differs by what was written since a commit.
  const measured = group === null ? '' : ' (measured at its commits)';
  const isRecovering = latest.value < (from.value + peak.value) / 2;
  const effect = message`${who} fell ${say.counted(peak.value, 'record')} behind on topic ${say.topicName(topic)}`;
  const growthOf = ({ lag }: Reading['partitions'][number]) => maxOf(lag, ({ value }) => value) - (lag[0]?.value ?? 0);
  const mostlyIn = partitions.find((each) => growthOf(each) > 0.8 * (peak.value - from.value))?.log;
  return {
    message: say.joined(
      '; ',
      message`${who} fell behind on topic ${say.topicName(topic)}: its lag grew from ${say.number(from.value)} to ${say.counted(peak.value, 'record')} in ${say.duration(millis)}${measured}, while ${say.number(produced)} were written`,
      end
        ? message`it caught up ${say.duration((end.time - peak.time) * 1000)} later`
        : isRecovering && message`it has fallen to ${say.number(latest.value)} since`,
    ),
    count: peak.value,
    first: instantAt(from.time),
    last: instantAt((end ?? latest).time),
    ...(group === null ? { ...sentBy(origins[0]), ...aboutTopic(topic) } : { resourceTypeName: 'GROUP', resourceName: group }),
    proof: latestRequest(origins),
    see: group === null ? lines('Fetch', byClient(origins[0].client.id)) : ['traffic', '--rows', 'group', ...byResource('GROUP', group)],
    harm: isRecovering ? null : { kind: 'blocked', clients: countClients(origins), millis, effect },
    subjects: [
      ...origins.map(({ client }) => client),
      ...(group === null ? [] : [groupAt(cluster, group, origins[0].server)]),
      ...(mostlyIn ? [topicAt(cluster, topic, origins[0].server).partition(mostlyIn.partition)] : []),
      topicAt(cluster, topic, origins[0].server),
    ],
  };
}
