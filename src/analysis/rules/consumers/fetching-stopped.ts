import { grouped, sumOf } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { connectionOf } from '../../entities/connections.ts';
import { topicAt } from '../../entities/topics.ts';
import { partitionOf } from '../../entities/traffic.ts';
import { wouldShow } from '../../findings/coverage.ts';
import { type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { byClient, lines } from '../../findings/see.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { FetchPosition } from '../../model/fetch-position.ts';
import { MIN_STALL_SECONDS } from '../../model/offsets.ts';
import { instantAt, secondsAt } from '../../model/series.ts';
import { networkCauses } from '../network/shared/path-faults.ts';
import { MIN_INTERVALS, STALL_FACTOR } from './shared/commit-rhythm.ts';
import { MIN_RECORDS } from './shared/commit-stalls.ts';
import { aboutTopic, consumer, grewAt, partitionsIn, positionsOf } from './shared/consumers.ts';
import { lagsOfReader, startsIn } from './shared/readers.ts';

export const fetchingStopped: Rule = {
  code: 'fetching-stopped',
  docs: {
    what: 'A consumer stayed connected, but stopped fetching a partition that kept growing. The capture has no commits of this consumer.',
    routineWhen:
      'The consumer paused the partition on purpose, has read all that it wanted, or lost the partition to a consumer outside the capture.',
    action: 'Take a thread dump of the application. If the consumer still fetches other partitions, look for a pause() without a resume().',
  },
  causedBy: ['change-broke-requests', 'throttled', 'right-missing', 'broker-unresponsive', ...networkCauses],
  *find(cluster) {
    const stops = positionsOf(cluster).flatMap((position) => stopOf(cluster, position) ?? []);
    for (const same of grouped(stops, ({ position }) => [position.origin.client.serial, position.topic])) {
      const [{ position, from, to }] = same;
      const count = sumOf(same, ({ records }) => records);
      if (count < MIN_RECORDS) continue;
      const topic = cluster.topics.name(position.topic);
      const where = partitionsIn(
        topic,
        same.map((each) => each.position),
      );
      const unread = message`it has not read the ${say.counted(count, 'record')} of the next ${say.duration((to - from) * 1000)}`;
      yield {
        message: message`${consumer(cluster, position)} stopped fetching ${where} but stayed connected: ${unread}`,
        doubt: message`the capture cannot tell a hang from a pause or a reassignment`,
        count,
        first: position.behind?.seen ?? null,
        last: instantAt(to),
        ...sentBy(position.origin),
        ...aboutTopic(topic),
        see: lines('Fetch', byClient(position.origin.client.id)),
        subjects: [position.origin.client, topicAt(cluster, topic, position.origin.server)],
      };
    }
  },
};

function stopOf(cluster: Cluster, position: FetchPosition) {
  const { origin, topic, partition, deliveredTo, catchUps, longestPauseMillis } = position;
  const seen = position.behind?.seen;
  const patience = Math.max(MIN_STALL_SECONDS, (STALL_FACTOR * longestPauseMillis) / 1000);
  if (!seen || secondsAt(cluster.capture.end) - secondsAt(seen) < patience) return null;
  // A consumer with a backlog stops fetching whenever its buffer is full.
  if (catchUps <= MIN_INTERVALS || position.wait !== null || position.errorCode !== 0) return null;
  const end = partitionOf(cluster, topic, partition, origin.server)?.highWatermark;
  if (end === undefined || secondsAt(end.seen) - secondsAt(seen) < patience) return null;
  const closed = connectionOf(cluster, origin)?.ended ?? null;
  const to = Math.min(secondsAt(end.seen), secondsAt(closed ?? end.seen));
  const from = Math.max(secondsAt(seen), end.passed(Math.max(deliveredTo, position.offset)) ?? to);
  if (to - from < patience) return null;
  if (!wouldShow(cluster, origin, seen, closed)) return null;
  if (!grewAt(cluster, position, from, to) || lagsOfReader(cluster, position).length > 0) return null;
  const group = cluster.groups.groupOf(origin.client, topic);
  const rebalancedAt = secondsAt(group === null ? null : cluster.groups.membersOf(group)[0]?.group.rebalances?.last);
  const isTakenOver = startsIn(cluster, position).latest > secondsAt(seen);
  return isTakenOver || rebalancedAt > secondsAt(seen) ? null : { position, from, to, records: (end.at(to) ?? 0) - deliveredTo };
}
