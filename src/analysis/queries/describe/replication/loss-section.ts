import { groupByFields, sumOf } from '../../../../base/collections.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, message } from '../../../../wording/message.ts';
import type { RecordLoss } from '../../../entities/replication/losses.ts';
import { clientTopicKey } from '../../../entities/topics/topics.ts';
import * as say from '../../../names/say.ts';
import { rangeMessage } from '../../../wording/range.ts';
import { indexedLookup } from '../../shared/lookups.ts';
import { lossesIn } from '../../shared/replication/losses.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { clientNames } from '../../shared/tables/cells.ts';
import { countOrLowerBound, quantityColumn } from '../../shared/tables/quantity.ts';
import { table } from '../../shared/tables/table.ts';
import { prefixedWith, topicColumn } from '../../shared/tables/table-column.ts';
import type { TrafficView } from '../traffic/traffic-rows.ts';

const lossesInTraffic = indexedLookup(
  ({ scope }) => lossesIn(scope),
  ({ request, partition: { topic } }) => [clientTopicKey({ request, topic })],
);

/**
 * The acknowledged records of the page's producers that are no longer in the log. Losses share a row if they have the same connection and
 * partition, and are missing on the same broker (`laterLeader`).
 */
export function lossSection(facts: ScopeFacts, { traffic, about }: TrafficView): Section {
  const losses = lossesInTraffic(facts, traffic.filter(({ role }) => role === 'producer').map(clientTopicKey));
  const rows = groupByFields(losses, ({ request, partition, laterLeader }) => [
    request.client.serial,
    request.endpoint,
    partition,
    say.broker(laterLeader),
  ]);
  const nameOf = clientNames(losses.map(({ request }) => request.client));
  const offsetsOf = (row: readonly RecordLoss[]) => row.flatMap(({ firstOffset, lastOffset }) => [firstOffset, lastOffset]);
  const recordsOf = (row: readonly RecordLoss[]) => sumOf(row, ({ records }) => records);
  // Only the losses that the capture proves are counted, and there may be more.
  const isLowerBound = true;

  return table(
    facts,
    'Lost records',
    rows,
    [
      about !== 'client' && {
        heading: 'client',
        of: ([{ request }]) => nameOf(request.client),
        titleNoteIfAllEqual: prefixedWith('client'),
      },
      about !== 'topic' && topicColumn(([{ partition }]) => partition.topic),
      { heading: 'partition', of: ([{ partition }]) => message`${partition.index}` },
      quantityColumn(facts, 'lost', (row: readonly RecordLoss[]) => countOrLowerBound(recordsOf(row), isLowerBound)),
      { heading: 'within offsets', of: (row) => rangeMessage(offsetsOf(row), (offset) => message`${offset}`) },
      { heading: 'acknowledged by', of: ([{ acknowledgedBy }]) => say.broker(acknowledgedBy) },
      { heading: 'missing on', of: ([{ laterLeader }]) => say.broker(laterLeader) },
    ],
    {
      note: rows.length > 0 ? literal('acknowledged, but the later leader truncated or reused their offsets') : undefined,
      weightOf: recordsOf,
      toneOf: () => 'bad',
    },
  );
}
