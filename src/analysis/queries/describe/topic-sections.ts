import { groupBy, groupByFields, maxOf, sumOf } from '../../../base/collections.ts';
import { isoTime } from '../../../contract/time.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { isAfter, spanOf } from '../../../request/instants.ts';
import type { Section } from '../../../wording/description.ts';
import { LOG_END } from '../../../wording/lag.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { operationsOnTopic } from '../../entities/operations.ts';
import { type Flow, inPartition, logsOf, type Partition, type Topic, topicAt } from '../../entities/topics.ts';
import type { Sentences } from '../../findings/rule.ts';
import { lacksResponses } from '../../model/details/partitions.ts';
import type { RecordTally } from '../../model/details/record-counts.ts';
import * as say from '../../wording/say.ts';
import { volumeOf } from '../shared/flow-counts.ts';
import { lookup, sentToTopics } from '../shared/lookups.ts';
import { partitionsOf, writtenCounter } from '../shared/partition-counts.ts';
import { firstValueOf, logEndOf, offsetMove } from '../shared/partition-offsets.ts';
import { count, quantityColumn, quantityText } from '../shared/quantity.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { ABNORMAL, after, nodeIds, numberList, numberRanges, offset, table } from '../shared/table.ts';

const diskSizesOfTopics = lookup(
  ({ model, details }) => Array.from(details.partitions.diskSizes.values(), (each) => inPartition(model, each)),
  ({ topic }) => [topic],
);

const partitionsWithTraffic = lookup(
  ({ model, scope }) => [...logsOf(model, scope.filteredCounts.volumes.traffic).keys()],
  ({ topic }) => [topic],
);

