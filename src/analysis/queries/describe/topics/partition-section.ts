import { groupBy, sumOf } from '../../../../base/collections.ts';
import { spanOf } from '../../../../request/instants.ts';
import type { Section } from '../../../../wording/description.ts';
import { LOG_END } from '../../../../wording/lag.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { operationsOnTopic } from '../../../entities/operations.ts';
import { type ClientTopicTraffic, inPartition, logsOf, type Partition, type Topic } from '../../../entities/topics/topics.ts';
import * as say from '../../../names/say.ts';
import { indexedLookup } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { type CellValue, nodeIdsCell, numberList, numberRanges, offsetCell } from '../../shared/tables/cells.ts';
import { quantityText } from '../../shared/tables/quantity.ts';
import { table } from '../../shared/tables/table.ts';
import { type Column, prefixedWith } from '../../shared/tables/table-column.ts';
import { ABNORMAL_WEIGHT } from '../../shared/tables/table-rows.ts';
import { partitionsOf } from '../../shared/topics/partition-counts.ts';
import { largestReplicaBytes, type PartitionTableRow, partitionRowsOf, type ReplicaSizes } from './partition-rows.ts';

const diskSizesOfTopics = indexedLookup(
  ({ model, details }) => Array.from(details.partitions.diskSizes.values(), (each) => inPartition(model, each)),
  ({ topic }) => [topic],
);

const partitionsWithTraffic = indexedLookup(
  ({ model, scope }) => [...logsOf(model, scope.filteredCounts.volumes.traffic).keys()],
  ({ topic }) => [topic],
);

export function partitionSection(facts: ScopeFacts, topic: Topic, traffic: readonly ClientTopicTraffic[]): Section {
  const replicaSizes = groupBy(diskSizesOfTopics(facts, [topic]), ({ partition }) => partition);
  const knownPartitions = new Set([...partitionsOf(facts, topic), ...partitionsWithTraffic(facts, [topic]), ...replicaSizes.keys()]);
  const partitions = [...knownPartitions].sort((one, other) => one.index - other.index);
  if (partitions.length === 0) return { title: 'Partitions', note: literal('not seen') };

  const rows = partitionRowsOf(facts, topic, partitions, traffic, replicaSizes);

  return table(facts, 'Partitions', rows, columnsOf(facts), {
    note: topic.hasTransactions ? literal('offsets also count transaction markers') : undefined,
    weightOf,
    footnotes: [
      diskTotalSentence(replicaSizes),
      stateTimeSentence(facts, partitions),
      preferredLeaderSentence(facts, partitions),
      deletionSentence(facts, topic),
    ],
  });
}

function columnsOf(facts: ScopeFacts): Column<PartitionTableRow>[] {
  return [
    { heading: 'partition', of: ({ indexes }) => numberList(indexes) },
    {
      heading: 'leader',
      of: ({ leader }) => quantityText(facts, leader, (nodeId) => (nodeId < 0 ? literal('none') : say.node(nodeId))),
      nounIfUnseen: 'the leaders',
      titleNoteIfAllEqual: prefixedWith('leader:'),
    },
    { heading: 'replicas', of: ({ replicas }) => nodeIdsCell(replicas), titleNoteIfAllEqual: prefixedWith('replicas:') },
    { heading: 'in sync', of: ({ isr }) => nodeIdsCell(isr), titleNoteIfAllEqual: prefixedWith('in sync:') },
    { heading: 'offline', of: ({ offlineReplicas }) => nodeIdsCell(offlineReplicas) },
    {
      heading: 'log start',
      of: ({ logStart }) => offsetCell(logStart),
      isNumber: true,
      nounIfUnseen: 'the log start',
      titleNoteIfAllEqual: prefixedWith('log start:'),
    },
    { heading: LOG_END, of: ({ logEnd }) => logEnd, isNumber: true, nounIfUnseen: `the ${LOG_END}` },
    { heading: 'last stable', of: ({ lastStableOffset }) => offsetCell(lastStableOffset), isNumber: true },
    { heading: 'written', of: (row) => perPartition(row, quantityText(facts, row.written)), isNumber: true },
    { heading: 'unconfirmed', of: unconfirmedCell, isNumber: true, omitIfAllZero: true },
    { heading: 'on disk', of: (row) => perPartition(row, row.diskSize), isNumber: true },
  ];
}

