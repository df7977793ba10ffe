import { maxBy, sumOf } from '../../../../base/collections.ts';
import { type Message, message } from '../../../../wording/message.ts';
import * as say from '../../../names/say.ts';
import { rangeMessage } from '../../../wording/range.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { partitionsText } from '../../shared/tables/figures.ts';
import { type Quantity, quantityText } from '../../shared/tables/quantity.ts';

/** Up to this many partitions, the records of each are listed. */
const MAX_LISTED_PARTITIONS = 4;

/** A number of records in one partition. It has a `bound` if it isn't exact. */
interface PartitionCount extends Quantity {
  readonly index: number;
}

/**
 * How the records are spread over the partitions, in one of three forms:
 * - One has all: `partition 0 got 320 records, partition 5 none`.
 * - One of many has most: `partition 0 got 320 records, the other 11 together 40`.
 * - Otherwise the {@link countsText}.
 */
export function spreadText(facts: ScopeFacts, counts: readonly PartitionCount[]): Message {
  const busiest = maxBy(counts, ({ value }) => value);
  const others = counts.filter((each) => each !== busiest);
  const othersTotal = { value: sumOf(others, ({ value }) => value), bound: others.find(({ bound }) => bound)?.bound };
  const busiestText = countsText(facts, [busiest], 'got');

  const hasAllRecords = others.length > 0 && othersTotal.value === 0;
  if (hasAllRecords) return message`${busiestText}, ${partitionsText(others.map(({ index }) => index))} none`;

  const hasMostRecords = busiest.value > othersTotal.value;
  if (hasMostRecords && counts.length > MAX_LISTED_PARTITIONS)
    return message`${busiestText}, the other ${say.number(others.length)} together ${quantityText(facts, othersTotal) ?? ''}`;

  return countsText(facts, counts, 'got');
}

/** `partitions 0 to 2 got 49, ≥ 37 and 58 records`, `12 partitions got 3 to 45 records each` */
export function countsText(facts: ScopeFacts, counts: readonly PartitionCount[], verb: 'got' | 'was sent' | 'were sent'): Message {
  const partitions = partitionsText(counts.map(({ index }) => index));
  if (counts.length > MAX_LISTED_PARTITIONS) {
    const boundSign = counts.some(({ bound }) => bound) ? '≥ ' : '';
    const values = counts.map(({ value }) => value);
    return message`${partitions} ${verb} ${boundSign}${rangeMessage(values, say.number)} records each`;
  }

  // `say.list` can't be used here, because it would remove equal counts as duplicates.
  const texts = counts.map((each) => quantityText(facts, each));
  const allButLast = texts.length > 1 ? say.joined(', ', ...texts.slice(0, -1)) : null;
  const total = sumOf(counts, ({ value }) => value);
  return message`${partitions} ${verb} ${say.joined(' and ', allButLast, texts.at(-1))} ${say.plural(total, 'record')}`;
}
