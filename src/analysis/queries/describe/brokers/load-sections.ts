import { groupBy, sumOf } from '../../../../base/collections.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, message } from '../../../../wording/message.ts';
import type { Broker } from '../../../entities/brokers/brokers.ts';
import type { Partition, PartitionLog, Topic } from '../../../entities/topics/topics.ts';
import * as say from '../../../names/say.ts';
import { type Volume, volumeAt } from '../../shared/brokers/brokers.ts';
import { indexedLookup } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { name, numberList, type ShortenableList, sizeCell, topicName } from '../../shared/tables/cells.ts';
import { countOrLowerBound, quantityColumn, quantityText } from '../../shared/tables/quantity.ts';
import { table, topRowsOf } from '../../shared/tables/table.ts';
import { type Column, prefixedWith } from '../../shared/tables/table-column.ts';
import { ABNORMAL_WEIGHT } from '../../shared/tables/table-rows.ts';
import { omittedSection } from '../empty-sections.ts';

// The traffic that a broker carries, and the data that it stores. A "log" (`PartitionLog`) has the traffic counters of one partition.

/**
 * A broker's traffic in each topic. With only one broker, the overview has the same numbers, so the section is shown only with `--full`.
 */
export function brokerTopicSection(facts: ScopeFacts, broker: Broker): Section {
  const logs = facts.brokers.logs.get(broker) ?? [];
  // Other brokers exist if responses list them, if they have traffic of their own, or if they replicate from this broker.
  const hasPeers = facts.brokers.clusterMembers.length > 1 || facts.brokers.logs.size > 1 || volumeAt(logs, 'bytesReplicated') !== null;
  if (!hasPeers && !facts.isFull) return omittedSection('Topics');

  const ledByTopic = groupBy(facts.brokers.ledPartitions.get(broker) ?? [], ({ topic }) => topic);
  const logsByTopic = groupBy(logs, ({ topic }) => topic);
  const logsOf = (topic: Topic) => logsByTopic.get(topic) ?? [];
  const bytesOf = (topic: Topic) => sumOf(logsOf(topic), totalBytesOf);
  const topics = [...new Set([...logsByTopic.keys(), ...ledByTopic.keys()])].sort((one, other) => bytesOf(other) - bytesOf(one));

  const shortTableStyle = topRowsOf(facts, topics.length);
  return table(
    shortTableStyle,
    'Topics',
    topics,
    [
      { heading: 'topic', of: topicName, isName: true },
      {
        heading: 'leader of',
        of: (topic) => ledList(ledByTopic.get(topic) ?? []),
      },
      volumeColumn(facts, 'records in', 'recordsProduced', logsOf),
      volumeColumn(facts, 'bytes in', 'bytesProduced', logsOf),
      volumeColumn(facts, 'bytes out', 'bytesConsumed', logsOf),
      volumeColumn(facts, 'to followers', 'bytesReplicated', logsOf),
    ],
    {
      note: topics.some((topic) => volumeAt(logsOf(topic), 'bytesProduced') === null) ? literal('"-" means not seen') : undefined,
      weightOf: bytesOf,
    },
  );
}

function totalBytesOf({ bytesProduced, bytesConsumed, bytesReplicated }: PartitionLog): number {
  return (bytesProduced ?? 0) + (bytesConsumed ?? 0) + (bytesReplicated ?? 0);
}

/** `partition 3`, `partitions 0 to 2`. Without the noun, a single index would read as a count. */
function ledList(partitions: readonly Partition[]): ShortenableList | null {
  if (partitions.length === 0) return null;

  const list = numberList(partitions.map(({ index }) => index));
  return (maxItems) => message`${say.plural(partitions.length, 'partition')} ${list(maxItems)}`;
}

const undercountedTraffic = indexedLookup(
  (facts) => facts.traffic.filter((each) => facts.isUndercounted(each)),
  ({ role }) => [role],
);

/**
 * A column with a sum over some partitions. The sum is a lower bound if some of a topic's traffic could not be counted, or if produced
 * records got no response, since those may have been written too.
 */
export function volumeColumn<Item>(
  facts: ScopeFacts,
  heading: string,
  volume: Volume,
  logsOf: (item: Item) => readonly PartitionLog[],
): Column<Item> {
  const role = roleBehind(volume);
  const undercountedTopics = new Set(undercountedTraffic(facts, [role]).map(({ topic }) => topic));
  const isIncomplete = (log: PartitionLog) => undercountedTopics.has(log.topic) || (role === 'producer' && Boolean(log.recordsUnconfirmed));

  const sum = (item: Item) => countOrLowerBound(volumeAt(logsOf(item), volume), logsOf(item).some(isIncomplete));
  return quantityColumn(facts, heading, sum, volume.startsWith('bytes') ? sizeCell : say.number);
}

function roleBehind(volume: Volume) {
  if (volume === 'bytesConsumed') return 'consumer';
  if (volume === 'bytesReplicated') return 'follower';
  return 'producer';
}

export function diskSection(facts: ScopeFacts, broker: Broker): Section {
  return table(
    facts,
    'Disks',
    facts.brokers.disks.get(broker) ?? [],
    [
      { heading: 'log directory', of: ({ path }) => name('text', path) },
      { heading: 'error', of: ({ errorCode }) => (errorCode === 0 ? null : say.error(errorCode)) },
      {
        heading: 'Kafka logs',
        of: (disk) => quantityText(facts, countOrLowerBound(disk.replicaBytes, !disk.hasAllReplicas || disk.errorCode !== 0), sizeCell),
        isNumber: true,
      },
      { heading: 'volume', of: ({ totalBytes }) => sizeCell(totalBytes), isNumber: true },
      { heading: 'free', of: ({ usableBytes }) => sizeCell(usableBytes), isNumber: true },
      {
        heading: 'described at',
        of: ({ request }) => facts.timeText(request.answeredAt),
        omitIfNarrow: true,
        titleNoteIfAllEqual: prefixedWith('described at'),
      },
    ],
    { weightOf: ({ errorCode }) => (errorCode === 0 ? 0 : ABNORMAL_WEIGHT) },
  );
}
