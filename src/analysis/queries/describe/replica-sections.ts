import { getOrCreate, groupBy, groupByFields, maxOf, type NonEmpty, sumOf } from '../../../base/collections.ts';
import { listItems } from '../../../protocol/schema/config-verdicts.ts';
import { BROKER, STATIC_BROKER_CONFIG, TOPIC } from '../../../protocol/schema/enums.ts';
import type { Section } from '../../../wording/description.ts';
import { LOG_END } from '../../../wording/lag.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import type { Broker } from '../../entities/brokers.ts';
import type { Partition, Topic } from '../../entities/topics.ts';
import { leaderMoves } from '../../inference/brokers/leader-moves.ts';
import { pathKey, paths } from '../../inference/network/paths.ts';
import { SLOW_FOLLOWER_MILLIS } from '../../model/confirmations.ts';
import * as say from '../../wording/say.ts';
import { delayOf, involves, type Replica } from '../replicas.ts';
import { configsOf, type LastValue, lastValuesOf } from '../shared/last-values.ts';
import { lookup } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { ABNORMAL, after, type Column, millis, name, nodeIds, numberList, offset, table } from '../shared/table.ts';

const DELAY_NOTE = literal(`"delay" runs from a Fetch response to the follower's next Fetch`);
const WRITE_NOTE = literal('"replicated in" runs from a Produce to that Fetch, and acks=all waits for it');
const BEYOND_LOG_END = literal(`the ${LOG_END} is the high watermark, and followers also fetch the records beyond it`);

/** It is known only for the whole capture, so a page for a time window has none. */
function followerDelayOf({ model, scope }: ScopeFacts, replicas: readonly Replica[]): number | null {
  const replica = scope.filter?.window ? undefined : replicas.find(({ fetch }) => fetch !== null);
  return replica?.fetch ? model.confirmations.delayMillisOf(replica.row.broker, replica.fetch) : null;
}

const lagsOf = (replicas: readonly Replica[]) => replicas.flatMap(({ row }) => row.lag ?? []);

/** The columns for a row of replicas that have one follower and one leader. `isPartial`: some lag is a sum over only some of them. */
function progressColumns(
  facts: ScopeFacts,
  replicationTime: (replicas: NonEmpty<Replica>) => Replica['row']['delayMs'],
  isPartial = false,
): (Column<NonEmpty<Replica>> | false)[] {
  const roundTripOf = (replicas: readonly Replica[]) => {
    const [fetch] = replicas.flatMap((replica) => replica.fetch ?? []);
    return fetch && paths(facts.model).get(pathKey({ client: fetch.endpoint, server: fetch.server }))?.rttMillis;
  };
  return [
    { heading: 'lag in records', of: (replicas) => (lagsOf(replicas).length === 0 ? null : sumOf(lagsOf(replicas), (lag) => lag)) },
    isPartial && {
      heading: 'lag known for',
      of: (replicas) => message`${say.number(lagsOf(replicas).length)} of ${say.pluralize(replicas.length, 'partition')}`,
    },
    { heading: 'delay', of: (replicas) => millis(followerDelayOf(facts, replicas)), isNumber: true },
    {
      heading: 'TCP round trip',
      of: (replicas) => millis(roundTripOf(replicas)),
      isNumber: true,
      isExtra: true,
      ifSame: after('TCP round trip'),
    },
    { heading: 'replicated in', of: (replicas) => millis(replicationTime(replicas)?.p50), isNumber: true },
    { heading: 'slowest', of: (replicas) => millis(replicationTime(replicas)?.max), isNumber: true, isExtra: true },
  ];
}

function optionsFor(facts: ScopeFacts, rows: readonly NonEmpty<Replica>[]) {
  const hasDelay = rows.some((replicas) => followerDelayOf(facts, replicas) !== null);
  const notes = say.joined('; ', hasDelay && DELAY_NOTE, rows.flat().some(({ row }) => row.delayMs) && WRITE_NOTE);
  return {
    note: notes.length > 0 ? message`times are medians; ${notes}` : undefined,
    weightOf: (replicas: readonly Replica[]) => {
      const delay = followerDelayOf(facts, replicas);
      return maxOf(replicas, ({ row: { isInSync, delayMs, lag } }) => {
        const slowest = Math.max(delay ?? 0, delayMs?.p50 ?? 0);
        return (isInSync === false || slowest >= SLOW_FOLLOWER_MILLIS ? ABNORMAL : 0) + slowest + (lag ?? 0);
      });
    },
  };
}

