import { literal, type Message, message } from '../../../../wording/message.ts';
import * as say from '../../../names/say.ts';
import { numberRanges } from './cells.ts';

/** Up to this many partitions are named by their indexes. */
const MAX_NAMED_PARTITIONS = 6;

/** `1,200`, `28`, `9.9`, `0.25` */
export function roughly(value: number): Message {
  return say.number(value >= 10 ? Math.round(value) : Number(value.toPrecision(2)));
}

/** `partition 0`, `partitions 0 to 2`, `12 partitions` */
export function partitionsText(indexes: Iterable<number>): Message {
  const distinctIndexes = [...new Set(indexes)];
  if (distinctIndexes.length > MAX_NAMED_PARTITIONS) return say.pluralize(distinctIndexes.length, 'partition');

  const listed =
    distinctIndexes.length === 2 ? literal(distinctIndexes.sort((one, other) => one - other).join(' and ')) : numberRanges(distinctIndexes);
  return message`${say.plural(distinctIndexes.length, 'partition')} ${listed}`;
}