/** Partitions that differ in nothing but their index share a row. */
export function partitionSection(facts: ScopeFacts, topic: Topic, flows: readonly Flow[]): Section {
  const { model, scope, leaders } = facts;
  const sizes = diskSizesOfTopics(facts, [topic]);
  const replicaSizes = groupBy(sizes, ({ partition }) => partition);
  const diskBytes = (partition: Partition) => maxOf(replicaSizes.get(partition) ?? [], ({ bytes }) => bytes);
  const traffic = logsOf(model, scope.filteredCounts.volumes.traffic);
  const withTraffic = partitionsWithTraffic(facts, [topic]);
  const partitions = [...new Set([...partitionsOf(facts, topic), ...withTraffic, ...replicaSizes.keys()])].sort(
    (one, other) => one.index - other.index,
  );
  if (partitions.length === 0) return { title: 'Partitions', note: literal('not seen') };

  const writtenTo = writtenCounter(facts, topic, flows);
  const hasMarkers = topic.hasTransactions;
  const sent = groupBy(sentToTopics(facts, [topic]), ({ partition }) => partition);
  // With acks=1, records are appended before any response shows a high watermark.
  const firstEndOf = (partition: Partition) => {
    const first = firstValueOf(facts, facts.logOf(partition)?.highWatermark);
    return (
      first && {
        ...first,
        value: (sent.get(partition) ?? []).reduce((least, each) => Math.min(least, each.firstOffset ?? least), first.value),
      }
    );
  };
  const valuesOf = (partition: Partition) => {
    const { since = null } = leaders.stateOf(partition) ?? {};
    const { leader, isr, replicas, offlineReplicas } = leaders.members(partition);
    const { highWatermark, lastStableOffset = null } = facts.logOf(partition) ?? {};
    // Without transactions, a lower last stable offset is merely older than the log end, which Produce responses show too.
    const mayBeHeldBack = hasMarkers || facts.positions.get(partition)?.some(({ wait }) => wait !== null);
    return {
      leader: leader === null ? null : { value: leader, asOf: since && !facts.hasHappened(since) ? isoTime(since) : null },
      isr,
      replicas,
      offlineReplicas,
      start: facts.logOf(partition)?.logStartOffset ?? null,
      end: offsetMove(facts, firstEndOf(partition), logEndOf(facts, partition)),
      stable: mayBeHeldBack && lastStableOffset !== highWatermark?.value ? lastStableOffset : null,
      written: writtenTo(partition),
      unconfirmed: traffic.get(partition)?.recordsUnconfirmed || null,
      disk: replicaSizes.has(partition) ? say.bytes(diskBytes(partition)) : null,
    };
  };
  const rows = groupByFields(partitions, valuesOf).map((same) => ({ ...valuesOf(same[0]), indexes: same.map(({ index }) => index) }));
  const ofEach = (text: Message | null, { length }: readonly number[]) => text && message`${text}${length > 1 ? ' each' : ''}`;
  const total = sumOf([...replicaSizes.keys()], diskBytes);
  const withReplicas = sumOf(sizes, ({ bytes }) => bytes);
  const replicated = withReplicas > total ? message`, and ${say.bytes(withReplicas)} with the replicas that were described` : [];
  return table(
    facts,
    'Partitions',
    rows,
    [
      { heading: 'partition', of: ({ indexes }) => numberList(indexes) },
      {
        heading: 'leader',
        of: ({ leader }) => quantityText(facts, leader, (nodeId) => (nodeId < 0 ? literal('none') : say.node(nodeId))),
        ifUnseen: 'the leaders',
        ifSame: after('leader:'),
      },
      { heading: 'replicas', of: ({ replicas }) => nodeIds(replicas), ifSame: after('replicas:') },
      { heading: 'in sync', of: ({ isr }) => nodeIds(isr), ifSame: after('in sync:') },
      { heading: 'offline', of: ({ offlineReplicas }) => nodeIds(offlineReplicas) },
      { heading: 'log start', of: ({ start }) => offset(start), isNumber: true, ifUnseen: 'the log start', ifSame: after('log start:') },
      { heading: LOG_END, of: ({ end }) => end, isNumber: true, ifUnseen: `the ${LOG_END}` },
      { heading: 'last stable', of: ({ stable }) => offset(stable), isNumber: true },
      { heading: 'written', of: ({ written, indexes }) => ofEach(quantityText(facts, written), indexes), isNumber: true },
      {
        heading: 'unconfirmed',
        of: ({ unconfirmed, written, indexes }) => (unconfirmed === null ? written && 0 : ofEach(say.number(unconfirmed), indexes)),
        isNumber: true,
        isRare: true,
      },
      { heading: 'on disk', of: ({ disk, indexes }) => ofEach(disk, indexes), isNumber: true },
    ],
    {
      note: hasMarkers ? literal('offsets also count transaction markers') : undefined,
      weightOf: ({ leader, isr, replicas, stable, written }) =>
        (written?.value ?? 0) +
        ABNORMAL * (leader && leader.value < 0 ? 2 : Number((isr?.length ?? 0) < (replicas?.length ?? 0) || stable !== null)),
      facts: [
        replicaSizes.size > 1 && message`the ${replicaSizes.size} partitions have ${say.bytes(total)} on disk together${replicated}`,
        ...stateSentences(facts, topic, partitions),
      ],
    },
  );
}

/** How old the states in the table are, and what is unusual about them. */
function stateSentences(facts: ScopeFacts, topic: Topic, partitions: readonly Partition[]): Sentences {
  const { model, leaders } = facts;
  const states = partitions.map((partition) => ({ partition, ...leaders.members(partition) }));
  const displaced = states.filter(({ leader, replicas }) => leader !== null && leader >= 0 && replicas !== null && replicas[0] !== leader);
  const times = states.flatMap(
    ({ partition, replicas, stateTime }) => (replicas?.length !== 1 && stateTime !== null && leaders.stateSeenAt(partition)) || [],
  );
  const seen = times.length > 0 && spanOf(times);
  const deletion = operationsOnTopic(model, topic, 'topic-deleted').findLast(({ request }) => facts.hasHappened(request.sentAt));
  return [
    seen && message`the replicas and ISRs are as of ${facts.when(seen.first, seen.last)}`,
    displaced.length > 0 &&
      message`the preferred leader, which is the first replica, does not lead ${say.plural(displaced.length, 'partition')} ${numberRanges(displaced.map(({ partition }) => partition.index))}`,
    deletion &&
      message`the topic was deleted at ${facts.when(deletion.request.sentAt)}; offsets that were seen before that are of the deleted topic`,
  ];
}