const replicatedPartitions = lookup(
  ({ replicas }) => replicas.partitions(() => true),
  ({ topic }) => [topic],
);

export const leaderMovesOfTopics = lookup(
  ({ model, scope }) => leaderMoves(model).filter(({ first }) => scope.overlaps(first)),
  ({ partition }) => [partition.topic],
);

/** The followers whose requests are in the capture. */
export function topicFollowerSection(facts: ScopeFacts, topic: Topic): Section {
  const replicas = replicatedPartitions(facts, [topic]).flatMap((partition) => facts.replicas.of(partition));
  const rows = replicas
    .filter(({ row }) => row.fetchOffset !== null || row.delayMs !== null)
    .map((replica): NonEmpty<Replica> => [replica]);
  const stateOf = ({ isInSync, isAdding }: Replica['row']) => {
    if (isInSync) return literal('yes');
    if (isAdding) return literal('being added');
    return isInSync === null ? null : literal('no');
  };
  return table(
    facts,
    'Followers',
    rows,
    [
      { heading: 'partition', of: ([{ partition }]) => message`${partition.index}`, isName: true },
      { heading: 'broker', of: ([{ row }]) => say.node(row.broker), ifSame: after('on broker') },
      { heading: 'in sync', of: ([{ row }]) => stateOf(row), ifSame: (_, [{ row }]) => (row.isInSync ? literal('all in sync') : null) },
      { heading: 'fetch offset', of: ([{ row }]) => offset(row.fetchOffset), isNumber: true },
      ...progressColumns(facts, ([{ row }]) => row.delayMs),
    ],
    { ...optionsFor(facts, rows), facts: [rows.some(([replica]) => showsUnreplicatedRecords(facts, replica)) && BEYOND_LOG_END] },
  );
}

/** Whether a follower's fetch offset and lag add up to more than the high watermark. */
function showsUnreplicatedRecords(facts: ScopeFacts, { partition, row: { fetchOffset, lag } }: Replica): boolean {
  const highWatermark = facts.logOf(partition)?.highWatermark.value ?? null;
  return highWatermark !== null && fetchOffset !== null && fetchOffset + (lag ?? 0) > highWatermark;
}

/** A row for each broker that follows this one, and for each that it follows. */
export function brokerFollowerSection(facts: ScopeFacts, broker: Broker): Section {
  const partitions = facts.replicas.partitions(({ topic }) => topic.clusterId === broker.clusterId);
  const replicasOf = (partition: Partition) => facts.replicas.of(partition).filter((replica) => involves(replica, broker));
  // Listing the replicas of a large cluster is slow, and a capture without replication traffic usually gives no row.
  const mayHaveRows = partitions.some((partition) => facts.replicas.mayShowReplication(partition) && replicasOf(partition).length > 0);
  const replicas = mayHaveRows ? facts.visit(partitions).flatMap(replicasOf) : [];
  const outOfSync = (same: readonly Replica[]) => same.filter(({ row }) => row.isInSync === false && !row.isAdding).length;
  const rows = [...groupBy(replicas, ({ leader }) => leader).values()]
    .flatMap((same) => [...groupBy(same, ({ row }) => row.broker).values()])
    .filter((same) => same.some(({ fetch }) => fetch !== null) || outOfSync(same) > 0);
  const isPartial = rows.some((same) => lagsOf(same).length > 0 && lagsOf(same).length < same.length);
  return table(
    facts,
    'Replication',
    rows,
    [
      { heading: 'leader', of: ([{ leader }]) => leader && say.broker(leader) },
      { heading: 'follower', of: ([{ row }]) => message`broker ${say.node(row.broker)}` },
      { heading: 'out of sync', of: outOfSync, isRare: true },
      ...progressColumns(facts, (same) => delayOf(same.flatMap(({ delays }) => delays)), isPartial),
      !isPartial && { heading: 'partitions', of: ({ length }) => length, isExtra: true },
    ],
    optionsFor(facts, rows),
  );
}