/** In a row of several partitions, an amount would otherwise read as their sum. */
function perPartition({ indexes }: PartitionTableRow, amount: Message | null): Message | null {
  return amount && message`${amount}${indexes.length > 1 ? ' each' : ''}`;
}

function unconfirmedCell(row: PartitionTableRow): CellValue {
  if (row.unconfirmed !== 0) return perPartition(row, say.number(row.unconfirmed));
  const areWritesKnown = row.written !== null;
  // `omitIfAllZero` needs the number 0, not text.
  return areWritesKnown ? 0 : null;
}

/** Partitions without a leader matter most, then those that are under-replicated or held back, and then the busiest. */
function weightOf({ leader, isr, replicas, lastStableOffset, written }: PartitionTableRow): number {
  const records = written?.value ?? 0;
  const isLeaderless = leader !== null && leader.value < 0;
  if (isLeaderless) return records + 2 * ABNORMAL_WEIGHT;

  const isUnderReplicated = (isr?.length ?? 0) < (replicas?.length ?? 0);
  // A row has a last stable offset only if that is below the high watermark.
  const hasOpenTransaction = lastStableOffset !== null;
  return isUnderReplicated || hasOpenTransaction ? records + ABNORMAL_WEIGHT : records;
}

function diskTotalSentence(replicaSizes: ReplicaSizes): Message | null {
  if (replicaSizes.size < 2) return null;

  const sizesByPartition = [...replicaSizes.values()];
  const totalBytes = sumOf(sizesByPartition, largestReplicaBytes);
  const replicatedBytes = sumOf(sizesByPartition.flat(), ({ bytes }) => bytes);
  const withReplicas =
    replicatedBytes > totalBytes ? message`, and ${say.bytes(replicatedBytes)} with the replicas that were described` : [];
  return message`the ${replicaSizes.size} partitions have ${say.bytes(totalBytes)} on disk together${withReplicas}`;
}

/** When the replicas and ISRs in the table were seen. That doesn't matter for a partition with a single replica. */
function stateTimeSentence(facts: ScopeFacts, partitions: readonly Partition[]): Message | null {
  const replicatedPartitions = partitions.filter((partition) => facts.leaders.stateOf(partition)?.replicas.length !== 1);
  const datedPartitions = replicatedPartitions.filter((partition) => facts.leaders.stateMembers(partition).stateTime !== null);
  const times = datedPartitions.flatMap((partition) => facts.leaders.stateSeenAt(partition) ?? []);
  if (times.length === 0) return null;

  const { first, last } = spanOf(times);
  return message`the replicas and ISRs are as of ${facts.timeText(first, last)}`;
}

function preferredLeaderSentence({ leaders }: ScopeFacts, partitions: readonly Partition[]): Message | null {
  const hasOtherLeader = (partition: Partition) => {
    const { leader, replicas } = leaders.stateMembers(partition);
    const hasLeader = leader !== null && leader >= 0;
    return hasLeader && replicas !== null && replicas[0] !== leader;
  };

  const indexes = partitions.filter(hasOtherLeader).map(({ index }) => index);
  if (indexes.length === 0) return null;
  return message`the preferred leader, which is the first replica, does not lead ${say.plural(indexes.length, 'partition')} ${numberRanges(indexes)}`;
}

function deletionSentence(facts: ScopeFacts, topic: Topic): Message | null {
  const deletion = operationsOnTopic(facts.model, topic, 'topic-deleted').findLast(({ request }) =>
    facts.isBeforeWindowEnd(request.sentAt),
  );
  if (deletion === undefined) return null;
  return message`the topic was deleted at ${facts.timeText(deletion.request.sentAt)}; offsets that were seen before that are of the deleted topic`;
}
