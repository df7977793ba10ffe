import { sumOf } from '../../../../base/collections.ts';
import type { BrokerRow } from '../../../../contract/broker-rows.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import type { Broker } from '../../../entities/brokers/brokers.ts';
import type { Partition, PartitionLog } from '../../../entities/topics/topics.ts';
import * as say from '../../../names/say.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { name, sizeCell } from '../../shared/tables/cells.ts';
import { countOrLowerBound, quantityColumn } from '../../shared/tables/quantity.ts';
import { table } from '../../shared/tables/table.ts';
import { type Column, prefixedWith } from '../../shared/tables/table-column.ts';
import { ABNORMAL_WEIGHT } from '../../shared/tables/table-rows.ts';
import { volumeColumn } from '../brokers/load-sections.ts';
import { omittedSection } from '../empty-sections.ts';
import { preferredLeaderSentences } from './preferred-leader-sentences.ts';

const TITLE = 'Leaders and load';

interface Row {
  readonly broker: Broker;
  readonly state: BrokerRow;
  /** The broker's traffic counters, one for each partition. */
  readonly logs: readonly PartitionLog[];
}

/**
 * Several brokers side by side. On a broker's page, footnotes say where `pageBroker` is the preferred leader but does not lead, and the
 * reverse. A partition's preferred leader is its first replica.
 */
export function leadershipSection(facts: ScopeFacts, brokers: readonly Broker[], pageBroker?: Broker): Section {
  const rows = brokers
    .filter(({ nodeId }) => nodeId !== null)
    .map((broker) => ({ broker, state: facts.brokers.row(broker), logs: facts.brokers.logs.get(broker) ?? [] }));
  const hasAnythingToCompare = rows.some(({ state }) => state.leads !== null || state.rack !== null || state.isListed === false);
  if (rows.length < 2 || !hasAnythingToCompare) return omittedSection(TITLE);

  // Traffic shows a partition's leader, but only Metadata shows its replicas, and so its preferred leader.
  const knownLeaderCount = countInClusters(facts.brokers.ledPartitions, brokers);
  const knownPreferredLeaderCount = countPartitionsWithKnownReplicas(facts, brokers);
  const lacksPreferredLeaders = knownPreferredLeaderCount < knownLeaderCount;

  const logsOf = ({ logs }: Row) => logs;
  const columns: (Column<Row> | false)[] = [
    {
      heading: 'broker',
      of: ({ state }) => message`${say.node(Number(state.broker))}${state.isListed === false ? ' (not in Metadata)' : ''}`,
    },
    !pageBroker && { heading: 'cluster', of: ({ state }) => (state.clusterId ? name('cluster', state.clusterId) : null) },
    {
      heading: 'rack',
      of: ({ state }) => (state.rack === null ? null : name('text', state.rack)),
      titleNoteIfAllEqual: prefixedWith('all in rack'),
    },
    { heading: 'leader of', of: ({ state }) => state.leads },
    quantityColumn(facts, 'preferred leader of', ({ state }) => countOrLowerBound(state.preferredFor, lacksPreferredLeaders)),
    volumeColumn(facts, 'records in', 'recordsProduced', logsOf),
    volumeColumn(facts, 'bytes in', 'bytesProduced', logsOf),
    volumeColumn(facts, 'bytes out', 'bytesConsumed', logsOf),
    { heading: 'least free disk', of: ({ broker }) => sizeCell(leastFreeBytes(facts, broker)), isNumber: true, omitIfNarrow: true },
  ];

  const hasUnconfirmedRecords = rows.flatMap(logsOf).some(({ recordsUnconfirmed }) => recordsUnconfirmed);
  const minimumFootnote = hasUnconfirmedRecords && literal('"≥" marks a minimum: the capture lacks the responses to some requests');
  const brokerFootnotes = pageBroker ? [replicaSentence(facts, pageBroker), ...preferredLeaderSentences(facts, pageBroker, brokers)] : [];

  return table(facts, TITLE, rows, columns, {
    note: knownLeadersNote(knownLeaderCount),
    weightOf: (row) => weightOf(row, pageBroker),
    footnotes: [minimumFootnote, ...brokerFootnotes],
  });
}

/** Each partition with known replicas has exactly one preferred leader, so it occurs once in `preferredPartitions`. */
function countPartitionsWithKnownReplicas(facts: ScopeFacts, brokers: readonly Broker[]): number {
  return countInClusters(facts.brokers.preferredPartitions, brokers);
}

/** Counts the partitions that are in the same cluster as any of `brokers`. */
function countInClusters(
  partitionsByBroker: ReadonlyMap<Broker | null | undefined, readonly Partition[]>,
  brokers: readonly Broker[],
): number {
  const clusterIds = new Set(brokers.map(({ clusterId }) => clusterId));
  const entriesInClusters = [...partitionsByBroker].filter(([broker]) => broker && clusterIds.has(broker.clusterId));
  return sumOf(entriesInClusters, ([, partitions]) => partitions.length);
}

function leastFreeBytes({ brokers }: ScopeFacts, broker: Broker): number | null {
  const freeBytes = (brokers.disks.get(broker) ?? []).flatMap(({ usableBytes }) => usableBytes ?? []);
  return freeBytes.sort((one, other) => one - other)[0] ?? null;
}

function knownLeadersNote(partitionCount: number): Message | undefined {
  if (partitionCount === 0) return undefined;
  return message`the capture shows the ${say.plural(partitionCount, 'leader')} of ${say.pluralize(partitionCount, 'partition')}`;
}

/** The page's own broker and those missing from Metadata come first. Of the others, a long table keeps the most unbalanced. */
function weightOf({ broker, state }: Row, pageBroker: Broker | undefined): number {
  if (broker === pageBroker || state.isListed === false) return ABNORMAL_WEIGHT;
  return Math.abs((state.leads ?? 0) - (state.preferredFor ?? 0));
}

/** `broker 1 holds a replica of 4 of the 6 known partitions`. Null if the capture lists no replicas in the broker's cluster. */
function replicaSentence(facts: ScopeFacts, broker: Broker): Message | null {
  const { brokers, leaders } = facts;
  const { nodeId } = broker;
  const knownCount = countPartitionsWithKnownReplicas(facts, [broker]);
  if (nodeId === null || knownCount === 0) return null;

  const partitions = brokers.hostedPartitions.get(broker) ?? [];
  const offlineCount = partitions.filter((partition) => leaders.stateOf(partition)?.offlineReplicas?.includes(nodeId)).length;
  return say.joined(
    '; ',
    message`${say.broker(broker)} holds ${heldReplicasText(partitions.length, knownCount)}`,
    offlineCount > 0 && message`${say.number(offlineCount)} of its replicas ${say.be(offlineCount, 'present')} offline`,
  );
}

function heldReplicasText(heldCount: number, knownCount: number): Message {
  const partitions = say.pluralize(knownCount, 'known partition');
  if (heldCount === 0) return message`no replica of the ${partitions}`;
  if (heldCount === knownCount && knownCount > 1) return message`a replica of all ${partitions}`;
  return message`a replica of ${say.number(heldCount)} of the ${partitions}`;
}