/** The totals, where there are several producers or consumers to add up. */
export function recordSection(facts: ScopeFacts, topic: Topic, flows: readonly Flow[]): Section {
  const [writers = [], consumers = []] = (['producer', 'consumer'] as const).map((wanted) => flows.filter(({ role }) => role === wanted));
  if (writers.length < 2 && consumers.length < 2) return { title: 'Records' };
  const sent = sentToTopics(facts, [topic]);
  const isUndercounted = sent.length === 0 || writers.some((flow) => facts.isUndercounted(flow));
  const sum = (member: 'records' | 'acknowledged') => () =>
    count(
      sumOf(sent, (each) => each[member]),
      isUndercounted || (member === 'acknowledged' && sent.some(lacksResponses)),
    );
  const writtenTo = writtenCounter(facts, topic, flows);
  const written = [...new Set([...partitionsOf(facts, topic), ...sent.map(({ partition }) => partition)])].map(writtenTo);
  const appended = count(
    sumOf(written, (each) => each?.value ?? 0),
    written.some((each) => each === null || each.bound),
  );
  return table(
    facts,
    'Records',
    [topic],
    [
      quantityColumn(facts, 'sent', sum('records')),
      writers.some(({ acks }) => acks !== 0) && quantityColumn(facts, 'acknowledged', sum('acknowledged')),
      writers.length > 0 && quantityColumn(facts, 'appended', () => appended),
      quantityColumn(facts, 'fetched (sum of all readers)', () => volumeOf(facts, consumers, 'consumer', 'records')),
    ],
  );
}

/** The counts over the records that were written, or else over those that were read. */
function tallyOf({ model, details }: ScopeFacts, topic: Topic): RecordTally | undefined {
  const tallies = [...details.records.tallies.values()].filter(
    (each) => topicAt(model, each.topic, each.server) === topic && each.records > 0,
  );
  return tallies.find(({ source }) => source === 'written') ?? tallies[0];
}

/** How many keys producers began to write to another partition after a time. Keys that moved earlier show that the count isn't the cause. */
export function movedKeySentences(facts: ScopeFacts, topic: Topic, since: PacketPosition): Sentences {
  const tally = tallyOf(facts, topic);
  if (tally?.source !== 'written') return [];
  const moved = tally.keyMoves.filter((at) => isAfter(at, since)).length;
  const earlier = tally.keyMoves.length - moved;
  if (moved === 0) return [];
  const keys = message`${say.number(moved)} of the ${say.pluralize(tally.keys, 'key')} ${facts.details.records.isFull ? 'that were inspected' : 'in the capture'}`;
  return [
    message`after that, ${keys} moved to another partition, and Kafka keeps no order between partitions`,
    earlier > 0 && message`${say.pluralize(earlier, 'key')} had been in several partitions even before`,
  ];
}

export function keySection(facts: ScopeFacts, topic: Topic): Section {
  const tally = tallyOf(facts, topic);
  if (tally === undefined) return { title: 'Keys and values' };
  const hasNoAcks = tally.source === 'written' && topic.flows.some(({ acks }) => acks === 0);
  const records = message`${facts.details.records.isFull ? 'the first ' : ''}${say.pluralize(tally.records, 'record')} ${tally.source}`;
  const found = (what: string, count: number) =>
    count > 0 &&
    message`${count === tally.records && count > 1 ? 'all' : say.number(count)} ${count === 1 ? 'has' : 'have'} ${literal(what)}`;
  const counts = say.joined(
    ', ',
    tally.withoutKey === tally.records ? literal('none has a key') : found('no key', tally.withoutKey),
    found('a null value', tally.nullValues),
    found('an empty value', tally.emptyValues),
  );
  const keys = say.joined(
    ', and ',
    tally.keys > 0 && message`they have ${say.pluralize(tally.keys, 'distinct key')}`,
    tally.keyMoves.length > 0 && message`${say.pluralize(tally.keyMoves.length, 'key')} occurred in more than one partition`,
  );
  return {
    title: 'Keys and values',
    note: say.joined(
      '; ',
      message`${records}${hasNoAcks ? ' or sent with acks=0' : ''}`,
      ...[counts, keys].filter(({ length }) => length > 0),
    ),
  };
}