export function leaderChangeSection(facts: ScopeFacts, topic: Topic): Section {
  const moves = leaderMovesOfTopics(facts, [topic]);
  return table(
    facts,
    'Leader changes',
    groupByFields(moves, ({ first, from, to }) => [facts.when(first), from.leader, to.leader, to.leaderEpoch]),
    [
      { heading: 'first seen', of: ([{ first }]) => facts.when(first) },
      { heading: 'partition', of: (same) => numberList(same.map(({ partition }) => partition.index)) },
      { heading: 'from', of: ([{ oldLeader }]) => say.broker(oldLeader) },
      { heading: 'to', of: ([{ newLeader }]) => (newLeader ? say.broker(newLeader) : literal('no leader')) },
      { heading: 'leader epoch', of: ([{ to }]) => offset(to.leaderEpoch), isNumber: true },
    ],
  );
}

export function reassignmentSection(facts: ScopeFacts, topic: Topic): Section {
  const running = replicatedPartitions(facts, [topic]).flatMap((partition) => facts.replicas.reassignmentOf(partition) ?? []);
  const throttleOf = throttles(facts, topic);
  const leaderOf = (index: number) => [facts.leaders.leaderOf(topic.partition(index)) ?? -1].filter((nodeId) => nodeId >= 0);
  return table(
    facts,
    'Reassignments',
    running,
    [
      { heading: 'partition', of: ({ partition }) => message`${partition}`, isName: true },
      { heading: 'to replicas', of: ({ target }) => nodeIds(target) },
      { heading: 'adding', of: ({ adding }) => nodeIds(adding) },
      { heading: 'running at', of: ({ request }) => facts.when(request.answeredAt), ifSame: after('running at') },
      {
        heading: 'leader throttle',
        of: ({ partition }) => throttleOf('leader', partition, leaderOf(partition)),
        ifUnseen: 'a leader throttle',
        ifSame: after('leader throttle'),
      },
      {
        heading: 'follower throttle',
        of: ({ partition, adding }) => throttleOf('follower', partition, adding ?? []),
        ifUnseen: 'a follower throttle',
        ifSame: after('follower throttle'),
      },
    ],
    { note: running.length > 0 ? literal('not seen to end') : undefined },
  );
}

/** A broker's rate applies to the replicas that the topic lists as throttled (KIP-73), and only if it is set dynamically. */
function throttles(facts: ScopeFacts, topic: Topic) {
  const known = new Map<string, readonly LastValue[]>();
  const configValue = (type: number, resourceName: string, key: string) =>
    getOrCreate(known, `${type} ${resourceName}`, () => {
      const configured = configsOf(facts, type, resourceName, topic.clusterId);
      return configured
        ? lastValuesOf(configured, facts.options).filter(({ source, isOutdated }) => source !== STATIC_BROKER_CONFIG && !isOutdated)
        : [];
    }).find((last) => last.key === key)?.value ?? null;
  return (side: 'leader' | 'follower', partition: number, brokers: readonly number[]): Message | null => {
    const throttled = configValue(TOPIC, topic.name, `${side}.replication.throttled.replicas`);
    const texts = brokers.flatMap((nodeId) => {
      const where = message`on broker ${say.node(nodeId)}`;
      if (throttled !== null && !listItems(throttled).some((item) => item === '*' || item === `${partition}:${nodeId}`))
        return [message`none ${where}`];
      const key = `${side}.replication.throttled.rate`;
      const rate = configValue(BROKER, `${nodeId}`, key) ?? configValue(BROKER, '', key);
      if (rate === null) return [];
      return [message`${name('value', rate)} B/s ${where}${throttled === null ? ', if the topic is throttled' : ''}`];
    });
    return texts.length === 0 ? null : say.list(texts);
  };
}
