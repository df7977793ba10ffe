import type { PacketPosition } from '../../../capture/packet.ts';
import { grouped, indexed, type NonEmpty, sumOf } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { groupAt } from '../../entities/groups.ts';
import { type CommittedOffset, logOf, partitionOf } from '../../entities/traffic.ts';
import { type Finding, type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { byClient, byResource, lines } from '../../findings/see.ts';
import { elapsed, inOrder, isAfter, spanOf } from '../../instants.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { FetchPosition, Reread } from '../../model/fetch-position.ts';
import { secondsOf } from '../../model/series.ts';
import { nextRecord } from '../../model/skipped-offsets.ts';
import { aboutTopic, partitionsIn, positionsOf, readerKey } from './shared/consumers.ts';
import { lagsOfReader, positionsOfReader } from './shared/readers.ts';

/** Rebalances and a few retries read an offset less often, or for a shorter time. */
const MIN_READS = 5;
const MIN_MILLIS = 5000;
/** Retries that got past the record sooner did their job. */
const RETRY_MILLIS = 30_000;

interface Stuck extends Reread {
  readonly position: FetchPosition;
  readonly group: string | null;
  readonly isRestart: boolean;
  readonly isOver: boolean;
}

export const consumerStuck: Rule = {
  code: 'consumer-stuck',
  docs: {
    what: 'A consumer fetches the same offset again and again. Usually it fails on one record, and then seeks back or restarts.',
    routineWhen: 'The consumer retries a few times and then moves on.',
    action:
      "Look for that offset in the consumer's log. Fix the handler, or send the record to a dead letter topic. " +
      'To skip the record, first save a copy of it and stop the group. Then move the offset of that partition alone.',
  },
  causedBy: ['group-unsettled'],
  *find(cluster) {
    const all = [...seekingBack(cluster), ...restarting(cluster)].filter(
      ({ count, first, last }) => count >= MIN_READS && elapsed(first, last) >= MIN_MILLIS,
    );
    const keyOf = ({ group, position, isOver }: Stuck) => [group ?? position.origin.client.serial, position.topic, isOver];
    for (const same of grouped(all, keyOf)) yield findingOf(cluster, same);
  },
};

function* seekingBack(cluster: Cluster): Generator<Stuck> {
  const rereads = positionsOf(cluster)
    .filter(({ reread }) => reread !== null)
    .flatMap((position) => [position.longestReread, position.reread].flatMap((reread) => (reread ? { ...reread, position } : [])));
  for (const same of grouped(rereads, ({ position, offset }) => [readerKey(cluster, position), offset]).flatMap(byProcess)) {
    const count = sumOf(same, (each) => each.count);
    if (count < MIN_READS) continue;
    const { position, offset } = same.at(-1) ?? same[0];
    const { first, last } = spanOf(same);
    // Generous, since retries may back off exponentially.
    const pause = Math.max(MIN_MILLIS, (10 * elapsed(first, last)) / count);
    const isOwn = (other: FetchPosition) => other === position || isAfter(other.origin.first, last);
    const hasReadOn = positionsOfReader(cluster, position).some(
      (other) => isOwn(other) && elapsed(last, other.behind?.seen ?? null) > pause,
    );
    const lags = lagsOfReader(cluster, position);
    const lag = lags.length === 1 ? lags[0] : committedAt(lags, offset, last);
    const group = lag?.group ?? cluster.groups.groupOf(position.origin.client, position.topic);
    const isReload = cluster.fetchers.timesListed(position.origin.client, position.partition, offset) >= count / 3;
    if (isReload && !isRebalancing(cluster, group, count)) continue;
    const commit = lag?.committed.last;
    const hasCommitted = commit && commit.value > offset && commit.time > secondsOf(last);
    const isOver = hasCommitted || hasReadOn || offset !== position.reread?.offset;
    yield { offset, count, first, last, position, group, isRestart: false, isOver };
  }
}

/** Connections that follow each other are taken for one consumer. Those that overlap are processes that share a client id. */
function byProcess<Item extends Reread>(same: NonEmpty<Item>): NonEmpty<Item>[] {
  const overlap = inOrder(same).some(({ last }, at) => isAfter(last, same[at + 1]?.first ?? last));
  return overlap ? same.map((each) => [each]) : [same];
}

function committedAt(lags: readonly CommittedOffset[], offset: number, time: PacketPosition): CommittedOffset | undefined {
  const [lag, ...others] = lags.filter(({ committed }) => committed.at(secondsOf(time)) === offset);
  return others.length === 0 ? lag : undefined;
}

/** Each rebalance sends a consumer back to its committed offset. */
function isRebalancing({ groups }: Cluster, group: string | null, reads: number): boolean {
  return group !== null && groups.rebalancesOf(group) >= reads / 2;
}

/** A consumer that crashes on a record begins at its group's committed offset on each new connection, whatever its client id. */
function* restarting(cluster: Cluster): Generator<Stuck> {
  const served = positionsOf(cluster).filter(({ behind, firstOffset }) => behind !== null && firstOffset >= 0);
  const repeated = [...indexed(served, ({ topic }) => topic).values()]
    .flatMap((same) => (same.length < MIN_READS ? [] : grouped(same, ({ partition, firstOffset }) => [partition, firstOffset])))
    .filter(({ length }) => length >= MIN_READS);
  const lagOf = (position: FetchPosition) => committedAt(lagsOfReader(cluster, position), position.firstOffset, position.origin.last);
  for (const [lag, same] of repeated.flatMap((alike) => [...indexed(alike, lagOf)])) {
    if (lag === undefined) continue;
    const position = same.at(-1) ?? same[0];
    const offset = position.firstOffset;
    const span = spanOf(same.map(({ origin }) => origin.last));
    // One that commits the last record's own offset gets that record at each start, and is done with it.
    const isCommitted =
      lag.committer !== null && lag.committed.value === offset && isAfter(lag.committer.first, (same[1] ?? position).origin.last);
    if (position.deliveredTo - nextRecord(logOf(cluster, lag)?.skipped, offset) <= (isCommitted ? 1 : 0)) continue;
    yield { offset, count: same.length, ...span, position, group: lag.group, isRestart: true, isOver: lag.committed.value !== offset };
  }
}

function findingOf(cluster: Cluster, same: NonEmpty<Stuck>): Finding {
  const [{ position, group, offset, count, first, last, isRestart, isOver }] = same;
  const { origin, partition } = position;
  const topic = cluster.topics.name(position.topic);
  const waiting = (partitionOf(cluster, topic, partition, origin.server)?.highWatermark.value ?? offset) - offset;
  const others = new Set(same.map((each) => each.position.partition)).size - 1;
  const millis = elapsed(first, last);
  const who = group === null ? say.sender(origin) : message`${say.sender(origin)} of group ${say.groupName(group)}`;
  const reads = message`it ${isRestart ? 'started over at' : 'fetched'} that offset ${say.times(count)} in ${say.duration(millis)}`;
  const guess = isRestart || !isRebalancing(cluster, group, count) ? ', most likely failing on a record' : '';
  return {
    message: say.joined(
      '; ',
      message`${who} ${isOver ? 'was' : 'is'} stuck at offset ${offset} of ${partitionsIn(topic, [position])}: ${reads}${guess}`,
      isOver ? message`then it moved on` : waiting > 1 && message`${waiting} records are waiting`,
      others > 0 && message`likewise in ${say.counted(others, 'other partition')}`,
    ),
    count,
    ...spanOf(same),
    ...sentBy(origin),
    ...aboutTopic(topic),
    see: lines('Fetch', isRestart ? byResource('TOPIC', topic) : byClient(origin.client.id)),
    harm: isOver && millis < RETRY_MILLIS ? null : { kind: 'blocked', clients: 1, millis },
    subjects: [origin.client, ...(group === null ? [] : [groupAt(cluster, group, origin.server)])],
  };
}
