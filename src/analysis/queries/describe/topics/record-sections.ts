import { sumOf } from '../../../../base/collections.ts';
import type { Section } from '../../../../wording/description.ts';
import type { ClientTopicTraffic, Topic } from '../../../entities/topics/topics.ts';
import { lacksResponses } from '../../../model/details/partitions.ts';
import { sentToTopics } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { countOrLowerBound, type Quantity, quantityColumn } from '../../shared/tables/quantity.ts';
import { table } from '../../shared/tables/table.ts';
import { partitionsOf, writtenCounter } from '../../shared/topics/partition-counts.ts';
import { volumeOf } from '../../shared/traffic/traffic-counts.ts';
import { omittedSection } from '../empty-sections.ts';

/** One row with the totals of a topic's records, if there are several producers or consumers to add up. */
export function recordSection(facts: ScopeFacts, topic: Topic, traffic: readonly ClientTopicTraffic[]): Section {
  const producers = traffic.filter(({ role }) => role === 'producer');
  const consumers = traffic.filter(({ role }) => role === 'consumer');
  if (producers.length < 2 && consumers.length < 2) return omittedSection('Records');

  const writes = sentToTopics(facts, [topic]);
  const sentRecords = sumOf(writes, ({ records }) => records);
  const acknowledgedRecords = sumOf(writes, ({ acknowledged }) => acknowledged);
  // Without any counters of writes, the sum of 0 proves nothing. An undercounted 0 is shown as unknown.
  const isUndercounted = writes.length === 0 || producers.some((each) => facts.isUndercounted(each));
  const mayLackAcks = isUndercounted || writes.some(lacksResponses);

  return table(
    facts,
    'Records',
    [topic],
    [
      quantityColumn(facts, 'sent', () => countOrLowerBound(sentRecords, isUndercounted)),
      producers.some(({ acks }) => acks !== 0) &&
        quantityColumn(facts, 'acknowledged', () => countOrLowerBound(acknowledgedRecords, mayLackAcks)),
      producers.length > 0 && quantityColumn(facts, 'appended', () => appendedRecords(facts, topic, traffic, writes)),
      quantityColumn(facts, 'fetched (sum of all readers)', () => volumeOf(facts, consumers, 'consumer', 'records')),
    ],
  );
}

function appendedRecords(
  facts: ScopeFacts,
  topic: Topic,
  traffic: readonly ClientTopicTraffic[],
  writes: ScopeFacts['sent'],
): Quantity | null {
  const partitions = new Set([...partitionsOf(facts, topic), ...writes.map(({ partition }) => partition)]);
  const counts = [...partitions].map(writtenCounter(facts, topic, traffic));

  const total = sumOf(counts, (each) => each?.value ?? 0);
  const isIncomplete = counts.some((each) => each === null || each.bound !== undefined);
  return countOrLowerBound(total, isIncomplete);
}
