import { literal, type Message, message } from '../../../wording/message.ts';
import * as say from '../../wording/say.ts';
import { numberRanges } from './table.ts';

/** Up to this many partitions are named by their indexes. */
const MAX_NAMED_PARTITIONS = 6;

/** `1,200`, `28`, `9.9`, `0.25` */
export function roughly(value: number): Message {
  return say.number(value >= 10 ? Math.round(value) : Number(value.toPrecision(2)));
}

/** `partition 0`, `partitions 0 to 2`, `12 partitions` */
export function partitionsText(indexes: Iterable<number>): Message {
  const all = [...new Set(indexes)];
  if (all.length > MAX_NAMED_PARTITIONS) return say.pluralize(all.length, 'partition');
  const listed = all.length === 2 ? literal(all.sort((one, other) => one - other).join(' and ')) : numberRanges(all);
  return message`${say.plural(all.length, 'partition')} ${listed}`;
}
